/**
 * The metrics of a rollup as a whole. A value that is unknown has no series.
 */
import { conditionFamily, type Families, type Family, gauge, processFamilies } from "../../platform/monitor/Metrics.ts"
import type { ProverRecord, Runway, Status, Summary } from "./Status.ts"

type Value = number | bigint | null

/** Defines a gauge that reads the rollup's summary, and has no series until there is one. */
const ofRollup = (help: string, read: Family<Summary>["read"]): Family<Status> => {
  return gauge(help, ({ rollup }, now) => rollup && read(rollup, now))
}

/** Converts milliseconds to seconds, and keeps null. */
const seconds = (milliseconds: number | null): Value => milliseconds === null ? null : milliseconds / 1_000

/** Defines a gauge of the seconds until a deadline: 0 once it has passed, and no series while no block waits. */
const until = (help: string, name: "turnsAt" | "revertAt"): Family<Status> =>
  ofRollup(help, ({ l1, settling: { deadlines } }) => deadlines && seconds(Math.max(0, deadlines[name] - l1.time)))

/** Defines a gauge with a series for each prover whose value is known. */
const byProver = (help: string, read: (prover: ProverRecord) => Value): Family<Status> =>
  ofRollup(help, ({ provers }) =>
    provers.flatMap((prover) => {
      const value = read(prover)
      return value === null ? [] : [[{ prover: prover.address }, value] as const]
    }))

/** Defines a gauge with a series each for the paying account, the fund and the reserve, where the value is known. */
const byHolder = (help: string, read: (runway: Runway) => Value): Family<Status> =>
  ofRollup(help, (rollup) =>
    (["account", "fund", "reserve"] as const).flatMap((holder) => {
      const value = rollup[holder] && read(rollup[holder])
      return value === null ? [] : [[{ holder }, value] as const]
    }))

export const watchFamilies: Families<Status> = {
  lignum_rollup_info: gauge(
    "Always 1. The labels `program` and `registry` identify the program and its rollup.",
    ({ program, registry }) => [[{ program, registry }, 1]]
  ),
  lignum_condition: conditionFamily(({ alarms }) => alarms),
  lignum_l1_block: ofRollup("Newest L1 block that the program has read.", ({ l1 }) => l1.block),
  lignum_rollup_read_time_seconds: gauge("When L1 was last read, since 1970.", ({ readAt }) => seconds(readAt)),
  lignum_rollup_settled_block: ofRollup("Last settled block.", ({ settling }) => settling.settledBlock),
  lignum_rollup_settled_height: ofRollup(
    "For an existing L2, its last settled L2 block.",
    ({ settling }) => settling.settledHeight ?? null
  ),
  lignum_validator_lag_seconds: gauge(
    "How far a validator is behind its chain.",
    ({ sourceLag = null }) => seconds(sourceLag)
  ),
  lignum_rollup_checkpointed_block: ofRollup(
    "Newest checkpoint's block.",
    ({ settling }) => settling.checkpointedBlock
  ),
  lignum_rollup_wait_seconds: ofRollup(
    "Time for which the oldest unsettled block has been final, or 0.",
    ({ progress }) => seconds(progress.wait)
  ),
  lignum_rollup_planned_wait_seconds: ofRollup(
    "Target for the settlement latency of a final block.",
    ({ progress }) => seconds(progress.plannedWait)
  ),
  lignum_rollup_height: ofRollup(
    "Last block at each `step`: head, final, batched, checkpointed and settled.",
    ({ progress }) =>
      Object.entries(progress.heights).flatMap(([step, at]) => at === null ? [] : [[{ step }, at] as const])
  ),
  lignum_rollup_lag_seconds: ofRollup(
    "Age of the oldest unsettled checkpoint, or 0.",
    ({ settling }) => seconds(settling.lag)
  ),
  lignum_rollup_until_turns_seconds: until("Time until turns begin, while blocks wait.", "turnsAt"),
  lignum_rollup_until_revert_seconds: until("Time until a revert is possible, while blocks wait.", "revertAt"),
  lignum_rollup_reverts_total: {
    ...ofRollup("Reverts since the deployment.", ({ settling }) => settling.reverts),
    type: "counter"
  },
  lignum_rollup_window_seconds: ofRollup(
    "Length of the window that shares and estimates are from.",
    ({ window }) => window && seconds(window.to - window.from)
  ),
  lignum_rollup_redundant_share_ratio: ofRollup(
    "Part of the window's updates that have a redundant proof.",
    ({ redundancy }) => redundancy.share
  ),
  lignum_rollup_redundant_proof_age_seconds: ofRollup(
    "Age of the newest redundant proof that the program has seen.",
    ({ l1, redundancy: { lastProofAt } }) => lastProofAt === null ? null : seconds(l1.time - lastProofAt)
  ),
  lignum_registered_provers: ofRollup("Provers that are registered on L1.", (rollup) => rollup.registeredProvers),
  lignum_rollup_absent_leaders: ofRollup(
    "Provers that leave their runs to others.",
    (rollup) => rollup.absentLeaders.length
  ),
  lignum_rollup_prover_share_ratio: byProver("Share of the window's paid blocks, by `prover`.", ({ share }) => share),
  lignum_rollup_prover_update_time_seconds: byProver(
    "Time of the last update in the window, since 1970, by `prover`.",
    ({ lastUpdateAt }) => seconds(lastUpdateAt)
  ),
  lignum_rollup_price_wei: ofRollup("Price of one unit of prover gas, as last paid.", ({ price }) => price.paidWei),
  lignum_price_signal_ratio: ofRollup("Factor by which price votes raise the price.", ({ price }) => price.multiplier),
  lignum_rollup_balance_wei: byHolder(
    "Balance by `holder`: the paying account, the fund or the reserve.",
    (each) => each.balanceWei
  ),
  lignum_rollup_runway_seconds: byHolder(
    "How long a shrinking balance lasts at the window's rate, by `holder`.",
    ({ days }) => days && days * 86_400
  ),
  ...processFamilies
}
