/**
 * Distinguishes an outage from a refusal, for the steps before the operator's consent.
 *
 * An error does not say which it is: "L1 does not confirm the contracts" may be either. So after a failure, the command
 * probes the step's dependencies. The failure is a refusal if it repeats while all of them work.
 */
import { Cause, Effect, Exit } from "effect"
import { rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { DeploymentFailed } from "../../chains/l1/contracts/DeploymentFailed.ts"
import { type ProviderUrls, urlsOf } from "../../chains/l1/Providers.ts"
import { postRpc } from "../../chains/l1/providers/RpcPost.ts"
import { NodeUnfit } from "../../domain/Condition.ts"
import { hasCode } from "../../platform/errors/SystemFault.ts"
import { fetchNearby } from "../../platform/net/OwnMachine.ts"
import { exitCode } from "../../platform/process/RunMain.ts"
import { NoConsent } from "../support/confirmation.ts"
import { type Judgement, Unavailable } from "./keepTrying.ts"

/** A health check of one dependency. Returns whether it works. */
export type Probe<R = never> = Effect.Effect<boolean, never, R>

/** Returns a health probe that is true if `work` succeeds within 10 seconds. */
export const succeedsInTime = <R>(work: Effect.Effect<unknown, unknown, R>): Probe<R> => {
  return Effect.isSuccess(Effect.timeout(work, "10 seconds"))
}

/** Whether one of the providers answers, for whichever chain. Without a URL, nothing can be down. */
export const probeL1 = (urls: ProviderUrls | undefined): Probe => {
  if (urls === undefined) return Effect.succeed(true)
  const ask = (url: string) => Effect.tryPromise((signal) => postRpc(url, { method: "eth_blockNumber" }, { signal }))
  return succeedsInTime(Effect.raceAll(urlsOf(urls).map(ask)))
}

/** Whether a web server answers with anything but an overload, or a proxy's report of a missing backend. */
export const probeServer = (url: string): Probe =>
  succeedsInTime(Effect.tryPromise(async (signal) => {
    const { body, status } = await fetchNearby(new URL(url), { signal, redirect: "manual" })
    await body?.cancel()
    if (status >= 500 || status === 429) throw new Error(`HTTP status ${status}`)
  }))

/** Whether the folder's disk has room. A folder without write permission is a mistake, and no outage. */
export const probeDisk = (folder: string): Probe =>
  Effect.sync(() => {
    const file = join(folder, "room.tmp")
    try {
      writeFileSync(file, Buffer.alloc(2 ** 20))
      return true
    } catch (error) {
      return !["ENOSPC", "EDQUOT", "EFBIG"].some((code) => hasCode(error, code))
    } finally {
      rmSync(file, { force: true })
    }
  })

/** Whether the error is `Unavailable`, or a deployment failure that is marked as transient. */
const isKnownTransient = (error: unknown): boolean => {
  return error instanceof Unavailable || (error instanceof DeploymentFailed && error.isPassing === true)
}

/** Classifies a failure after the consent: only a further prompt without an answer ends the command. */
export const judgeAfterConsent = (cause: Cause.Cause<unknown>): Effect.Effect<Judgement> =>
  Effect.succeed(Cause.squash(cause) instanceof NoConsent ? "final" : "passing")

/**
 * Classifies a failure before the consent. It is final if the consent is refused or the command needs an answer.
 * Otherwise it is transient if the error is known to be, or if any probe fails, and suspect if all probes pass.
 * @param isUnattended false if the command will need an answer, so that waiting is pointless
 */
export const judgeByProbes = <R>(isUnattended: boolean, probes: ReadonlyArray<Probe<R>>) =>
  Effect.fnUntraced(function*(cause: Cause.Cause<unknown>): Effect.fn.Return<Judgement, never, R> {
    const error = Cause.squash(cause)
    if (!isUnattended || error instanceof NoConsent) return "final"
    if (isKnownTransient(error)) return "passing"
    const results = yield* Effect.all(probes, { concurrency: "unbounded" })
    return results.every(Boolean) ? "suspect" : "passing"
  })

/** The conditions that another program or a reorg causes, and not the configuration. */
const transientConditions: ReadonlyArray<string> = ["PortUnusable", "ContractsMissing"]

/**
 * Classifies why a node has not started. Until the node has run once, a mistake in its configuration ends the command,
 * as it ends `lignum node`, because only another start can add a missing flag.
 */
export const judgeFirstStart = (folder: string) => (cause: Cause.Cause<unknown>): Effect.Effect<Judgement> => {
  const error = Cause.squash(cause)
  const isPassing = exitCode(Exit.failCause(cause)) === 1 ||
    (error instanceof NodeUnfit && transientConditions.includes(error.condition._tag))
  return isPassing ? Effect.succeed("passing") : judgeByProbes(true, [probeDisk(folder)])(cause)
}
