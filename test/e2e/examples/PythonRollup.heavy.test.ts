// @module-tag realtime
/** The example of a rollup in another language, as its README runs it. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { DatabaseSync } from "node:sqlite"
import { Header } from "../../../src/domain/Block.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { readDeployment } from "../../../src/chains/l1/contracts/Deployment.ts"
import { readRollupFile } from "../../../src/rollup/config/readRollupFile.ts"
import { soon } from "../connect.ts"
import { l1Of } from "../../rollup/counter.ts"
import { copyExample } from "./copyExample.ts"
import { hasPython } from "../../support/python.ts"

const copied = copyExample({
  folder: "python",
  files: ["README.md", "keys", "ledger.py", "node.json", "rollup.json"],
  ports: [8545, 4600, 4601],
  changes: { "6 seconds": "500 millis", "10 seconds": "1 second" }
})

/**
 * Appends a block to the events of a sequencer that has stopped, as if a defect had made it. Its state is not that of
 * the counter.
 */
const addWrongBlock = (file: string): Header => {
  const database = new DatabaseSync(file)
  const { event } = database.prepare("SELECT event FROM events WHERE kind = 'block' ORDER BY rowid DESC LIMIT 1")
    .get() as { readonly event: string }
  const { data: { counter, increments }, header } = JSON.parse(event)
  const parent = Schema.decodeSync(Header)(header)
  const wrong = {
    ...header,
    parentHash: parent.hash,
    number: parent.number + 1,
    stateRoot: toHex32(1n),
    proverGasUsed: "0",
    proverFees: "0"
  }
  const data = { counter: String(BigInt(counter) + BigInt(increments)), increments: "0" }
  database.prepare("INSERT INTO events VALUES ('block', ?)").run(
    JSON.stringify({ parent: header, header: wrong, data })
  )
  database.close()
  return Schema.decodeSync(Header)(wrong)
}

it.live.skipIf(!hasPython)(
  "the README's commands run a rollup in Python, which follows a revert, and whose blocks are settled on L1 (CP-4)",
  () =>
    Effect.gen(function*() {
      const { at, commands: { chain, deployment, programs, use }, run, said, start, urls: [l1, ledger] } = yield* copied
      const [post, sequencer, node] = programs!.split("\n")
      const witness = (block: number) =>
        Effect.retry(
          Effect.tryPromise(async () => {
            const answer = await fetch(`${ledger}/witness?block=${block}`)
            return answer.ok ? await answer.json() : Promise.reject(new Error(await answer.text()))
          }),
          soon
        )

      yield* Effect.gen(function*() {
        yield* start(chain!)
        yield* Effect.retry(Effect.tryPromise(() => fetch(l1!)), soon)
        yield* run(deployment!)
        const { genesis, registry, stateUpdate } = yield* readDeployment(at("join.json"))
        const { chain: client, registered, revert } = l1Of(
          l1!,
          { registry, stateUpdate },
          (yield* readRollupFile(at("rollup.json"))).genesis
        )

        yield* start(post!)
        const first = yield* Effect.scoped(Effect.gen(function*() {
          yield* start(sequencer!)
          const first = yield* witness(1)
          yield* run(use!)
          return first
        }))
        const wrong = addWrongBlock(at("ledger.db"))
        yield* start(sequencer!)
        assert.deepStrictEqual((yield* witness(wrong.number)).header.stateRoot, wrong.stateRoot)
        yield* revert
        yield* Effect.repeat(witness(wrong.number), {
          schedule: soon,
          until: ({ header }) => header.stateRoot !== wrong.stateRoot
        })
        assert.deepStrictEqual(yield* witness(1), first)
        // Another checkpoint replaces the first one.
        yield* Effect.repeat(registered, {
          schedule: soon,
          until: (all) => all.filter(({ parentId }) => parentId === genesis).length > 1
        })
        yield* start(node!)
        yield* Effect.promise(() =>
          client.readContract({ address: stateUpdate, abi: stateUpdateAbi, functionName: "tip" })
        ).pipe(
          Effect.repeat({ schedule: soon, until: ([, number]) => number > 0n })
        )
      }).pipe(Effect.onError(() => Effect.sync(() => console.error(said()))))
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)
