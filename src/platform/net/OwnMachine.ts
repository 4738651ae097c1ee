/**
 * Asks this machine's own servers without a proxy.
 *
 * With `NODE_USE_ENV_PROXY`, Node sends every request to the proxy unless `NO_PROXY` lists the host. Hardly any
 * `NO_PROXY` lists 0.0.0.0, where a node in a container listens. So `lignum status` would not find its node, and
 * `lignum jobs retry` would show the node's token to the proxy.
 */
import { networkInterfaces } from "node:os"
import { limitBody } from "./AnswerLimit.ts"
import { gzipFetch, proxyEnv } from "./GzipFetch.ts"

/** Whether a host is this machine: `localhost`, a wildcard address, or the address of one of its interfaces. */
export const isOwnHost = (hostname: string): boolean => {
  const addresses = Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address))
  return ["localhost", "0.0.0.0", "::", ...addresses].includes(hostname.replace(/^\[|\]$/g, ""))
}

/** The maximum size of a response, in bytes. The largest real ones are a job's input and a proof file. */
const answerLimit = 2 ** 27

/**
 * Whether a response is a requested stream of server-sent events. Its size is not limited here, because its parser
 * limits each event.
 */
const isEventStream = (init: RequestInit | undefined, { status }: Response): boolean =>
  status === 200 && new Headers(init?.headers).get("accept") === "text/event-stream"

/**
 * Like `fetch`, but the answer's size is limited unless it is a requested event stream, and a request over plain HTTP
 * to this machine never goes to a proxy.
 */
export const fetchNearby = async (url: URL, init?: RequestInit): Promise<Response> => {
  const isDirect = proxyEnv !== undefined && isOwnHost(url.hostname)
  const response = await gzipFetch(url, init, isDirect)
  return isEventStream(init, response) ? response : limitBody(response, answerLimit)
}
