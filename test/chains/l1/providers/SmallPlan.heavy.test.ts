// @module-tag realtime
/** A whole node and the commands' readers on a small plan: on the real contracts, the node in virtual time. */
import { assert, it } from "@effect/vitest"
import { Duration, Effect, Option, Stream } from "effect"
import { createServer } from "node:http"
import { json } from "node:stream/consumers"
import { slot, withVirtualRollup } from "../../../../bench/requests/VirtualRollup.ts"
import { readCredits } from "../../../../src/chains/l1/account/History.ts"
import { httpProvider } from "../../../../src/chains/l1/providers/HttpProvider.ts"
import { readRecentGas } from "../../../../src/chains/l1/RecentGas.ts"
import { commandClient } from "../../../../src/chains/l1/L1Client.ts"
import { operatorAccount } from "../../../../src/devnet/Chain.ts"
import { withCredits, withRanges, withRequests } from "../plans.ts"

const options = { seed: "plan", blockTime: Duration.seconds(30), checkpointInterval: 1, blocksPerUpdate: 1 }

const serve = (provider) =>
  Effect.acquireRelease(
    Effect.callback((resume) => {
      const server = createServer(async (request, response) => {
        const body = await json(request)
        const answer = await Effect.runPromise(Effect.match(provider(body), {
          onSuccess: (result) => ({ result }),
          onFailure: ({ code, reason }) => ({ error: { code, message: reason } })
        }))
        response.setHeader("content-type", "application/json").end(JSON.stringify({ id: body.id, ...answer }))
      })
      server.listen(0, "127.0.0.1", () => resume(Effect.succeed(server)))
    }),
    (server) => Effect.sync(() => server.close().closeAllConnections())
  ).pipe(Effect.map((server) => `http://127.0.0.1:${server.address().port}`))

/** What `lignum rewards` and `lignum balance` read. */
const readAsCommands = Effect.fnUntraced(function*(deployment, provider) {
  const url = yield* serve(provider)
  const credits = yield* readCredits({ deployment, url }, operatorAccount(0).account.address, 120)
  const client = Effect.runSync(commandClient({ chainId: deployment.chainId, url })).reader
  const { updates } = yield* Effect.promise(() => readRecentGas(client, deployment.registry, deployment.block))
  return { credits, updates }
}, Effect.scoped)

it(
  "a node settles, and commands read, within small limits of rate and range",
  { timeout: 120_000 },
  () =>
    withVirtualRollup(
      options,
      Effect.fnUntraced(function*(rollup, outside) {
        const alarms = yield* rollup.startNode([withCredits(withRanges(5)(rollup.anvil))])
        for (let updates = 0; updates < 2; updates++) {
          const block = yield* rollup.postCheckpoint
          for (let slots = 0; (yield* rollup.tip) < block; slots++) {
            assert.isBelow(slots, 10, `slots until block ${block} is settled`)
            yield* Effect.sleep(slot)
          }
        }
        const raised = Option.getOrThrow(yield* Stream.runHead(alarms.changes)).map(({ cause }) => cause._tag)
        assert.deepStrictEqual(raised.filter((name) => name !== "NotRegistered"), [])

        const { deployment, url } = rollup.world
        const limited = withRequests(10)(withRanges(5)(httpProvider(url).request))
        const { credits, updates } = yield* outside(readAsCommands(deployment, limited))
        assert.isNotEmpty(credits)
        assert.isNotEmpty(updates)
      })
    )
)
