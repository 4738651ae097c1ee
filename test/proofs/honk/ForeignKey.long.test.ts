/** Merges of a proof that another circuit made, whose key is passed off as that of the block circuit. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Result } from "effect"
import { defaultDevnet } from "../../../src/devnet/DevnetConfig.ts"
import { prepareUltraHonk } from "../../../src/devnet/DevnetProofs.ts"
import { blockStatement, Statement } from "../../../src/domain/Proof.ts"
import { sampleBlocks } from "../../../src/devnet/ledger/SampleBlocks.ts"
import { blockInput } from "../../../src/proofs/circom/CircuitInputs.ts"
import { devnetParameters } from "../../../src/proofs/circom/CircuitParameters.ts"
import * as Barretenberg from "../../../src/proofs/honk/Barretenberg.ts"
import { loadHonkKeys } from "../../../src/proofs/honk/HonkKeys.ts"
import * as HonkProver from "../../../src/proofs/honk/HonkProver.ts"
import { compileBlock } from "../../../src/proofs/honk/NoirCompiler.ts"
import { alice, bob } from "../fixture.ts"

/** The block circuit of another chain. It takes transfers that nobody signed for this one. */
const foreign = { ...devnetParameters.block, chainId: 1n }

/** Empty blocks, which both circuits prove. */
const witnesses = sampleBlocks(defaultDevnet.ledger, [0, 0]).blocks.map(({ witness }) => witness.sealed)

const statementOf = (index: number): Statement => {
  const { header, parent } = witnesses[index]!
  return blockStatement(parent, header, alice)
}

describe("a foreign key under the hash of an allowed one", () => {
  it.live("ST-3: gives no valid merge", () =>
    Effect.gen(function*() {
      const { keys: folder, setup } = yield* prepareUltraHonk(defaultDevnet.ledger)
      const barretenberg = yield* Barretenberg.make({ setup })
      const keys = yield* loadHonkKeys(folder)
      const program = yield* compileBlock(foreign)
      const forged = { ...yield* barretenberg.makeKey(program, "proof"), hash: keys.block.hash }
      const honest = yield* HonkProver.make(barretenberg, keys)
      const forger = yield* HonkProver.make(barretenberg, { ...keys, block: forged })
      const inputOf = (index: number) => Result.getOrThrow(blockInput(witnesses[index]!, alice))
      const rangeBy = ({ proveBlock }: HonkProver.HonkProver, index: number) =>
        Effect.map(
          proveBlock(inputOf(index)),
          (proof) =>
            ({
              statement: statementOf(index),
              tree: { circuit: "block", merges: [0], mergers: [], proof }
            }) satisfies HonkProver.ProvenRange
        )

      const first = yield* rangeBy(forger, 0)
      const second = yield* rangeBy(forger, 1)
      assert.isTrue(yield* forger.verify(first), "the foreign circuit proves the block")
      assert.isFalse(yield* honest.verify(first), "and the node refuses the proof")
      const [leaf] = second.statement.leaves
      const statement = new Statement({ from: first.statement.from, leaves: [first.statement.leaves[0], leaf] })
      for (
        const merge of [forger.merge(first, second, bob), forger.append(first, [{ input: inputOf(1), leaf }], bob)]
      ) {
        const tree = yield* Effect.result(merge)
        assert.isTrue(Result.isFailure(tree) || !(yield* honest.verify({ statement, tree: tree.success })))
      }
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
})
