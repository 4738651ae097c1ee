/**
 * The connection to a list of providers. It knows nothing of HTTP or viem, and takes its time from
 * the Clock, so it also runs in virtual time.
 */
import { Duration } from "effect"
import { Comparison } from "./Comparison.ts"
import { LogReader } from "./LogReader.ts"
import type { Expectations } from "./Upstream.ts"
import { outageGrace, Pool } from "./Pool.ts"
import type { Ask, Provider } from "./Provider.ts"

export interface ConnectionOptions extends Expectations {
  /** How long all other providers must have failed before one is trusted alone about money. Default: two minutes. */
  readonly trustAloneAfter?: Duration.Input | undefined
}

export interface Connection {
  /** Reads from the first provider that answers. Sends transactions to all. */
  readonly any: Ask
  /** For requests about money. Compares the answers of all providers. */
  readonly all: Ask
  /** Whether providers disagree about any request of `all`. */
  readonly hasDisputes: () => boolean
}

/** @param providers in order of preference */
export const connect = (providers: ReadonlyArray<Provider>, options: ConnectionOptions): Connection => {
  const pool = new Pool(providers, options)
  const logs = new LogReader(pool)
  const any: Ask = (request) => {
    if (request.method === "eth_sendRawTransaction") return pool.broadcast(request)
    return request.method === "eth_getLogs" ? logs.read(request) : pool.any(request)
  }
  const grace = Duration.toMillis(Duration.fromInputUnsafe(options.trustAloneAfter ?? outageGrace))
  const comparison = new Comparison(pool, grace)
  return { any, all: providers.length > 1 ? comparison.read : any, hasDisputes: () => comparison.hasDisputes }
}
