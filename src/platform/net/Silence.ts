/**
 * Ends a request whose server has fallen silent. A frozen process, or a tunnel that drops all traffic, leaves the
 * connection open for ever. Browsers use this too, so it imports nothing.
 */

/** The milliseconds without a byte after which a server counts as silent. */
export const silenceLimit = 20_000

/** The milliseconds between two heartbeats of an idle stream. */
export const heartbeatInterval = 5_000

export class ServerSilent extends Error {
  override readonly message = `it has sent nothing for ${silenceLimit / 1_000} seconds`
}

/**
 * Wraps a `fetch` so that it fails with `ServerSilent` if the response, or the next part of its body, does not arrive
 * within `silenceLimit`.
 */
export const unlessSilent = (send: typeof fetch): typeof fetch => async (address, init) => {
  const silence = new AbortController()
  const inTime = <A>(awaited: Promise<A>): Promise<A> =>
    new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        reject(new ServerSilent())
        silence.abort()
      }, silenceLimit)
      void awaited.then(resolve, reject).finally(() => clearTimeout(timer))
    })
  const signal = init?.signal ? AbortSignal.any([init.signal, silence.signal]) : silence.signal
  const response = await inTime(send(address, { ...init, signal }))
  const reader = response.body?.getReader()
  if (reader === undefined) return response
  const body = new ReadableStream<Uint8Array>({
    pull: async (controller) => {
      const { done, value } = await inTime(reader.read())
      return done ? controller.close() : controller.enqueue(value)
    },
    cancel: (reason) => reader.cancel(reason)
  })
  return new Response(body, response)
}
