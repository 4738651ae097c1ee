// @module-tag realtime
/** The package of `flake.nix`, built by its steps but without Nix. It needs the npm registry. */
import { assert, beforeAll, describe, it } from "@effect/vitest"
import { Result } from "effect"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { inspect } from "node:util"
import { blockInput } from "../../../src/proofs/circom/CircuitInputs.ts"
import { counterBlocks, counterRules } from "../../proofs/counter.ts"
import { alice } from "../../proofs/fixture.ts"
import { buildLikeNix, hasPatchelf } from "./flakeSteps.ts"
import { cloneInto, expectSettlement, shellIn, versionOf } from "./user.ts"

describe("the package of the Nix flake", () => {
  let commit, folder, out, user, contents

  const listContents = () => user.run(`find '${out}' -printf '%p %T@\\n' | sort | sha256sum`)

  /** Runs a module that imports the package's files as `./lignum/…`. */
  const evaluate = (script) => {
    writeFileSync(join(folder, "user", "script.mjs"), script)
    return user.run(`'${process.execPath}' script.mjs`)
  }

  beforeAll(async () => {
    if (!hasPatchelf) console.warn("patchelf is not installed, so the flake's bb and anvil run unpatched")
    folder = mkdtempSync(join(tmpdir(), "lignum-nix-"))
    out = join(folder, "out")
    const src = join(folder, "src")
    commit = await cloneInto(src)
    await buildLikeNix({ commit, folder, out, src })
    for (const gone of ["src", "build"]) rmSync(join(folder, gone), { recursive: true })
    user = shellIn(join(folder, "user"), { programs: [join(out, "bin")] })
    await user.run(`ln -s '${out}/lib/node_modules/lignum' . && ln -s lignum/node_modules lignum/examples .`)
    contents = await listContents()
    return () => rmSync(folder, { recursive: true })
  })

  it("names its commit", async () => assert.strictEqual(await user.run("lignum --version"), versionOf(commit)))

  it("has no broken link, no tool of the build, and names no tarball", async () => {
    assert.strictEqual(await user.run(`find '${out}' -xtype l -o -path '*/node_modules/vite'`), "")
    const { code, stdout } = await user.attempt(`grep -rlF --include='*.json' '${join(folder, "store")}' '${out}'`)
    assert.deepStrictEqual([code, stdout], [1, ""])
  })

  it("has the node's page", async () => {
    const page = await evaluate(`import { Effect } from "effect"
import { pageFolder } from "./lignum/dist/platform/monitor/PageBuild.js"
import { nodePage } from "./lignum/dist/prover/api/page/NodePage.js"
console.log(await Effect.runPromise(pageFolder(nodePage)))`)
    assert.include(readFileSync(join(page, "index.html"), "utf8"), "<script")
  })

  it("settles an update with Groth16", () => expectSettlement(user, "lignum"))

  it("proves and verifies a block with UltraHonk", async () => {
    const [witness] = counterBlocks(3n)
    const { header, parent } = witness
    const input = Result.getOrThrow(blockInput(witness, alice))
    const signals = [BigInt(parent.hash), BigInt(header.hash), BigInt(alice), header.proverFees, header.proverGasUsed]
    const verdict = await evaluate(`import { Effect } from "effect"
import { makeBlockProver } from "./lignum/dist/proofs/honk/HonkProver.js"
console.log(await Effect.runPromise(Effect.scoped(Effect.gen(function*() {
  const prover = yield* makeBlockProver(${inspect(counterRules)})
  return yield* prover.verify(${inspect(signals)}, yield* prover.prove(yield* prover.witness(${inspect(input)})))
}))))`)
    assert.strictEqual(verdict, "true")
  })

  it("has written nothing beside itself, because Nix's store is read-only", async () => {
    assert.strictEqual(await listContents(), contents)
  })
})
