/**
 * Limits the age of kept-alive HTTP connections.
 *
 * A program that asks a server every few seconds never leaves its connection idle. So it would stay with the old server
 * after the address has moved, for as long as that server answers, if only with errors or old data. A connection of
 * some age is therefore closed after an answer, and the next request looks the address up again.
 */
import type { Agent } from "node:http"
import type { Duplex } from "node:stream"

/** The age at which a connection is closed, in milliseconds. */
const maxConnectionAgeMs = 20_000

const firstAnswerAt = new WeakMap<Duplex, number>()

/**
 * Whether a connection has reached the maximum age, counted from the first call for it. Call it after each response.
 */
const isOld = (socket: Duplex): boolean => {
  const now = performance.now()
  return now - firstAnswerAt.getOrInsert(socket, now) >= maxConnectionAgeMs
}

/** Makes an agent of `node:http` close its old connections. */
export const limitAgeIn = (agent: Agent): void => {
  const keep = agent.keepSocketAlive.bind(agent)
  agent.keepSocketAlive = (socket) => !isOld(socket) && keep(socket)
}
