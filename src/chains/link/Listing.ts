/**
 * A listing is the part of a `join.json` that may change without a new link: the addresses, and a few settings. Pure.
 */
import { Schema, Struct } from "effect"
import { keccak256 } from "viem/utils"
import { maxValidators, type ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { type JoinFile, ReplaceableValues } from "../JoinFile.ts"
import { urlsOf } from "../l1/Providers.ts"
import { isPeerAddress, isServerUrl, PeerAddress, ServerUrl } from "./AddressForms.ts"
import { maxConfirmations, maxWitnessFileMiB, publicPart, replaceableValuesOf } from "./Fields.ts"

/** The maximum number of ledger servers in one listing, and of peers. */
export const maxListed = 16

/** Returns the schema of an integer from 1 to `maximum`. */
const upTo = (maximum: number): Schema.Int => Schema.Int.check(Schema.isBetween({ minimum: 1, maximum }))

const KeyId = Schema.String.check(Schema.isPattern(/^[\da-f]{32}$/))

export const Listing = Schema.Struct({
  validators: Schema.Array(Schema.Struct({ keyId: KeyId, url: ServerUrl })).check(Schema.isMaxLength(maxValidators)),
  ledgers: Schema.Array(ServerUrl).check(Schema.isMaxLength(maxListed)),
  peers: Schema.Array(PeerAddress).check(Schema.isMaxLength(maxListed)),
  ...ReplaceableValues.fields,
  confirmations: Schema.optionalKey(upTo(maxConfirmations)),
  maxWitnessFile: Schema.optionalKey(upTo(maxWitnessFileMiB))
})
export type Listing = typeof Listing.Type

export const emptyListing: Listing = { validators: [], ledgers: [], peers: [] }

/** Returns a short name for a validator's key, which has up to 256 bytes. */
export const keyIdOf = (publicKey: ValidatorKey): string => keccak256(publicKey).slice(2, 34)

/** Returns all of a listing's validator URLs, ledger URLs and peer addresses. */
export const addressesIn = ({ ledgers, peers, validators }: Listing): ReadonlyArray<string> => [
  ...validators.map(({ url }) => url),
  ...ledgers,
  ...peers
]

/** Whether a listing has any validator URL, ledger URL or peer address. */
export const hasAddresses = (listing: Listing): boolean => addressesIn(listing).length > 0

/**
 * Extracts a file's listing, with at most `maxListed` ledger servers and as many peers. A malformed address is left
 * out, so that it does not spoil the others.
 */
export const listingOf = (join: JoinFile): Listing => {
  const { bootstrap, l1, ledger, validators = [] } = publicPart(join)
  const reachable = validators.slice(0, maxValidators).filter(({ url }) => isServerUrl(url))
  return {
    validators: reachable.map(({ publicKey, url }) => ({ keyId: keyIdOf(publicKey), url })),
    ledgers: urlsOf(ledger?.url ?? []).filter(isServerUrl).slice(0, maxListed),
    peers: bootstrap.filter(isPeerAddress).slice(0, maxListed),
    ...replaceableValuesOf(join),
    ...Struct.pick(l1, ["confirmations"]),
    ...ledger && Struct.pick(ledger, ["maxWitnessFile"])
  }
}
