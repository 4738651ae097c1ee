/**
 * Log lines with a code, by which programs and documents know them.
 */
import { Effect } from "effect"

/**
 * What happened. A code stays the same while the wording may change. Alarms have codes of their own: `domain/Alarm.ts`.
 */
export type EventCode =
  | "NodeRunning"
  | "ProgramUnconfined"
  | "PeersFound"
  | "PeersLost"
  | "PeerCutOff"
  | "ProofMade"
  | "CheckpointRegistered"
  | "BlocksSettled"
  | "TransactionSent"
  | "TransactionConfirmed"
  | "RaceLost"
  | "RunMissed"
  | "RewardCredited"
  | "RewardFinal"

/**
 * Logs an event that an operator may want to see.
 *
 * @param message fixed for a code, apart from the node's own identifiers
 */
export const logEvent = (
  code: EventCode,
  message: string,
  facts: Readonly<Record<string, string | number>> = {}
): Effect.Effect<void> => Effect.annotateLogs(Effect.logInfo(message), { code, ...facts })
