/**
 * The intervals at which the proof exchange sends requests and hints.
 */
import { Context, type Duration } from "effect"

export interface ExchangePace {
  /** How often to ask peers for proofs that gossip may have lost, even if none seems to be missing. */
  readonly fetchEvery: Duration.Input
  /** The average delay before a round of requests. Each delay is random, from half to one and a half times this. */
  readonly fetchPause: Duration.Input
  /** How often to repeat this node's hint. */
  readonly hintEvery: Duration.Input
  /** How long a hint is valid. */
  readonly hintLifetime: Duration.Input
}

export const ExchangePace = Context.Reference<ExchangePace>("lignum/ExchangePace", {
  defaultValue: () => ({
    fetchEvery: "1 minute",
    fetchPause: "2 seconds",
    hintEvery: "10 seconds",
    hintLifetime: "30 seconds"
  })
})
