/**
 * The warning of `lignum check deployment` while a successor contract is pending.
 */
import { Effect } from "effect"
import type { PublicClient } from "viem"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { readAt, registryGetters } from "../../chains/l1/contracts/Getters.ts"
import { explainNaming } from "../../domain/contracts/Installation.ts"
import { type Check, Unchecked } from "./Findings.ts"

const timelock = { subject: "the timelock", needs: "the contracts" }

/** Returns a check that warns of a scheduled successor, or none if there is none. If L1 fails, the check is skipped. */
export const timelockChecks = (client: PublicClient, deployment: Deployment): Effect.Effect<ReadonlyArray<Check>> =>
  Effect.tryPromise(async () => {
    const { successionDelay, successor } = registryGetters(deployment)
    const { number, timestamp } = await client.getBlock()
    const { delay, next } = await readAt(client, number, { delay: successionDelay, next: successor })
    if (next === null) return []
    const warning = explainNaming({ named: next.contract, dueAt: Number(next.dueAt), delay, now: Number(timestamp) })
    return [{ ...timelock, look: Effect.void, caution: Effect.succeed(warning) }]
  }).pipe(Effect.orElseSucceed(() => {
    const unverified = "whether an upgrade is pending"
    return [{
      ...timelock,
      look: new Unchecked({ reason: "L1 did not tell whether a successor is named", unverified })
    }]
  }))
