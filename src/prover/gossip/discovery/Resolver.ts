/**
 * Finds the IP addresses of an endpoint.
 */
import { Effect } from "effect"
import { lookup } from "node:dns/promises"
import { type Endpoint, isNamed } from "./AddressRule.ts"

/** Returns no address for a name that cannot be resolved. */
export type Resolver = (endpoint: Endpoint) => Effect.Effect<ReadonlyArray<string>>

/** Resolves a host name with the system's resolver. Returns no addresses if the lookup fails. */
const lookUp = ({ host, protocol }: Endpoint): Promise<ReadonlyArray<string>> =>
  lookup(host, { all: true, family: protocol === "dns4" ? 4 : protocol === "dns6" ? 6 : 0 })
    .then((found) => found.map(({ address }) => address), () => [])

/**
 * Asks the system for one name at a time. A lookup holds one of Node's few threads and cannot be cancelled, so an
 * attacker's slow names could otherwise delay those of the L1 providers.
 */
export const systemResolver = (): Resolver => {
  let last: Promise<ReadonlyArray<string>> = Promise.resolve([])
  return (endpoint) =>
    isNamed(endpoint)
      ? Effect.promise((signal) => last = last.then(() => signal.aborted ? [] : lookUp(endpoint)))
      : Effect.succeed([endpoint.host])
}
