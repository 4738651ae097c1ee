/** Headers whose numbers fit their widths and make no sense: consensus is a black box, and may fail. */
import { assert, describe } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import { BlockNumber, ProverGas, ProverPrice } from "../../../src/domain/Amount.ts"
import { Header } from "../../../src/domain/Block.ts"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { LedgerSource } from "../../../src/chains/ledger/LedgerSource.ts"
import { connectRoles, startRoles } from "../../../src/prover/node/ProverNode.ts"
import { PlannerOptions } from "../../../src/prover/roles/planner/PlannerOptions.ts"
import * as MemoryTransport from "../../../src/prover/rpc/MemoryTransport.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { Knobs, modelPorts } from "./model.ts"
import { stubOf } from "../../support/stub.ts"

const world = connectRoles.pipe(
  Layer.provideMerge(Layer.mergeAll(modelPorts, MemoryTransport.layer, Layer.succeed(L1PollInterval, "250 millis")))
)

const tenGwei = ProverPrice.make(10_000_000_000n)

describe("a header with senseless numbers", () => {
  for (
    const [what, fields] of [
      ["the most prover gas", { proverGasUsed: ProverGas.make(2n ** 64n - 1n) }],
      ["a number that does not follow", { number: BlockNumber.make(1_000) }]
    ] as const
  ) {
    virtual(`${what}: the blocks before it are settled, and no role crashes`, () =>
      Effect.gen(function*() {
        const ledger = yield* LedgerSource
        const options = yield* PlannerOptions
        yield* pass(50)
        const blocks = (from: BlockNumber) =>
          Stream.concat(
            Stream.map(
              Stream.takeWhile(ledger.blocks(from), ({ number }) => number <= 7),
              (header) => header.number === 7 ? new Header({ ...header, ...fields }) : header
            ),
            Stream.never
          )
        const supervisor = yield* startRoles().pipe(
          Effect.provideService(LedgerSource, stubOf(ledger, { blocks })),
          Effect.provideService(PlannerOptions, { ...options, reservationPrice: Effect.succeed(tenGwei) })
        )
        yield* pass(300)
        assert.deepStrictEqual(
          (yield* supervisor.status).filter(({ restarts }) => restarts > 0).map(({ name }) => name),
          []
        )
        const { events } = yield* Knobs
        assert.isAbove((yield* events).filter(({ _tag }) => _tag === "StateUpdated").length, 0)
      }).pipe(Effect.provide(world)))
  }
})
