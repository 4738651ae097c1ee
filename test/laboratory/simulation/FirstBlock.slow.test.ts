/** Whole nodes on a chain of keccak headers that does not start at block 0. */
import { assert, describe } from "@effect/vitest"
import { Duration, Effect, Option, Ref, Stream } from "effect"
import { Header } from "../../../src/domain/Block.ts"
import { fieldOrder, toHex32 } from "../../../src/domain/Hash.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { LedgerSource } from "../../../src/chains/ledger/LedgerSource.ts"
import { blockIn, ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import { makeOperator } from "./EagerOperator.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { pass, virtual } from "./virtual.ts"
import { assertSound, creditsOf, deedsOf, hour, said, until, worldOf } from "./world.ts"
import { stubOf } from "../../support/stub.ts"

const account = simulatedAccount(1)
const hashing = "keccak256"
const rollup = Effect.flatMap(ModelLedger, (ledger) => ledger.rollup)
const settledUpTo = (number: number) =>
  until(`block ${number} is settled`, Effect.map(said("StateUpdated"), (all) => all.at(-1)?.to.number === number), {
    every: "60 seconds"
  })

describe("a chain of keccak headers", () => {
  for (const [first, proofs] of [[24_628_606, {}], [2 ** 40 + 2, { mergeTime: Duration.seconds(5) }]] as const) {
    virtual(`settles from block ${first}, and its updates end at checkpoints`, () =>
      Effect.gen(function*() {
        const settling = { blocksPerUpdate: 4, maxBlocks: 4, patience: "1 day" } as const
        const node = yield* makeOperator({ name: "alice", account, settling, proofs })
        yield* node.start
        yield* settledUpTo(first + 10)
        yield* pass(hour)
        const updates = yield* said("StateUpdated")
        assert.deepStrictEqual(updates.map(({ to }) => to.number - first), [2, 6, 10])
        const checkpoints = (yield* said("CheckpointRegistered")).map(({ checkpoint }) => checkpoint)
        assert.deepStrictEqual(checkpoints.map(({ number }) => number - first), [0, 2, 6, 10])
        assert.isTrue(checkpoints.every(({ stateRoot }) => BigInt(stateRoot) > fieldOrder))
        assert.isTrue((yield* creditsOf(account)).leaf! > 0n)
        yield* assertSound(node)
      }).pipe(Effect.provide(worldOf("batches", { ledger: { first, hashing, length: 10, checkpointInterval: 4 } }))))
  }

  const first = 24_628_606
  const parameters = { ...defaultParameters, proofDeadline: 2 * hour }

  virtual(
    "CP-4: falls back to its first block, and settles the blocks that replace the others",
    () =>
      Effect.gen(function*() {
        const node = yield* makeOperator({
          name: "alice",
          account,
          settling: { blocksPerUpdate: 2, patience: "10 minutes" },
          proofs: { blockTime: () => Duration.days(1) },
          tick: "1 minute"
        })
        yield* node.start
        yield* pass(hour)
        const replaced = blockIn(yield* rollup, first + 2)!
        yield* Ref.set(node.prover.blockTime, () => Duration.seconds(4))
        yield* settledUpTo(first + 2)
        yield* pass(hour)
        const [update] = yield* said("StateUpdated")
        assert.strictEqual(update!.to.hash, blockIn(yield* rollup, first + 2)!.hash)
        assert.notStrictEqual(update!.to.hash, replaced.hash)
        assert.deepStrictEqual(yield* deedsOf(account), ["announce", "revert", `update to ${first + 2}`])
        yield* assertSound(node)
      }).pipe(
        Effect.provide(
          worldOf("revert", { parameters, ledger: { first, hashing, length: 2, isProvable: () => false } })
        )
      )
  )

  virtual("cannot go on with a Poseidon2 header, and the alarm says so", () =>
    Effect.gen(function*() {
      const ledger = yield* LedgerSource
      const changed = (header: Header) => {
        const { hashing: _, ...fields } = header
        const roots = { stateRoot: toHex32(1n), transactionsRoot: toHex32(2n) }
        return header.number > first + 1 ? new Header({ ...fields, ...roots }) : header
      }
      const node = yield* makeOperator({ name: "alice", account }).pipe(
        Effect.provideService(
          LedgerSource,
          stubOf(ledger, { blocks: (from) => Stream.map(ledger.blocks(from), changed) })
        )
      )
      yield* node.start
      yield* pass(22 * 60)
      const [alarm] = Option.getOrThrow(yield* Stream.runHead(node.alarms.changes))
      assert.match(alarm!.message, /^the ledger gives an invalid answer: block 24628608 is hashed with poseidon2/)
    }).pipe(Effect.provide(worldOf("change", { ledger: { first, hashing } }))))
})
