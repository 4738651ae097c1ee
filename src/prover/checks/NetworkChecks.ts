/**
 * Checks the ledger, the other provers, and the node's own ports.
 */
import { multiaddr } from "@multiformats/multiaddr"
import { Effect, Option, Schedule, type Scope } from "effect"
import { networkInterfaces } from "node:os"
import { genesisCheckpoint } from "../../domain/Checkpoint.ts"
import { type Condition, explainCondition, NodeUnfit } from "../../domain/Condition.ts"
import { needsPoseidon2 } from "../../domain/Proof.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { LedgerSource, type LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { type NodeConfig, usualApiPort } from "../node/NodeConfig.ts"
import { urlsOf } from "../../chains/l1/Providers.ts"
import { addressesOf, isConfined, mayConnect } from "../../platform/net/Confined.ts"
import { tryPort } from "../../platform/net/FreePorts.ts"
import type { Address } from "../../platform/net/SecureSocket.ts"
import { atIp } from "../gossip/discovery/AddressRule.ts"
import { makeGreeter } from "../gossip/libp2p/Handshake.ts"
import { answerWithin, type Check, lookTwice } from "./Check.ts"
import { Unchecked } from "../../platform/errors/Unchecked.ts"

/** Fetches one ledger server's genesis. Returns a condition if it is unavailable, foreign or unprovable. */
const lookAtLedger = (url: string, deployment: Deployment): Effect.Effect<Condition | undefined> =>
  Effect.gen(function*(): Effect.fn.Return<Condition | undefined, LedgerUnavailable, LedgerSource> {
    const { hashing, ref, stateRoot } = yield* (yield* LedgerSource).genesis
    if (genesisCheckpoint(ref, stateRoot).id !== deployment.genesis)
      return { _tag: "LedgerForeign", ledger: new URL(url).host }
    const systems = Object.keys(deployment.proofSystems)
    return hashing === "keccak256" && systems.every(needsPoseidon2) ? { _tag: "HashingUnprovable", systems } : undefined
  }).pipe(
    Effect.catch(({ invalid, reason }) =>
      Effect.succeed<Condition>({ _tag: "LedgerUnavailable", reason, ...(invalid && { invalid }) })
    ),
    Effect.timeoutOrElse({
      duration: answerWithin,
      orElse: () =>
        Effect.succeed<Condition>({ _tag: "LedgerUnavailable", reason: `${new URL(url).host} took too long` })
    }),
    Effect.provide(RemoteLedger.layer(url))
  )

/**
 * Checks whether the ledger answers, begins with the same block as the contracts, and has headers that can be proven.
 * One sound server is enough. A foreign server is fatal only if no other may come back, or any validator could stop a
 * node.
 */
export const ledgerCheck = (url: string, deployment: Deployment): Check => {
  const urls = urlsOf(url)
  const looks = Effect.forEach(urls, (each) => lookAtLedger(each, deployment), { concurrency: "unbounded" })
  const faults = Effect.map(looks, (found) => found.filter((condition) => condition !== undefined))
  const cure = "The node uses the other servers. Correct `ledger.url`, or tell the server's operator."
  return {
    subject: "the ledger",
    look: Effect.map(faults, (found) => {
      return found.length < urls.length ? undefined : found.find(({ _tag }) => _tag === "LedgerUnavailable") ?? found[0]
    }),
    caution: urls.length === 1 ? Effect.undefined : lookTwice(Effect.map(faults, (found) => {
      return found.length === 0 ? undefined : { problem: found.map((each) => explainCondition(each)).join("; "), cure }
    }))
  }
}

/** The host and the port in a multiaddress of TCP. Returns undefined for other ones. */
const tcpAddressOf = (address: string): Address | undefined => {
  const components = multiaddr(address).getComponents()
  const valueOf = (...names: ReadonlyArray<string>) => components.find(({ name }) => names.includes(name))?.value
  const host = valueOf("ip4", "ip6", "dns", "dns4", "dns6")
  const port = valueOf("tcp")
  return host === undefined || port === undefined ? undefined : { host, port: Number(port) }
}

/** How long a peer has for its handshake, in milliseconds. */
const greetingTime = 3_000

const refusals = {
  noHandshake: "takes connections, but makes no libp2p handshake",
  stranger: "has another peer id"
} as const

/** Tries a libp2p handshake with the peers. Returns undefined if one completes it, and `PeersUnreachable` otherwise. */
const greetAny = Effect.fnUntraced(
  function*(peers: ReadonlyArray<string>): Effect.fn.Return<Condition | undefined, never, Scope.Scope> {
    const greet = yield* makeGreeter(greetingTime)
    const answers = new Map<string, string>()
    const greetAllowed = Effect.fnUntraced(function*(address: string) {
      const { host } = tcpAddressOf(address)!
      if (!isConfined(host)) return yield* greet(address)
      const [ip] = (yield* addressesOf(host)).filter((each) => mayConnect(host, each))
      return ip === undefined ? "closed" : yield* greet(atIp(address, ip))
    })
    const awaitPeer = (address: string) =>
      greetAllowed(address).pipe(
        Effect.tap((greeting) =>
          Effect.sync(() => greeting === "peer" || greeting === "closed" || answers.set(address, refusals[greeting]))
        ),
        // It may be starting at the same time as this node.
        Effect.repeat({ until: (greeting) => greeting === "peer", schedule: Schedule.spaced("1 second") })
      )
    const greeted = yield* Effect.timeoutOption(Effect.raceAll(peers.map(awaitPeer)), greetingTime + 200)
    if (Option.isSome(greeted)) return undefined
    const reason = [...answers].map((answer) => answer.join(" ")).join(", and ")
    return { _tag: "PeersUnreachable", peers, ...reason !== "" && { reason } }
  },
  Effect.scoped
)

type Gossip = Pick<NonNullable<NodeConfig["gossip"]>, "announce" | "bootstrap" | "listen">

/** Returns `localhost` and the IP addresses of all of this machine's network interfaces. */
const machineHosts = (): ReadonlyArray<string> => {
  const addresses = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address))
  return ["localhost", ...addresses]
}

/** Whether an address is this node's own: by its peer id, or by a host and a port that it announces or listens on. */
const isOwn = (address: string, { announce = [], listen }: Gossip, peerId: string | undefined): boolean => {
  if (peerId !== undefined && address.endsWith(`/p2p/${peerId}`)) return true
  const at = tcpAddressOf(address)
  if (at === undefined) return false
  const hostsOf = ({ host }: Address) => host === "0.0.0.0" || host === "::" ? machineHosts() : [host]
  return [...announce, ...listen].flatMap((own) => tcpAddressOf(own) ?? [])
    .some((own) => own.port === at.port && hostsOf(own).includes(at.host))
}

/**
 * Checks whether at least one bootstrap peer can be reached. It passes without a test if any peer's address is not TCP.
 * The node's own addresses are skipped, because a list that all operators share contains the node itself, too.
 */
export const peersCheck = (gossip: Gossip | undefined, peerId: string | undefined): Check => {
  const peers = gossip?.bootstrap.filter((address) => !isOwn(address, gossip, peerId)) ?? []
  const reason = gossip === undefined
    ? "neither join.json nor `gossip` names a peer. This node shares no proofs, and repeats the work of other provers"
    : "`gossip.bootstrap` names no other node by TCP. `lignum status` shows who has connected"
  return {
    subject: "the other provers",
    remark: peers.some((address) => tcpAddressOf(address) !== undefined) ? Effect.undefined : new Unchecked({ reason }),
    // Addresses other than those of TCP cannot be tried, and raise no alarm.
    look: peers.length > 0 && peers.every((address) => tcpAddressOf(address) !== undefined)
      ? greetAny(peers)
      : Effect.undefined
  }
}

/** Fails with `PortUnusable` if the node cannot listen at an address. `field` is its field in the configuration. */
export const expectFree = (address: Address | undefined, field: string) =>
  address === undefined ? Effect.void : Effect.tryPromise({
    try: () => tryPort(address.port, address.host),
    catch: (error) =>
      new NodeUnfit({ condition: { _tag: "PortUnusable", port: address.port, field, reason: String(error) } })
  })

/** Whether the node takes a free port if its API's port is in use, as it is for a machine's second node. */
export const mayChangeApiPort = ({ api, cluster }: NodeConfig): boolean =>
  cluster === undefined && api.port === usualApiPort

/** Fails if the node cannot listen on one of its ports. */
export const expectFreePorts = Effect.fnUntraced(function*(config: NodeConfig) {
  const { api, gossip, quotePort, rpc } = config
  yield* expectFree(mayChangeApiPort(config) ? { ...api, port: 0 } : api, "api.port")
  yield* expectFree(rpc, "rpc.port")
  yield* expectFree(quotePort === undefined ? undefined : { host: "127.0.0.1", port: quotePort }, "quotePort")
  yield* Effect.forEach(gossip?.listen ?? [], (address) => expectFree(tcpAddressOf(address), "gossip.listen"))
})
