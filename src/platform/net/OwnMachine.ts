/**
 * Asks this machine's own servers without a proxy.
 *
 * With `NODE_USE_ENV_PROXY`, `fetch` sends every request to the proxy unless `NO_PROXY` names the host. Hardly any
 * `NO_PROXY` names 0.0.0.0, where a node in a container listens. So `lignum status` would not find its node, and
 * `lignum jobs retry` would show the node's token to the proxy.
 */
import { once } from "node:events"
import { Agent, type AgentOptions, globalAgent, type IncomingMessage, request } from "node:http"
import { networkInterfaces } from "node:os"
import { Readable } from "node:stream"
import { limitBody } from "./AnswerLimit.ts"

const usesProxy = (): boolean => (globalAgent as { readonly options?: AgentOptions }).options?.proxyEnv !== undefined

const isOwn = (hostname: string): boolean => {
  const addresses = Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address))
  return ["localhost", "0.0.0.0", "::", ...addresses].includes(hostname.replace(/^\[|\]$/g, ""))
}

const statusesWithoutBody: ReadonlyArray<number> = [204, 205, 304]

const fetchDirectly = async (url: URL, init: RequestInit = {}): Promise<Response> => {
  const asked = new Request(url, init)
  const body = Buffer.from(await asked.arrayBuffer())
  const options = { method: asked.method, headers: Object.fromEntries(asked.headers), signal: init.signal ?? undefined }
  // An error after the headers reaches the caller through the answer's body.
  const sent = request(url, { ...options, agent: new Agent() }).on("error", () => {}).end(body)
  const [answer] = await once(sent, "response") as [IncomingMessage]
  const head = { status: answer.statusCode!, headers: answer.headers as Record<string, string> }
  if (!statusesWithoutBody.includes(head.status)) return new Response(Readable.toWeb(answer) as ReadableStream, head)
  answer.resume()
  return new Response(null, head)
}

/** The longest real answers are a job's input and a proof file. */
const answerLimit = 2 ** 27

/** A caller that asks for server-sent events holds only one at a time, and its parser limits that. */
const isEventStream = (init: RequestInit | undefined, { status }: Response): boolean =>
  status === 200 && new Headers(init?.headers).get("accept") === "text/event-stream"

/** Like `fetch`, but the answer's size is limited, and a request over plain HTTP to this machine never goes to a proxy. */
export const fetchNearby = async (url: URL, init?: RequestInit): Promise<Response> => {
  const isDirect = usesProxy() && url.protocol === "http:" && isOwn(url.hostname)
  const response = await (isDirect ? fetchDirectly(url, init) : fetch(url, init))
  return isEventStream(init, response) ? response : limitBody(response, answerLimit)
}
