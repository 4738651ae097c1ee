/**
 * Checks each L1 provider: that it answers, serves the rollup's chain, and has caught up with it.
 */
import { Clock, Duration, Effect } from "effect"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { type ProviderUrls, urlsOf } from "../../chains/l1/Providers.ts"
import { httpProvider } from "../../chains/l1/providers/HttpProvider.ts"
import type { Upstream } from "../../chains/l1/providers/Upstream.ts"
import { Pool } from "../../chains/l1/providers/Pool.ts"
import type { Condition } from "../../domain/Condition.ts"
import { answerWithin, type Check } from "./Check.ts"

/** A provider whose newest block is older than this has not caught up. */
const syncingAge = Duration.toMillis("10 minutes")

/** What is wrong with a provider. */
interface Finding {
  readonly upstream: Upstream
  readonly reason: string
  /** Whether it follows a chain that lacks the contracts. If all providers do, the configuration is wrong. */
  readonly lacksContracts?: boolean
}

/** Returns a finding if a provider has an outage, does not answer, or has no code at the registry's address. */
const examine = Effect.fnUntraced(function*(upstream: Upstream, { registry }: Deployment) {
  if (upstream.outage !== undefined) return [{ upstream, reason: upstream.outage.reason }]
  const code = yield* upstream.send({ method: "eth_getCode", params: [registry, "latest"] })
  if (code._tag === "Failure") return [{ upstream, reason: code.reason }]
  if (code._tag === "Refusal" || code.value !== "0x") return []
  const { madeAt, number } = upstream.head!
  const isSyncing = (yield* Clock.currentTimeMillis) - madeAt > syncingAge
  const reason = `it is ${isSyncing ? "syncing, " : ""}at block ${number}, and has no contract at ${registry}`
  return [{ upstream, reason, lacksContracts: !isSyncing }]
})

/**
 * Turns the providers' faults into one condition: `ProviderFailing` if some work, else `ChainDiffers` or
 * `L1Unavailable`. Undefined without faults, or if all only lack the contracts.
 */
const conditionOf = (findings: ReadonlyArray<Finding>, providers: number, expected: number): Condition | undefined => {
  const [first] = findings
  if (first === undefined) return undefined
  const { name: provider, otherChain: found } = first.upstream
  if (findings.length < providers) return { _tag: "ProviderFailing", provider, reason: first.reason }
  if (found !== undefined && findings.every(({ upstream }) => upstream.otherChain !== undefined)) {
    return { _tag: "ChainDiffers", provider, found, expected }
  }
  // The check of the contracts says what is missing.
  if (findings.every(({ lacksContracts }) => lacksContracts === true)) return undefined
  const reasons = findings.map(({ upstream, reason }) => `the L1 provider ${upstream.name} does not answer: ${reason}`)
  return { _tag: "L1Unavailable", reason: reasons.join("; ") }
}

/** Returns the check of the L1 providers. One sound provider is enough, and a fault of the others is only a warning. */
export const providersCheck = (urls: ProviderUrls, deployment: Deployment): Check => {
  const { chainId } = deployment
  const pool = new Pool(urlsOf(urls).map((url) => httpProvider(url)), { chainId, timeout: answerWithin })
  let findings: ReadonlyArray<Finding> = []
  return {
    subject: "L1",
    look: Effect.gen(function*() {
      // While the check waits for a faulty provider, it does not use up the quota of the others.
      const upstreams = findings.length > 0 ? findings.map(({ upstream }) => upstream) : pool.upstreams
      yield* pool.survey.check(upstreams)
      const examined = yield* Effect.forEach(upstreams, (upstream) => examine(upstream, deployment), {
        concurrency: "unbounded"
      })
      findings = examined.flat()
      return conditionOf(findings, pool.upstreams.length, chainId)
    })
  }
}
