/**
 * `lignum price`: tells an operator whether proving pays, and derives its cost for a unit of prover gas (OC-3).
 */
import { Effect, Option, Schema } from "effect"
import { Command, Flag } from "effect/cli"
import { unitOf } from "../domain/BatchWords.ts"
import { ConfigurationUnusable } from "../platform/config/ConfigurationFile.ts"
import { type Configuration, configuration, fileOf, readConfiguration } from "./support/configuration.ts"
import { explainEmptyBlocks } from "./price/emptyBlocks.ts"
import { json, print } from "./support/output.ts"
import { costFlags, readCosts } from "./price/costs.ts"
import { assumptionLines, dayLines, outlookLines, skippingLines } from "./price/lines.ts"
import { readOutlook } from "./price/outlook.ts"
import { isSmallSample } from "./price/sample.ts"
import { speedFlags } from "./price/speed.ts"
import { saveCost } from "./price/saveCost.ts"
import { verdictLines } from "./price/verdict.ts"

const noFile = new ConfigurationUnusable({
  path: "--save",
  reason: "it needs the file to write: name it with --config"
})

const noBlock = new ConfigurationUnusable({
  path: "ledger.url",
  reason: "it has served no block in two minutes. Run this command again when the rollup has made its first one"
})

/**
 * Adds a placeholder data folder if there is no configuration file, so that an operator can get a price before it has a
 * node. The command stores nothing.
 */
const withPlaceholderDataFolder = (given: Configuration): Configuration =>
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
    save: Flag.Boolean("save").pipe(
      Flag.withDescription("Write your cost into the configuration, for price votes on L1"),
      Flag.withDefault(false)
    ),
    json
  },
  Effect.fn(function*({ costs: statedCosts, json, otherProvers, save, speed: statedSpeed, ...given }) {
    const saveTo = save ? yield* Effect.fromOption(fileOf(given)).pipe(Effect.mapError(() => noFile)) : undefined
    const costs = yield* readCosts(statedCosts)
    const node = yield* readConfiguration(withPlaceholderDataFolder(given))
    const wanted = { ...statedSpeed, isService: statedCosts.costPerHour === undefined, isQuiet: json }
    const patience = { duration: "2 minutes", orElse: () => Effect.fail(noBlock) } as const
    const found = yield* readOutlook(node, { costs, otherProvers, patience, speed: wanted })
    const { facts, fork, hasBatches, l1, outlook, speed } = found
    const { reservationPrice } = outlook
    if (saveTo !== undefined) yield* saveCost(saveTo, reservationPrice)
    const unit = unitOf(hasBatches)
    const sample = { blocks: facts.headers.length, isSmall: isSmallSample(facts.headers.length, facts.blockTime) }
    const { workers } = speed
    const assumed = { ...l1, costPerHour: costs.costPerHour, fork, otherProvers: facts.otherProvers, sample, workers }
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
      ...verdictLines(found)
    ])
  }, Effect.scoped)
).pipe(
  Command.withExamples([
    {
      command: "lignum price --config prover.json --cost-per-hour \"0.00002 ETH\"",
      description: "Measure this machine, and name its cost in ether"
    },
    {
      command: "lignum price --config prover.json --cost-per-hour 6 --ether-price 3000 --gas-per-second 1400000",
      description: "Judge a machine before you rent it"
    },
    {
      command: "lignum price --config prover.json --cost-per-proof 0.03 --ether-price 3000",
      description: "Judge a proving service"
    }
  ])
)
