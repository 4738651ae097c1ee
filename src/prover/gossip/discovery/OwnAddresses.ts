/**
 * The addresses that a node tells its peers.
 */
import { zoneOf } from "../../../platform/net/Zones.ts"
import { endpointOf, isNamed } from "./AddressRule.ts"

/** Whether peers on the internet would dial an address. */
export const isPublic = (address: string): boolean => {
  const endpoint = endpointOf(address)
  return endpoint !== undefined && (isNamed(endpoint) || zoneOf(endpoint.host) === "public")
}

/** The maximum number of addresses to advertise. A host of containers can have more than fit into a peer record. */
const maxAdvertised = 16

/**
 * Chooses the announced addresses, or else up to `maxAdvertised` of those on which the node listens, the public ones
 * first.
 * @param listening one address for each interface and port
 */
export const addressesToTell = (
  announce: ReadonlyArray<string> | undefined,
  listening: ReadonlyArray<string>
): ReadonlyArray<string> => {
  if (announce !== undefined && announce.length > 0) return announce
  return listening.toSorted((left, right) => Number(isPublic(right)) - Number(isPublic(left))).slice(0, maxAdvertised)
}
