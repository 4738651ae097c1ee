/**
 * Checks L1: the rollup's contracts and the prover's accounts there.
 */
import { Clock, Duration, Effect, Result, type Scope } from "effect"
import type { PublicClient } from "viem"
import { clockTolerance } from "../../domain/ClockError.ts"
import type { Condition } from "../../domain/Condition.ts"
import { type Address, toAddress } from "../../domain/Hash.ts"
import { readRecentGas } from "../../chains/l1/gas/RecentGas.ts"
import { measuredGas, updateGasOf } from "../../domain/fees/MeasuredGas.ts"
import { lowBalanceUpdateCount, updatesAt } from "../../domain/outbox/Budget.ts"
import { firstOffer } from "../../domain/outbox/NextStep.ts"
import type { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { stateUpdateAbi } from "../../chains/l1/contracts/abi.ts"
import { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { describeRevisionGaps, requirementsOf } from "../../chains/l1/contracts/DeploymentCheck.ts"
import { firstHost, reasonOf, urlsOf } from "../../chains/l1/Providers.ts"
import { httpProvider } from "../../chains/l1/providers/HttpProvider.ts"
import { Upstream } from "../../chains/l1/providers/Upstream.ts"
import { openCommandClient, l1Reader, withL1Client } from "../../chains/l1/L1Client.ts"
import { fetchGasMarket } from "../../chains/l1/account/L1Account.ts"
import { activeStateUpdate, proverGetters, readOne, vaultGetters } from "../../chains/l1/contracts/Getters.ts"
import { ConfigFlags } from "../node/ConfigFlags.ts"
import { type NodeConfig } from "../node/NodeConfig.ts"
import { NodeUnfit } from "../../domain/Condition.ts"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import { reserveName } from "../../platform/process/MachineLock.ts"
import { answerWithin, type Check } from "./Check.ts"
import { Unchecked } from "../../platform/errors/Unchecked.ts"

type Urls = NodeConfig["l1"]["url"]

/** Builds the `L1Unavailable` condition for a request that L1 did not answer. */
const unanswered = (reason: string): Condition => ({ _tag: "L1Unavailable", reason: `L1 does not answer: ${reason}` })

/** Fetches a provider's time from the `Date` header of its answer, in milliseconds since 1970. */
const timeAt = (url: string) =>
  Effect.gen(function*() {
    let date: string | null = null
    const provider = httpProvider(url, ({ headers }) => void (date = headers.get("date")))
    const reply = yield* new Upstream(provider, provider.name, { chainId: 0, timeout: answerWithin }).send({
      method: "eth_chainId"
    })
    return reply._tag === "Failure" ? yield* Effect.fail(reply) : Date.parse(date ?? "")
  })

/** Compares this machine's clock with that of the first L1 provider that answers. */
export const clockCheck = (urls: Urls): Check => ({
  subject: "the clock",
  needs: "L1",
  remark: Effect.firstSuccessOf(urlsOf(urls).map(timeAt)).pipe(
    Effect.filterOrFail(Number.isFinite),
    Effect.mapBoth({
      onSuccess: () => undefined,
      onFailure: () => new Unchecked({ reason: "the L1 provider tells no time" })
    })
  ),
  look: Effect.gen(function*(): Effect.fn.Return<Condition | undefined, { readonly reason: string }> {
    const time = yield* Effect.firstSuccessOf(urlsOf(urls).map(timeAt))
    const behind = time - (yield* Clock.currentTimeMillis)
    return Math.abs(behind) > clockTolerance ? { _tag: "ClockOff", behind: Math.round(behind / 1_000) } : undefined
  }).pipe(Effect.catch(({ reason }) => Effect.succeed(unanswered(reason))))
})

/** Runs a check with an L1 client. Its finding is `L1Unavailable` if no provider answers. */
const answered = <R>(
  url: Urls,
  { chainId }: Pick<Deployment, "chainId">,
  look: (client: PublicClient) => Effect.Effect<Condition | undefined, { readonly reason: string }, R>
): Effect.Effect<Condition | undefined, never, R> =>
  Effect.catch(
    withL1Client(Effect.flatMap(l1Reader, look), { url, chainId }),
    ({ reason }) => Effect.succeed(unanswered(reason))
  )

/** Runs an L1 request, and fails with the reason of its error. */
const ask = <A>(question: () => Promise<A>) =>
  Effect.tryPromise({ try: question, catch: (error) => ({ reason: reasonOf(error) }) })

/** Compares the contracts with the configuration. */
export const contractsCheck = (urls: Urls, deployment: Deployment, parameters: ProtocolParameters): Check => ({
  subject: "the contracts",
  needs: "L1",
  remark: openCommandClient({ url: urls, deployment }).pipe(
    Effect.flatMap(({ reader }) => describeRevisionGaps(reader, deployment)),
    Effect.orElseSucceed(() => undefined)
  ),
  look: answered(urls, deployment, (client) => Effect.gen(function*() {
    for (const { name, problem } of requirementsOf(client, deployment, { parameters })) {
      // The validators may have replaced the verifiers since the deployment (ST-11).
      const found = name === "verifiers" ? undefined : yield* problem
      if (found !== undefined)
        return name === "contracts"
          ? { _tag: "ContractsMissing", problem: found }
          : { _tag: "ContractsDiffer", difference: found }
    }
    return undefined
  }))
})

/**
 * Reserves the account that sends transactions for this node until the scope closes. Checks whether another node on
 * this machine has it, for any rollup and through any provider.
 */
export const accountCheck = (urls: Urls, chainId: number, account: Address): Check<Scope.Scope> => ({
  subject: "the L1 account",
  needs: "L1",
  // Development chains share their ids and their accounts, so only the provider tells them apart.
  look: Effect.match(reserveName(`node-${account}-${isDevelopmentChain(chainId) ? firstHost(urls) : chainId}`), {
    onSuccess: (taken) => taken ? undefined : { _tag: "AccountShared", account },
    onFailure: ({ message }) => ({
      _tag: "StepFailing",
      step: "check that no other node on this machine has its account",
      failure: message
    })
  })
})

/** Fails if a running node on this machine sends from the account. It reserves nothing. */
export const expectAccountUnused = (urls: Urls, chainId: number, account: Address): Effect.Effect<void, NodeUnfit> =>
  Effect.flatMap(Effect.scoped(accountCheck(urls, chainId, account).look), (condition) => {
    return condition?._tag === "AccountShared" ? Effect.fail(new NodeUnfit({ condition })) : Effect.void
  })

/** Checks whether a prover is registered for turns (ST-6). */
export const registrationCheck = (urls: Urls, deployment: Deployment, account: Address): Check => ({
  subject: "the registration",
  needs: "the contracts",
  look: answered(urls, deployment, (client) => Effect.gen(function*() {
    const registered = yield* ask(() => readOne(client, "latest", proverGetters(deployment).isRegistered(account)))
    return registered ? undefined : { _tag: "NotRegistered", account, flags: yield* ConfigFlags }
  }))
})

/** Checks whether another key than the prover's may send the updates of the prover's runs (ST-12). */
export const senderCheck = (urls: Urls, deployment: Deployment, account: Address, sender: Address): Check => ({
  subject: "the sender of led runs",
  needs: "the contracts",
  look: answered(urls, deployment, (client) => ask(async () => {
    const stateUpdate = await activeStateUpdate(client, deployment)
    const active = { address: stateUpdate, abi: stateUpdateAbi } as const
    const named = await client.readContract({ ...active, functionName: "senderOf", args: [account] })
    return toAddress(named) === sender ? undefined : { _tag: "SenderNotNamed", account, sender, stateUpdate } as const
  }))
})

/** Checks whether L1 pays out a prover's rewards to the address that the operator wants (RW-5). */
export const earningsCheck = (urls: Urls, deployment: Deployment, account: Address, earnings: Address): Check => ({
  subject: "the address for rewards",
  needs: "the contracts",
  look: answered(urls, deployment, (client) => Effect.gen(function*() {
    const payee = yield* ask(() => readOne(client, "latest", vaultGetters(deployment).payeeOf(account)))
    return payee === earnings
      ? undefined
      : { _tag: "EarningsElsewhere", account, payee, earnings, flags: yield* ConfigFlags }
  }))
})

/** Checks whether the account that sends transactions can pay for updates within the operator's limits. */
export const gasCheck = (
  { l1, rollup, settling }: Pick<NodeConfig, "l1" | "rollup" | "settling">,
  deployment: Deployment,
  account: Address
): Check => ({
  subject: "the gas of updates",
  needs: "L1",
  look: answered(l1.url, deployment, (client) => Effect.gen(function*() {
    const [balance, market, block] = yield* ask(() =>
      Promise.all([client.getBalance({ address: account }), fetchGasMarket(client), client.getBlock()])
    )
    const facts = {
      balance,
      market,
      block: { number: Number(block.number), timestamp: block.timestamp },
      now: yield* Clock.currentTimeMillis
    }
    const policy = {
      ...settling,
      confirmations: l1.confirmations,
      replaceAfter: Duration.toMillis(settling.replaceAfter)
    }
    const samples = yield* Effect.promise(() => readRecentGas(client, deployment.registry, deployment.block))
    const gas = updateGasOf(measuredGas(rollup.settlementGas, samples), settling.blocksPerUpdate)
    const terms = firstOffer(
      policy,
      { ...facts, nextNonce: 0, pendingNonce: 0, spendings: [] },
      { kind: "update", gas, worth: null },
      true
    )
    if (Result.isFailure(terms) && (terms.failure._tag === "GasTooDear" || terms.failure._tag === "BudgetSpent"))
      return terms.failure
    const updates = updatesAt(market, balance, gas)
    return updates < lowBalanceUpdateCount ? { _tag: "AccountLow", account, balance, updates } : undefined
  }))
})
