/**
 * Reports which share of the work a running node can expect (OC-3). Only the node has measured the other provers'
 * speed.
 */
import { Effect, type FileSystem, Option } from "effect"
import { unitFor } from "../../domain/BatchWords.ts"
import { explainShare, explainSlowness } from "../../domain/planning/sharing/WorkShare.ts"
import { connectApi } from "../../prover/api/ApiClient.ts"
import type { NodeState } from "../../prover/api/NodeState.ts"
import { answerWithin } from "../../prover/checks/Check.ts"
import type { Configuration } from "../support/configuration.ts"
import { published } from "../support/runningNode.ts"
import type { Check } from "./Findings.ts"

const subject = "the node's part of the work"

const cure =
  "To get the urgent blocks, prove on a faster machine. Further workers do not help with those, because each proof takes as long. " +
  "The node measures its speed again by itself."

/**
 * Returns a check that reports the node's share of the work, with a warning if the node is slow. Returns none until the
 * node has seen enough proofs.
 */
export const shareChecksOf = ({ chain, work }: Pick<NodeState, "chain" | "work">): ReadonlyArray<Check> => {
  const share = work?.share
  if (share === undefined) return []
  const unit = unitFor(chain?.settledHeight)
  const caution = share.slow && { problem: `${explainShare(share, unit)}; ${explainSlowness(share.slow, unit)}`, cure }
  const finding = caution ? { caution: Effect.succeed(caution) } : { remark: Effect.succeed(explainShare(share, unit)) }
  return [{ subject, look: Effect.void, ...finding }]
}

/**
 * Fetches the configured node's state, and returns the check of its share of the work. Returns none if the node does
 * not answer in time.
 */
export const shareChecks = (given: Configuration): Effect.Effect<ReadonlyArray<Check>, never, FileSystem.FileSystem> =>
  published(given).pipe(
    Effect.flatMap((url) => connectApi(url)),
    Effect.flatMap(({ state }) => state),
    Effect.timeout(answerWithin),
    Effect.option,
    Effect.map(Option.match({ onNone: () => [], onSome: shareChecksOf }))
  )
