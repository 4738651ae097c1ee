/**
 * The provers of a rollup on the test network: a few on public servers, and the others at home behind NAT.
 */
import { Effect, Schedule, type Scope } from "effect"
import { privateKeyToAddress } from "viem/accounts"
import { toAddress, toHex32 } from "../../src/domain/Hash.ts"
import { type Host, type HostOptions, openInternet } from "../../test/support/internet/Internet.ts"
import { type Gossiper, multiaddressOf, startGossiper } from "./Gossiper.ts"
import { nameOf, type Order } from "./Protocol.ts"

export const homeLine = { kind: "behind NAT", uplink: 10, downlink: 100, delay: 40 } as const satisfies HostOptions
export const serverLine = { kind: "public", uplink: 100, downlink: 100, delay: 5 } as const satisfies HostOptions

/** Waits until a condition holds, or for so many milliseconds. Returns whether it holds. */
const waitFor = (holds: () => boolean, millis: number): Effect.Effect<boolean> =>
  Effect.repeat(Effect.sync(holds), { until: (isSo) => isSo, schedule: Schedule.spaced(100), times: millis / 100 })

export class Crowd {
  readonly servers: ReadonlyArray<Gossiper>
  readonly homes: ReadonlyArray<Gossiper>
  /** Everything that the provers were told to publish. */
  readonly published: Array<Order> = []

  private constructor(servers: ReadonlyArray<Gossiper>, homes: ReadonlyArray<Gossiper>) {
    this.servers = servers
    this.homes = homes
  }

  /** Starts registered provers whose bootstrap peers are the servers, and waits until all are connected to those. */
  static readonly start = Effect.fnUntraced(function*(
    size: { readonly servers: number; readonly homes: number }
  ): Effect.fn.Return<Crowd, never, Scope.Scope> {
    const { addHost } = yield* openInternet
    const servers = yield* Effect.replicateEffect(addHost(serverLine), size.servers)
    const hosts = [...servers, ...yield* Effect.replicateEffect(addHost(homeLine), size.homes)]
    const keys = hosts.map((_, i) => toHex32(BigInt(i + 1)))
    const registered = keys.map((key) => toAddress(privateKeyToAddress(key)))
    const startOn = (host: Host, i: number) => {
      const bootstrap = servers.slice(0, i).map(multiaddressOf)
      return startGossiper(host, { bootstrap }, { key: keys[i]!, registered })
    }
    const all = yield* Effect.forEach(hosts, startOn, { concurrency: 2 })
    const crowd = new Crowd(all.slice(0, size.servers), all.slice(size.servers))
    // A server works for all homes, but on a shared machine it would get no more CPU time than one of them.
    for (const home of crowd.homes) home.lowerPriority()
    const isConnected = () =>
      crowd.servers.every(({ standing }) => standing.peers.length === all.length - 1) &&
      crowd.homes.every(({ standing }) => standing.peers.length === size.servers)
    if (yield* waitFor(isConnected, 120_000)) return crowd
    const peers = all.map(({ standing }) => standing.peers.length).join(", ")
    return yield* Effect.die(new Error(`not every prover has connected to every server; they have ${peers} peers`))
  })

  get living(): ReadonlyArray<Gossiper> {
    return [...this.servers, ...this.homes].filter(({ isKilled }) => !isKilled)
  }

  /** Each end of a connection counts. Connections to a killed prover do not. */
  get lostConnections(): number {
    const ids = new Set<string>(this.living.map(({ standing }) => standing.self))
    return this.living.flatMap(({ lostPeers }) => lostPeers).filter((peer) => ids.has(peer)).length
  }

  publish(maker: Gossiper, order: Order): void {
    this.published.push(order)
    maker.publish(order)
  }

  /** Counts each message once for each living prover that lacks it. */
  missing(orders: ReadonlyArray<Order>): number {
    return orders.flatMap((order) => this.living.filter(({ has }) => !has.has(nameOf(order)))).length
  }

  /** Waits until all have the messages, or for a minute. */
  spread(orders: ReadonlyArray<Order>): Effect.Effect<void> {
    return Effect.asVoid(waitFor(() => this.missing(orders) === 0, 60_000))
  }
}
