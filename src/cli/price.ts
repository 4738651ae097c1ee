/**
 * `lignum price`: tells an operator whether proving pays, and derives its cost for a unit of prover gas (OC-3).
 */
import { Duration, Effect, Option, Schema } from "effect"
import { Command, Flag } from "effect/cli"
import { unitOf } from "../domain/BatchWords.ts"
import { rulesOf } from "../domain/contracts/MarketRules.ts"
import { updateGasOf } from "../domain/fees/MeasuredGas.ts"
import { lowTipAt, marketWithin } from "../domain/outbox/Bid.ts"
import { outlookOf, type OutlookOptions, paceOf, updateCostOf } from "../domain/planning/Outlook.ts"
import { ConfigurationUnusable } from "../platform/config/ConfigurationFile.ts"
import { LedgerSource } from "../chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../chains/ledger/RemoteLedger.ts"
import { hasSource } from "../prover/node/hasSource.ts"
import type { NodeConfig } from "../prover/node/NodeConfig.ts"
import { fetchOnce, witnessFilesFrom } from "../prover/witnesses/LedgerFiles.ts"
import { marketOf } from "../chains/l1/account/L1Account.ts"
import type { RollupContracts } from "../chains/l1/account/Registration.ts"
import { accountOf } from "../chains/l1/account/Signer.ts"
import { readL1, withL1Client } from "../chains/l1/L1Client.ts"
import { proverGetters, readOne, registryGetters } from "../chains/l1/contracts/Getters.ts"
import { type Configuration, configuration, fileOf, readConfiguration } from "./support/configuration.ts"
import { explainEmptyBlocks } from "./price/emptyBlocks.ts"
import { json, print } from "./support/output.ts"
import { costFlags, readCosts } from "./price/costs.ts"
import { readGas } from "./price/gas.ts"
import { assumptionLines, dayLines, type GasAssumptions, highTipLine, outlookLines, skippingLines } from "./price/lines.ts"
import { isSmallSample, sampleHeaders } from "./price/sample.ts"
import { findSpeed, speedFlags } from "./price/speed.ts"
import { saveCost } from "./price/saveCost.ts"
import { contractsIn } from "./support/proverAccount.ts"

const noFile = new ConfigurationUnusable({ path: "--save", reason: "it needs the file to write: name it with --config" })

const noBlock = new ConfigurationUnusable({
  path: "ledger.url",
  reason: "it has served no block in two minutes. Run this command again when the rollup has made its first one"
})

/** An operator may ask before it has a key. It then counts as a further prover. */
const readMarket = Effect.fnUntraced(function*({ l1, rollup }: NodeConfig, { deployment }: RollupContracts) {
  const own = l1.prover?.account ?? Option.getOrUndefined(yield* Effect.option(accountOf(l1)))
  return yield* readL1("reading the rollup's provers and its newest checkpoint", async (client) => {
    const { count, isRegistered } = proverGetters(deployment)
    const isAmongThem = own !== undefined && await readOne(client, "latest", isRegistered(own))
    const { headId, record } = registryGetters(deployment)
    return {
      newest: (await readOne(client, "latest", record(await readOne(client, "latest", headId)))).number,
      otherProvers: await readOne(client, "latest", count) - Number(isAmongThem),
      gasPrice: await marketOf(client),
      ...await readGas(client, deployment, rollup)
    }
  })
})

/** An operator may ask before it has a node. The command stores nothing, so any data folder will do. */
const withoutNode = (given: Configuration): Configuration =>
  Option.isSome(fileOf(given)) ? given : { ...given, fields: { ...given.fields, data: Option.some(".") } }

const workersFlag = Flag.String("workers").pipe(
  Flag.withAlias("proving-workers"),
  Flag.withDescription("Proofs at once, unless the measured prover states it (default: proving.workers)"),
  Flag.optional
)

export const price = Command.make(
  "price",
  {
    ...configuration,
    fields: { ...configuration.fields, "proving.workers": workersFlag },
    costs: costFlags,
    speed: speedFlags,
    otherProvers: Flag.Int("other-provers").pipe(
      Flag.withSchema(Schema.Natural),
      Flag.withDescription("Provers that share the work with you (default: those registered on L1)"),
      Flag.withDefault(undefined)
    ),
    save: Flag.Boolean("save").pipe(Flag.withDescription("Write your cost into the configuration, for price votes on L1"), Flag.withDefault(false)),
    json
  },
  Effect.fn(function*({ costs: statedCosts, json, otherProvers, save, speed: statedSpeed, ...given }) {
    const saveTo = save ? yield* Effect.fromOption(fileOf(given)).pipe(Effect.mapError(() => noFile)) : undefined
    const costs = yield* readCosts(statedCosts)
    const node = yield* readConfiguration(withoutNode(given))
    const { rollup: { parameters }, settling } = node
    const hasBatches = yield* hasSource(node)
    const contracts = yield* contractsIn(node)
    const market = yield* withL1Client(readMarket(node, contracts), contracts)
    const rollup = { ...node.rollup, settlementGas: market.settlementGas }
    const { headers, ...speed } = yield* Effect.gen(function*() {
      const wanted = { checkpointed: market.newest, blockTime: Duration.toMillis(rollup.blockTime), hasBatches }
      const headers = yield* sampleHeaders(yield* LedgerSource, wanted).pipe(
        Effect.timeoutOrElse({ duration: "2 minutes", orElse: () => Effect.fail(noBlock) })
      )
      const options = { ...statedSpeed, hasBatches, isService: statedCosts.costPerHour === undefined, isQuiet: json }
      return { headers, ...yield* findSpeed(node, contracts.deployment, headers, options) }
    }).pipe(Effect.provide(RemoteLedger.layer(node.ledger.url)), Effect.provideContext(yield* witnessFilesFrom({ ledger: node.ledger }, fetchOnce)))

    const blockTime = (hasBatches ? paceOf(headers) : undefined) ?? Duration.toMillis(rollup.blockTime)
    const { merge, mergeWork, submission, workers, workerTime } = speed
    const gasPrice = marketWithin(settling, market.gasPrice)
    const lowTip = lowTipAt(settling, gasPrice.baseFee)
    const update = updateCostOf(rollup, settling, blockTime, gasPrice, lowTip)
    const facts: OutlookOptions = {
      ...costs,
      proofTime: workerTime / workers,
      otherWork: { merge: merge.blocks, submission: submission.blocks },
      headers,
      blockGas: rollup.blockGas,
      blockTime,
      pay: { shares: parameters.shares, mergeWork, bonus: parameters, minPot: parameters.market?.minPot },
      otherProvers: otherProvers ?? market.otherProvers,
      hasLedRuns: Boolean(rulesOf(parameters).leadTime),
      turn: { workers, window: 1_000 * parameters.redundancyWindow },
      update
    }
    const outlook = outlookOf(facts)
    const { reservationPrice } = outlook
    if (saveTo !== undefined) yield* saveCost(saveTo, reservationPrice)
    const unit = unitOf(hasBatches)
    const sample = { blocks: headers.length, isSmall: isSmallSample(headers.length, blockTime) }
    const l1: GasAssumptions = {
      updateGas: updateGasOf(market.settlementGas, update.blocks),
      gasOrigin: market.gasOrigin,
      baseFee: gasPrice.baseFee,
      priorityFee: outlook.day.offersLowTip ? lowTip : gasPrice.priorityFee,
      suggestedPriorityFee: gasPrice.priorityFee
    }
    const atHighTip = outlookOf({ ...facts, update: updateCostOf(rollup, settling, blockTime, gasPrice) })
    const assumed = { ...l1, costPerHour: costs.costPerHour, fork: market.fork, otherProvers: facts.otherProvers, sample, workers }
    yield* print(json, { ...outlook, ...assumed }, [
      ...assumptionLines(facts, speed, l1, unit),
      "",
      ...outlookLines(facts, outlook, unit),
      "",
      ...explainEmptyBlocks(facts, outlook, unit),
      saveTo === undefined
        ? "With --save, the node votes on L1 for a higher price when pay is below your cost."
        : `${saveTo} has your cost as flagging.provingCost: after a restart, the node votes for a higher price when ${unit.many} pay less.`,
      ...skippingLines(reservationPrice, unit),
      "",
      ...dayLines(facts, outlook, unit),
      ...outlook.day.offersLowTip ? [highTipLine(l1, atHighTip.day)] : []
    ])
  }, Effect.scoped)
).pipe(
  Command.withExamples([
    { command: "lignum price --config prover.json --cost-per-hour \"0.00002 ETH\"", description: "Measure this machine, and name its cost in ether" },
    {
      command: "lignum price --config prover.json --cost-per-hour 6 --ether-price 3000 --gas-per-second 1400000",
      description: "Judge a machine before you rent it"
    },
    { command: "lignum price --config prover.json --cost-per-proof 0.03 --ether-price 3000", description: "Judge a proving service" }
  ])
)
