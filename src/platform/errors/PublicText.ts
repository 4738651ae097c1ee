/**
 * Removes a machine's hosts, ports and paths from a text that strangers read. The operator's log keeps them.
 *
 * Example: "connect ECONNREFUSED 10.0.0.7:8545" becomes "connect ECONNREFUSED …".
 */
import { withoutSecrets } from "./MaskedUrl.ts"

export interface Addresses {
  /** The URLs that only this machine uses, such as those of its L1 providers. */
  readonly own: ReadonlyArray<string>
  /** The URLs that the rollup publishes, whose hosts may stay. */
  readonly published: ReadonlyArray<string>
}

const places = [
  /\b[a-z]+:\/\/\S*[^\s.,:;)"'`]/,
  /\[[\da-f:.]*:[\da-f:.]*\](:\d+)?/,
  /(?<![\w:])([\da-f]{0,4}:){2,7}[\da-f]{1,4}:\d{2,5}\b/,
  /\b\d{1,3}(\.\d{1,3}){3}(:\d+)?\b/,
  /\b[a-z][\w.-]*:\d{2,5}\b/,
  // Node names a host without its port in the errors of DNS and TLS.
  /(?<=\b(ENOTFOUND|EAI_\w+|Host:) |\bDNS:)[\w.-]*\w/,
  /(?<=\bport )\d+/,
  // A path in quotes may have spaces.
  /(?<=['"])\.{0,2}\/[^'"\n]+(?=['"])/,
  /(?<![\w./…])\.{0,2}(\/[^\s/"'`,:;()]+){2,}(?<!\.)/
].map(({ source }) => source)

/** Returns the host of a URL, or the text itself if it is none. */
const hostIn = (text: string): string => text.includes("://") ? URL.parse(text)?.host ?? text : text

/** Returns a function that removes secrets and private places from a text. */
export const makePublicText = ({ own, published }: Addresses): (text: string) => string => {
  // A host of one word, such as `l1` or `node`, is also an ordinary word.
  const hosts = own.flatMap((url) => URL.parse(url)?.hostname ?? []).filter((name) => name.includes("."))
  const names = hosts.map((name) => `\\b${RegExp.escape(name)}\\b`)
  const pattern = new RegExp([...places, ...names].join("|"), "gi")
  const kept = new Set(published.map(hostIn))
  return (text) => withoutSecrets(text, own).replace(pattern, (place) => kept.has(hostIn(place)) ? place : "…")
}
