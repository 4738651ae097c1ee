/** A faulty server among several does not stay first, and does not hold up the others. */
import { expect, it } from "@effect/vitest"
import { Effect, Exit, Stream } from "effect"
import { failover, findAny } from "../../../src/chains/ledger/Failover.ts"
import { headersUpTo, LedgerUnavailable } from "../../../src/chains/ledger/LedgerSource.ts"
import { Header } from "../../../src/domain/Block.ts"
import { runVirtual } from "../../../src/laboratory/VirtualTime.ts"
import { uptime } from "../../../src/platform/time/Uptime.ts"
import { counterBlocks } from "../../proofs/counter.ts"

const down = new LedgerUnavailable({ number: 1, reason: "not yet" })

const ledgerOf = (servers) => failover(Object.entries(servers).map(([name, fields]) => ({ name, ...fields })))
const orderOf = ({ servers }) => servers.inOrder().map(({ name }) => name).join()

/** Returns a request's answer, and the seconds that it took. */
const time = async (request) => {
  const timed = Effect.map(
    Effect.all([uptime, request, uptime]),
    ([began, answer, end]) => [answer, (end - began) / 1e3]
  )
  return Effect.runPromise(await runVirtual(timed, { seed: "failover" }))
}

const answering = (answer, millis = 0) => ({ witness: () => Effect.delay(Effect.succeed(answer), millis) })
const hanging = { witness: () => Effect.never }

it("a server that was a moment behind is asked again while another one hangs", async () => {
  let asked = 0
  const behind = { witness: () => Effect.suspend(() => asked++ === 0 ? Effect.fail(down) : Effect.succeed("right")) }
  const ledger = ledgerOf({ behind, hanging })
  expect([await time(ledger.witness(1)), orderOf(ledger)]).toEqual([["right", 0.5], "behind,hanging"])
})

it.each([[1_900, "first,second"], [4_900, "second,first"]])(
  "an answer after %i ms leaves the order %s",
  async (millis, order) => {
    const ledger = ledgerOf({ first: answering("one", millis), second: answering("two") })
    expect([await time(ledger.witness(1)), orderOf(ledger)]).toEqual([["one", millis / 1e3], order])
  }
)

it("sixteen addresses that hang cost less than 20 seconds", async () => {
  const [, seconds] = await time(
    failover([...Array.from({ length: 16 }, () => ({ ...hanging })), answering(1)]).witness(1)
  )
  expect(seconds).toBeLessThan(20)
})

it("a stream comes from the next server if the first sends nothing, and the silent one is closed", async () => {
  const closed = []
  const silent = { checkpoints: () => Stream.ensuring(Stream.never, Effect.sync(() => closed.push("silent"))) }
  const sound = { checkpoints: () => Stream.concat(Stream.make(1), Stream.make(2, 3)) }
  const ledger = ledgerOf({ silent, sound })
  const items = Stream.runCollect(Stream.map(ledger.checkpoints(0), (item) => [item, ...closed].join()))
  expect([await time(items), orderOf(ledger)]).toEqual([[["1,silent", "2,silent", "3,silent"], 5], "sound,silent"])
})

it("a stream that breaks fails, and puts its server last", async () => {
  const breaking = { checkpoints: () => Stream.concat(Stream.make(1), Stream.fail(down)) }
  const ledger = ledgerOf({ breaking, other: {} })
  const [exit] = await time(Effect.exit(Stream.runCollect(ledger.checkpoints(0))))
  expect([Exit.isFailure(exit), orderOf(ledger)]).toEqual([true, "other,breaking"])
})

it("an ancestry with a wrong header in its middle comes from another server", async () => {
  const headers = counterBlocks(1n, 1n, 1n).map(({ header }) => header)
  const serving = (all) => ({ blocks: (from) => Stream.fromIterable(all.slice(from - 1)) })
  const wrong = serving(headers.with(1, new Header({ ...headers[1], timestamp: 9n })))
  const ask = (server) => headersUpTo(server, 1, headers[2].ref)
  const [found] = await time(findAny(ledgerOf({ wrong, sound: serving(headers) }), ask, ({ _tag }) => _tag === "Some"))
  expect(found.value).toEqual(headers)
})
