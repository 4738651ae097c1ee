/** A ledger that answers, but not so that blocks can be settled: the operator hears of it. */
import { assert, describe } from "@effect/vitest"
import { Duration, Effect, Option, Stream } from "effect"
import { Header } from "../../src/domain/Block.ts"
import { LedgerSource, LedgerUnavailable } from "../../src/chains/ledger/LedgerSource.ts"
import { makeOperator } from "../../src/laboratory/EagerOperator.ts"
import { simulatedAccount } from "../../src/laboratory/Simulation.ts"
import { virtual } from "./virtual.ts"
import { minute, said, until, worldOf } from "./world.ts"

type Ledger = LedgerSource["Service"]

const strays: Readonly<Record<string, (ledger: Ledger) => Partial<Ledger>>> = {
  "stands still": () => ({ blocks: () => Stream.never }),
  "is on another chain": ({ blocks }) => ({
    blocks: (from) => Stream.map(blocks(from), (header) => new Header({ ...header, timestamp: header.timestamp + 1n }))
  }),
  "gives no witnesses": () => ({ witness: (number) => Effect.fail(new LedgerUnavailable({ number, reason: "the disk is broken" })) })
}

describe("a ledger that", () => {
  for (const [what, change] of Object.entries(strays)) {
    virtual(what, () =>
      Effect.gen(function*() {
        const ledger = yield* LedgerSource
        const node = yield* makeOperator({ name: "alice", account: simulatedAccount(1) }).pipe(
          Effect.provideService(LedgerSource, { ...ledger, ...change(ledger) })
        )
        yield* node.start
        yield* until("there is a checkpoint", Effect.map(said("CheckpointRegistered"), (all) => all.length > 1))
        yield* Effect.sleep(Duration.seconds(15 * minute))
        const alarms = Option.getOrThrow(yield* Stream.runHead(node.alarms.changes))
        assert.deepStrictEqual(alarms.map(({ cause }) => cause._tag), ["LedgerUnavailable"])
      }).pipe(Effect.provide(worldOf(what))))
  }
})
