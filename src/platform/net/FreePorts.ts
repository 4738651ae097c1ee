/**
 * Finds out which ports are free.
 */
import { Effect, Random } from "effect"
import { createSocket } from "node:dgram"
import { once } from "node:events"
import { createServer } from "node:net"
import { retry } from "../telemetry/Retry.ts"

/** Listens at a port for a moment. Rejects if that fails, for instance because another program uses the port. */
export const tryPort = async (port: number, host = "127.0.0.1"): Promise<void> => {
  const server = createServer().listen(port, host)
  await once(server, "listening")
  await once(server.close(), "close")
}

/**
 * A random port below 32768. Linux gives higher ports to outgoing connections, so a server that starts later or
 * restarts could find one of those in use.
 */
const unassignedPort = Random.nextIntBetween(12_000, 32_767)

/**
 * Keeps lignum's other processes from choosing a port, for as long as this one runs. Trying a port is not enough: it
 * looks free until its server has started, and again while that restarts. So the process holds the UDP port of the
 * same number, which no server of lignum needs, and which the system releases even after a crash.
 */
const reservePort = async (port: number): Promise<void> => {
  const socket = createSocket("udp4").bind(port, "127.0.0.1").unref()
  try {
    await once(socket, "listening")
    await tryPort(port)
  } catch (error) {
    socket.close()
    throw error
  }
}

/** Finds and reserves a random free loopback port. Dies after 100 failed retries. */
const freePort = unassignedPort.pipe(
  Effect.tap((port) => Effect.tryPromise(() => reservePort(port))),
  retry({ what: "find a free port", pause: 0, times: 100 }),
  Effect.orDie
)

/**
 * Finds free loopback ports. They stay free unless a program other than lignum asks for the same number.
 *
 * @param reserved ports that are free now, and that the caller will use for something else
 */
export const freePorts = Effect.fnUntraced(function*(count: number, reserved: ReadonlyArray<number> = []) {
  const ports: Array<number> = []
  while (ports.length < count) {
    const port = yield* freePort
    if (!ports.includes(port) && !reserved.includes(port)) ports.push(port)
  }
  return ports
})
