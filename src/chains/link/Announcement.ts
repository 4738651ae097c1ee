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
export const maxClockLeadMillis = 2 * 60_000

export const signAnnouncement = (
  rollup: RollupIdentity,
  key: ValidatorKeyPair,
  content: typeof Message.Type
): SignedAnnouncement => {
  const message = Schema.encodeSync(Message)(content)
  const signature = signStatement(key.secretKey, { kind: "announcement", rollup, text: message })
  return { publicKey: key.publicKey, message, signature }
}

export const isAuthentic = (rollup: RollupIdentity, { message, publicKey, signature }: SignedAnnouncement): boolean =>
  isSignedStatement(publicKey, { kind: "announcement", rollup, text: message }, signature)

/** Decodes the message without checking the signature. Returns undefined if the message is malformed. */
export const decodeAnnouncement = (signed: SignedAnnouncement): Announcement | undefined =>
  Option.getOrUndefined(Option.map(Schema.decodeOption(Message)(signed.message), (it) => ({ ...signed, ...it })))

export interface Admission {
  /** The keys in L1's validator set, in L1's order. */
  readonly seated: ReadonlyArray<ValidatorKey>
  /** The reader's clock, in milliseconds since 1970. */
  readonly now: number
  readonly isAuthentic: (signed: SignedAnnouncement) => boolean
}

export interface Merged {
  /** At most one for each seated key, in L1's order. */
  readonly announcements: ReadonlyArray<Announcement>
  /** Whether an authentic announcement was refused because its time is ahead of the reader's clock. */
  readonly isClockBehind: boolean
  readonly hasForgery: boolean
}

/**
 * Adds one server's answer to the held announcements, and returns the newest authentic one of each seated key.
 *
 * A signature check takes tens of milliseconds. So the answer gets one check for each key, and is dropped from its
 * first forgery on, which no honest server passes on.
 */
export const mergeAnnouncements = (
  held: ReadonlyArray<Announcement>,
  offered: ReadonlyArray<SignedAnnouncement>,
  { isAuthentic, now, seated }: Admission
): Merged => {
  const isEarly = ({ time }: Announcement): boolean => time > now + maxClockLeadMillis
  const newest = new Map(held.map((each) => [each.publicKey, each]))
  let isClockBehind = false
  let hasForgery = false
  for (const publicKey of seated) {
    const known = newest.get(publicKey)
    const signed = offered.find((each) => each.publicKey === publicKey)
    if (signed === undefined || signed.message === known?.message) continue
    const next = decodeAnnouncement(signed)
    if (next === undefined) continue
    // A held announcement is early if the reader's clock was wrong when it came. It must not block later ones.
    if (known !== undefined && !isEarly(known) && next.time <= known.time) continue
    hasForgery = !isAuthentic(signed)
    if (hasForgery) break
    if (isEarly(next)) isClockBehind = true
    else newest.set(publicKey, next)
  }
  return { announcements: seated.flatMap((publicKey) => newest.get(publicKey) ?? []), isClockBehind, hasForgery }
}
