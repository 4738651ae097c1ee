/**
 * The review that a new prover reads before it locks a bond: the check of the contracts, the amounts at stake, and the
 * expected profit.
 */
import { Array, Effect, Option } from "effect"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { L1Client } from "../../chains/l1/L1Client.ts"
import { urlsOf } from "../../chains/l1/Providers.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import { unitOf } from "../../domain/BatchWords.ts"
import { countOf } from "../../domain/CountText.ts"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import { exactEther } from "../../domain/Ether.ts"
import { mockWarning } from "../../domain/MockProofs.ts"
import { spanText } from "../../domain/SpanText.ts"
import { waitingFor } from "../../platform/telemetry/NamedWaits.ts"
import { keyFolders, type NodeConfig } from "../../prover/node/NodeConfig.ts"
import { readVerifierCode } from "../../rollup/creation/VerifierCode.ts"
import { deploymentChecks } from "../check/deployment.ts"
import { runChecks, type Result } from "../check/Findings.ts"
import { InitStopped, type ScopedStep, type Step } from "../init/questions.ts"
import { explainBudgets, explainOneProvider } from "../init/spendingLimits.ts"
import { obstacles } from "../init/summary.ts"
import { Unavailable } from "../launch/keepTrying.ts"
import { readOutlook } from "../price/outlook.ts"
import { verdictLines } from "../price/verdict.ts"
import { table } from "../support/output.ts"
import { isTransient } from "../../platform/errors/Transient.ts"

type Lines = ReadonlyArray<string>

const wholeCheck = "`lignum check deployment LINK --l1 URL --as-prover`"

/**
 * Checks the rollup's contracts on L1 against `join.json`, and returns all results. Fails if L1 does not confirm one.
 */
const verifyDeployment = Effect.fnUntraced(function*({ l1, proving }: NodeConfig): Step<ReadonlyArray<Result>> {
  // A prover's proving-key folder need not have the verifier's code. A warning then says what remains unverified.
  const read = yield* Effect.forEach(keyFolders(proving), (folder) => Effect.option(readVerifierCode(folder)))
  const url = urlsOf(l1.url).join()
  const rollup = { file: l1.addressesFile, l1: url, config: Option.none(), verifiers: Array.getSomes(read) }
  const { all, l1Client } = yield* deploymentChecks({ ...rollup, asProver: true })
  const outages: Array<string> = []
  const noteOutage = (error: Error): Effect.Effect<unknown> =>
    Effect.sync(() => isTransient(error) && outages.push(error.message))
  const watched = all.map((check) => ({ ...check, look: Effect.tapError(check.look, noteOutage) }))
  const results = yield* Effect.provideService(runChecks(watched), L1Client, l1Client)
  if (outages.length > 0) return yield* new Unavailable({ reason: `cannot check the contracts: ${outages[0]}` })
  const fault = results.find(({ result }) => result === "missing")
  if (fault === undefined) return results
  const reason = `L1 does not confirm ${fault.subject}: ${fault.reason}. For all findings, run ${wholeCheck}`
  return yield* new InitStopped({ reason })
}, waitingFor("L1 to confirm the rollup's contracts"))

/**
 * Returns the verdict of `lignum price` for a machine that costs nothing, because it makes no proof. After a failure or
 * a timeout, it says that the verdict is unknown.
 */
const describeExpectedProfit = Effect.fnUntraced(function*(node: NodeConfig): ScopedStep<Lines> {
  // Before a rollup's first block, its genesis stands for empty ones.
  const orElse = () => LedgerSource.use(({ genesis }) => Effect.map(genesis, Array.of))
  const forecast = yield* readOutlook(node, {
    costs: { costPerHour: 0n, costPerProof: undefined },
    speed: { proofTime: undefined, gasPerSecond: undefined, runs: 1, isService: true, isQuiet: true },
    patience: { duration: "8 seconds", orElse }
  })
  const { facts, hasBatches } = forecast
  const others = facts.otherProvers ? `beside ${countOf(facts.otherProvers, "other prover")}` : "as the only prover"
  const isEmpty = facts.headers.every(({ proverGasUsed }) => proverGasUsed === 0n)
  const situation = `${others}, ${isEmpty ? `with empty ${unitOf(hasBatches).many}` : "at the recent traffic"}`
  const basis = `That is after gas, ${situation}, if your machine keeps up. Subtract what the machine costs.`
  return [...verdictLines(forecast), basis]
}, (work) => {
  const unknown = ({ message }: Error) => Effect.succeed([`It is unknown whether proving pays: ${message}.`])
  return work.pipe(Effect.timeout("30 seconds"), Effect.catch(unknown), waitingFor("the rollup's recent blocks"))
})

const keysCure = "Get the rollup's current link from its team. If that link brings no proving-key folder, get the " +
  "folder from the team, and name it with --keys"

/**
 * Fails if the rollup allows keys whose proofs can be forged, the operator has not accepted them, and the node cannot
 * prove.
 */
export const expectKeyConsent = Effect.fnUntraced(function*(node: NodeConfig, rollup: JoinFile): Step<void> {
  if (!rollup.developmentKeys || node.proving.developmentKeys) return
  if ((yield* obstacles({ node, rollup })).length === 0) return
  const reason = "this rollup's proofs can be forged. To accept that on this testnet, add --development-keys"
  return yield* new InitStopped({ reason })
})

/** Fails, listing each obstacle, unless the node can prove for this rollup with its proving-key folders. */
const expectKeys = Effect.fnUntraced(function*(node: NodeConfig, rollup: JoinFile): Step<void> {
  const faults = yield* obstacles({ node, rollup })
  if (faults.length > 0) return yield* new InitStopped({ reason: [...faults, keysCure].join("\n") })
})

/** Returns the lines of the review. Fails if the node could not prove, or if L1 contradicts the file. */
export const review = Effect.fnUntraced(function*(node: NodeConfig, rollup: JoinFile): ScopedStep<Lines> {
  yield* expectKeys(node, rollup)
  const results = yield* verifyDeployment(node)
  const governor = results.find(({ subject }) => subject === "the governor")?.reason ?? "unknown"
  const warned = results.filter(({ severity }) => severity === "warning").map(({ subject }) => subject)
    .filter((subject) => !rollup.mockProofs || subject !== "the verifiers' code")
  const { bond, leaveDelay } = rollup.rollup.parameters
  return [
    `✓ Chain ${rollup.chainId} has lignum's contracts at ${rollup.registry}.`,
    ...table([
      ["  bond", `${exactEther(bond)}, returned ${spanText(1_000 * leaveDelay)} after you leave`],
      ["  governor", governor],
      ["  gas", explainBudgets(node)]
    ]),
    ...rollup.mockProofs ? [mockWarning] : [],
    ...warned.length === 0 ? [] : [`WARNING about ${warned.join("; ")}: see ${wholeCheck}.`],
    ...isDevelopmentChain(rollup.chainId) ? [] : explainOneProvider(node),
    ...yield* describeExpectedProfit(node)
  ]
})
