// @module-tag realtime
/**
 * The example of a proof system in another language: a counter rollup whose blocks a Python program proves, settled on
 * a real L1.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { fileURLToPath } from "node:url"
import { createPublicClient, http } from "viem"
import { freshWorld, mergeAll, registerChain, settle, updateOf } from "../../../bench/L1World.ts"
import { l1Accounts } from "../../../src/devnet/Chain.ts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { toAddress } from "../../../src/domain/Hash.ts"
import { stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { readVerifierCode } from "../../../src/rollup/creation/VerifierCode.ts"
import { provingSystem } from "../../../src/prover/node/ProofPorts.ts"
import { counterBlocks } from "../../proofs/counter.ts"
import { hasPython } from "../../support/python.ts"

const keys = fileURLToPath(new URL("../../../examples/python/keys", import.meta.url))
const prover = toAddress(l1Accounts.sequencer.address)
const quiet = () => Effect.void

it.live.skipIf(!hasPython)(
  "ST-3: L1 settles blocks that a Python program proves, and refuses a changed proof",
  () =>
    Effect.gen(function*() {
      const [first, second, third] = counterBlocks(3n, 0n, 5n)
      const genesis = first!.parent
      const world = yield* freshWorld("python", genesis, 4, undefined, undefined, yield* readVerifierCode(keys))
      const system = yield* provingSystem(keys, { workers: 1, niceness: 0 })

      const wrong = new BlockWitness({ ...first!, data: { counter: "1" } })
      assert.strictEqual(
        (yield* Effect.flip(system.proveBlock(wrong, prover, quiet))).reason,
        "the state before is another counter"
      )

      const prove = (witness: BlockWitness | undefined) => system.proveBlock(witness!, prover, quiet)
      const proof = yield* mergeAll(system, prover, [yield* prove(first), yield* prove(second)])
      // Only block 3 has a checkpoint, so the first update shows that it descends from block 2.
      const { checkpoints } = yield* registerChain(world, genesis, [third!.header])
      const ancestry = yield* system.proveAncestry([second!.header, third!.header], quiet)
      const update = yield* updateOf(system, prover, proof, checkpoints, ancestry)
      const forged = { ...update, proof: `0x${"0".repeat(63)}1${update.proof.slice(66)}` } as const
      assert.match(
        (yield* Effect.flip(world.l1.dryRun({ kind: "update", update: forged }))).message,
        /ST3_ProofInvalid/
      )
      yield* settle(world, update)
      yield* settle(world, yield* updateOf(system, prover, yield* prove(third), checkpoints))
      const client = createPublicClient({ transport: http(world.url) })
      const tip = yield* Effect.promise(() =>
        client.readContract({ address: world.deployment.stateUpdate, abi: stateUpdateAbi, functionName: "tip" })
      )
      assert.deepStrictEqual(tip, [third!.header.hash, 3n])
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)
