/**
 * The time that a command gets for one request.
 *
 * The job decides a proof's limit (`prover/jobs/TimeLimit.ts`), but cannot measure the time: only the command's caller
 * sees whether the process is still starting, or works on an earlier request. So the job passes its rule down.
 */
import { Context, type Duration, Effect } from "effect"
import type { Timeouts } from "./CommandManifest.ts"
import type { CancelReason, Request } from "./ProtocolLines.ts"

export interface RequestLimit {
  readonly within: Duration.Duration
  /** What follows that time in the reason of a failure. */
  readonly remark: string
}

/** Maps the manifest's timeout to that of the running attempt. Undefined outside a job. */
export const AttemptLimit = Context.Reference<((usual: Duration.Duration) => RequestLimit) | undefined>(
  "lignum/AttemptLimit",
  { defaultValue: () => undefined }
)

/** Tells why the running attempt was interrupted. */
export const WhyCancelled = Context.Reference<() => CancelReason>("lignum/WhyCancelled", {
  defaultValue: () => () => "unneeded"
})

/** Returns the end of a timeout message, which names the manifest's setting that allows more time. */
export const manifestRemark = (keys: string, limit: keyof Timeouts): string => {
  return `; \`timeouts.${limit}\` in ${keys}/manifest.json can allow more`
}

/** Returns the timeout of a request: the running attempt's, or the manifest's for a verification and outside a job. */
export const limitOfRequest = Effect.fnUntraced(function*(
  { keys, timeouts }: { readonly keys: string; readonly timeouts: Timeouts },
  kind: Request["request"]
): Effect.fn.Return<RequestLimit> {
  const ofAttempt = kind === "verify" ? undefined : yield* AttemptLimit
  return ofAttempt?.(timeouts[kind]) ?? { within: timeouts[kind], remark: manifestRemark(keys, kind) }
})
