/**
 * The forms that an address from a link may have. Each kind of address has its own schema, which is at least as strict
 * as that of every program that reads the copy.
 */
import { Schema } from "effect"
import { isObject } from "../../platform/config/TypedJson.ts"
import { Multiaddress } from "../Multiaddress.ts"

const maxLength = 400

/** Stands for a validator whose URL is missing or refused. No name under `.invalid` resolves. */
export const unknownUrl = "http://unknown.invalid"

/** Lists of URLs travel as one text with commas, so a comma could hide a second URL. */
const plainUrl = /^https?:\/\/[^\s\p{C},@?#\\/][^\s\p{C},@?#\\]*$/iu

const plainTcp = /^\/(ip[46]|dns[46]?)\/[\w.:-]+\/tcp\/\d+(\/p2p\/\w+)?$/

/**
 * Whether a text is an HTTP(S) URL of at most 400 characters without credentials, query, fragment or comma, and not the
 * placeholder `unknownUrl`.
 */
export const isServerUrl = (text: string): boolean =>
  text.length <= maxLength && text !== unknownUrl && plainUrl.test(text) && URL.canParse(text)

/**
 * Whether a text is a TCP multiaddress of an IP address or DNS name, with an optional peer id and at most 400
 * characters.
 */
export const isPeerAddress = (text: string): boolean =>
  text.length <= maxLength && plainTcp.test(text) && Schema.is(Multiaddress)(text)

export const ServerUrl = Schema.String.check(Schema.makeFilter(isServerUrl))
export const PeerAddress = Schema.String.check(Schema.makeFilter(isPeerAddress))

/**
 * Removes the peers that a node would refuse from a copy's JSON. Version 0.11.0 could write an HTTP URL among them,
 * after which the node did not start.
 */
export const withoutMalformedPeers = (json: unknown): unknown => {
  if (!isObject(json) || !Array.isArray(json["bootstrap"])) return json
  return { ...json, bootstrap: json["bootstrap"].filter(Schema.is(Multiaddress)) }
}
