/** A network in which a container reaches nothing but an HTTP proxy, which alone knows the servers' names. */
import { Effect } from "effect"
import { once } from "node:events"
import { createServer, get, request } from "node:http"
import { connect } from "node:net"
import { pipeline } from "node:stream"
import { text } from "node:stream/consumers"
import { doorsOf } from "../../support/internet/Doors.ts"
import { openNamespace } from "../../support/internet/Namespace.ts"

const host = "127.0.0.1"
const gatewayAddress = "10.244.0.1"

/** Passes requests on to the ports in `routes`, by their hosts. Adds each host to `asked`. */
const makeProxy = (routes, asked) =>
  createServer((incoming, outgoing) => {
    const { headers, method, url } = incoming
    const { hostname, pathname, search } = new URL(url)
    asked.add(hostname)
    if (!routes.has(hostname)) return outgoing.writeHead(502).end()
    const onward = request({ host, port: routes.get(hostname), path: pathname + search, method, headers }, (answer) => {
      if (outgoing.destroyed) return answer.destroy()
      outgoing.writeHead(answer.statusCode, answer.headers).flushHeaders()
      pipeline(answer, outgoing, () => {})
    })
    incoming.pipe(onward).on("error", () => outgoing.destroy())
  }).on("connect", ({ url }, socket) => {
    const [hostname] = url.split(":")
    asked.add(hostname)
    if (!routes.has(hostname)) return socket.on("error", () => {}).end("HTTP/1.1 502 Bad Gateway\r\n\r\n")
    socket.write("HTTP/1.1 200 OK\r\n\r\n")
    pipeline(socket, connect(routes.get(hostname), host), socket, () => {})
  })

/** Makes a container's namespace, whose only route leads to the gateway. The gateway can ask the container's `port`. */
const attach = Effect.fnUntraced(function*(gateway, number, port) {
  const namespace = yield* openNamespace
  const address = `10.244.1.${number}`
  yield* gateway.run(`ip link add pod${number} up type veth peer name eth0 netns ${namespace.pid}
    ip address add ${gatewayAddress} peer ${address} dev pod${number}`)
  yield* namespace.run(`ip address add ${address} peer ${gatewayAddress} dev eth0 && ip link set eth0 up`)
  const door = yield* doorsOf(gateway).reach(port, address)
  const ask = async (path, name = address) => {
    const [answer] = await once(get({ host, port: door, path, headers: { host: `${name}:${port}` } }), "response")
    return { status: answer.statusCode, body: await text(answer) }
  }
  return { ...namespace, door, ask }
})

export const openNetwork = Effect.gen(function*() {
  const routes = new Map()
  const asked = new Set()
  const server = makeProxy(routes, asked)
  const listening = Effect.promise(() => once(server.listen(0, host), "listening"))
  yield* Effect.acquireRelease(listening, () => Effect.sync(() => server.close()))
  const gateway = yield* openNamespace
  const { port } = server.address()
  yield* doorsOf(gateway).serve(port)
  let attached = 0
  const proxy = { HTTP_PROXY: `http://${gatewayAddress}:${port}` }
  return { routes, asked, proxy, attach: (listens) => attach(gateway, ++attached, listens) }
})
