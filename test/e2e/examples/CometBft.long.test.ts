// @module-tag realtime
/** The example with four CometBFT validators, as its README runs it. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { tryPort } from "../../../src/platform/net/FreePorts.ts"
import { copyExample } from "./copyExample.ts"
import { hasGo } from "../../support/go.ts"
import { until } from "../../support/until.ts"

const copied = copyExample({
  folder: "cometbft",
  files: ["README.md", "go.mod", "go.sum", "keys", "rollup.json", "start.sh"],
  ports: [26650, 26660].flatMap((first) => [first, first + 1, first + 2, first + 3]),
  changes: {}
})

it.live.skipIf(!hasGo)(
  "one command settles a CometBFT chain, also after two validators hung, and leaves nothing running",
  () =>
    Effect.gen(function*() {
      const { commands: { all, pause, resume }, run, said, start, urls } = yield* copied
      const urlOf = (program) => new RegExp(`^${program} +(\\S+)`, "m").exec(said())[1]
      const settling = async () => (await (await fetch(`${urlOf("watch")}/status`)).json()).rollup.settling
      yield* Effect.gen(function*() {
        yield* start(all)
        yield* until("the chain starts", () => said().includes("starting the chain"))
        yield* until("batch 4 is settled", async () => (await settling()).settledBlock >= 4)
        yield* run(pause)
        yield* until("post misses its quorum", () => said().includes("QuorumMissing"))
        const { checkpointedBlock } = yield* Effect.promise(settling)
        yield* run(resume)
        yield* until("settling goes on", async () => (await settling()).settledBlock > checkpointedBlock + 4)
        assert.strictEqual((yield* Effect.promise(() => fetch(`${urlOf("watch")}/readyz`))).status, 200)
      }).pipe(Effect.scoped, Effect.onError(() => Effect.sync(() => console.error(said()))))
      yield* until(
        "the ports are free",
        () =>
          Promise.all(
            [...urls, ...["L1", "post", "prover-1"].map(urlOf)].map((url) => tryPort(Number(new URL(url).port)))
          )
      )
    }).pipe(Effect.scoped)
)
