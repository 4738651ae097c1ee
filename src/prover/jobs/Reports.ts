/**
 * Applies the hosts' reports to the jobs. A report for a lease that has ended changes nothing, except that a valid
 * output always counts (OC-5).
 */
import { hasEnded } from "./JobRows.ts"
import type { Transaction } from "./Transaction.ts"

export interface Report {
  readonly _tag: "Report"
  readonly session: string
  readonly job: string
  readonly attempt: number
  readonly end:
    | { readonly _tag: "Done"; readonly output: Uint8Array }
    | { readonly _tag: "Failed"; readonly reason: string; readonly retry: boolean }
    | { readonly _tag: "Returned"; readonly reason: string }
}

/** Applies a report and returns whether it counted. The transaction must hold the job. */
export const applyReport = (transaction: Transaction, { attempt, end, job, session }: Report): boolean => {
  const row = transaction.rows.get(job)
  if (row === undefined) return false
  const by = `${session}/${attempt}`
  if (row.state === "done" || end._tag !== "Done" && hasEnded(row.state)) return row.ended_by === by
  const running = row.state === "running"
  const holds = running && row.session === session && row.attempts === attempt
  switch (end._tag) {
    case "Done": {
      transaction.outputs.push({ id: row.id, seq: row.seq, bytes: end.output })
      const done = { state: "done", reason: "", ended_by: by } as const
      if (!running) transaction.change(row, done)
      else if (holds) transaction.endAttempt(row, "done", "", done)
      else {
        transaction.revoke(row)
        transaction.endAttempt(row, "cancelled", doneByAnother, done)
      }
      return true
    }
    case "Failed":
      if (holds)
        transaction.endAttempt(
          row,
          "failed",
          end.reason,
          end.retry ? { state: "ready" } : { state: "quarantined", reason: end.reason, ended_by: by }
        )
      return holds
    case "Returned":
      if (holds) transaction.endAttempt(row, "returned", end.reason, { state: "ready" })
      return holds
  }
}

/** The reason of an attempt that ended because another host finished the job. */
export const doneByAnother = "done by another"
