/**
 * Decides what a link's copy contains, from the listings that its reader holds (LK-3 to LK-5). Pure.
 *
 * Example: the team's validator A announces the ledger `a.example`, and the validator B follows the link, and so
 * announces nothing. A moves, and announces `new.example`. B passes that on, and `new.example` replaces `a.example` in
 * the copy. If B announced `b.example`, the copy would have both, until L1 unseats B.
 */
import { Equal, Struct } from "effect"
import { maxValidators, type ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { defaultMaxWitnessFile, JoinFile, type ReplaceableValues } from "../JoinFile.ts"
import { unknownUrl } from "./AddressForms.ts"
import type { Announcement, SignedAnnouncement } from "./Announcement.ts"
import { matchFingerprint, replaceableValuesOf, safeConfirmations, withReplaceableValues } from "./Fields.ts"
import { hasAddresses, keyIdOf, type Listing } from "./Listing.ts"

/** How long a listing shows that the reader is still in touch with the team. */
export const maxSilenceMillis = 10 * 60_000

export interface Knowledge {
  /** The newest announcement of each seated key, in L1's order. */
  readonly announcements: ReadonlyArray<Announcement>
  /** The listing in the last `/join.json` of the link's server, and the time of that answer. */
  readonly unsigned: Pick<Announcement, "listing" | "time">
  /** Whether the link's server has ever passed on a signed listing with addresses. */
  readonly isLinkSigned: boolean
  /** The reader's clock, in milliseconds since 1970. */
  readonly now: number
}

export interface Facts extends Knowledge {
  /** The link's fingerprint. */
  readonly fingerprint: string
  /** The keys in L1's validator set. */
  readonly seated: ReadonlyArray<ValidatorKey>
  /** The addresses that the dialling rule refuses. */
  readonly refused: ReadonlySet<string>
  /** The servers whose last request has failed. */
  readonly unreachable: ReadonlySet<string>
  /** The confirmations that the file had before it followed the link, or 0. */
  readonly ownConfirmations: number
}

/** Returns the validators' announcements whose listings have at least one address. */
const signedListings = ({ announcements }: Knowledge): ReadonlyArray<Announcement> =>
  announcements.filter(({ listing }) => hasAddresses(listing))

/** Whether a server's answer contains a held announcement with addresses. */
export const passesOnAddresses = (
  answer: ReadonlyArray<SignedAnnouncement>,
  held: ReadonlyArray<Announcement>
): boolean =>
  held.some(({ listing, signature }) => hasAddresses(listing) && answer.some((each) => each.signature === signature))

/** Returns the listings that count, each with its time. An unsigned one expires, because no one can withdraw it. */
export const countingListings = (knowledge: Knowledge): ReadonlyArray<Knowledge["unsigned"]> => {
  const { isLinkSigned, now, unsigned } = knowledge
  const countsUnsigned = !isLinkSigned && now - unsigned.time < maxSilenceMillis
  return [...countsUnsigned ? [unsigned] : [], ...signedListings(knowledge)]
}

/** Takes one address of each list in turn, so that each validator has a place within the limit. */
const interleave = (lists: ReadonlyArray<ReadonlyArray<string>>): ReadonlyArray<string> => {
  const ranked = lists.flatMap((list) => list.map((address, rank) => ({ address, rank })))
  const addresses = ranked.toSorted((one, other) => one.rank - other.rank).map(({ address }) => address)
  return [...new Set(addresses)].slice(0, maxValidators)
}

/**
 * Returns the listed ledger servers, with one address of each validator before the second address of any. A validator's
 * URL counts as its own address, in any listing. A single listing keeps its order.
 */
const orderLedgers = (validators: NonNullable<JoinFile["validators"]>, facts: Facts): ReadonlyArray<string> => {
  const ledgersIn = ({ listing }: Knowledge["unsigned"]) => listing.ledgers.filter((url) => !facts.refused.has(url))
  const listings = countingListings(facts)
  const listed = listings.flatMap(ledgersIn)
  if (listings.length === 1) return interleave([listed])
  const isOther = (url: string): boolean => !validators.some((each) => each.url === url)
  const ofValidators = validators.map(({ publicKey, url }) => [
    ...listed.includes(url) ? [url] : [],
    ...facts.announcements.filter((each) => each.publicKey === publicKey).flatMap(ledgersIn).filter(isOther)
  ])
  return interleave([listings.includes(facts.unsigned) ? ledgersIn(facts.unsigned) : [], ...ofValidators])
}

/**
 * Chooses a validator's URL. The validator's own listing decides. Otherwise a listed URL that answers is preferred, and
 * then the one that the link's server lists, so that another validator cannot divert it. Undefined if none is listed.
 */
const chooseUrl = (publicKey: ValidatorKey, listings: ReadonlyArray<Listing>, facts: Facts): string | undefined => {
  const keyId = keyIdOf(publicKey)
  const urlsIn = ({ validators }: Listing): ReadonlyArray<string> =>
    validators.filter((each) => each.keyId === keyId && !facts.refused.has(each.url)).map(({ url }) => url)
  const ownListings = facts.announcements.filter((each) => each.publicKey === publicKey).map(({ listing }) => listing)
  const [own] = ownListings.flatMap(urlsIn)
  if (own !== undefined) return own
  const listed = listings.flatMap(urlsIn)
  const ranked = [...urlsIn(facts.unsigned.listing).filter((url) => listed.includes(url)), ...listed]
  return ranked.find((url) => !facts.unreachable.has(url)) ?? ranked[0]
}

/**
 * Takes each replaceable value that all signed listings agree on. Where they differ, the link's own value applies, so
 * that no single validator chooses the account that alarms tell people to fund, or which provers may lead.
 */
const withSignedValues = (copy: JoinFile, facts: Facts): JoinFile => {
  const ofLink = matchFingerprint(copy, facts.fingerprint)
  if (ofLink === undefined) return copy
  const published = replaceableValuesOf(ofLink)
  const unchanged = Struct.pick(published, ["leaderProofTime"])
  const [first, ...others] = signedListings(facts).map(({ listing }): ReplaceableValues => ({
    ...unchanged,
    ...listing
  }))
  if (first === undefined) return copy
  const agreedOn = (name: keyof ReplaceableValues): ReplaceableValues =>
    Struct.pick(others.every((each) => Equal.equals(each[name], first[name])) ? first : published, [name])
  const agreed = { ...agreedOn("payer"), ...agreedOn("settleWithin"), ...agreedOn("leaderProofTime") }
  return withReplaceableValues(copy, agreed, Equal.equals(agreed, published) ? [] : [published])
}

/**
 * Moves the confirmations as far as all signed listings ask, so that no single validator chooses them. Without such a
 * listing, each unsigned answer replaces the last. They never fall below the default, or below the operator's own.
 */
const withConfirmations = ({ chainId, l1 }: JoinFile, facts: Facts): JoinFile["l1"] => {
  const signed = signedListings(facts)
  const asked = (signed.length > 0 ? signed : [facts.unsigned]).map(({ listing }) => listing.confirmations ?? 1)
  const nearest = Math.min(Math.max(l1.confirmations ?? 1, Math.min(...asked)), Math.max(...asked))
  const ofTeam = safeConfirmations({ chainId, l1: { confirmations: nearest } }).confirmations ?? 0
  const confirmations = Math.max(ofTeam, facts.ownConfirmations)
  return { ...Struct.omit(l1, ["confirmations"]), ...confirmations > 0 && { confirmations } }
}

/** Takes the highest limit for witness files, so that no single validator can stop the proving of large blocks. */
const witnessLimitOf = (listings: ReadonlyArray<Listing>): { readonly maxWitnessFile?: number } => {
  const maxWitnessFile = Math.max(...listings.map((listing) => listing.maxWitnessFile ?? defaultMaxWitnessFile))
  return maxWitnessFile === defaultMaxWitnessFile ? {} : { maxWitnessFile }
}

/** Returns the copy's next content. Without any listing that counts, its addresses and settings stay. */
export const decideCopy = (copy: JoinFile, facts: Facts): JoinFile => {
  const listings = countingListings(facts).map(({ listing }) => listing)
  const validators = facts.seated.map((publicKey) => {
    const last = copy.validators?.find((each) => each.publicKey === publicKey)?.url
    return { publicKey, url: chooseUrl(publicKey, listings, facts) ?? last ?? unknownUrl }
  })
  const seatedCopy = new JoinFile({ ...withSignedValues(copy, facts), ...copy.source && { validators } })
  if (listings.length === 0) return seatedCopy

  // A node cannot start without a ledger, so the last servers stay until a listing has others.
  const url = orderLedgers(validators, facts).join(",") || copy.ledger?.url
  return new JoinFile({
    ...seatedCopy,
    ...url !== undefined && { ledger: { url, ...witnessLimitOf(listings) } },
    bootstrap: interleave(listings.map(({ peers }) => peers.filter((address) => !facts.refused.has(address)))),
    l1: withConfirmations(copy, facts)
  })
}
