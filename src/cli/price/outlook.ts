/**
 * Reads the inputs of a prover's outlook: L1's market, the ledger's traffic, and the machine's speed.
 */
import { Duration, Effect, Option } from "effect"
import { fetchGasMarket } from "../../chains/l1/account/L1Account.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import { readSignerAddress } from "../../chains/l1/account/Signer.ts"
import { proverGetters, readOne, registryGetters } from "../../chains/l1/contracts/Getters.ts"
import { readL1, withL1Client } from "../../chains/l1/L1Client.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import type { Header } from "../../domain/Block.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { updateGasOf } from "../../domain/fees/MeasuredGas.ts"
import { lowTipAt, marketWithin } from "../../domain/outbox/Bid.ts"
import { outlookOf, type OutlookOptions, paceOf, updateCostOf } from "../../domain/planning/pay/Outlook.ts"
import { hasSource } from "../../prover/node/hasSource.ts"
import type { NodeConfig } from "../../prover/node/NodeConfig.ts"
import { fetchOnce, witnessFilesFrom } from "../../prover/witnesses/LedgerFiles.ts"
import { contractsIn } from "../support/proverAccount.ts"
import type { Costs } from "./costs.ts"
import { readGas } from "./gas.ts"
import type { GasAssumptions } from "./lines.ts"
import { sampleHeaders } from "./sample.ts"
import { findSpeed, type SpeedOptions } from "./speed.ts"

/**
 * Reads the number of other provers, the gas price and an update's gas. An operator without a key counts as an
 * additional prover.
 */
const readMarket = Effect.fnUntraced(function*({ l1, rollup }: NodeConfig, { deployment }: RollupContracts) {
  const own = l1.prover?.account ?? Option.getOrUndefined(yield* Effect.option(readSignerAddress(l1)))
  return yield* readL1("reading the rollup's provers and its newest checkpoint", async (client) => {
    const { count, isRegistered } = proverGetters(deployment)
    const isAmongThem = own !== undefined && await readOne(client, "latest", isRegistered(own))
    const { headId, record } = registryGetters(deployment)
    return {
      newest: (await readOne(client, "latest", record(await readOne(client, "latest", headId)))).number,
      otherProvers: await readOne(client, "latest", count) - Number(isAmongThem),
      gasPrice: await fetchGasMarket(client),
      ...await readGas(client, deployment, rollup)
    }
  })
})

export interface OutlookQuestion {
  readonly costs: Costs
  readonly speed: Omit<SpeedOptions, "hasBatches">
  /** Default: those registered on L1. */
  readonly otherProvers?: number | undefined
  /** The timeout for the ledger's blocks, and the fallback after it. */
  readonly patience: {
    readonly duration: Duration.Input
    readonly orElse: () => Effect.Effect<ReadonlyArray<Header>, Error, LedgerSource>
  }
}

/**
 * Forecasts a prover's daily earnings and costs from L1's gas market, recent blocks and the stated or measured proving
 * speed. Returns the forecast with its inputs, and a variant at the suggested priority fee.
 */
export const readOutlook = Effect.fnUntraced(function*(node: NodeConfig, question: OutlookQuestion) {
  const { rollup: { parameters }, settling } = node
  const hasBatches = yield* hasSource(node)
  const contracts = yield* contractsIn(node)
  const market = yield* withL1Client(readMarket(node, contracts), contracts)
  const rollup = { ...node.rollup, settlementGas: market.settlementGas }
  const witnessFiles = yield* witnessFilesFrom({ ledger: node.ledger }, fetchOnce)
  const { headers, ...speed } = yield* Effect.gen(function*() {
    const wanted = { checkpointed: market.newest, blockTime: Duration.toMillis(rollup.blockTime), hasBatches }
    const headers = yield* Effect.timeoutOrElse(sampleHeaders(yield* LedgerSource, wanted), question.patience)
    return { headers, ...yield* findSpeed(node, contracts.deployment, headers, { ...question.speed, hasBatches }) }
  }).pipe(Effect.provide(RemoteLedger.layer(node.ledger.url)), Effect.provideContext(witnessFiles))

  const blockTime = (hasBatches ? paceOf(headers) : undefined) ?? Duration.toMillis(rollup.blockTime)
  const { merge, mergeWork, submission, workers, workerTime } = speed
  const gasPrice = marketWithin(settling, market.gasPrice)
  const lowTip = lowTipAt(settling, gasPrice.baseFee)
  const update = updateCostOf(rollup, settling, blockTime, gasPrice, lowTip)
  const facts: OutlookOptions = {
    ...question.costs,
    proofTime: workerTime / workers,
    otherWork: { merge: merge.blocks, submission: submission.blocks },
    headers,
    blockGas: rollup.blockGas,
    blockTime,
    pay: { shares: parameters.shares, mergeWork, bonus: parameters, minPot: parameters.market?.minPot },
    otherProvers: question.otherProvers ?? market.otherProvers,
    hasLedRuns: Boolean(rulesOf(parameters).leadTime),
    turn: { workers, window: 1_000 * parameters.redundancyWindow },
    update
  }
  const outlook = outlookOf(facts)
  const l1: GasAssumptions = {
    updateGas: updateGasOf(market.settlementGas, update.blocks),
    gasOrigin: market.gasOrigin,
    baseFee: gasPrice.baseFee,
    priorityFee: outlook.day.offersLowTip ? lowTip : gasPrice.priorityFee,
    suggestedPriorityFee: gasPrice.priorityFee
  }
  const atHighTip = outlookOf({ ...facts, update: updateCostOf(rollup, settling, blockTime, gasPrice) })
  return { atHighTip, facts, fork: market.fork, hasBatches, l1, outlook, speed }
})
