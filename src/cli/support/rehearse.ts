/**
 * `lignum devnet --source URL`: checks a team's chain, settles it on a local L1, and logs the progress.
 */
import { Console, Effect, Option, Schema, Stream } from "effect"
import { existsSync } from "node:fs"
import { join } from "node:path"
import { rulesForRun } from "../../devnet/rehearsal/ChainRules.ts"
import { governorKey, readChoices, type RehearsalConfig, urlOf } from "../../devnet/rehearsal/Files.ts"
import { type Rehearsal, startRehearsal } from "../../devnet/rehearsal/Rehearsal.ts"
import { waitOf, waitText } from "../../devnet/rehearsal/NextStepText.ts"
import { withDevnetNames } from "../../domain/DevnetNames.ts"
import { shortAmount } from "../../domain/Ether.ts"
import { shellCommand } from "../../domain/ShellCommand.ts"
import type { DeployedSource, SourceRules } from "../../domain/source/SourceChain.ts"
import { decodeConfiguration } from "../../platform/config/ConfigurationFile.ts"
import { concernsProofs, reviewSource } from "../../rollup/deploy/SourceReview.ts"
import { openSource } from "../../rollup/sources/openSource.ts"
import { SourceSection } from "../../rollup/sources/SourceSection.ts"
import { type Status, statusJson, type Summary } from "../../rollup/watch/Status.ts"
import { reportSource } from "../check/source.ts"
import { decideSchedule, sourceOfKeys } from "../configure/schedule.ts"
import { toStderr, withUntimedLog } from "./log.ts"
import { table } from "./output.ts"
import { endAtSecondSignal, stoppable } from "./signals.ts"
import { reachGoal } from "./stopping.ts"
import { countOf } from "../../domain/CountText.ts"

export interface RehearsalFlags extends RehearsalConfig {
  readonly untilUpdates: number | undefined
  readonly json: boolean
}

/** The checks whose failure keeps every batch from settling. `deploy` warns of the others. */
const vital: ReadonlyArray<string> = ["final block", "start", "client", "witnesses"]

/** Returns the phrase that says when the L2's blocks count as final, like "at a depth of 5 blocks". */
const finalityText = ({ finality = "finalized", kind }: SourceRules): string => {
  if (kind !== "evm") return "as its blocks become final"
  return typeof finality === "number" ? `at a depth of ${countOf(finality, "block")}` : `up to its "${finality}" block`
}

/**
 * Formats the table shown when a rehearsal has started: its proofs, chain, servers' URLs, files, and a command to try.
 */
const welcomeLines = ({ folder, keys }: RehearsalConfig, rehearsal: Rehearsal): ReadonlyArray<string> => {
  const { governor, l1, post, provers, source, validators, watch } = rehearsal
  return [
    "",
    ...table([
      ["proofs", keys ?? "MOCKS, which execute nothing. Name your proving-key folder with --keys"],
      ["chain", `from block ${source.start.height + 1} on, ${finalityText(source)}`],
      ["L1", l1],
      ...governor === undefined ? [] : [["governor", `${governor}, whose key is ${join(folder, governorKey)}`]],
      ...[watch, post, ...validators, ...provers].map((server) => [server.name, urlOf(server)]),
      ["to read", `${rehearsal.folder}, which has each program's files and log`],
      ["to edit", `${join(folder, "rollup.json")} and prover.json, for the next start`],
      ["to try", `kill $(${shellCommand("cat", join(rehearsal.folder, "prover-1.pid")).slice(1, -1)})`]
    ]),
    "",
    "Ctrl-C stops everything"
  ]
}

/** Returns the log line with the last settled batch, and what each prover has earned so far. */
const settledLine = ({ provers, settling }: Summary): string => {
  const earnings = provers.filter(({ earnedWei }) => earnedWei > 0n).map(({ address, earnedWei }) =>
    `${withDevnetNames(address)} ${shortAmount(earnedWei)}`
  )
  const height = settling.settledHeight ? `, up to block ${settling.settledHeight}` : ""
  return `L1 has settled batch ${settling.settledBlock}${height}. Earned: ${earnings.toSorted().join(", ")}`
}

/** Returns how many L1 updates all provers have sent, or 0 if the status is not known yet. */
const updatesIn = (status: Status | undefined): number =>
  status?.rollup?.provers.reduce((sum, { updates }) => sum + updates, 0) ?? 0

/** Returns a poll that logs what has changed since its last run, and gives the newest status of `watch`. */
const makeStatusPoll = ({ post, statusOf, validators, watch }: Rehearsal): Effect.Effect<Status | undefined> => {
  let newest: Status | undefined
  let warned: ReadonlySet<string> = new Set()
  return Effect.gen(function*() {
    const before = newest?.rollup?.settling
    const statuses = yield* Effect.forEach([watch, post, ...validators], statusOf, { concurrency: "unbounded" })
    newest = Option.getOrUndefined(statuses[0]!) ?? newest
    // All validators read one node, so they have the same alarms.
    const alarms = new Map(
      statuses.flatMap(Option.toArray).flatMap(({ alarms }) => alarms.map((it) => [it.code, it] as const))
    )
    for (const { code, cure, message } of alarms.values()) {
      if (!warned.has(code)) yield* Effect.logWarning(withDevnetNames(`${code}: ${message}. ${cure}`))
    }
    warned = new Set(alarms.keys())
    if (!newest?.rollup) return newest
    const { checkpointedBlock, settledBlock } = newest.rollup.settling
    if (checkpointedBlock > (before?.checkpointedBlock ?? 0))
      yield* Effect.logInfo(`the validators have signed batch ${checkpointedBlock}`)
    if (settledBlock > (before?.settledBlock ?? 0)) yield* Effect.logInfo(settledLine(newest.rollup))
    return newest
  })
}

/** The number of polls that a wait must last to be logged. A busy chain passes most steps in a moment. */
const minPollsToLog = 3

/** Returns a function that logs what the rehearsal waits for, whenever that changes. */
const makeWaitLog = Effect.fnUntraced(function*(node: string, rules: DeployedSource) {
  const source = yield* openSource(rules, node)
  const newest = source.head === undefined ? source.finalHeight : Effect.map(source.head, ({ height }) => height)
  const heights = Effect.all({ final: source.finalHeight, newest }).pipe(
    Effect.timeout("5 seconds"),
    Effect.orElseSucceed(() => undefined)
  )
  let settledHeight = rules.start.height
  let last = { step: "", looks: 0 }
  return Effect.fnUntraced(function*(status: Status | undefined) {
    const { checkpointedBlock = 0, settledBlock = 0, settledHeight: told } = status?.rollup?.settling ?? {}
    settledHeight = told ?? settledHeight
    const progress = {
      chain: yield* heights,
      settledHeight,
      checkpointedBatch: checkpointedBlock,
      settledBatch: settledBlock
    }
    const wait = waitOf(progress, rules.finality)
    last = { step: wait.step, looks: wait.step === last.step ? last.looks + 1 : 1 }
    if (last.looks === minPollsToLog) yield* Effect.logInfo(waitText(wait))
  })
})

/** The note for a node that serves no witnesses. Mock proofs need none, so the rehearsal continues. */
const aboutRealProofs = "mock proofs work with this node. `lignum check source` says what real proofs would need of it"

/**
 * Checks the L2 node, and starts the rehearsal's local L1 and programs. Reports a fault that would keep every batch
 * from settling.
 */
const begin = Effect.fnUntraced(function*(given: RehearsalFlags) {
  yield* Effect.logInfo("checking the chain")
  const file = join(given.folder, "rollup.json")
  const choices = yield* readChoices(given)
  const chosen = choices.rollup["source"] as Partial<SourceSection>
  // As in `configure`, a new file gets the proving-key folder's gas schedule if the node can count by it.
  const ofKeys = given.keys === undefined || existsSync(file) ? undefined : yield* sourceOfKeys(given.keys, chosen)
  const wanted = ofKeys === undefined ? chosen : { ...chosen, ...ofKeys }
  const { source: stated } = yield* decodeConfiguration(Schema.Struct({ source: SourceSection }), file)({
    source: wanted
  })
  const rules = yield* rulesForRun(given, stated)
  const all = yield* reviewSource({ source: { ...stated, ...rules, witnesses: true } }, given.source, { isNew: true })
  const readsWitnesses = rules.witnesses ?? stated.witnesses ?? true
  const findings = all.filter((finding) => readsWitnesses || !concernsProofs(finding))
  if (findings.some(({ result, subject }) => result === "fault" && vital.includes(subject))) {
    yield* reportSource(findings, given.json)
  }
  if (given.keys === undefined && all.some(concernsProofs)) yield* Effect.logInfo(aboutRealProofs)
  const { source, warnings } = ofKeys === undefined ? { source: chosen, warnings: [] } : decideSchedule(wanted, all)
  for (const warning of warnings) yield* Effect.logWarning(warning)
  return yield* startRehearsal(given, { ...choices, rollup: { ...choices.rollup, source } }, rules)
})

/**
 * Starts the rehearsal and logs its progress each second, until `untilUpdates` updates have settled, a program fails,
 * or it is stopped.
 */
const run = Effect.fnUntraced(function*(given: RehearsalFlags, stopped: Effect.Effect<void>) {
  const { json, untilUpdates = Infinity } = given
  const rehearsal = yield* Effect.raceFirst(begin(given), Effect.as(stopped, undefined))
  if (rehearsal === undefined) return
  welcomeLines(given, rehearsal).forEach(toStderr)
  const look = makeStatusPoll(rehearsal)
  const logWait = yield* makeWaitLog(given.source, rehearsal.source)
  // Only `watch` counts the updates, so a script would wait for ever without it.
  const needed = untilUpdates === Infinity ? undefined : rehearsal.watch.name
  yield* Effect.raceAllFirst([
    Effect.delay(Effect.tap(look, logWait), "1 second").pipe(
      Effect.repeat({ until: (status) => updatesIn(status) >= untilUpdates }),
      Effect.andThen(reachGoal)
    ),
    Stream.runForEach(rehearsal.ends, (ended) => {
      return ended.error === undefined && ended.program !== needed ? Effect.logWarning(ended.message) : ended
    }),
    stopped
  ])
  const status = yield* look
  if (json && status !== undefined) yield* Console.log(statusJson(status))
}, Effect.scoped)

/**
 * Settles an existing L2 on a local L1 until the goal is reached or a signal stops it. A second signal exits at once,
 * with 130.
 */
export const rehearse = Effect.fnUntraced(function*(given: RehearsalFlags) {
  yield* endAtSecondSignal(130, () => toStderr("stopping: press Ctrl-C again to end at once"))
  yield* stoppable((stopped) => withUntimedLog(run(given, stopped)))
})
