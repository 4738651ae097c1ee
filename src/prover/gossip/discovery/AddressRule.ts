/**
 * Which addresses a node dials when a peer names them. A stranger must not be able to send it into
 * its operator's own network.
 */
import { multiaddr } from "@multiformats/multiaddr"
import { Result } from "effect"
import { BlockList, isIP, isIPv4 } from "node:net"
import { networkOf } from "../libp2p/Admission.ts"

const protocols = ["ip4", "ip6", "dns", "dns4", "dns6"] as const

/** A TCP port of a host. */
export interface Endpoint {
  readonly protocol: (typeof protocols)[number]
  /** An IP address or a DNS name. */
  readonly host: string
  readonly port: number
}

/** Reads a multiaddress of plain TCP. Others, like those of `/unix` or `/dnsaddr`, give undefined. */
export const endpointOf = (address: string): Endpoint | undefined => {
  const components = Result.getOrElse(Result.try(() => multiaddr(address).getComponents()), () => [])
  const [first, second, ...rest] = components
  const protocol = protocols.find((each) => each === first?.name)
  const [host, port] = [first?.value ?? "", Number(second?.value)]
  const isPlainTcp = second?.name === "tcp" && port > 0 && rest.every(({ name }) => name === "p2p")
  return protocol !== undefined && isPlainTcp && /^[\w.:-]{1,253}$/.test(host) ? { protocol, host, port } : undefined
}

export const isNamed = ({ protocol }: Endpoint): boolean => protocol.startsWith("dns")

/** The ranges that a private bootstrap address can open. */
export const privateZones = [
  "10.0.0.0/8",
  "100.64.0.0/10",
  "127.0.0.0/8",
  "172.16.0.0/12",
  "192.168.0.0/16",
  "::1/128",
  "fc00::/7"
] as const

/** Where an IP address is. A node dials a reserved one only as a bootstrap address. */
export type Zone = "public" | "reserved" | (typeof privateZones)[number]

const reserved = [
  // The metadata services of clouds. Most are link-local, but three are not.
  "169.254.0.0/16",
  "100.100.100.200/32",
  "168.63.129.16/32",
  "fd00:ec2::/32",
  // "This host", multicast and broadcast.
  "0.0.0.0/8",
  "224.0.0.0/3",
  // Protocols, among them Teredo and 6to4, whose addresses contain one of IPv4.
  "192.0.0.0/24",
  "192.88.99.0/24",
  "2001::/23",
  "2002::/16",
  // Documentation and benchmarks.
  "192.0.2.0/24",
  "198.18.0.0/15",
  "198.51.100.0/24",
  "203.0.113.0/24",
  "2001:db8::/32",
  "3fff::/20"
]

const familyOf = (ip: string) => isIPv4(ip) ? "ipv4" : "ipv6"

const subnet = (text: string): (ip: string) => boolean => {
  const [network, length] = text.split("/") as [string, string]
  const list = new BlockList()
  list.addSubnet(network, Number(length), familyOf(network))
  return (ip) => familyOf(ip) === familyOf(network) && list.check(ip, familyOf(ip))
}

/** The first match counts. Of IPv6, only global unicast is public, which leaves out IPv4-mapped and NAT64. */
const zones: ReadonlyArray<readonly [Zone, (ip: string) => boolean]> = [
  ...reserved.map((each) => ["reserved", subnet(each)] as const),
  ...privateZones.map((each) => [each, subnet(each)] as const),
  ["public", subnet("0.0.0.0/0")],
  ["public", subnet("2000::/3")]
]

export const zoneOf = (ip: string): Zone => (isIP(ip) !== 0 && zones.find(([, has]) => has(ip))?.[0]) || "reserved"

/** @param open the zones of the bootstrap addresses */
export const mayDial = (ip: string, open: ReadonlySet<Zone>): boolean => {
  const zone = zoneOf(ip)
  return zone === "public" || (zone !== "reserved" && open.has(zone))
}

/**
 * The addresses that one party gets easily: a /16 of IPv4, or a /32 of IPv6. Private addresses have
 * no such range, because all peers of a private network share one.
 */
export const rangeOf = (ip: string): string | undefined => {
  if (zoneOf(ip) !== "public") return undefined
  return isIPv4(ip) ? ip.split(".", 2).join(".") : networkOf(multiaddr(`/ip6/${ip}`)).split(":", 2).join(":")
}
