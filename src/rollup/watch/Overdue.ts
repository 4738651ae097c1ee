/**
 * Decides whether the oldest unsettled block is overdue, and gathers what L1 and the validators show of the cause.
 * Pure.
 *
 * A validator's words are only quoted. Each remedy is written here, so that no attacker can tell a team what to do.
 */
import type { RollupConfig } from "../../chains/JoinFile.ts"
import { gwei } from "../../domain/AmountText.ts"
import { type Condition, cureOf, explainCondition } from "../../domain/Condition.ts"
import { awaitL1 } from "../../domain/conditions/Watching.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { pausedAfter } from "../../domain/source/Pause.ts"
import { isOverdue } from "../../domain/source/PlannedWait.ts"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import type { Informant } from "./OldestBlock.ts"
import { awaitsFinality } from "./Standstill.ts"
import type { Progress, Summary } from "./Status.ts"
import type { Reading } from "./Summary.ts"

export interface Evidence {
  readonly reading: Reading
  readonly summary: Summary
  readonly config: RollupConfig
  readonly validators: ReadonlyArray<Informant>
  /** The other conditions of the summary. */
  readonly found: ReadonlyArray<Condition>
  /** Whether the rollup has a source without `closeOnPause`. */
  readonly keepsBatchOpen?: boolean
}

interface Cause {
  readonly text: string
  readonly cure: string
}

type Oldest = NonNullable<Progress["oldest"]>

const maxCauses = 4

const unprovable = "\"A batch that cannot be proven\" in docs/rollup/recovery.md"

/** The alarms of a validator that can stop a batch after its checkpoint. */
const hurtProvers = new Set([
  "CheckpointDiffers",
  "ClientUnsafe",
  "SourceForeign",
  "SourceForked",
  "SourcePruned",
  "SourceUnfit",
  "TotalsTooLow",
  "WitnessMissing"
])

/** The alarms of a validator that stop no checkpoint. */
const sparePosters = new Set(["ClientUnsafe", "SourceIdle", "SourceUnfit", "WitnessMissing"])

/** Joins the names with "and". */
const namesOf = (some: ReadonlyArray<{ readonly name: string }>): string => some.map(({ name }) => name).join(" and ")

/**
 * Yields a cause of the delay for each relevant alarm code of the validators, and one for silent validators. After the
 * block's checkpoint, silence counts only if all validators are silent.
 */
function* validatorCauses(validators: ReadonlyArray<Informant>, { stage }: Oldest): Generator<Cause> {
  const matters = (code: string): boolean => stage === "checkpointed" ? hurtProvers.has(code) : !sparePosters.has(code)
  const alarms = validators.filter(({ isSilent }) => !isSilent).flatMap(({ name, report }) => {
    return (report?.alarms ?? []).map(({ code, message }) => ({ name, code: excerpt(code), message: excerpt(message) }))
  })
  for (const [code, same] of Map.groupBy(alarms.filter((each) => matters(each.code)), (each) => each.code)) {
    const names = namesOf(same.filter(({ name }, i) => name !== same[i - 1]?.name))
    yield {
      text: `${code} at ${names}: ${same[0]!.message}`,
      cure: code === "L1FinalityStalled"
        ? awaitL1
        : `The operator of ${names} must end ${code}, as that validator's page says.`
    }
  }
  const silent = validators.filter(({ isSilent }) => isSilent)
  // Provers need only one server.
  if (silent.length === 0 || (stage === "checkpointed" && silent.length < validators.length)) return
  yield {
    text: `no answer comes from ${namesOf(silent)}`,
    cure: `The operator of ${namesOf(silent)} must make that validator answer at the URL in join.json.`
  }
}

/**
 * Yields a cause if only a minority of validators reports the wait. One suffices for the alarm, and it may be the one
 * that is wrong.
 */
function* minorityCauses({ summary: { progress }, validators }: Evidence): Generator<Cause> {
  const seeing = validators.filter(({ report }) => report !== undefined && !report.isBlind)
  const late = seeing.filter(({ report }) => (report?.oldest?.waited ?? 0) > progress.plannedWait)
  if (late.length === 0 || 2 * late.length >= seeing.length) return
  yield {
    text: `that wait is only known at ${namesOf(late)}`,
    cure: `The operator of ${namesOf(late)} should compare its clock and its node with those of the other validators.`
  }
}

/**
 * Whether a lack of money can hold up the oldest block: a nearly empty payer, or after its checkpoint a low fund or
 * unpaid fees.
 */
const stopsBlocks = (condition: Condition, { stage }: Oldest): boolean => {
  if (condition._tag === "PayerRunningOut") return condition.left === null
  return stage === "checkpointed" && (condition._tag === "FundRunningOut" || condition._tag === "FeesUnpaid")
}

/** Whether L1 has reverted checkpoints, and has settled nothing since. */
const wasReverted = ({ l1State }: Reading): boolean => l1State.reverts > 0 && l1State.floor === l1State.tip

/** Yields the causes of the delay that L1 shows: lack of money, costly gas, a revert, an upgrade or no provers. */
function* l1Causes({ config, found, reading, summary }: Evidence, oldest: Oldest): Generator<Cause> {
  const { events, l1: { baseFeeWei } } = reading
  for (const condition of found.filter((each) => stopsBlocks(each, oldest))) {
    yield { text: explainCondition(condition), cure: `The team must pay. ${cureOf(condition)}` }
  }
  const { refundMaxBaseFee } = rulesOf(config.parameters)
  if (refundMaxBaseFee > 0n && baseFeeWei > refundMaxBaseFee) {
    yield {
      text: `L1's base fee of ${gwei(baseFeeWei)} is above the ${gwei(refundMaxBaseFee)} that the fund refunds`,
      cure: "The team can wait for cheaper gas, or settle with a prover of its own."
    }
  }
  for (const early of found.filter(({ _tag }) => _tag === "EarlyRevert")) {
    yield { text: "the governor has announced its revert", cure: cureOf(early) }
  }
  if (wasReverted(reading)) {
    yield {
      text: "L1 has already reverted a checkpoint of it, which no prover had proven",
      cure: `If the provers fail at it, the team must follow ${unprovable}.`
    }
  }
  if (oldest.stage !== "checkpointed") return
  const last = events.findLast(({ _tag }) => _tag === "StateUpdated" || _tag === "SuccessorInstalled")
  if (last?._tag === "SuccessorInstalled") {
    yield { text: "no prover has settled since the upgrade", cure: "The team must give the provers the new keys." }
  }
  if (summary.registeredProvers === 0 && summary.provers.length === 0) {
    yield {
      text: "no prover is registered, or has worked lately",
      cure: "The team must find a prover, or start one with `lignum init` and `lignum node`."
    }
  }
}

/** Whether the chain has paused before a checkpoint. The last blocks of a quiet chain do not always get one (CP-6). */
const mayNeedBlock = ({ config, summary }: Evidence, { stage }: Oldest): boolean =>
  stage !== "checkpointed" && (summary.progress.quietFor ?? 0) >= pausedAfter(config)

/** Yields the reason why a paused chain's last blocks get no checkpoint, if one applies. */
function* pauseCauses(evidence: Evidence, oldest: Oldest): Generator<Cause> {
  if (!mayNeedBlock(evidence, oldest)) return
  if (awaitsFinality(evidence.validators)) {
    yield {
      text: "the chain's later blocks are not final",
      cure: "The team must follow \"The chain's finality stops\" in docs/rollup/recovery.md."
    }
  } else if (evidence.keepsBatchOpen && oldest.stage === "unbatched") {
    yield {
      text: "the chain has paused, and this rollup closes a batch only when a later block comes",
      cure: "The team must send a transaction on the chain, or set `source.closeOnPause` as " +
        "\"Let a deployed rollup close its last batch\" in docs/reference/releases.md says."
    }
  } else if (wasReverted(evidence.reading)) {
    yield {
      text: "the chain has paused, and L1 accepts no reverted checkpoint again",
      cure: "The team must send a transaction on the chain, so that a later batch can get a checkpoint."
    }
  }
}

/** The next step for each stage, if the causes above do not explain the wait. */
const nextSteps = {
  unbatched: "The validators' operators should look at their pages, and at their L2 nodes.",
  batched: "The team should check that `lignum post` or the sequencer runs, and read its alarms.",
  checkpointed: "The team should ask the provers what `lignum status` says, or start a prover. " +
    `If they fail at this block, it must follow ${unprovable}.`
}

const furtherBlock = "If the poster waits for a further block, the team must send a transaction on the chain."

/** Says where the oldest unsettled block waits, such as "is in batch 3, which waits for a checkpoint". */
export const placeText = ({ batch, stage }: Oldest): string => {
  if (stage === "unbatched") return "is in no batch yet"
  const waits = stage === "batched" ? "waits for a checkpoint" : "has a checkpoint, and waits for the provers"
  return batch === null ? waits : `is in batch ${batch}, which ${waits}`
}

/** Lists up to `maxCauses` reasons why the oldest block is not settled, each with its remedy. */
const causesOf = (evidence: Evidence, oldest: Oldest): ReadonlyArray<Cause> => {
  const off = evidence.found.find(({ _tag }) => _tag === "VerifiersOff")
  return [
    ...off === undefined ? [] : [{ text: explainCondition(off), cure: cureOf(off) }],
    ...validatorCauses(evidence.validators, oldest),
    ...minorityCauses(evidence),
    ...pauseCauses(evidence, oldest),
    ...l1Causes(evidence, oldest)
  ].slice(0, maxCauses)
}

/**
 * Returns `SettlementLate` or `SettlementOverdue`, with causes and remedies, if the oldest block exceeds the latency
 * target.
 */
export const findOverdue = (evidence: Evidence, wasOverdue: boolean = false): ReadonlyArray<Condition> => {
  const { oldest, plannedWait: planned, wait } = evidence.summary.progress
  if (oldest === null || wait === null || wait <= planned) return []
  const causes = causesOf(evidence, oldest)
  const cures = causes.map(({ cure }) => cure)
  const next = mayNeedBlock(evidence, oldest) ? `${nextSteps[oldest.stage]} ${furtherBlock}` : nextSteps[oldest.stage]
  return [{
    _tag: isOverdue(wait, planned, wasOverdue) ? "SettlementOverdue" : "SettlementLate",
    block: oldest.block === null ? "the oldest unsettled block" : `block ${oldest.block}`,
    wait,
    planned,
    place: placeText(oldest),
    causes: causes.map(({ text }) => text),
    cures: causes.length === 0 ? [next] : [...cures, `If that does not help: ${next}`]
  }]
}
