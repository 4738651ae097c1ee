/**
 * An L1 provider that lies: JSON-RPC on loopback in front of a real chain. What it is told to lie about it answers
 * itself; the rest it passes on.
 */
import { Effect, type Scope } from "effect"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"

/** An error as a JSON-RPC answer. */
export class RpcRefusal extends Error {
  readonly code: number

  constructor(message: string, code = -32_000) {
    super(message)
    this.code = code
  }
}

/** Answers a request; `ask` passes it on to the chain. A {@link RpcRefusal} that is thrown is the answer. */
export type Lie = (params: ReadonlyArray<unknown>, ask: () => Promise<unknown>) => Promise<unknown> | unknown

export interface HostileProvider {
  readonly url: string
  /** Lies about a method from now on, or stops to. */
  readonly lie: (method: string, lie: Lie | undefined) => void
  /** How often each method was asked for. */
  readonly asked: ReadonlyMap<string, number>
  /** The HTTP status of every answer from now on; 200 unless told. */
  answerWith: number
}

export const startHostileProvider = Effect.fnUntraced(
  function*(chain: string): Effect.fn.Return<HostileProvider, never, Scope.Scope> {
    const lies = new Map<string, Lie>()
    const asked = new Map<string, number>()
    const ask = async (method: string, params: ReadonlyArray<unknown>): Promise<unknown> => {
      const response = await fetch(chain, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ jsonrpc: "2.0", id: 1, method, params })
      })
      const { error, result } = await response.json() as {
        readonly result?: unknown
        readonly error?: { readonly message: string; readonly code: number; readonly data?: unknown }
      }
      if (error === undefined) return result
      throw Object.assign(
        new RpcRefusal(error.message, error.code),
        error.data === undefined ? {} : { data: error.data }
      )
    }
    const provider = {
      url: "",
      asked,
      answerWith: 200,
      lie: (method: string, lie: Lie | undefined) =>
        void (lie === undefined ? lies.delete(method) : lies.set(method, lie))
    }

    const server = createServer((request, response) => {
      const chunks: Array<Buffer> = []
      request.on("data", (chunk: Buffer) => chunks.push(chunk)).on("end", () => {
        const { id, method, params = [] } = JSON.parse(Buffer.concat(chunks).toString()) as {
          readonly id: number
          readonly method: string
          readonly params?: ReadonlyArray<unknown>
        }
        asked.set(method, (asked.get(method) ?? 0) + 1)
        const forward = () => ask(method, params)
        const lie = lies.get(method)
        const answer = Promise.resolve().then(() => lie === undefined ? forward() : lie(params, forward)).then(
          (result) => ({ result: result ?? null }),
          (error: { readonly message: string; readonly code?: number; readonly data?: unknown }) => ({
            error: { code: error.code ?? -32_603, message: error.message, data: error.data }
          })
        )
        void answer.then((body) => {
          response.writeHead(provider.answerWith, { "content-type": "application/json" })
          response.end(JSON.stringify({ jsonrpc: "2.0", id, ...body }))
        })
      })
    })
    yield* Effect.acquireRelease(
      Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void))),
      () => Effect.callback<void>((resume) => {
        server.closeAllConnections()
        server.close(() => resume(Effect.void))
      })
    )
    provider.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    return provider
  }
)
