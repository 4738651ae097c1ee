/**
 * Watches the streams below gossipsub. It counts what peers send, including duplicates. It disconnects a peer that
 * sends too much, an oversized frame, or an incomplete frame. gossipsub itself would wait, or close the stream
 * silently.
 */
import type { GossipSubComponents } from "@libp2p/gossipsub"
import type { Stream, StreamMessageEvent } from "@libp2p/interface"
import { PeerId } from "../ProofGossip.ts"
import type { Reception } from "../Reception.ts"
import { FrameScanner } from "./Frames.ts"

export interface GuardOptions {
  /** The largest gossipsub frame, in bytes. */
  readonly longestFrame: number
  /** Time limit for completing a frame, in milliseconds. */
  readonly frameTime: number
}

/** Charges a stream's bytes to its peer. Blames the peer and aborts the stream if a frame is too long or too slow. */
const watch = (reception: Reception, options: GuardOptions, stream: Stream, peer: PeerId) => {
  const scanner = new FrameScanner(options.longestFrame)
  let timer: NodeJS.Timeout | undefined
  const stop = () => {
    clearTimeout(timer)
    timer = undefined
  }
  const onMessage = ({ data }: StreamMessageEvent) => {
    try {
      let ended = 0
      for (const bytes of data instanceof Uint8Array ? [data] : data) ended += scanner.push(bytes)
      reception.transferred(peer, data.byteLength, ended)
      if (!scanner.inside || ended > 0) stop()
      if (!scanner.inside || timer !== undefined) return
      timer = setTimeout(() => {
        timer = undefined
        reception.scores.blame(peer, "slow", "it did not complete a message in time")
        stream.abort(new Error("incomplete frame"))
      }, options.frameTime)
    } catch (error) {
      stop()
      stream.removeEventListener("message", onMessage)
      reception.transferred(peer, data.byteLength, 0)
      reception.scores.blame(peer, "oversize", `it sent an oversized message: ${(error as Error).message}`)
      stream.abort(error as Error)
    }
  }
  stream.addEventListener("message", onMessage)
  stream.addEventListener("close", stop)
}

type Registrar = GossipSubComponents["registrar"]

/** Wraps the registrar for gossipsub, so that its inbound streams are watched. */
export const guarded = (registrar: Registrar, reception: Reception, options: GuardOptions): Registrar => {
  const handle: Registrar["handle"] = (protocol, handler, handlerOptions) =>
    registrar.handle(protocol, (stream, connection) => {
      watch(reception, options, stream, PeerId.make(connection.remotePeer.toString()))
      return handler(stream, connection)
    }, handlerOptions)
  return Object.create(registrar, { handle: { value: handle } }) as Registrar
}
