/**
 * Computes the base fee up to which nodes with this configuration keep the rollup live, and warns if L1's is higher.
 */
import { Duration, Effect } from "effect"
import { presentFork, readFork } from "../../chains/l1/gas/PresentFork.ts"
import { builtInSystems } from "../../domain/BuiltInSystems.ts"
import { hasFund, refundFigures, rulesOf } from "../../domain/contracts/MarketRules.ts"
import { gwei, shortAmount } from "../../domain/Ether.ts"
import { callGasOf } from "../../domain/fees/CallGas.ts"
import type { L1Fork } from "../../domain/fees/ForkGas.ts"
import {
  budgetsNeeded,
  explainLiveness,
  explainProviders,
  type LiveLimit,
  type LivenessTerms,
  liveUpTo
} from "../../domain/fees/Liveness.ts"
import { expectedGas, gasOfUpdate, worstShape } from "../../domain/fees/ReceiptGas.ts"
import { ancestryIn } from "../../domain/fees/RefundSizing.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { confirmsEarnings } from "../../chains/l1/providers/EarningsSources.ts"
import { refundWarning } from "../../chains/l1/gas/RefundGap.ts"
import { openCommandClient, readL1, withL1Client } from "../../chains/l1/L1Client.ts"
import { fetchGasMarket } from "../../chains/l1/account/L1Account.ts"
import { repricedGas } from "../../domain/fees/Repricing.ts"
import type { NodeConfig } from "../node/NodeConfig.ts"
import { answerWithin, type Caution, type Check } from "./Check.ts"

type Settings = Pick<NodeConfig, "l1" | "rollup" | "settling">
type Contracts = Pick<Deployment, "chainId" | "proofSystems">

/** The gas that an ancestry proof adds to a typical update that ends as far from a checkpoint as it can. */
const worstAncestry = ({ rollup, settling }: Settings, system: string, fork: L1Fork): bigint => {
  const { headers } = worstShape(Math.min(settling.blocksPerUpdate, settling.maxBlocks), rollup.checkpointInterval)
  const measured = BigInt(ancestryIn(refundFigures(rulesOf(rollup.parameters)), headers))
  if (measured > 0n || system !== "groth16") return measured
  const gas = expectedGas(builtInSystems.groth16, undefined, fork)
  return gasOfUpdate(gas, { blocks: 0, checkpoints: 0, headers }) - gas.update
}

/**
 * Collects the inputs of the liveness model: the rollup's parameters, the gas costs at `fork`, and the node's limits.
 */
const termsOf = ({ l1, rollup, settling }: Settings, { proofSystems }: Contracts, fork: L1Fork): LivenessTerms => {
  const preferred = Object.keys(proofSystems).find((name) => proofSystems[name]!.id === 1) ?? "groth16"
  const { block, update } = repricedGas({ proofSystems, rollup }, fork)
  return {
    ...rollup,
    blockTime: Duration.toMillis(rollup.blockTime),
    fork,
    gas: { ...callGasOf(preferred), block, update, ancestry: worstAncestry({ l1, rollup, settling }, preferred, fork) },
    confirmations: l1.confirmations,
    settling,
    confirmsEarnings: confirmsEarnings(l1.url)
  }
}

/** The base fee up to which three provers with these settings keep up. */
export const liveLimitOf = (settings: Settings, contracts: Contracts, fork: L1Fork): LiveLimit =>
  liveUpTo(termsOf(settings, contracts, fork), 3)

/** Describes the base fee up to which these settings keep up, with a note if the node has only one L1 provider. */
const remarkOf = (terms: LivenessTerms): string => {
  if (terms.confirmsEarnings) return `with this node's settings, ${explainLiveness(terms)}`
  return `with this node's settings, which name one L1 provider, ${explainLiveness(terms)}. ` +
    `${explainProviders(terms)}. \`lignum deploy --dry-run\` prints both figures for default settings`
}

/** Returns the advice to raise the `settling` limit that keeps the node from keeping up at this base fee. */
const raising = (terms: LivenessTerms, limit: LiveLimit["limitedBy"], baseFee: bigint): string => {
  if (limit === "maxBlocks" || limit === "maxFeePerGas") return `Raise settling.${limit}.`
  if (limit === "maxLoss") return "Raise settling.maxLoss, if you accept that loss by each update."
  const needed = budgetsNeeded(terms, 3, baseFee)[limit]
  return `Raise settling.${limit}: at this base fee, each of three provers needs about ${shortAmount(needed)}.`
}

/**
 * The advice to derive the limits with `init`. They are enough only if a fund refunds gas and two providers confirm
 * that.
 */
const deriving = "For a rollup with a settlement fund and a node with two L1 providers, `lignum init` derives the " +
  "limits: let it write another file with --config, and copy the section `settling`."

/** Returns a warning with the limit to raise, or undefined if three such provers keep up at `baseFee`. */
const cautionOf = (terms: LivenessTerms, baseFee: bigint): Caution | undefined => {
  const limit = liveUpTo(terms, 3)
  if (baseFee <= limit.baseFee) return undefined
  return {
    problem: `the node cannot keep up at L1's present base fee of ${gwei(baseFee, 3)}`,
    cure: raising(terms, limit.limitedBy, baseFee) + (hasFund(terms.parameters) ? ` ${deriving}` : "")
  }
}

/** Fetches L1's current gas market and its fork. */
const readGas = readL1("reading the base fee", (client) => Promise.all([fetchGasMarket(client), readFork(client)]))

/** Returns the check that reports up to which base fee the node keeps up, and warns if L1's is higher. */
export const livenessCheck = (settings: Settings, contracts: Contracts): Check => ({
  subject: "the highest gas price",
  needs: "L1",
  look: Effect.undefined,
  remark: Effect.map(
    presentFork({ ...contracts, url: settings.l1.url }),
    ({ fork }) => remarkOf(termsOf(settings, contracts, fork))
  ),
  caution: withL1Client(readGas, { ...contracts, url: settings.l1.url }).pipe(
    Effect.timeout(answerWithin),
    // One slow answer is no finding.
    (read) => Effect.catch(read, () => read),
    Effect.map(([{ baseFee }, fork]) => cautionOf(termsOf(settings, contracts, fork), baseFee)),
    Effect.orElseSucceed(() => ({ problem: "L1 did not tell its base fee", cure: "Run `lignum doctor` again." }))
  )
})

/**
 * Returns the check that the fund's refund covers an update, which the limits above assume. A rollup without a fund has
 * none.
 */
export const refundChecks = ({ l1: { url }, rollup }: Settings, deployment: Deployment): ReadonlyArray<Check> => {
  if (!hasFund(rollup.parameters)) return []
  const caution = Effect.flatMap(openCommandClient({ url, deployment }), ({ reader: client }) => {
    return refundWarning({ client, deployment, checkpointInterval: rollup.checkpointInterval })
  })
  return [{ subject: "the refund", needs: "L1", look: Effect.undefined, caution }]
}
