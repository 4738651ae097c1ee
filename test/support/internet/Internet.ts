/**
 * A test network that is like the internet: public addresses, NAT, delay, loss and slow lines, with the kernel's TCP.
 *
 * ```text
 * host 11.1.0.2 ──────────────────────── line ──┐
 *                                            backbone
 * host 192.168.2.2 ── router 11.2.0.2 ── line ──┘
 * ```
 *
 * Each host, each router and the backbone is a network namespace. None has an interface to the machine's own network,
 * so no packet reaches the real owners of these addresses. The ranges for documentation would not do, because neither
 * lignum nor libp2p treats them as public. A test that uses this network has the tag `internet`.
 *
 * @example
 * ```ts
 * const internet = yield* openInternet
 * const server = yield* internet.addHost({ uplink: 100 })
 * const home = yield* internet.addHost({ kind: "behind NAT", uplink: 10, delay: 40 })
 * yield* home.spawn([process.execPath, "client.ts", server.address])
 * ```
 */
import { Effect, Fiber, type Scope, Semaphore } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { type Doors, doorsOf } from "./Doors.ts"
import { type Namespace, nextOutput, openNamespace } from "./Namespace.ts"

export const usualQueue = 100

export interface HostOptions {
  /** Each public host is in a /16 of its own. All hosts can dial a private one, as in a VPN. Default: public. */
  readonly kind?: "public" | "private" | "behind NAT"
  /** In Mbit/s. Default: no limit. */
  readonly uplink?: number
  readonly downlink?: number
  /** The milliseconds of traffic that may wait for a limited line. Further packets are dropped. */
  readonly queue?: number
  /** The milliseconds that the line adds in each direction. */
  readonly delay?: number
  /** The part of the packets that the line loses in each direction, from 0 to 1. */
  readonly loss?: number
}

export interface Host extends Namespace, Doors {
  /** The address of the host's interface. */
  readonly address: string
  /** The address that other hosts see. Behind NAT, it is the router's. */
  readonly seenAs: string
  /** The bytes that have passed the uplink, with headers, acknowledgements and repetitions. */
  readonly uploaded: Effect.Effect<number>
  /** Makes the line lose all packets. Neither end of a connection is told. */
  readonly silence: Effect.Effect<void>
  readonly heal: Effect.Effect<void>
}

export interface Internet {
  /** Adds one of at most 255 hosts, until the scope closes. */
  readonly addHost: (options?: HostOptions) => Effect.Effect<Host, never, Scope.Scope>
}

interface Backbone extends Namespace {
  readonly setLine: (address: string, delay: number, loss: number) => Effect.Effect<void>
}

/** Every packet passes `backbone.py` once, and then follows the ordinary routes. */
const backboneSetup = `
  cd /proc/sys/net/ipv4
  echo 1 > ip_forward
  echo 0 | tee conf/all/rp_filter conf/default/rp_filter
  ip tuntap add relay mode tun
  ip link set relay txqueuelen 10000 up
  ip route add default dev relay table 1
  ip rule add not iif relay table 1`

/** Like a router at home, this one does not answer a connection from outside. */
const routerSetup = `
  echo 1 > /proc/sys/net/ipv4/ip_forward
  nft 'table ip home {
    chain outgoing { type nat hook postrouting priority srcnat; oifname eth0 masquerade; }
    chain incoming { type filter hook input priority filter; iifname eth0 drop; }
  }'`

const openBackbone: Effect.Effect<Backbone, never, Scope.Scope> = Effect.gen(function*() {
  const namespace = yield* openNamespace
  yield* namespace.run(backboneSetup)
  const relay = yield* namespace.spawn(["python3", join(import.meta.dirname, "backbone.py"), "relay"])
  const turn = yield* Semaphore.make(1)
  const setLine: Backbone["setLine"] = (address, delay, loss) =>
    turn.withPermit(Effect.gen(function*() {
      const confirmed = yield* Effect.forkChild(nextOutput(relay), { startImmediately: true })
      relay.stdin!.write(`${address} ${delay} ${loss}\n`)
      yield* Fiber.join(confirmed)
    }))
  return { ...namespace, setLine }
})

/** The command that limits what a device sends. */
const shaping = (device: string, megabits: number | undefined, queue = usualQueue): string => {
  if (megabits === undefined) return ""
  // The bytes of 4 ms, and at least two packets.
  const burst = Math.max(Math.round(500 * megabits), 3_200)
  return `tc qdisc add dev ${device} root tbf rate ${megabits}mbit burst ${burst} latency ${queue}ms`
}

/** Makes a namespace with a line to a gateway. In the subnet, the gateway gets address 1 and the namespace 2. */
const attach = Effect.fnUntraced(function*(gateway: Namespace, subnet: string, line: HostOptions = {}) {
  const namespace = yield* openNamespace
  const device = `to${subnet}`
  yield* gateway.run(`
    ip link add ${device} up type veth peer name eth0 netns ${namespace.pid}
    ip address add ${subnet}.1/24 dev ${device}
    ${shaping(device, line.downlink, line.queue)}`)
  // CUBIC is Linux's default and fills a line's queue. This machine may be set to a gentler algorithm.
  yield* namespace.run(`
    ip address add ${subnet}.2/24 dev eth0
    ip link set eth0 up
    ip route add default via ${subnet}.1 congctl cubic
    ${shaping("eth0", line.uplink, line.queue)}`)
  return { ...namespace, address: `${subnet}.2` }
})

const sentBytes = ({ pid }: Namespace): number => {
  const counters = readFileSync(`/proc/${pid}/net/dev`, "utf8")
  // Eight counters of what was received come first.
  return Number(/eth0:\s*(?:\d+\s+){8}(\d+)/.exec(counters)![1])
}

const addHost = Effect.fnUntraced(function*(
  backbone: Backbone,
  number: number,
  options: HostOptions
): Effect.fn.Return<Host, never, Scope.Scope> {
  const { delay = 0, kind = "public", loss = 0 } = options
  const edge = yield* attach(backbone, `${kind === "private" ? 10 : 11}.${number}.0`, options)
  if (kind === "behind NAT") yield* edge.run(routerSetup)
  const host = kind === "behind NAT" ? yield* attach(edge, `192.168.${number}`) : edge
  const heal = backbone.setLine(edge.address, delay, loss)
  yield* heal
  return {
    ...host,
    ...doorsOf(host),
    seenAs: edge.address,
    uploaded: Effect.sync(() => sentBytes(edge)),
    silence: backbone.setLine(edge.address, delay, 1),
    heal
  }
})

/** Opens a network without hosts, until the scope closes. */
export const openInternet: Effect.Effect<Internet, never, Scope.Scope> = Effect.map(openBackbone, (backbone) => {
  let hosts = 0
  return { addHost: (options = {}) => Effect.suspend(() => addHost(backbone, ++hosts, options)) }
})
