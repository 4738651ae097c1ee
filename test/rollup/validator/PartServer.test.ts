import { assert, it } from "@effect/vitest"
import { Clock, Effect } from "effect"
import { HttpRouter } from "effect/http"
import { toHex } from "viem/utils"
import { runVirtual } from "../../../src/laboratory/VirtualTime.ts"
import { partFinder, partRoute } from "../../../src/rollup/validator/PartServer.ts"

const test = (name, body) => it(name, async () => Effect.runPromise(await runVirtual(Effect.gen(body), { seed: name })))

const hashes = Array.from({ length: 100 }, (_, i) => toHex(i, { size: 32 }))

const prover = { address: "proxy", forwardedFor: "prover" }

const busyCallers = {
  "at another address": () => ({ address: "busy" }),
  "behind the same proxy": () => ({ address: "proxy", forwardedFor: "busy" }),
  "who forges the proxy's header": (i) => ({ address: "busy", forwardedFor: `forged ${i}` })
}

for (const [where, busy] of Object.entries(busyCallers)) {
  test(`a thousand requests of a caller ${where} neither hurry the node nor keep another one waiting`, function*() {
    let lookups = 0
    const find = partFinder(() => (lookups++, Effect.succeedSome("0x01")))
    for (let i = 0; i < 1_000; i++) yield* Effect.forkChild(find(busy(i), hashes))
    yield* Effect.sleep("1 second")
    assert.isAtMost(lookups, 501)
    assert.lengthOf(yield* find(prover, hashes), 100)
    assert.isAtMost(yield* Clock.currentTimeMillis, 1_600)
  })
}

test("an answer with large contracts ends early", function*() {
  assert.lengthOf(yield* partFinder(() => Effect.succeedSome(toHex(1, { size: 24_576 })))(prover, hashes), 3)
})

it("the route takes only up to 100 hashes", async () => {
  const { dispose, handler } = HttpRouter.toWebHandler(partRoute({ part: () => Effect.succeedNone }), {
    disableLogger: true
  })
  const statusOf = async (list) => (await handler(new Request(`http://localhost/witness-parts?hashes=${list}`))).status
  const lists = [hashes.slice(0, 2), [], ["LastBlock"], [...hashes, hashes[0]]]
  assert.deepStrictEqual(await Promise.all(lists.map(statusOf)), [200, 400, 400, 400])
  await dispose()
})
