/**
 * `lignum node`: runs a prover node, or one host of an operator, until it is stopped.
 */
import { Duration, Effect, Option, Record, type Scope, Struct } from "effect"
import { Command, Flag } from "effect/cli"
import { HostUnfit } from "../prover/cluster/HostSettings.ts"
import { useLittleMemory } from "../platform/process/Memory.ts"
import { tellServiceManager } from "../platform/process/ServiceManager.ts"
import {
  configurationOrOperator,
  type FieldFlag,
  fileOf,
  nameConfiguration,
  namesNode,
  readConfiguration,
  type Configuration
} from "./support/configuration.ts"
import { asFields, isJoining, type Joining, joining, settingsOf } from "./support/joining.ts"
import { withServerLog } from "./support/log.ts"
import { endAtSecondSignal, exitAtOnce } from "./support/signals.ts"
import * as Shared from "./support/sharedFlags.ts"
import { setVariables, warnOfIgnored } from "./support/ignoredVariables.ts"

/**
 * Time limit for stopping after the parent process is gone, in milliseconds. No one else would kill a node that hangs.
 */
const orphanTimeout = 10_000

/** Completes when standard input closes, which also happens when the parent process dies. */
const inputClosed = Effect.callback<void>((resume) => {
  const stop = () => {
    setTimeout(() => exitAtOnce(1, "it did not stop in time after its standard input closed"), orphanTimeout).unref()
    resume(Effect.logInfo("stops, because --attached is given and standard input has closed"))
  }
  // A file ends without closing, and a broken pipe closes without ending.
  process.stdin.resume().once("end", stop).once("close", stop).on("error", stop)
})

/** Time that a stopping host has left after its proofs have been finished or returned. */
const shutdownGrace = Duration.seconds(10)

/**
 * Bounds the time that a host takes to stop. It exits at the second signal, or when the drain time and the grace period
 * are over.
 */
const limitShutdownTime = (drainWithin: Duration.Duration) => {
  const limit = Duration.sum(drainWithin, shutdownGrace)
  const giveUp = () =>
    exitAtOnce(1, `it could not hand its work over within ${Duration.format(limit)}; the database may be down`)
  return endAtSecondSignal(0, () => void setTimeout(giveUp, Duration.toMillis(limit)).unref())
}

/**
 * Merges the fields that a host's flags set, such as `--workers`, into the configuration's fields. Fails if a field's
 * own flag, such as `--proving-workers`, is given too.
 */
const withHostFlags = Effect.fnUntraced(
  function*(fields: Configuration["fields"], texts: Readonly<Record<string, string>>) {
    const twice = Object.keys(texts).find((name) => Option.isSome(fields[name] ?? Option.none()))
    if (twice !== undefined)
      return yield* new HostUnfit({ reason: `two flags set \`${twice}\`: give only one of them` })
    return { ...fields, ...Record.map(texts, Option.some) }
  }
)

/** Imports a module on demand, so that an invalid flag is refused at once and a single node loads no cluster code. */
const load = <A>(code: () => Promise<A>): Effect.Effect<A, never, Scope.Scope> =>
  Effect.tap(Effect.promise(code), useLittleMemory)

/** Starts the node or host, which runs until the scope closes. */
const start = Effect.fnUntraced(function*({ config, fields, ...flags }: Configuration & Omit<Joining, "data">) {
  const { data = Option.none(), ...others } = fields
  const isConfigured = Option.isSome(fileOf({ config, fields })) || namesNode({ config, fields })
  if (Option.isSome(flags.joinFile) || (isJoining(flags) && !isConfigured)) {
    if (Option.isSome(config) || Object.values(others).some(Option.isSome)) {
      return yield* new HostUnfit({
        reason: "a host that joins an operator takes its configuration from there: omit --config and its fields"
      })
    }
    yield* warnOfIgnored(
      "a host that joins",
      setVariables(),
      "it takes its settings from the database and from its flags"
    )
    const settings = yield* settingsOf({ ...flags, data })
    yield* limitShutdownTime(settings.drainWithin)
    const { joinOperator } = yield* load(() => import("../prover/cluster/OperatorHost.ts"))
    return yield* joinOperator(settings)
  }
  const own = { config, fields: yield* withHostFlags(fields, asFields(flags)) }
  const nodeConfig = yield* readConfiguration(own)
  const unusedVariables = setVariables().filter((name) => /^LIGNUM_(NODE|RPC|SOURCE)_URL/.test(name))
  yield* warnOfIgnored("`lignum node`", unusedVariables, "only other commands have that setting")
  const { startNode } = yield* load(() => import("../prover/Node.ts"))
  if (nodeConfig.cluster !== undefined) yield* limitShutdownTime(nodeConfig.cluster.drainWithin)
  return yield* nameConfiguration(own)(startNode(nodeConfig))
})

export const node = Command.make(
  "node",
  {
    ...configurationOrOperator,
    // A joining host has no configuration and yet a key, so `joining` has these two flags.
    fields: Struct.omit(configurationOrOperator.fields as Record<string, FieldFlag>, ["l1.keyFile", "l1.passwordFile"]),
    ...joining,
    json: Shared.json("Write the log to standard output, one JSON object per line"),
    attached: Flag.Boolean("attached").pipe(
      Flag.withDescription("Stop when standard input closes, as when the parent process dies"),
      Flag.withDefault(false)
    )
  },
  Effect.fn(function*({ attached, json, ...given }) {
    const run = Effect.flatMap(start(given), ({ failure }) => Effect.andThen(tellServiceManager, failure))
    // The start may wait for a database or a signer without a limit, so the end of the input interrupts it, too.
    yield* (attached ? Effect.raceFirst(inputClosed, run) : run).pipe(Effect.scoped, withServerLog(json))
  })
).pipe(
  Command.withExamples([
    { command: "lignum node --config prover.json", description: "Log as text to standard error" },
    { command: "lignum node --config prover.json --json", description: "Log as JSON to standard output" },
    {
      command: "lignum node --role prover --database-file database.url --keys ./keys",
      description: "Add a proving host to an operator"
    }
  ])
)
