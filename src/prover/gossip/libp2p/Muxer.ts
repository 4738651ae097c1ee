/**
 * yamux, with a watch for dead connections.
 *
 * libp2p's own monitor ends a connection whose ping is late. But on a slow line a ping waits behind a file, so the
 * monitor ends the connections that work hardest. Here every byte is a sign of life, and pings only break the silence.
 */
import type { MessageStream, StreamMuxerFactory } from "@libp2p/interface"
import { yamux } from "@libp2p/yamux"

/** A connection is dead after this many intervals of pings without a byte. */
const silentIntervals = 6

/** The maximum bytes of one stream in flight. Hints wait behind them. They allow 40 Mbit/s at 100 ms. */
const streamWindow = 512 * 1_024

/**
 * Aborts a connection that stays silent. It counts intervals instead of time, so that a suspended process does not take
 * all its peers for dead.
 */
const endWhenSilent = (connection: MessageStream, interval: number): void => {
  let silent = 0
  const timer = setInterval(() => {
    if (++silent <= silentIntervals) return
    clearInterval(timer)
    connection.abort(new Error("it has stopped answering"))
  }, interval).unref()
  connection.addEventListener("message", () => void (silent = 0))
  connection.addEventListener("close", () => clearInterval(timer))
}

/**
 * Creates a yamux multiplexer that aborts silent connections.
 *
 * @param pingInterval in milliseconds
 */
export const watchedYamux = (pingInterval: number) => (): StreamMuxerFactory => {
  const factory = yamux({
    maxInboundStreams: 32,
    maxOutboundStreams: 64,
    keepAliveInterval: pingInterval,
    streamOptions: { maxStreamWindowSize: streamWindow }
  })()
  const createStreamMuxer: StreamMuxerFactory["createStreamMuxer"] = (connection) => {
    endWhenSilent(connection, pingInterval)
    return factory.createStreamMuxer(connection)
  }
  return Object.create(factory, { createStreamMuxer: { value: createStreamMuxer } }) as StreamMuxerFactory
}
