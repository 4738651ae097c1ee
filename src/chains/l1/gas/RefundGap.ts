/**
 * Checks whether a deployed rollup's gas refund covers the cost of an update (RW-11), and reads the facts for that.
 */
import { Effect } from "effect"
import { maxUint64, type PublicClient } from "viem"
import { checkpointRegistryAbi } from "../contracts/abi.ts"
import type { Deployment } from "../contracts/Deployment.ts"
import { attempt, type DeploymentFailed } from "../contracts/DeploymentFailed.ts"
import { readMarketRules } from "../contracts/MarketCheck.ts"
import { readEnabledVerifiers } from "../contracts/Objections.ts"
import { readRevision } from "../contracts/Revisions.ts"
import { readLineage } from "../contracts/Successors.ts"
import { readFork } from "./PresentFork.ts"
import { readRecentUpdates } from "./RecentGas.ts"
import { builtInSystems } from "../../../domain/BuiltInSystems.ts"
import { raisesRefund } from "../../../domain/conditions/Watching.ts"
import { creditsRefund, hasFund, refundFigures, refundGas } from "../../../domain/contracts/MarketRules.ts"
import type { MarketRules } from "../../../domain/contracts/MarketRules.ts"
import { refundedCredits } from "../../../domain/contracts/MergeCredits.ts"
import { defaultShares } from "../../../domain/contracts/Rewards.ts"
import { stretchesGas } from "../../../domain/contracts/Stretches.ts"
import type { L1Fork } from "../../../domain/fees/ForkGas.ts"
import { samplesWanted } from "../../../domain/fees/MeasuredGas.ts"
import { areReceiptsShort, fullUpdate, isKnown, isShort } from "../../../domain/fees/RefundCover.ts"
import type { Cover, RefundFacts, GasSimulation, Verifier } from "../../../domain/fees/RefundCover.ts"
import type { Address } from "../../../domain/Hash.ts"
import { Unchecked } from "../../../platform/errors/Unchecked.ts"

/** A verifier as `rollup.json` describes it, before it has an id on L1. */
export type StatedVerifier = Omit<Verifier, "id">

export interface GapOptions extends Pick<RefundFacts, "checkpointInterval"> {
  readonly client: PublicClient
  readonly deployment: Deployment
  /** What `rollup.json` says of the rollup's own verifiers. */
  readonly stated?: ReadonlyArray<StatedVerifier>
  /** The fork that `rollup.json` prepares for. */
  readonly plannedFork?: L1Fork | undefined
}

/** The verifiers of lignum's built-in proof systems, as if `rollup.json` had described them. */
const builtIn: ReadonlyArray<StatedVerifier> = Object.values(builtInSystems).map((system) => ({ system }))

/** Reads the gas that recent updates have used, each with the gas that the rules refund for it. */
const readReceipts = async (
  options: GapOptions,
  rules: MarketRules,
  revision: number
): Promise<RefundFacts["receipts"]> => {
  const { client, deployment } = options
  const registry = { address: deployment.registry, abi: checkpointRegistryAbi } as const
  const updates = await readRecentUpdates(client, deployment.registry, deployment.block)
  return Promise.all(updates.map(async ({ blocks, checkpoint, credits: all, end, gas, pots, system }) => {
    const { number } = await client.readContract({ ...registry, functionName: "record", args: [checkpoint] })
    // Credits in a receipt show that the pots have a merge share.
    const credits = refundedCredits({ market: rules, shares: defaultShares }, { blocks, credits: all }, revision)
    const proof = { system, distance: Number(number) - end }
    // A small update that comes early gets less on purpose, so each counts as if it had come late.
    const refund = refundGas(rules, blocks, maxUint64, proof) + creditsRefund(rules, credits).gas +
      stretchesGas({ market: rules }, pots)
    return { verifier: system, gas, refund }
  }))
}

/**
 * Reads a `StateUpdate` contract's enabled verifiers, and matches each by its keys to a built-in or configured proof
 * system, or else to a generic one.
 */
const readVerifiers = async (
  options: GapOptions,
  rules: MarketRules,
  stateUpdate: Address
): Promise<Array<Verifier>> => {
  const { client, deployment: { proofSystems, registry }, stated = [] } = options
  const unknown: StatedVerifier = { system: { id: "own", merges: false, maxBlocks: rules.updateBlocks } }
  const on = await readEnabledVerifiers(client, { registry, block: await client.getBlockNumber() }, stateUpdate)
  return on.map(({ id, keys }) => {
    // After an upgrade, an old file still knows a verifier by its keys.
    const { system, verifierGas } = [...builtIn, ...stated].find(({ system }) => {
      const deployed = proofSystems[system.id]
      return keys === null ? deployed?.id === id : deployed?.verifyingKeys === keys
    }) ?? unknown
    const { stepGas, stepHeaders } = refundFigures(rules, id)
    return { id, verifierGas, system: stepGas === 0 ? system : { ...system, headersPerProof: stepHeaders } }
  })
}

/** Reads the refund rules, verifiers and recent receipts. Returns undefined if the active contracts refund no gas. */
export const readRefundFacts = (options: GapOptions): Effect.Effect<RefundFacts | undefined, DeploymentFailed> =>
  attempt("comparing the refund with an update's gas", async () => {
    const { checkpointInterval, client, deployment } = options
    const { isWoundDown, served: [stateUpdate] } = await readLineage(client, deployment)
    const rules = await readMarketRules(client, { ...deployment, stateUpdate })
    if (isWoundDown || !hasFund({ market: rules })) return undefined
    const verifiers = await readVerifiers(options, rules, stateUpdate)
    const revision = await readRevision(client, stateUpdate)
    const receipts = await readReceipts(options, rules, revision)
    return { rules, revision, checkpointInterval, verifiers, fork: await readFork(client), receipts }
  })

type Warning = { readonly problem: string; readonly cure: string } | undefined

/**
 * Formats the warning that an update costs more gas than the fund refunds.
 *
 * @param subject which update is meant, with a verb, such as "the newest update took"
 */
const warningOf = (subject: string, { gas, refund }: Cover): Warning => ({
  problem: `the refund does not cover an update: ${subject} ${gas.toLocaleString("en")} gas, and the ` +
    `fund refunds ${refund.toLocaleString("en")}. Provers pay the rest, and stop when gas is expensive`,
  cure: raisesRefund
})

/**
 * Warns if the refund will not cover an update under the fork that `rollup.json` plans for. A team that learnt this
 * after the fork would be a whole timelock too late with its upgrade.
 */
const plannedWarning = (facts: RefundFacts, fork: L1Fork = facts.fork): Warning => {
  if (fork === facts.fork) return undefined
  const gap = facts.verifiers.map((verifier) => fullUpdate({ ...facts, fork }, verifier)).find(isShort)
  return gap && {
    problem:
      `\`market.fork\` is ${fork}, but the active contracts refund only ${gap.refund.toLocaleString("en")} gas, ` +
      `and a full update will take ${gap.gas.toLocaleString("en")}`,
    cure: "If an upgrade for this fork is already decided, install it when it is due, because a new decision " +
      "restarts the timelock. " +
      "Otherwise propose one, and first raise `market.gas` if rollup.json states it: see docs/start/upgrading.md."
  }
}

/**
 * Returns a warning if the refund does not cover an update, now or under the planned fork. Fails with `Unchecked` if
 * that cannot be determined, or if the contracts refund no gas.
 *
 * Unlike the alarm, this check also reports receipts that no simulation confirms, such as those of updates with many
 * provers.
 */
export const refundWarning = Effect.fnUntraced(
  function*(options: GapOptions, simulation?: GasSimulation): Effect.fn.Return<Warning, Unchecked> {
    const facts = yield* Effect.mapError(readRefundFacts(options), ({ reason }) => {
      return new Unchecked({ reason: `cannot read the refund from L1: ${reason}` })
    })
    if (facts === undefined) return yield* new Unchecked({ reason: "the active contracts refund no gas" })
    const known = facts.verifiers.filter(isKnown)
    for (const verifier of known) {
      const gap = fullUpdate(facts, verifier, simulation && (yield* simulation(facts, verifier)))
      const prices = gap.evidence === "trial" ? "on this L1" : `under Ethereum's ${facts.fork} rules`
      if (isShort(gap)) return warningOf(`${prices}, a full update with ${verifier.system.id} takes up to`, gap)
    }
    if (areReceiptsShort(facts))
      return warningOf("including any wasted gas, the newest update took", facts.receipts.at(-1)!)
    const planned = plannedWarning(facts, options.plannedFork)
    if (planned !== undefined) return planned
    if (known.length > 0 || facts.receipts.length >= samplesWanted) return undefined
    return yield* new Unchecked({
      reason: `the gas of the rollup's own verifier shows only after ${samplesWanted} recent updates`
    })
  }
)
