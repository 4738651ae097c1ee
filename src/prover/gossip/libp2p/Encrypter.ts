/**
 * noise, with one write to the socket for each message.
 *
 * libp2p writes a message's length, header, body and tag one by one, and TCP sends each write at once. So even a hint
 * would take several packets, for each peer.
 */
import type { MessageStream, SecureConnectionOptions } from "@libp2p/interface"
import { noise } from "@libp2p/noise"

/** Patches a connection to send each message's buffers in one write, and returns it. */
const joinWrites = (connection: MessageStream): MessageStream => {
  const send = connection.send.bind(connection)
  connection.send = (parts) => send(parts.subarray())
  return connection
}

/** The noise encrypter, changed to write each message to the socket in one piece. */
export const joinedNoise: ReturnType<typeof noise> = (components) => {
  const encrypter = noise()(components)
  const joined = (side: "secureInbound" | "secureOutbound"): PropertyDescriptor => ({
    value: (plain: MessageStream, options?: SecureConnectionOptions) => encrypter[side](joinWrites(plain), options)
  })
  return Object.create(encrypter, { secureInbound: joined("secureInbound"), secureOutbound: joined("secureOutbound") })
}
