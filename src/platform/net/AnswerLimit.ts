/**
 * Limits the size of a server's answer, so that an endless one cannot fill the memory.
 */

/** Returns the error message for a response that exceeds `limit` bytes. */
export const tooLarge = (limit: number): string => `the answer exceeds the limit of ${limit / 2 ** 20} MiB`

/** Returns a copy of a response whose body fails after `limit` bytes. The failure also closes the connection. */
export const limitBody = (response: Response, limit: number): Response => {
  if (response.body === null) return response
  let received = 0
  const counter = new TransformStream<Uint8Array, Uint8Array>({
    transform: (chunk, controller) => {
      received += chunk.length
      if (received > limit) throw new Error(tooLarge(limit))
      controller.enqueue(chunk)
    }
  })
  return new Response(response.body.pipeThrough(counter), response)
}
