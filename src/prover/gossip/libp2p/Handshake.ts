/**
 * Makes libp2p's handshake with a peer, to find out whether a node could connect to it.
 *
 * An open port shows too little: it may be another program's, or a proxy's without a node behind it. The handshake uses
 * a new identity, so that the peer does not take it for the running node. It ends before a multiplexer is chosen, so it
 * takes none of the peer's places for connections.
 */
import { tcp } from "@libp2p/tcp"
import { multiaddr } from "@multiformats/multiaddr"
import { Effect, type Scope } from "effect"
import { createLibp2p } from "libp2p"
import { joinedNoise } from "./Encrypter.ts"

/**
 * The result of a test handshake. `closed`: nothing accepts the connection. `stranger`: the peer has another id than
 * the address.
 */
export type Greeting = "peer" | "closed" | "noHandshake" | "stranger"

/** noise without the negotiation of a multiplexer, which its handshake would otherwise include. */
const noiseAlone: typeof joinedNoise = (components) => {
  const encrypter = joinedNoise(components)
  const value: typeof encrypter.secureOutbound = (plain, options) =>
    encrypter.secureOutbound(plain, { ...options, skipStreamMuxerNegotiation: true })
  return Object.create(encrypter, { secureOutbound: { value } })
}

/**
 * Classifies a failed handshake: nothing accepted the connection, the peer has another id, or no handshake completed.
 */
const greetingOf = (error: unknown, isOpen: boolean): Greeting => {
  if (!isOpen) return "closed"
  return /does not match expected|Expected remote peer/.test(String(error)) ? "stranger" : "noHandshake"
}

/**
 * Returns a function that greets the peer at a multiaddress.
 *
 * @param within the time limit of a greeting, in milliseconds
 */
export const makeGreeter = Effect.fnUntraced(function*(
  within: number
): Effect.fn.Return<(address: string) => Effect.Effect<Greeting>, never, Scope.Scope> {
  const options = { transports: [tcp()], connectionEncrypters: [noiseAlone], connectionMonitor: { enabled: false } }
  const node = yield* Effect.acquireRelease(
    Effect.promise(() => createLibp2p(options)),
    (started) => Effect.promise(async () => started.stop())
  )
  return (address) =>
    Effect.promise(async (interrupted): Promise<Greeting> => {
      let isOpen = false
      const onProgress = ({ type }: { readonly type: string }) => void (isOpen ||= type.startsWith("upgrader:"))
      const signal = AbortSignal.any([interrupted, AbortSignal.timeout(within)])
      try {
        const connection = await node.dial(multiaddr(address), { signal, onProgress, force: true })
        connection.abort(new Error("the handshake was only a check"))
        return "peer"
      } catch (error) {
        return greetingOf(error, isOpen)
      }
    })
})
