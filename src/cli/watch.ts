/**
 * `lignum watch`: shows a rollup as a whole, from its `join.json` and L1, without any key.
 */
import { Console, Effect, Layer, Option, Schedule, Schema, type Scope, Stream } from "effect"
import { Command, Flag } from "effect/cli"
import { dirname, resolve } from "node:path"
import logUpdate from "log-update"
import { readJoinFile } from "../chains/JoinFile.ts"
import { joinPathOf } from "../chains/link/Copy.ts"
import { publishedLinkOf } from "../rollup/link/Link.ts"
import { startRelay } from "../rollup/link/Relay.ts"
import { RunningJoin } from "../chains/RunningJoin.ts"
import { l1Variable } from "../chains/UrlsVariable.ts"
import { l1Flag } from "./support/urlFlags.ts"
import { Address } from "../domain/Hash.ts"
import { listenHttp } from "../platform/net/HttpListener.ts"
import { streamLimits } from "../platform/net/JsonAnswers.ts"
import { lasting } from "../platform/process/Lasting.ts"
import { tellServiceManager } from "../platform/process/ServiceManager.ts"
import { isBackedUp } from "../platform/process/StandardStreams.ts"
import { Alarms } from "../platform/telemetry/Alarms.ts"
import { KnownTerms } from "../rollup/terms/KnownTerms.ts"
import { termsBeside, termsReader } from "../rollup/terms/TermsFile.ts"
import { type Status, statusJson } from "../rollup/watch/Status.ts"
import { startWatch } from "../rollup/watch/Watch.ts"
import { makeWatcher, type WatchOptions } from "../rollup/watch/Watcher.ts"
import { logToStderr, withLog, withServerLog } from "./support/log.ts"
import { hostFlag, hostNamesFlag, portFlag } from "./support/serverFlags.ts"
import { typedFlag } from "./support/typedFlag.ts"
import { fitted, watchLines } from "./support/watchLines.ts"
import * as Shared from "./support/sharedFlags.ts"
import { CurrentSpeaker } from "../platform/telemetry/Speaker.ts"
import { warnOfVariables } from "./support/ignoredVariables.ts"

class CannotWatch extends Schema.TaggedError<CannotWatch>()("CannotWatch", { message: Schema.String }) {}

const flags = {
  join: Shared.join,
  l1: l1Flag,
  account: typedFlag("account", Address).pipe(
    Flag.withDescription("The paying account; by default that of join.json, or found on L1"),
    Flag.optional
  ),
  port: portFlag.pipe(
    Flag.withDescription("Serve the page, metrics and probes on this port; 0 picks a free one"),
    Flag.optional
  ),
  host: Flag.optional(hostFlag),
  hostNames: hostNamesFlag,
  json: Shared.json("Print a line of JSON for each reading"),
  once: Flag.Boolean("once").pipe(Flag.withDescription("Print one reading, and exit"), Flag.withDefault(false))
}

/** Formats the rollup's status as lines that fit the width of standard output. */
const linesOf = (status: Status): ReadonlyArray<string> => watchLines(status, process.stdout.columns || Infinity)

/** Formats the rollup's status as one multi-line string for standard output. */
const textOf = (status: Status): string => linesOf(status).join("\n")

/** Queries the validators and L1 once, and returns the rollup's status. Fails if L1 cannot be read. */
const readOnce = Effect.fnUntraced(
  function*(options: WatchOptions): Effect.fn.Return<Status, CannotWatch, Alarms | Scope.Scope> {
    const { askValidators, checkRefund, refresh, status } = yield* makeWatcher(options)
    yield* askValidators
    yield* Effect.mapError(refresh, ({ reason }) => {
      return new CannotWatch({ message: `cannot read the rollup on L1: ${reason}. Check --l1 and --join.` })
    })
    yield* checkRefund
    return yield* status
  }
)

/** Redraws the terminal with each status, cut to its height, above a footer with the web page's URL if there is one. */
const showLive = (
  statuses: Stream.Stream<Status>,
  page: string | undefined
): Effect.Effect<void, never, Scope.Scope> => {
  const footer = `${page === undefined ? "Add --port for a page." : `The page is at ${page} -`} Ctrl-C stops watching.`
  const draw = (status: Status): void => {
    logUpdate([...fitted(linesOf(status), (process.stdout.rows || Infinity) - 3), "", footer].join("\n"))
  }
  return Effect.andThen(
    Effect.addFinalizer(() => Effect.sync(() => logUpdate.done())),
    Stream.runForEach(statuses, (status) => Effect.sync(() => draw(status)))
  )
}

/**
 * Prints statuses to a pipe or file: each change as JSON, or only the first status as text, because the log reports
 * changes.
 */
const showLines = (statuses: Stream.Stream<Status>, json: boolean): Effect.Effect<never> => {
  const lines = json
    ? statuses.pipe(
      Stream.filter(({ verdict }) => verdict.level !== "starting"),
      Stream.map(statusJson),
      Stream.changes
    )
    : statuses.pipe(Stream.filter(({ rollup }) => rollup !== null), Stream.map(textOf), Stream.take(1))
  return Effect.andThen(Stream.runForEach(lines, (line) => Console.log(line)), Effect.never)
}

export const watch = Command.make(
  "watch",
  flags,
  Effect.fn(function*({ account, hostNames, json, l1, once, port, ...given }) {
    if (once && Option.isSome(port))
      return yield* new CannotWatch({ message: "--once serves nothing: leave out --once or --port." })
    if (Option.isNone(port) && (Option.isSome(given.host) || hostNames.length > 0)) {
      return yield* new CannotWatch({ message: "--host and --host-name are for the page: add --port." })
    }
    yield* warnOfVariables("watch", ["LIGNUM_L1_URL"])
    const named = l1 ?? (yield* l1Variable)
    const path = yield* joinPathOf(given.join, named)
    const join = yield* readJoinFile(path)
    const payer = Option.getOrUndefined(account)
    const url = named ?? join.l1.url
    if (url === undefined)
      return yield* new CannotWatch({
        message: `${given.join} names no L1 provider: add --l1 URL, or set LIGNUM_L1_URL.`
      })
    const host = Option.getOrElse(given.host, () => "127.0.0.1")
    const readTerms = yield* termsReader(termsBeside(path), join)
    const isLive = !json && process.stdout.isTTY
    const run = Effect.gen(function*() {
      const terms = join.source && (yield* KnownTerms.follow(join.rollup, readTerms, { mayLag: true }))
      const unused = ["bootstrap", "payer", "settleWithin", "l1.confirmations", "ledger.maxWitnessFile"]
      const running = once ? new RunningJoin(join) : yield* RunningJoin.follow(path, join, { unused })
      const relayRoutes = once ? Layer.empty : yield* startRelay({ path, running, l1: url })
      const config = resolve(dirname(path), "rollup.json")
      const options: WatchOptions = {
        program: "watch",
        config,
        join,
        joinPath: path,
        payer,
        running,
        terms,
        url,
        hostNames: [host, ...hostNames]
      }
      if (once) return yield* Console.log((json ? statusJson : textOf)(yield* readOnce(options)))
      const { routes, status } = yield* startWatch(options)
      const served = Layer.merge(routes, relayRoutes)
      const page = Option.isSome(port) ? yield* listenHttp(served, { host, port: port.value }, streamLimits) : undefined
      if (page !== undefined) yield* Effect.logInfo(`serves the rollup's page at ${page}`)
      // No validator of a sequencer's rollup has a server.
      if (page !== undefined && join.source === undefined)
        yield* Effect.logInfo(`its link is ${publishedLinkOf(path, join, page)}`)
      yield* tellServiceManager
      const statuses = Stream.fromEffectSchedule(status, Schedule.spaced("500 millis")).pipe(
        Stream.filter(() => !isBackedUp(process.stdout))
      )
      yield* isLive ? showLive(statuses, page) : showLines(statuses, json)
    })
    const speaking = Effect.provideService(CurrentSpeaker, { program: "watch", hasSource: join.source !== undefined })
    const watching = run.pipe(Effect.scoped, Effect.provide(Alarms.layer), speaking)
    if (!once && !isLive) return yield* withServerLog(false)(watching)
    // The log would repeat the alarms of a single reading, and tear the live view. A mere view ends with its terminal.
    yield* withLog("None", logToStderr)(Option.isSome(port) ? lasting(watching) : watching)
  })
).pipe(
  Command.withExamples([
    { command: "lignum watch --join join.json --l1 https://l1.example --once", description: "See how a rollup is" },
    {
      command: "lignum watch --join join.json --l1 https://l1.example --port 4700",
      description: "Also serve a page and metrics"
    }
  ])
)
