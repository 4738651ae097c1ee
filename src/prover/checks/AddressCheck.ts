/**
 * Says which addresses the node tells its peers, and whether provers on the internet would dial them.
 */
import { Effect } from "effect"
import { networkInterfaces } from "node:os"
import { addressesToTell, isPublic } from "../gossip/discovery/OwnAddresses.ts"
import type { NodeConfig } from "../node/NodeConfig.ts"
import type { Caution, Check } from "./Check.ts"

type Gossip = Pick<NonNullable<NodeConfig["gossip"]>, "announce" | "listen">

/** Lists this machine's IP addresses, without the link-local ones, which libp2p leaves out too. */
const machineIps = (): ReadonlyArray<string> => {
  const ips = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address))
  return ips.filter((ip) => !/^(169\.254\.|fe80)/.test(ip))
}

/** Replaces an address that means "all interfaces" by those of the interfaces. */
const onInterfaces = (address: string, ips: ReadonlyArray<string>): ReadonlyArray<string> => {
  const [, family, rest] = /^\/(ip[46])\/(?:0\.0\.0\.0|::)(\/.*)$/.exec(address) ?? []
  if (family === undefined) return [address]
  return ips.filter((ip) => ip.includes(":") === (family === "ip6")).map((ip) => `/${family}/${ip}${rest}`)
}

const anyPort = /\/tcp\/0$/

const changingPort: Caution = {
  problem: "the node has a public address, but a new port at each start",
  cure: "Set `gossip.listen` to a fixed port, like /ip4/0.0.0.0/tcp/7720, and open that port in the firewall."
}

/**
 * Returns the check that lists the node's advertised addresses, or none without `gossip`. The check warns if every
 * public address gets a new port at each start.
 *
 * @param ips the machine's IP addresses
 */
export const addressChecks = (gossip: Gossip | undefined, ips = machineIps()): ReadonlyArray<Check> => {
  if (gossip === undefined) return []
  const listening = gossip.listen.flatMap((address) => onInterfaces(address, ips))
  const told = addressesToTell(gossip.announce, listening)
  // The port is chosen at the start, and any one serves to judge the host.
  const open = told.filter((address) => isPublic(address.replace(anyPort, "/tcp/1")))
  const list = told.map((address) => address.replace(anyPort, "/tcp/<any port>")).join(", ")
  const limit = open.length > 0 ? "" : "; none is public, so provers on the internet cannot dial this node"
  return [{
    subject: "the node's addresses",
    look: Effect.undefined,
    remark: Effect.succeed(`peers are told ${list}${limit}`),
    caution: Effect.succeed(open.length > 0 && open.every((it) => anyPort.test(it)) ? changingPort : undefined)
  }]
}
