/**
 * `lignum deploy`: deploys a rollup's contracts and writes what its provers need.
 */
import { Console, Duration, Effect, Option, Schema } from "effect"
import { Command, Flag } from "effect/cli"
import { paceWarning } from "../domain/CheckpointPace.ts"
import { explainLiveness, explainProviders } from "../domain/fees/Liveness.ts"
import { turnWarning } from "../domain/ProofTimes.ts"
import { shellCommand } from "../domain/ShellCommand.ts"
import { defaultConfirmations, JoinFile } from "../chains/JoinFile.ts"
import { valueAt } from "../platform/config/ConfigurationFields.ts"
import { readJson } from "../platform/config/ConfigurationFile.ts"
import { readProofTimes } from "../proofs/KeyFolder.ts"
import { deployRollup } from "../rollup/deploy/DeployRollup.ts"
import { callGasFor, withMarketRules } from "../rollup/MarketTerms.ts"
import { rollupConfigOf } from "../rollup/RollupTerms.ts"
import { usualSettling } from "../laboratory/market/Market.ts"
import { readTerms } from "../laboratory/market/Study.ts"
import { toStderr, withLog } from "./log.ts"

/** Says up to which gas price nodes with default settings keep the rollup live. */
const tellLiveness = Effect.fnUntraced(function*(config: string) {
  const read = yield* readTerms(config)
  const system = Option.getOrThrow(read.system)
  const terms = withMarketRules(read.terms, system)
  const [rollup, gas] = [rollupConfigOf(terms, system.id), callGasFor(terms, system.id)]
  const blockTime = Duration.toMillis(rollup.blockTime)
  const nodes = { confirmations: defaultConfirmations, confirmsEarnings: true, settling: usualSettling(terms, system.id) }
  const assumed = { ...rollup, ...nodes, blockTime, gas }
  yield* Console.error(
    `with default nodes, each with two L1 providers, ${explainLiveness(assumed)}. ${explainProviders(assumed)}. ` +
      `${shellCommand("lignum", "simulate", "--config", config)} says what to change`
  )
})

/** Warns of settings that work on a development chain, and fail on Ethereum or under load. */
const tellRisks = Effect.fnUntraced(function*(config: string) {
  const read = yield* readTerms(config)
  const terms = Option.isSome(read.system) ? withMarketRules(read.terms, read.system.value) : read.terms
  const hasSource = valueAt(yield* readJson(config), "source") !== undefined
  const pace = paceWarning({ ...terms, skipsUpTo: hasSource ? terms.settling.maxBlocks : undefined })
  const turns = (yield* Effect.forEach(read.folders, readProofTimes)).map((times) => turnWarning(times, terms.parameters))
  for (const warning of [pace, ...turns]) if (warning !== undefined) yield* Console.error(`WARN ${warning.problem}. ${warning.cure}`)
  if (terms.price.demand === false || terms.price.ceiling !== undefined) return
  yield* Console.error(
    "blocks that are over half full raise the prover price without limit, and the rollup's account pays it: " +
      "set `price.ceiling`, or set `price.demand` to false if users do not pay that price"
  )
})

export const deploy = Command.make(
  "deploy",
  {
    config: Flag.String("config").pipe(Flag.withDescription("Description of the rollup, a JSON file; see docs/rollup/deployment.md")),
    source: Flag.String("source").pipe(Flag.withDescription("URL or command of a node of the chain, if the file has a `source`"), Flag.optional),
    dryRun: Flag.Boolean("dry-run").pipe(Flag.withDescription("Check everything and print the cost, but send nothing"), Flag.withDefault(false)),
    json: Flag.Boolean("json").pipe(Flag.withDescription("Print the content of join.json as the last line"), Flag.withDefault(false))
  },
  Effect.fn(function*({ config, dryRun, json, source }) {
    const deploying = deployRollup(config, dryRun, Option.getOrUndefined(source))
    const joinFile = yield* withLog("Info", ({ level, message }) => toStderr(level === "INFO" ? message : `${level} ${message}`))(deploying)
    // Advice must not fail a deployment that has succeeded.
    yield* Effect.ignore(tellRisks(config))
    if (dryRun) toStderr("this was a dry run: nothing was sent, and no file was written. Run the command without --dry-run to deploy")
    if (dryRun) yield* tellLiveness(config)
    if (json && joinFile !== undefined) yield* Console.log(yield* Schema.encodeEffect(Schema.fromJsonString(JoinFile))(joinFile))
  })
).pipe(
  Command.withExamples([
    { command: "lignum deploy --config rollup.json --dry-run", description: "Check the configuration and print the cost" },
    { command: "lignum deploy --config rollup.json", description: "Deploy, or go on after a crash; write addresses.json and join.json" }
  ])
)
