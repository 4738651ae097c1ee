/**
 * Fetches the changes of terms that `terms accept` shows, and checks their signature.
 */
import { Effect, type FileSystem } from "effect"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { withL1Client } from "../../chains/l1/L1Client.ts"
import { layerHttp } from "../../chains/ledger/RemoteLedger.ts"
import { keysOf } from "../../chains/link/AnnouncementBook.ts"
import { readSeated } from "../../chains/link/Confirm.ts"
import { readHeard } from "../../chains/link/CopyFiles.ts"
import { linkIn, parseLink, readOrigin } from "../../chains/link/Origin.ts"
import { l1Variable } from "../../chains/UrlsVariable.ts"
import type { ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { UnknownScheme } from "../../domain/signatures/SignatureScheme.ts"
import type { TermChanges } from "../../domain/source/Terms.ts"
import type { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { askTerms, hasSeatedSignature } from "../../rollup/terms/ValidatorTerms.ts"
import { TermsUnchanged } from "./lines.ts"

type Step<A> = Effect.fn.Return<A, ConfigurationUnusable | TermsUnchanged, FileSystem.FileSystem>

export interface Sources {
  /** The value of `--join`. */
  readonly given: string
  readonly joinPath: string
  readonly join: JoinFile
  /** The value of `--from`. */
  readonly from: string | undefined
}

export interface FetchedChanges {
  readonly host: string
  readonly changes: TermChanges
  /** The number of the validator's newest batch. */
  readonly newest: number
  /** False for a validator up to 0.11.0, and if L1 has not confirmed the copy's keys yet. */
  readonly isSigned: boolean
}

/** Builds the `TermsUnchanged` error, which says why no changes could be fetched or trusted. */
const refuse = (reason: string): TermsUnchanged => new TermsUnchanged({ reason })

/**
 * Returns the keys whose signatures count. They are L1's if `LIGNUM_L1_URL` or the file names a provider that answers,
 * and otherwise the file's. Fails if L1, or the program that keeps the file current, has found an unknown scheme.
 */
const findSeatedKeys = Effect.fnUntraced(
  function*(join: JoinFile, joinPath: string): Step<ReadonlyArray<ValidatorKey>> {
    const url = (yield* l1Variable) ?? join.l1.url
    const { unknownScheme: scheme } = yield* readHeard(joinPath)
    const fromFile = scheme === undefined ? Effect.succeed(keysOf(join)) : Effect.fail(new UnknownScheme({ scheme }))
    const seated = url === undefined ? fromFile : withL1Client(readSeated(join), { url, deployment: join }).pipe(
      Effect.timeout("20 seconds"),
      Effect.catchTag(["L1StepFailed", "TimeoutError"], () => fromFile)
    )
    return yield* Effect.mapError(seated, ({ message }) => refuse(message))
  }
)

/**
 * Fetches the changes from `--from`, or else from the first server that answers: the link's, and then the validators'.
 * A link on the command line overrides the stored one.
 */
export const fetchChanges = Effect.fnUntraced(function*(
  { from, given, join, joinPath }: Sources
): Step<FetchedChanges> {
  const origin = yield* readOrigin(joinPath)
  const link = parseLink(given) ?? (origin && linkIn(origin))
  const known = new Set([...link ? [link.server] : [], ...(join.validators ?? []).map(({ url }) => url)])
  const answers = yield* Effect.provide(askTerms(from === undefined ? [...known] : [from]), layerHttp)
  const answer = answers.find(({ changes }) => changes !== undefined) ?? answers[0]
  if (join.source === undefined || answer === undefined) {
    return yield* refuse("this rollup has no `source`, so its validators have no terms")
  }
  const seated = yield* findSeatedKeys(join, joinPath)
  const { changes, failure, newest = 0, signature, url } = answer
  const { host } = new URL(url)
  if (changes === undefined) return yield* refuse(`${host} gives no answer: ${failure}. Name another with --from`)

  const isSigned = hasSeatedSignature(join, seated, answer)
  // Otherwise a forger would only have to leave the signature out.
  const mustBeSigned = signature !== undefined || (yield* readHeard(joinPath)).signingServer !== undefined
  if (changes.length > 0 && mustBeSigned && !isSigned) {
    return yield* refuse(
      `no known validator has signed the terms that ${host} states. Someone may have altered the answer, or ` +
        "that validator runs lignum 0.11.0 or older. Try again, or name another validator with --from"
    )
  }
  return { host, changes, newest, isSigned: isSigned && origin?.isConfirmed !== false }
})
