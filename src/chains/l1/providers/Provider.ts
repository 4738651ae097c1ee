/**
 * One JSON-RPC provider of L1, and the errors of requests to a list of them.
 */
import { type Effect, Schema } from "effect"
import type { AdaptiveRateLimiter } from "./AdaptiveRateLimiter.ts"
import { transience } from "../../../platform/errors/Transient.ts"

export interface RpcRequest {
  readonly method: string
  readonly params?: unknown
}

/** A provider gave no result. */
export class ProviderError extends Schema.TaggedError<ProviderError>()("ProviderError", {
  /** One readable line without the provider's API key. */
  reason: Schema.String,
  /** The HTTP status, if it was not 200. */
  status: Schema.optional(Schema.Int),
  /** The code of the JSON-RPC error, if the answer had one. */
  code: Schema.optional(Schema.Finite),
  data: Schema.optional(Schema.Unknown)
}) {
  override get message() {
    return this.reason
  }
}

export interface Provider {
  /** The host name of its URL. The rest may contain a key and must not be logged. */
  readonly name: string
  /** Sends a request, and returns the result unchecked. The caller applies the timeout. */
  readonly request: (request: RpcRequest) => Effect.Effect<unknown, ProviderError>
  /** The rate limiter that all users of the provider share. Default: each user has its own. */
  readonly pacer?: AdaptiveRateLimiter
}

/** A call has reverted, or the mempool has rejected a transaction. This is an answer, and no fault of the provider. */
export class L1Refuses extends Schema.TaggedError<L1Refuses>()("L1Refuses", {
  reason: Schema.String,
  code: Schema.Finite,
  data: Schema.optional(Schema.Unknown)
}) {
  override get message() {
    return this.reason
  }
}

const Failures = Schema.Array(Schema.Struct({ provider: Schema.String, reason: Schema.String }))

/** No provider has answered. A later request may succeed. */
export class ProvidersFail extends Schema.TaggedError<ProvidersFail>()("ProvidersFail", {
  failures: Failures,
  /** Whether every working provider has refused the request for its size. */
  tooLarge: Schema.optional(Schema.Boolean),
  /** Whether a provider lags or limits its rate, and none has refused the request for its size. */
  mayPass: Schema.optional(Schema.Boolean),
  ...transience
}) {
  override get message() {
    return this.failures.map(({ provider, reason }) => `the L1 provider ${provider} fails: ${reason}`).join("; ")
  }
}

/** The providers no longer have the logs, blocks or state that a request needs. Waiting does not help. */
export class HistoryMissing extends Schema.TaggedError<HistoryMissing>()("HistoryMissing", { failures: Failures }) {
  override get message() {
    const reasons = this.failures.map(({ provider, reason }) => `${provider}: ${reason}`)
    return `no L1 provider has this part of L1's history (${reasons.join("; ")})`
  }
}

/** Providers answered a request differently, so none of the answers is used. */
export class ProvidersDisagree extends Schema.TaggedError<ProvidersDisagree>()("ProvidersDisagree", {
  question: Schema.String,
  providers: Schema.Array(Schema.String)
}) {
  readonly isTransient = true

  override get message() {
    return `the L1 providers ${this.providers.join(" and ")} answer ${this.question} differently`
  }
}

/** A provider has just stopped answering. Another one is trusted alone about money only after a while. */
export class SecondProviderMissing extends Schema.TaggedError<SecondProviderMissing>()("SecondProviderMissing", {
  provider: Schema.String
}) {
  readonly isTransient = true

  override get message() {
    return `the L1 provider ${this.provider} does not answer, and it is too early to trust another one alone`
  }
}

/** The errors of a request that got no usable answer. None of them means that a call has reverted. */
export type Unanswered = ProvidersFail | HistoryMissing | ProvidersDisagree | SecondProviderMissing

/**
 * Whether an error means that the providers gave no usable answer: they failed, lack the history, disagree, or one is
 * missing.
 */
export const isUnanswered = (error: unknown): error is Unanswered =>
  [ProvidersFail, HistoryMissing, ProvidersDisagree, SecondProviderMissing].some((each) => error instanceof each)

/** Sends a JSON-RPC request to the providers, and returns its result. */
export type RpcRequestFn = (request: RpcRequest) => Effect.Effect<unknown, L1Refuses | Unanswered>
