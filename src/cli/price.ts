/**
 * `lignum price`: derives a reservation price from what the machine costs, and tells what proving earns (OC-3).
 */
import { Context, Duration, Effect, Option, Schema, Stream } from "effect"
import { Command, Flag } from "effect/cli"
import { parseEther } from "viem"
import { BlockNumber } from "../domain/Amount.ts"
import { unitOf } from "../domain/BatchWords.ts"
import { AmountWithUnit, shortAmount } from "../domain/Ether.ts"
import { zeroAddress } from "../domain/Hash.ts"
import { outlookOf, paceOf } from "../domain/planning/Outlook.ts"
import { ConfigurationUnusable } from "../platform/config/ConfigurationFile.ts"
import { LedgerSource } from "../chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../chains/ledger/RemoteLedger.ts"
import { hasSource } from "../prover/node/hasSource.ts"
import { inRollupsOrder, provingSystems } from "../prover/node/ProofPorts.ts"
import { fetchOnce, witnessFilesFrom } from "../prover/witnesses/LedgerFiles.ts"
import { ProofSystem } from "../proofs/ProofSystem.ts"
import type { RollupContracts } from "../chains/l1/account/Registration.ts"
import { readL1, withL1Client } from "../chains/l1/L1Client.ts"
import { activeStateUpdate, readOne, stateUpdateGetters } from "../chains/l1/contracts/Getters.ts"
import { configuration, fileOf, readConfiguration } from "./configuration.ts"
import { explainEmptyBlocks } from "./emptyBlocks.ts"
import { keyProgress } from "./keys/progress.ts"
import { json, print, table } from "./output.ts"
import { saveCost } from "./saveCost.ts"
import { contractsIn } from "./proverAccount.ts"
import { countOf } from "../domain/CountText.ts"

/** The number of blocks whose average counts. */
const sampled = 16

/** A proof takes the same time in any name. */
const anyProver = zeroAddress

interface Pace {
  /** Proofs of each worker. */
  readonly runs: number
  readonly workers: number
}

/** The last proven block. */
const provenTip = ({ deployment }: RollupContracts) =>
  readL1("reading the proven tip", async (client) => {
    const { tip } = stateUpdateGetters(await activeStateUpdate(client, deployment))
    return (await readOne(client, "latest", tip)).number
  })

/** A cost in a currency was given without the price of an ether in it. */
class RateMissing extends Schema.TaggedError<RateMissing>()("RateMissing", { cost: Schema.String }) {
  override get message() {
    return `--cost-per-hour ${this.cost} is an amount of your currency: add --ether-price with the price of an ether in it, or give the cost as "0.00002 ETH"`
  }
}

const noFile = new ConfigurationUnusable({ path: "--save", reason: "it needs the file to write: name it with --config" })

const plainNumber = /^\d+(\.\d{1,18})?$/

const Plain = Schema.String.check(Schema.makeFilter((text: string) => plainNumber.test(text) || "a number like 3000 or 0.05"))
const Cost = Schema.String.check(
  Schema.makeFilter((text: string) => plainNumber.test(text) || Schema.is(Schema.toEncoded(AmountWithUnit))(text) || "an amount like \"0.00002 ETH\" or 0.05")
)

/** The cost of an hour in wei. A plain number is in the currency of `etherPrice`. */
const weiOf = Effect.fnUntraced(function*(cost: string, etherPrice: Option.Option<string>) {
  if (!plainNumber.test(cost)) return Schema.decodeSync(AmountWithUnit)(cost)
  if (Option.isNone(etherPrice) || parseEther(etherPrice.value) === 0n) return yield* new RateMissing({ cost })
  return parseEther(cost) * 10n ** 18n / parseEther(etherPrice.value)
})

/** Proves the newest settled blocks as the node would, several at once if it does. Returns the time for one proof, in milliseconds. */
const measure = Effect.fnUntraced(function*(system: ProofSystem["Service"], numbers: ReadonlyArray<number>, { runs, workers }: Pace, quiet: boolean) {
  const ledger = yield* LedgerSource
  const progress = keyProgress(quiet)
  const witnesses = yield* Effect.forEach(numbers.slice(-workers), (number) => ledger.witness(BlockNumber.make(number)))
  const prove = (index: number) => system.proveBlock(witnesses[index % witnesses.length]!, anyProver, () => Effect.void)
  progress({ step: 1, steps: 2, stage: "warming up" })
  yield* prove(0)
  progress({ step: 2, steps: 2, stage: `measuring ${countOf(runs * workers, "proof")}, ${workers} at a time` })
  const [time] = yield* Effect.timed(Effect.forEach(Array.from({ length: runs * workers }, (_, index) => index), prove, { concurrency: workers }))
  if (!quiet && process.stderr.isTTY) process.stderr.write("\n")
  return Duration.toMillis(time) / (runs * workers)
})

export const price = Command.make(
  "price",
  {
    ...configuration,
    costPerHour: Flag.String("cost-per-hour").pipe(
      Flag.withSchema(Cost),
      Flag.withDescription("Cost of this machine: \"0.00002 ETH\", or 0.05 in your currency")
    ),
    etherPrice: Flag.String("ether-price").pipe(Flag.withSchema(Plain), Flag.withDescription("Price of an ether in your currency"), Flag.optional),
    runs: Flag.Int("runs").pipe(
      Flag.withSchema(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 1_000 }))),
      Flag.withDescription("Proofs to measure on each worker (default 3)"),
      Flag.withDefault(3)
    ),
    save: Flag.Boolean("save").pipe(Flag.withDescription("Write your price into the configuration, for flags on L1"), Flag.withDefault(false)),
    json
  },
  Effect.fn(function*({ costPerHour: cost, etherPrice, json, runs, save, ...given }) {
    const saveTo = save ? yield* Effect.fromOption(fileOf(given)).pipe(Effect.mapError(() => noFile)) : undefined
    const costPerHour = yield* weiOf(cost, etherPrice)
    const node = yield* readConfiguration(given)
    const { proving, rollup } = node
    const hasBatches = yield* hasSource(node)
    const contracts = yield* contractsIn(node)
    const system = Context.get(yield* inRollupsOrder(yield* provingSystems(proving), contracts.deployment), ProofSystem)
    const tip = yield* withL1Client(provenTip(contracts), contracts)
    yield* Effect.gen(function*() {
      const ledger = yield* LedgerSource
      const oldest = (yield* ledger.genesis).number + 1
      const last = Math.max(oldest, tip)
      const first = Math.max(oldest, last - sampled + 1)
      const headers = yield* Stream.runCollect(Stream.take(ledger.blocks(BlockNumber.make(first)), last - first + 1))
      const proofTime = yield* measure(system, headers.map(({ number }) => number), { runs, workers: proving.workers }, json)

      const facts = {
        headers,
        blockGas: rollup.blockGas,
        blockTime: (hasBatches ? paceOf(headers) : undefined) ?? Duration.toMillis(rollup.blockTime),
        proofTime,
        costPerHour,
        pay: {
          shares: rollup.parameters.shares,
          mergeWork: system.mergeWork,
          bonus: rollup.parameters,
          minPot: rollup.parameters.market?.minPot
        }
      }
      const outlook = outlookOf(facts)
      const { breakEvenPrice, costPerProof, earnedPerHour, earnedPerProof, price, proofsPerHour, proverGas, reservationPrice } = outlook
      if (saveTo !== undefined) yield* saveCost(saveTo, reservationPrice)
      const unit = unitOf(hasBatches)
      const lines = [
        ...table([
          ["proofs", `${proofsPerHour} an hour, one in ${(proofTime / 1_000).toFixed(1)} s`],
          ["cost", `${shortAmount(costPerProof)} for a proof, ${shortAmount(costPerHour)} an hour`],
          [
            "earnings",
            `${shortAmount(earnedPerProof)} for a proof at the present price of ${shortAmount(price)}, and ${
              shortAmount(earnedPerHour)
            } an hour before L1 gas, if no other prover is faster`
          ],
          ["your price", `${shortAmount(reservationPrice)} per prover gas, for ${unit.many} of ${proverGas} prover gas`],
          ["break-even", `${shortAmount(breakEvenPrice)} per prover gas, if you also pay for the machine while it waits for ${unit.many}`]
        ]),
        "",
        ...explainEmptyBlocks(facts, outlook, unit),
        saveTo === undefined
          ? "next: run this command with --save, and the node flags on L1 when the price does not cover your cost."
          : `${saveTo} has your price as flagging.provingCost: after a restart, the node flags on L1 when ${unit.many} pay less.`,
        `If the node should also skip ${unit.many} that pay less, add this to the configuration:`,
        `  "work": { "reservationPrice": "${reservationPrice}" }`
      ]
      yield* print(json, { ...outlook, costPerHour }, lines)
    }).pipe(Effect.provide(RemoteLedger.layer(node.ledger.url)), Effect.provideContext(yield* witnessFilesFrom({ ledger: node.ledger }, fetchOnce)))
  }, Effect.scoped)
).pipe(
  Command.withExamples([
    { command: "lignum price --config prover.json --cost-per-hour \"0.00002 ETH\"", description: "Name the machine's cost in ether" },
    { command: "lignum price --config prover.json --cost-per-hour 0.05 --ether-price 3000", description: "Name it in your currency" }
  ])
)
