/**
 * Decides when to set a job aside (ND-4): after too many failures, or after too many hosts were lost while doing it.
 */
import { Effect, Option } from "effect"
import type { SqlClient, Statement } from "effect/sql"

/** Failures after which a job is quarantined, if other jobs succeeded in the meantime. Then the job is at fault. */
export const maxFailures = 5
/**
 * Failures after which a job is quarantined in any case. While no job succeeds, the host is more likely to be at fault.
 * But only another job can show that, and it needs the slot.
 */
const maxFailuresAlone = 25
/** Lost hosts after which a job is quarantined, because it may be killing them. */
const maxLosses = 25

/** The reason not to retry a job, if there is one. Attempts before the operator's last retry do not count. */
export const whyGivenUp = Effect.fnUntraced(function*(sql: SqlClient.SqlClient, job: string) {
  const [row] = yield* sql<{ failures: number; alone: number; losses: number }>`WITH own AS (
      SELECT a.outcome, a.started_at FROM job_attempts a JOIN jobs j ON j.id = a.job WHERE a.job = ${job} AND a.number > j.forgiven
    ), success AS (
      SELECT min(started_at) AS first FROM (
        SELECT started_at FROM job_attempts WHERE outcome = 'done' AND started_at >= (SELECT min(started_at) FROM own WHERE outcome = 'failed')
        UNION ALL SELECT success_at FROM jobs WHERE id = ${job}
      ) AS successes
    )
    SELECT CAST(count(*) FILTER (WHERE outcome = 'failed') AS INTEGER) AS failures,
      CAST(count(*) FILTER (WHERE outcome = 'failed' AND started_at < coalesce((SELECT first FROM success), started_at + 1)) AS INTEGER) AS alone,
      CAST(count(*) FILTER (WHERE outcome = 'lost') AS INTEGER) AS losses
    FROM own`
  const { alone, failures, losses } = row!
  if (failures - alone >= maxFailures || failures >= maxFailuresAlone) return Option.some("it failed too often")
  return losses >= maxLosses ? Option.some("it was lost too often") : Option.none()
})

/**
 * Records on failed jobs when another job first succeeded after their failure, because those other jobs and their
 * attempts are about to be deleted.
 */
export const noteSuccesses = (
  sql: SqlClient.SqlClient,
  forgotten: Statement.Fragment
) => sql`UPDATE jobs SET success_at = (SELECT min(started_at) FROM (
      SELECT a.started_at FROM job_attempts a JOIN ${forgotten} ON given.id = a.job WHERE a.outcome = 'done' AND a.started_at >= (
        SELECT min(own.started_at) FROM job_attempts own WHERE own.job = jobs.id AND own.outcome = 'failed' AND own.number > jobs.forgiven
      ) UNION ALL SELECT jobs.success_at
    ) AS successes) WHERE troubles > 0 AND state IN ('ready', 'running')`
