/**
 * `lignum post`: does on L1 what a rollup needs whose sequencer is written in another language.
 */
import { Effect, Stream } from "effect"
import { Command, Flag } from "effect/cli"
import { postRollup } from "../rollup/PostRollup.ts"
import { withPlainLog } from "./log.ts"

export const post = Command.make(
  "post",
  {
    config: Flag.String("config").pipe(Flag.withDescription("The deployed rollup.json; see docs/sequencer.md")),
    port: Flag.Int("port").pipe(Flag.withDescription("Loopback port that answers the sequencer; 0 picks a free one"), Flag.withDefault(0))
  },
  Effect.fn(function*({ config, port }) {
    yield* Effect.gen(function*() {
      const { url, view } = yield* postRollup(config, { host: "127.0.0.1", port })
      yield* Effect.logInfo(`answers the sequencer at ${url}`)
      yield* view.changes.pipe(
        Stream.map(({ behind, beyond }) => (beyond.at(-1)?.checkpoint ?? behind).number),
        Stream.changes,
        Stream.runForEach((number) => Effect.logInfo(`the newest checkpoint on L1 is of block ${number}`))
      )
    }).pipe(Effect.scoped, withPlainLog)
  })
).pipe(
  Command.withDescription("Post the checkpoints of a ledger to L1, for sequencers in any language"),
  Command.withExamples([
    { command: "lignum post --config rollup.json --port 8081", description: "Run beside the sequencer; a restart posts nothing twice" }
  ])
)
