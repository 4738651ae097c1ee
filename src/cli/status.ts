/**
 * `lignum status`: shows a running node, live in a terminal.
 */
import { Clock, Console, Effect, Result, Runtime, Schedule, Schema, Stream } from "effect"
import { Command, Flag } from "effect/cli"
import logUpdate from "log-update"
import { NodeState } from "../prover/api/NodeState.ts"
import { isBlocking } from "../platform/monitor/Health.ts"
import { wrap } from "../platform/monitor/Terminal.ts"
import { columnsOf } from "./support/layout.ts"
import { json } from "./support/output.ts"
import { oldStatusLines, statusLines } from "./support/statusLines.ts"
import { watchedNode, watchNode } from "./support/watchedNode.ts"

const encode = Schema.encodeEffect(Schema.fromJsonString(Schema.toCodecJson(NodeState)))

/** `--check` has found alarms that keep the node from proving or settling. The output before it says what to do. */
class NodeBlocked extends Schema.TaggedError<NodeBlocked>()("NodeBlocked", { codes: Schema.Array(Schema.String) }) {
  override readonly [Runtime.errorExitCode] = 1

  override get message() {
    return `the node is blocked: ${this.codes.join(", ")}`
  }
}

const check = Flag.Boolean("check").pipe(
  Flag.withDescription("Print the state once, and exit with 1 if the node cannot prove or settle"),
  Flag.withDefault(false)
)

/** Formats a node's state with `show`, for at most 200 columns, and wraps the lines to the terminal's width. */
const linesOf = (state: NodeState, now: number, show = statusLines): ReadonlyArray<string> => {
  const columns = columnsOf(process.stdout)
  return show(state, now, Math.min(columns, 200)).flatMap((line) => wrap(line, columns))
}

/** Total timeout for reading a node's state, over all transports. The command's start takes some seconds, too. */
const stateTimeoutSeconds = 25

class StateUnknown extends Schema.TaggedError<StateUnknown>()("StateUnknown", {}) {
  override get message() {
    return `the node's state is unknown, because no answer came for ${stateTimeoutSeconds} seconds: ` +
      "check the node's hosts, its database, and the connections to them"
  }
}

/** Redraws the terminal four times a second while the node runs. After a broken connection, it connects again. */
const showLive = Effect.fnUntraced(function*<E>(states: Stream.Stream<NodeState, E>) {
  let newest: { readonly state: NodeState; readonly at: number } | undefined
  let isOld = false
  yield* Effect.addFinalizer(() => Effect.sync(() => logUpdate.done()))
  const draw = Effect.map(Clock.currentTimeMillis, (now) => {
    if (newest === undefined) return
    const lines = isOld ? linesOf(newest.state, newest.at, oldStatusLines) : linesOf(newest.state, now)
    logUpdate([...lines, "", "Ctrl-C stops watching"].join("\n"))
  })
  const take = (state: NodeState): Effect.Effect<void> =>
    Effect.map(Clock.currentTimeMillis, (at) => {
      newest = { state, at }
      isOld = false
    })
  yield* Effect.forkScoped(Effect.repeat(draw, Schedule.spaced("250 millis")))
  while (true) {
    const ended = yield* Effect.result(Stream.runForEach(states, take))
    isOld = true
    if (Result.isSuccess(ended)) break
    if (newest === undefined) return yield* Effect.fail(ended.failure)
    yield* Effect.sleep("2 seconds")
  }
  yield* draw
})

export const status = Command.make(
  "status",
  { ...watchedNode, check, json },
  Effect.fn(function*({ check, json, ...given }) {
    const node = yield* watchNode(given)
    if (!json && !check && process.stdout.isTTY) {
      yield* showLive(node.states)
      return yield* Console.error("the node has stopped")
    }
    const state = yield* Effect.timeoutOrElse(node.state, {
      duration: 1_000 * stateTimeoutSeconds,
      orElse: () => new StateUnknown()
    })
    yield* Console.log(json ? yield* encode(state) : linesOf(state, yield* Clock.currentTimeMillis).join("\n"))
    const codes = state.node.alarms.filter(isBlocking).map(({ code }) => code)
    if (check && codes.length > 0) return yield* new NodeBlocked({ codes })
  }, Effect.scoped)
).pipe(
  Command.withExamples([
    { command: "lignum status", description: "Watch the node on this machine" },
    { command: "lignum status --database-file database.url", description: "Watch a cluster from any machine" },
    { command: "lignum status --config prover.json --json", description: "Print its state once, for programs" }
  ])
)
