/**
 * Passes the connections of one socket on to another. As a program: `node forward.ts '[FROM, TO]'`.
 */
import { once } from "node:events"
import { connect, createServer, type Server } from "node:net"

export type Endpoint = { readonly host: string; readonly port: number } | { readonly path: string }

/** Resolves when it listens. */
export const forward = async (from: Endpoint, to: Endpoint): Promise<Server> => {
  const options = { allowHalfOpen: true, noDelay: true }
  const server = createServer(options, (near) => {
    const far = connect({ ...to, ...options })
    near.on("error", () => far.destroy()).pipe(far)
    far.on("error", () => near.destroy()).pipe(near)
  })
  await once(server.listen(from), "listening")
  return server
}

if (import.meta.main) {
  await forward(...JSON.parse(process.argv[2]!) as [Endpoint, Endpoint])
  console.log("listening")
}
