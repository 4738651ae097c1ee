/**
 * Gets the team's consent to the payments of `lignum up`, and stores it with its bounds.
 * `domain/launch` decides what to ask, and the amounts.
 */
import { Effect, Predicate, Struct } from "effect"
import { existsSync } from "node:fs"
import { keccak256, toHex } from "viem/utils"
import { exactEther } from "../../domain/Ether.ts"
import { proposeLimits } from "../../domain/launch/Consent.ts"
import { proposeBound, type RemainingWork, requiredQuestion } from "../../domain/launch/Deploying.ts"
import { mockCure, mockDanger } from "../../domain/MockProofs.ts"
import type { GasMarket } from "../../domain/outbox/GasPolicy.ts"
import type { Fact } from "../../rollup/config/Fact.ts"
import { readRollupDocument } from "../../rollup/config/readRollupFile.ts"
import { advanceOf, reserveOf } from "../../rollup/config/RollupTerms.ts"
import { rawFieldsOf } from "../../rollup/config/Stated.ts"
import { type RollupPlan, startedFile } from "../../rollup/deploy/RollupPlan.ts"
import { type FirstDay, firstDayOf } from "../../rollup/forecast/FirstDay.ts"
import { hasMock } from "../configure/keyWarnings.ts"
import type { Step } from "../init/questions.ts"
import { confirmDanger, confirmGovernor } from "../support/dangers.ts"
import { briefLines } from "../support/deployLines.ts"
import { readOutlook } from "../support/deployOutlook.ts"
import { requireConfirmation } from "../support/confirmation.ts"
import { printLines } from "../support/output.ts"
import type { Flags } from "./flags.ts"
import type { TeamFolder } from "./folder.ts"
import type { UpRecord } from "./UpFile.ts"

/** A plan with the figures that the consent and the payments depend on. */
export interface PricedPlan extends RollupPlan {
  readonly stage: "new" | "begun" | "deployed"
  readonly work: RemainingWork
  readonly market: GasMarket
  readonly firstDay: FirstDay
  readonly isMock: boolean
}

/** Adds to a deployment plan its stage, the gas and funds still needed, the gas price, and the first day's costs. */
export const pricePlan = Effect.fnUntraced(function*(plan: RollupPlan): Step<PricedPlan> {
  const { creation, preview, rollup: { at, file } } = plan
  const isMock = yield* hasMock(preview.keys[0]!)
  const stage = existsSync(at(startedFile)) ? "begun" : creation === undefined ? "deployed" : "new"
  const work = { gas: creation?.cost.gas ?? 0n, funds: reserveOf(file) + advanceOf(file) }
  return { ...plan, stage, work, market: preview.plan.gasPrice, firstDay: firstDayOf(preview.plan, isMock), isMock }
})

/**
 * Hashes the inputs of a new deployment: the file's stated values without `l1`, `bootstrap` and `ledger`, the chain id,
 * the paying account, and its first nonce.
 */
const hashValues = Effect.fnUntraced(function*(config: string, { creation, preview }: PricedPlan): Step<string> {
  const { json } = yield* readRollupDocument(config)
  const stated = Struct.omit(json as Record<string, unknown>, ["l1", "bootstrap", "ledger"])
  return keccak256(toHex(JSON.stringify([stated, preview.l1.chainId, preview.payer, creation?.started.nonce])))
})

/** Drafts the consent record for a first deployment, or for one with changed values. */
const proposeRecord = (plan: PricedPlan, stored: UpRecord | undefined, given: Flags): UpRecord => {
  const { bond } = plan.rollup.file.parameters
  const work = plan.stage === "deployed" ? undefined : plan.work
  const payments = { bond, proverGasCost: plan.firstDay.prover - bond, work, market: plan.market }
  return { format: 2, ...proposeLimits(payments, stored, given) }
}

/**
 * Returns the permanent values as `up` will deploy them. Unless the file fixes the start, each new plan takes the
 * newest final block again, so the block that is shown now will not be the start.
 */
const listPermanentValues = Effect.fnUntraced(function*(config: string, { preview, rollup, stage }: PricedPlan) {
  const { source } = rawFieldsOf(yield* readRollupDocument(config))
  const isFixed = stage !== "new" || ["height", "start"].some((field) => Predicate.hasProperty(source, field))
  if (isFixed) return preview.permanent
  const note = `at the deployment. Now that is block ${rollup.file.source?.start?.height}. \`source.height\` fixes it`
  return preview.permanent?.map((fact): Fact =>
    fact[0] === "starts at" ? [fact[0], "the newest final block", note] : fact
  )
})

/**
 * Prints the deployment's preview and payment limits, and fails unless the user confirms them, and any unused governor
 * address.
 */
const askAboutValues = Effect.fnUntraced(function*(
  config: string,
  plan: PricedPlan,
  record: UpRecord,
  given: Flags
): Step<void> {
  const warnings = [...plan.isMock ? [`${mockDanger}. ${mockCure}`] : [], ...plan.preview.warnings]
  const preview = { ...plan.preview, warnings, permanent: yield* listPermanentValues(config, plan) }
  const limit = record.deployment && exactEther(record.deployment.maxCost)
  const payments: ReadonlyArray<Fact> = [
    ...limit ? [["limit to deploy", limit, "if gas gets more expensive. Above that, `up` waits"] as const] : [],
    ["your prover", exactEther(record.prover), "at most, once, for its bond and its gas"],
    ...preview.facts.filter(([name]) => name === "l1.dailyPayments")
  ]
  yield* printLines(briefLines(preview, yield* readOutlook(preview), payments))
  const text = `${preview.isDeployed ? "Run the rollup" : "Deploy"} and pay this?`
  yield* requireConfirmation({ text, otherwise: "nothing was sent" }, given)
  if (preview.unusedGovernor !== undefined) yield* confirmGovernor(preview.unusedGovernor, given)
})

/** Formats the `--max-deploy-cost` flag with this amount of wei, in ETH, for a message. */
export const boundFlag = (maxCost: bigint): string => `--max-deploy-cost "${exactEther(maxCost)}"`

/** Asks for any consent that is missing, stores it, and returns the record. */
export const obtainConsent = Effect.fnUntraced(function*(
  { config, record: file }: TeamFolder,
  plan: PricedPlan,
  given: Flags
): Step<UpRecord> {
  const values = yield* hashValues(config, plan)
  let record = file.value
  const question = requiredQuestion({
    stage: plan.stage,
    stored: record && { hasBound: record.deployment !== undefined, isForSameValues: record.values === values },
    isBoundNamed: given.maxDeployCost !== undefined
  })
  if (question === "values") {
    record = { ...proposeRecord(plan, record, given), values }
    yield* askAboutValues(config, plan, record, given)
  }
  if (question === "bound") {
    const deployment = proposeBound(plan.work, plan.market)
    const text = `Finish the deployment that has begun, for at most ${exactEther(deployment.maxCost)}?`
    yield* confirmDanger({
      text,
      otherwise: "nothing was sent",
      flag: boundFlag(deployment.maxCost),
      isAccepted: false
    })
    record = { ...record!, deployment }
  }
  if (given.maxDeployCost !== undefined && plan.stage !== "deployed") {
    const gas = record!.deployment?.gas ?? plan.work.gas
    record = { ...record!, deployment: { maxCost: given.maxDeployCost, gas } }
  }
  return yield* Effect.as(file.set(record!), record!)
})
