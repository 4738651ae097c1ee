/**
 * Attacks on running nodes by strangers, who have no secret, no key and no bond: whatever they do, nodes go on, hear
 * newcomers, and keep each other.
 */
import type { Connection } from "@libp2p/interface"
import { multiaddr } from "@multiformats/multiaddr"
import { assert } from "@effect/vitest"
import { Effect, Schedule, type Scope } from "effect"
import { connect, type Socket } from "node:net"
import { BlockNumber } from "../../../src/domain/Amount.ts"
import { ask, defaultFetchTimes, fetchProtocol } from "../../../src/prover/gossip/libp2p/FetchProtocol.ts"
import { fetchBeyond, messageCodec, proofMessage } from "../../../src/prover/gossip/Messages.ts"
import { range } from "../../domain/builders.ts"
import { type BarePeer, barePeerOf } from "../../prover/gossip/peers.ts"
import type { Attacks } from "./Attacks.ts"
import { type RunningNode, RunningNodes } from "./RunningNodes.ts"
import { until } from "../../support/until.ts"

/** A stranger that is connected. A node lets one host open ten connections a second, so that it may take some tries. */
const stranger = Effect.fnUntraced(
  function*(
    { address }: RunningNode
  ): Effect.fn.Return<BarePeer & { readonly connection: Connection }, never, RunningNodes | Scope.Scope> {
    const peer = yield* barePeerOf((yield* RunningNodes).domain)
    const dialled = Effect.retry(
      Effect.tryPromise(() => peer.node.dial(multiaddr(address))),
      Schedule.max([Schedule.spaced("500 millis"), Schedule.recurs(20)])
    )
    yield* Effect.orDie(dialled)
    return { ...peer, connection: yield* peer.dialAddress(address) }
  }
)

/** Both nodes run as they did, and neither has cut the other off. */
const assertUnharmed = Effect.fnUntraced(function*<A, E, R>(attack: Effect.Effect<A, E, R>) {
  const { nodes } = yield* RunningNodes
  const before = yield* Effect.forEach(nodes, ({ troubles }) => troubles)
  const done = yield* attack
  for (const [i, { alarms, restarts }] of (yield* Effect.forEach(nodes, ({ troubles }) => troubles)).entries()) {
    assert.strictEqual(restarts, before[i]!.restarts, "no role was restarted")
    // An alarm of the start, such as that no peer is connected yet, may have ended meanwhile.
    assert.includeMembers([...before[i]!.alarms], [...alarms], "no alarm has begun")
  }
  const views = yield* Effect.forEach(nodes, ({ exchange }) => exchange)
  const selves = views.map(({ gossip }) => gossip.self)
  for (const { gossip } of views) {
    assert.notIncludeMembers(gossip.cutOff.map(({ id }) => id), selves)
    assert.isTrue(gossip.peers.some(({ id }) => selves.includes(id)), "they are connected")
  }
  return done
})

/** Proofs whose numbers are in range one by one, while what they add up to is not. */
const poisonedProofs = (seed: number): ReadonlyArray<Uint8Array> => {
  type Statement = {
    readonly from: { number: number }
    readonly leaves: ReadonlyArray<{ proverFees: string; proverGas: string }>
  }
  const changed = (blocks: number, tag: number, change: (statement: Statement) => void) => {
    const message = JSON.parse(
      Buffer.from(messageCodec.encode(proofMessage(range(seed, seed + blocks, tag)))).toString()
    ) as {
      readonly proof: { readonly statement: Statement }
    }
    change(message.proof.statement)
    return Buffer.from(JSON.stringify(message))
  }
  return [
    changed(1, 1, ({ from }) => (from.number = Number.MAX_SAFE_INTEGER)),
    changed(1, 2, ({ from }) => (from.number = Number.MAX_SAFE_INTEGER)),
    changed(2, 3, ({ leaves }) => leaves.forEach((leaf) => (leaf.proverFees = `${2n ** 96n - 1n}`))),
    changed(2, 4, ({ leaves }) => leaves.forEach((leaf) => (leaf.proverGas = `${2n ** 64n - 1n}`)))
  ]
}

/** One such message may restart a role, and one a second may end the node. */
const poisonsNumbers = assertUnharmed(Effect.gen(function*() {
  const { nodes: [victim] } = yield* RunningNodes
  const { restarts } = yield* victim.troubles
  for (let i = 0; i < 3; i++) {
    const peer = yield* stranger(victim)
    for (const bytes of poisonedProofs(10 + i)) yield* peer.publish(bytes)
    yield* until(
      "it is cut off",
      Effect.gen(function*() {
        assert.strictEqual((yield* victim.troubles).restarts, restarts, "a role was restarted")
        return (yield* victim.exchange).gossip.cutOff.some(({ id }) => id === peer.id)
      })
    )
  }
}))

/** Asks a node for its proofs, as a node does that has just come. */
const askFor = ({ connection }: { readonly connection: Connection }) =>
  ask(
    (signal) => connection.newStream(fetchProtocol, { signal }),
    fetchBeyond(BlockNumber.make(0)),
    defaultFetchTimes,
    () => undefined
  ).pipe(
    Effect.mapError(({ reason }) => new Error(`an honest peer is not answered: ${reason}`))
  )

/**
 * Begins requests and says nothing, again and again, so that nobody else is answered; and makes the other node ask
 * meanwhile.
 */
const occupiesAnswers = assertUnharmed(Effect.gen(function*() {
  const { nodes: [victim, other] } = yield* RunningNodes
  const honest = yield* stranger(victim)
  yield* askFor(honest)
  const silence = (connection: Connection) =>
    Effect.promise(async (signal) => {
      const stream = await connection.newStream(fetchProtocol, { signal })
      await new Promise((resolve) =>
        stream.status === "open" ? stream.addEventListener("close", resolve) : resolve(undefined)
      )
    }).pipe(Effect.ignoreCause, Effect.andThen(Effect.sleep("10 millis")), Effect.repeat({ times: 100 }))
  for (let i = 0; i < 4; i++) {
    const { connection } = yield* stranger(victim)
    for (let stream = 0; stream < 2; stream++) yield* Effect.forkScoped(silence(connection))
  }
  yield* Effect.sleep("500 millis")
  for (let i = 0; i < 3; i++) {
    yield* stranger(other)
    yield* askFor(honest)
  }
}))

/** Opens sockets that say nothing, and replaces each that closes. */
const silentSockets = (port: number, count: number) =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const sockets = new Set<Socket>()
      let left = 200
      const open = () => {
        if (left-- <= 0) return
        const socket = connect({ host: "127.0.0.1", port, localAddress: "127.0.1.1" })
        sockets.add(socket)
        socket.on("error", () => undefined).once("close", () => {
          sockets.delete(socket)
          setTimeout(open, 500).unref()
        })
      }
      for (let i = 0; i < count; i++) open()
      return {
        sockets,
        stop: () => {
          left = 0
          for (const socket of sockets) socket.destroy()
        }
      }
    }),
    ({ stop }) => Effect.sync(stop)
  )

/** Takes the places of connections that are not made yet, from another address than honest newcomers. */
const occupiesHandshakes = assertUnharmed(Effect.gen(function*() {
  const { domain, nodes: [victim] } = yield* RunningNodes
  const { sockets } = yield* silentSockets(Number(/\/tcp\/(\d+)\//.exec(victim.address)![1]), 20)
  yield* until("they are open", Effect.sync(() => [...sockets].filter(({ connecting }) => !connecting).length >= 8))
  for (let i = 0; i < 5; i++) {
    const { node } = yield* barePeerOf(domain)
    // On a busy machine, one handshake may take too long; three in a row do not.
    const dial = Effect.tryPromise({
      try: () => node.dial(multiaddr(victim.address)),
      catch: (error) => new Error(`a newcomer is kept out: ${String(error)}`)
    })
    yield* Effect.retry(dial, { times: 2 })
  }
}))

export const attacks: Attacks<RunningNodes> = {
  "strangers send numbers that add up to too much": poisonsNumbers,
  "strangers occupy a node's answers": occupiesAnswers,
  "strangers keep newcomers out with silent sockets": occupiesHandshakes
}
