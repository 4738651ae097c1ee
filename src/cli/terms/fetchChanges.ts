/**
 * Fetches the changes of terms that `terms accept` shows, and checks their signature.
 */
import { Effect, type FileSystem } from "effect"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { layerHttp } from "../../chains/ledger/RemoteLedger.ts"
import { keysOf } from "../../chains/link/AnnouncementBook.ts"
import { readHeard } from "../../chains/link/CopyFiles.ts"
import { linkIn, parseLink, readOrigin } from "../../chains/link/Origin.ts"
import type { TermChanges } from "../../domain/source/Terms.ts"
import type { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { askTerms, hasSeatedSignature } from "../../rollup/terms/ValidatorTerms.ts"
import { TermsUnchanged } from "./lines.ts"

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
 * Fetches the changes from `--from`, or else from the first server that answers: the link's, and then the validators'.
 * A link on the command line overrides the stored one.
 */
export const fetchChanges = Effect.fnUntraced(function*(
  { from, given, join, joinPath }: Sources
): Effect.fn.Return<FetchedChanges, ConfigurationUnusable | TermsUnchanged, FileSystem.FileSystem> {
  const origin = yield* readOrigin(joinPath)
  const link = parseLink(given) ?? (origin && linkIn(origin))
  const known = new Set([...link ? [link.server] : [], ...(join.validators ?? []).map(({ url }) => url)])
  const answers = yield* Effect.provide(askTerms(from === undefined ? [...known] : [from]), layerHttp)
  const answer = answers.find(({ changes }) => changes !== undefined) ?? answers[0]
  if (join.source === undefined || answer === undefined) {
    return yield* refuse("this rollup has no `source`, so its validators have no terms")
  }
  const { changes, failure, newest = 0, signature, url } = answer
  const { host } = new URL(url)
  if (changes === undefined) return yield* refuse(`${host} gives no answer: ${failure}. Name another with --from`)

  const isSigned = hasSeatedSignature(join, keysOf(join), answer)
  // Otherwise a forger would only have to leave the signature out.
  const mustBeSigned = signature !== undefined || (yield* readHeard(joinPath)).signingServer !== undefined
  if (changes.length > 0 && mustBeSigned && !isSigned) {
    return yield* refuse(
      `no validator in ${joinPath} has signed the terms that ${host} states. Someone may have altered the answer, or ` +
        "that validator runs lignum 0.11.0 or older. Try again, or name another validator with --from"
    )
  }
  return { host, changes, newest, isSigned: isSigned && origin?.isConfirmed !== false }
})
