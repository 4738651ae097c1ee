/**
 * Runs a devnet with the given flags, shows its progress and prints a report at the end.
 */
import { Clock, Console, Duration, Effect, Option, Redacted, Runtime, Schedule, Schema, type Scope, Stream } from "effect"
import logUpdate from "log-update"
import { requireFresh } from "../devnet/DataFolder.ts"
import { type RunningDevnet, startDevnet, untilUpdates } from "../devnet/Devnet.ts"
import { defaultDevnet, defaultPolicy, type DevnetConfig, devnetParameters, healthyLag } from "../devnet/DevnetConfig.ts"
import { withMarket } from "../devnet/DevnetMarket.ts"
import { emptyPicture, feed, paint } from "../devnet/Feed.ts"
import { renderFrame } from "../devnet/LiveView.ts"
import { plainLines, updateLine } from "../devnet/PlainView.ts"
import { DevnetReport, isSound, makeReport } from "../devnet/Report.ts"
import { welcomeLines } from "../devnet/Welcome.ts"
import { scenarios } from "../devnet/scenarios/all.ts"
import { playScenario } from "../devnet/scenarios/Scenario.ts"
import { ether } from "../domain/Ether.ts"
import { DevnetLedgerConfig, ledgerWithBlocksOf, priceRuleFor } from "../devnet/ledger/DevnetLedgerConfig.ts"
import type { DevnetFlags } from "./devnet.ts"
import { plainLine, toStderr, withLog } from "./log.ts"
import { endAtSecondSignal, stoppable } from "./signals.ts"

/** An invariant is broken. The report names it. */
class InvariantBroken extends Schema.TaggedError<InvariantBroken>()("InvariantBroken", { names: Schema.Array(Schema.String) }) {
  override readonly [Runtime.errorExitCode] = 1
  override get message() {
    return `broken invariants: ${this.names.join(", ")}. This is a defect in lignum: please report it with the data folder.`
  }
}

/** `--postgres` was given for a single host. */
class HostsMissing extends Schema.TaggedError<HostsMissing>()("HostsMissing", {}) {
  override get message() {
    return "--postgres needs several hosts: set their number with --hosts, or leave --postgres out"
  }
}

/** `--proof-system ultrahonk` was given without a setup. */
class SetupMissing extends Schema.TaggedError<SetupMissing>()("SetupMissing", {}) {
  override get message() {
    return "--proof-system ultrahonk needs a setup: add --development-crs, which makes one in seconds"
  }
}

/** The scenario's outcome was not seen in full. The report lists what was seen. */
class ScenarioFailed extends Schema.TaggedError<ScenarioFailed>()("ScenarioFailed", { name: Schema.String, missing: Schema.String }) {
  override readonly [Runtime.errorExitCode] = 1
  override get message() {
    return `scenario ${this.name} failed: it did not see ${this.missing}`
  }
}

/** Time limit for the final report after the devnet was told to stop. */
const reportTimeout = Duration.seconds(20)

/** The devnet was stopped, but an operator or L1 did not deliver the data for the report in time. */
class ReportLate extends Schema.TaggedError<ReportLate>()("ReportLate", { within: Schema.String }) {
  override readonly [Runtime.errorExitCode] = 1
  override get message() {
    return `no report: L1 or an operator did not answer within ${this.within} after the stop`
  }
}

/** Prints one line per event. */
const showLines = (devnet: RunningDevnet) => {
  let picture = emptyPicture(devnet.operators)
  return Stream.runForEach(feed(devnet), (news) => {
    const lines = plainLines(picture, news)
    picture = paint(picture, news)
    return Effect.forEach(lines, (line) => Effect.logInfo(line), { discard: true })
  })
}

/** Redraws the terminal four times a second. */
const showLive = (devnet: RunningDevnet, log: ReadonlyArray<string>): Effect.Effect<void, unknown, Scope.Scope> =>
  Effect.gen(function*() {
    const since = yield* Clock.currentTimeMillis
    let picture = emptyPicture(devnet.operators)
    yield* Effect.forkScoped(Stream.runForEach(feed(devnet), (news) => Effect.sync(() => (picture = paint(picture, news)))))
    yield* Effect.addFinalizer(() => Effect.sync(() => logUpdate.done()))
    const draw = Effect.flatMap(
      Clock.currentTimeMillis,
      (now) =>
        Effect.sync(() =>
          logUpdate(renderFrame(picture, { title: `watch it at ${devnet.pages[0]}`, now, since, columns: process.stdout.columns, log: log.slice(-3) }))
        )
    )
    return yield* Effect.repeat(draw, Schedule.spaced("250 millis"))
  }).pipe(Effect.asVoid)

const printReport = Effect.fnUntraced(function*(report: DevnetReport, json: boolean) {
  if (json) yield* Console.log(yield* Schema.encodeEffect(Schema.fromJsonString(Schema.toCodecJson(DevnetReport)))(report))
  else {
    for (const update of report.updates) yield* Console.log(updateLine(update))
    yield* Console.log(`${report.checkpoints} checkpoints, ${report.blocksProven} blocks proven, ${report.proofsVerified} proofs verified by L1`)
    for (const { blocksProven, credited, leaves, name, updates } of report.operators) {
      yield* Console.log(`${name} proved ${blocksProven} blocks, was paid for ${leaves}, brought ${updates} updates, and was credited ${ether(credited)}`)
    }
    for (const { account, credited, operator } of report.credits) {
      if (operator === null) yield* Console.log(`${account} was credited ${ether(credited)}`)
    }
    for (const { evidence, step } of report.scenario?.seen ?? []) {
      yield* Console.log(`seen: ${step} (${Object.entries(evidence).map(([name, value]) => `${name} ${value}`).join(", ")})`)
    }
  }
  const broken = Object.entries(report.invariants).flatMap(([name, holds]) => (holds ? [] : [name]))
  if (!isSound(report)) return yield* new InvariantBroken({ names: broken })
  const { scenario } = report
  if (scenario !== undefined && scenario.missing !== null) return yield* new ScenarioFailed({ name: scenario.name, missing: scenario.missing })
})

/** Runs until the requested number of updates or the scenario's end, or until it is stopped. Prints the report at the end. */
export const runDevnet = Effect.fn(function*(given: DevnetFlags) {
  const ledger = new DevnetLedgerConfig({
    ...ledgerWithBlocksOf(given.transfersPerBlock),
    price: priceRuleFor(given.transfersPerBlock, false),
    seed: given.seed,
    blockTime: given.blockTime,
    checkpointInterval: given.checkpointInterval,
    validators: given.validators
  })
  const pace = { ledger, blocksPerUpdate: given.blocksPerUpdate }
  const [proofSystem = defaultDevnet.proofSystems[0], ...otherSystems] = new Set(given.proofSystems)
  const proofSystems = [proofSystem, ...otherSystems] as const
  const asked: DevnetConfig = {
    data: Option.getOrUndefined(given.data),
    ...pace,
    operators: Array.from({ length: given.operators }, () => ({
      ...defaultPolicy,
      // A second proof by merges takes hours of proving, and earns less.
      redundancy: proofSystems.includes("groth16"),
      provingCost: Option.getOrUndefined(given.provingCost),
      flagAfter: Duration.seconds(healthyLag(pace))
    })),
    hosts: given.hosts,
    // Scenarios stage backlogs and stalls.
    fixedPace: given.fixedPace || Option.isSome(given.scenario),
    postgres: Option.getOrUndefined(Option.map(given.postgres, Redacted.make)),
    workers: Option.getOrUndefined(given.workers),
    patience: defaultDevnet.patience,
    parameters: devnetParameters(pace),
    endowment: defaultDevnet.endowment,
    l1Port: given.l1Port,
    rpcPort: Option.getOrUndefined(given.rpcPort),
    proofSystems,
    keys: given.keys,
    proverCommand: Option.getOrUndefined(given.proverCommand)
  }
  const scenario = Option.getOrUndefined(Option.map(given.scenario, (name) => scenarios[name]))
  if (scenario !== undefined) yield* requireFresh(asked.data, scenario.name)
  const config = scenario === undefined ? withMarket(asked) : scenario.configure(asked)
  if (config.postgres !== undefined && config.hosts === 1) return yield* new HostsMissing()
  if (proofSystems.includes("ultrahonk") && !given.developmentCrs) return yield* new SetupMissing()
  const live = !given.json && process.stdout.isTTY
  const log: Array<string> = []
  const write = live ? (line: string) => void log.push(line) : toStderr
  yield* endAtSecondSignal(130, () => (live ? logUpdate.persist : toStderr)("stopping: press Ctrl-C again to end at once, without a report"))

  const run = Effect.fnUntraced(function*(stopped: Effect.Effect<void>) {
    if (live) toStderr("starting the devnet: L1, contracts, proving keys …")
    const running = yield* Effect.raceFirst(startDevnet(config), Effect.as(stopped, undefined))
    // The devnet was stopped before it had started.
    if (running === undefined) return undefined
    if (!given.json) welcomeLines(running).forEach(toStderr)
    if (!given.json) yield* Effect.forkScoped(live ? showLive(running, log) : showLines(running))
    const played = scenario === undefined
      ? undefined
      : yield* Effect.raceAllFirst([
        playScenario(scenario, running),
        running.run,
        Effect.as(stopped, { name: scenario.name, seen: [], missing: "its end, because the devnet was stopped" })
      ])
    // After a failed scenario the devnet stops at once. After a complete one it goes on only if `--until-updates` asks for more.
    if (played === undefined || played.missing === null) {
      const until = Option.match(given.untilUpdates, {
        onNone: () => (played === undefined ? Effect.never : Effect.void),
        onSome: (count) => untilUpdates(count)(running)
      })
      yield* Effect.raceAllFirst([until, running.run, stopped])
    }
    const late = Effect.andThen(stopped, Effect.delay(new ReportLate({ within: Duration.format(reportTimeout) }), reportTimeout))
    return yield* Effect.raceAllFirst([makeReport(running, played), running.run, late])
  })
  yield* stoppable((stopped) =>
    Effect.scoped(run(stopped)).pipe(
      withLog(given.json ? "Warn" : "Info", (line) => write(plainLine(line))),
      Effect.flatMap((report) => report === undefined ? Effect.void : printReport(report, given.json))
    )
  )
})
