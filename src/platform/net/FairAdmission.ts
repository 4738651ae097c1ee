/**
 * Keeps room for a new connection. A full server that refuses new ones belongs to the client that fills it
 * first. This one closes the oldest connection of the address that has the most.
 */
import type { Socket } from "node:net"

/** Returns a listener for a server's `connection` event that keeps at most `max` connections open. */
export const admitFairly = (max: number): (socket: Socket) => void => {
  const byAddress = new Map<string, Set<Socket>>()
  let count = 0
  const forget = (address: string, socket: Socket): void => {
    const sockets = byAddress.get(address)
    if (sockets?.delete(socket)) count--
    if (sockets?.size === 0) byAddress.delete(address)
  }
  return (socket) => {
    const address = socket.remoteAddress ?? ""
    byAddress.getOrInsertComputed(address, () => new Set<Socket>()).add(socket)
    socket.once("close", () => forget(address, socket))
    if (++count <= max) return
    const [busiest, [oldest]] = [...byAddress].reduce((one, other) => other[1].size > one[1].size ? other : one)
    forget(busiest, oldest!.destroy())
  }
}
