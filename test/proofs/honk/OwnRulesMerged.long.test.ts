// @module-tag realtime
/** The rules in `examples/counter` from their source to L1. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { mergePoints, type HonkManifest } from "../../../src/proofs/honk/HonkManifest.ts"
import { developmentSetup } from "../../../src/proofs/honk/DevelopmentSetup.ts"
import * as UltraHonk from "../../../src/proofs/honk/UltraHonk.ts"
import { ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { lastLine, lignumHere } from "../../cli/lignum.ts"
import { counterBlocks, counterRules } from "../counter.ts"
import { alice, bob, quiet } from "../fixture.ts"
import { verifierOnL1 } from "../onL1.ts"

/** Blocks that hash more often than the setup has points. */
const large = `
use crate::header::Header;
pub struct Block { pub parent: Header, pub header: Header }
impl Block {
    pub fn check(self) {
        let mut state = [self.header.state_root as u64; 25];
        for _ in 0..130 { state = std::hash::keccakf1600(state); }
        assert(state[0] != 0);
    }
}
`

describe("keys for a rollup's own rules", () => {
  it.live("prove, merge and append its blocks, and L1 accepts the proof", () =>
    Effect.gen(function*() {
      const folder = yield* Effect.acquireRelease(
        Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-rules-"))),
        (folder) => Effect.sync(() => rmSync(folder, { recursive: true }))
      )
      const setup = yield* developmentSetup(mergePoints)
      const build = (circuit: string, directory: string) =>
        Effect.promise(() =>
          lignumHere(["keys", "build", "--circuit", circuit, "--crs", setup, "--directory", directory, "--json"])
        )

      const program = join(folder, "large.nr")
      writeFileSync(program, large)
      assert.match(
        (yield* build(program, join(folder, "never"))).stderr,
        /a block takes \d+ gates, and the setup in .* has points for 2097152: put less into a block/
      )

      const keys = join(folder, "keys")
      const built = yield* build(counterRules.program, keys)
      assert.strictEqual(built.code, 0, built.stderr)
      assert.deepStrictEqual((lastLine(built) as HonkManifest).parameters, { program: "rules.nr" })

      yield* Effect.gen(function*() {
        const { append, merge, proveAncestry, proveBlock, proveForL1, verifyForL1 } = yield* ProofSystem
        const [first, second, third, fourth] = counterBlocks(3n, 4n, 5n, 6n)
        const merged = yield* merge(
          yield* proveBlock(first!, alice, quiet),
          yield* proveBlock(second!, bob, quiet),
          bob,
          quiet
        )
        const proof = yield* append!.prove(merged, [{ witness: third!, prover: alice }], alice, quiet)
        const submission = {
          submitter: alice,
          proof,
          ancestry: yield* proveAncestry([third!.header, fourth!.header], quiet)
        }
        const bytes = yield* proveForL1(submission, quiet)
        yield* verifyForL1(submission, bytes)
        const isAccepted = yield* verifierOnL1(keys)
        assert.isTrue(yield* isAccepted(submission, bytes))
        assert.isFalse(yield* isAccepted({ ...submission, submitter: bob }, bytes))
      }).pipe(Effect.provide(UltraHonk.layer({ keys, setup, workers: 1 })))
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
})
