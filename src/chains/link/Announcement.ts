/**
 * An announcement is a validator's signed listing, with the time of signing as its counter (LK-1, LK-2). Pure.
 *
 * The signature covers the message's text. So a server passes an announcement on unchanged, also if a later version of
 * lignum has added a field to the message.
 */
import { Option, Schema } from "effect"
import { HexBytes } from "../../domain/Hash.ts"
import { maxValidators, ValidatorKey, type ValidatorKeyPair } from "../../domain/QuorumCertificate.ts"
import { isSignedStatement, type RollupIdentity, signStatement } from "../../domain/ValidatorStatement.ts"
import { Listing } from "./Listing.ts"

/** Enough for a full listing with the longest addresses. */
const maxMessageLength = 48_000

/** The form in which announcements are sent and stored. */
export const SignedAnnouncement = Schema.Struct({
  publicKey: ValidatorKey,
  message: Schema.String.check(Schema.isMaxLength(maxMessageLength)),
  signature: HexBytes.check(Schema.isMaxLength(258))
})
export type SignedAnnouncement = typeof SignedAnnouncement.Type

export const SignedAnnouncements = Schema.Array(SignedAnnouncement).check(Schema.isMaxLength(maxValidators))

const Message = Schema.fromJsonString(Schema.Struct({
  /** The signer's clock, in milliseconds since 1970. */
  time: Schema.Int,
  listing: Listing
}))

export type Announcement = SignedAnnouncement & typeof Message.Type

/** How far an announcement's time may be ahead of the reader's clock. */
const maxClockLeadMillis = 2 * 60_000

/** Encodes a listing and its time as JSON, and signs that text with a validator's key for this rollup. */
export const signAnnouncement = (
  rollup: RollupIdentity,
  key: ValidatorKeyPair,
  content: typeof Message.Type
): SignedAnnouncement => {
  const message = Schema.encodeSync(Message)(content)
  const signature = signStatement(key.secretKey, { kind: "announcement", rollup, text: message })
  return { publicKey: key.publicKey, message, signature }
}

/**
 * Whether an announcement's signature is valid for its own public key and this rollup. Does not check L1's validator
 * set.
 */
export const isAuthentic = (rollup: RollupIdentity, { message, publicKey, signature }: SignedAnnouncement): boolean =>
  isSignedStatement(publicKey, { kind: "announcement", rollup, text: message }, signature)

/** Decodes the message without checking the signature. Returns undefined if the message is malformed. */
export const decodeAnnouncement = (signed: SignedAnnouncement): Announcement | undefined =>
  Option.getOrUndefined(Option.map(Schema.decodeOption(Message)(signed.message), (it) => ({ ...signed, ...it })))

export interface Admission {
  /** The announcement that the reader has of the same key. */
  readonly held: Announcement | undefined
  /** The keys in L1's validator set. */
  readonly seated: ReadonlyArray<ValidatorKey>
  /** The reader's clock, in milliseconds since 1970. */
  readonly now: number
  /** Verifies the signature. That is slow, so it is called only for an announcement that would be the newest. */
  readonly isAuthentic: (signed: SignedAnnouncement) => boolean
}

/**
 * What a reader does with an announcement:
 *
 * - `newest`: it replaces the held one
 * - `ignored`: it is malformed, not newer, or of a key that is not in L1's validator set
 * - `early`: it is authentic, but its time is ahead of the reader's clock
 * - `forged`: its signature is invalid
 */
export type Verdict = "newest" | "ignored" | "early" | "forged"

/** Decides whether a reader takes an announcement (LK-2). */
export const judgeAnnouncement = (
  signed: SignedAnnouncement,
  { held, isAuthentic, now, seated }: Admission
): Verdict => {
  if (!seated.includes(signed.publicKey) || signed.message === held?.message) return "ignored"
  const offered = decodeAnnouncement(signed)
  if (offered === undefined) return "ignored"
  const isEarly = ({ time }: Announcement): boolean => time > now + maxClockLeadMillis
  // A held announcement is early if the reader's clock was wrong when it came. It must not block later ones.
  if (held !== undefined && !isEarly(held) && offered.time <= held.time) return "ignored"
  if (!isAuthentic(signed)) return "forged"
  return isEarly(offered) ? "early" : "newest"
}
