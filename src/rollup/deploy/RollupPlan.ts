/**
 * Plans a rollup's deployment: it reads the files, the L2 and L1, and sends nothing. `DeployRollup.ts` executes a plan.
 */
import { Effect, FileSystem, Schema, Struct } from "effect"
import { dirname, resolve } from "node:path"
import { concat, keccak256 } from "viem"
import { RefundGas, rulesOf } from "../../domain/contracts/MarketRules.ts"
import { Address, Bytes32, toAddress } from "../../domain/Hash.ts"
import { type CreationCost, measureCost } from "./DryRun.ts"
import { type DeploymentPlan, explainUnfitValidator, planDeployment, startDeployment } from "../creation/Deploy.ts"
import { Deployment, readDeployment } from "../../chains/l1/contracts/Deployment.ts"
import { DeploymentFailed } from "../../chains/l1/contracts/DeploymentFailed.ts"
import { readConfigurationFile } from "../../platform/config/ConfigurationFile.ts"
import { retry } from "../../platform/telemetry/Retry.ts"
import { waitingFor } from "../../platform/telemetry/NamedWaits.ts"
import { Recorded, recordOf, withRecord } from "../config/DeployedValues.ts"
import { readRollupDocument } from "../config/readRollupFile.ts"
import type { Refund } from "../refund/Refunds.ts"
import { refundsOf, withRefunds } from "./RollupRefunds.ts"
import { advanceOf, reserveOf } from "../config/RollupTerms.ts"
import { scheduleWarnings } from "./SourceTerms.ts"
import { type Deployable, readDeployable } from "./Deployable.ts"
import { lookForLiveRollup } from "./LiveRollups.ts"
import { makePreview, type Preview, refuseUnsafe } from "./Preview.ts"
import { readL1 } from "../../chains/l1/L1Client.ts"
import { readRetryPolicy } from "../../chains/l1/account/TxManager.ts"
import { reviewSource } from "./SourceReview.ts"
import { readTermsIfAny, termsBeside } from "../terms/TermsFile.ts"

import {
  checkDeployed,
  checkReach,
  checkValidatorsOfSource,
  joinFileOf,
  refuseUnsafeEdit
} from "./DeployedContracts.ts"

/** A deployment that has begun. With the configuration, it determines every transaction. */
export const Started = Schema.Struct({
  account: Address,
  nonce: Schema.Int,
  block: Schema.Int,
  /** keccak256 over the data of all transactions. */
  contracts: Bytes32,
  defaults: Deployment.fields.defaults,
  /** The refunds that were measured. Another measurement could give other transactions. */
  refunds: Schema.optionalKey(Schema.Array(RefundGas)),
  ...Recorded.fields
})
export type Started = typeof Started.Type

/** A deployment has begun that cannot be completed as the configuration says now. Nothing was sent. */
export class DeploymentStuck
  extends Schema.TaggedError<DeploymentStuck>()("DeploymentStuck", { path: Schema.String, reason: Schema.String })
{
  override get message() {
    return `${this.reason}. To begin a new deployment, which costs the whole gas again, delete ${this.path}.`
  }
}

/** The file that records a deployment in progress, from before its first transaction until its funds are filled. */
export const startedFile = "deployment.json"

export interface RollupPlan {
  readonly rollup: Deployable
  /** The addresses that the contracts have, or will have. */
  readonly deployment: Deployment
  readonly preview: Preview
  /** Undefined if L1 has all contracts. */
  readonly creation: {
    readonly transactions: DeploymentPlan
    readonly started: Started
    /** Whether an earlier run has begun these transactions. */
    readonly isBegun: boolean
    readonly cost: CreationCost
  } | undefined
  /**
   * Whether `addresses.json` must be written: the contracts are yet to be created, or it lacks an installed upgrade.
   */
  readonly hasNewAddresses: boolean
}

/** Plans the deployment, or returns the plan of a deployment that an earlier run has started. */
const planOrResume = Effect.fnUntraced(function*(stated: Deployable, path: string) {
  const fs = yield* FileSystem.FileSystem
  const started = (yield* fs.exists(path)) ? yield* readConfigurationFile(Started, path) : undefined
  const unfit = started && explainUnfitValidator(stated.options)
  if (unfit !== undefined) {
    const reason = `an earlier version of lignum has begun this deployment, and this version cannot complete it: ` +
      `${unfit}. Complete it with the earlier version and the same keys, and upgrade lignum afterwards`
    return yield* new DeploymentStuck({ path, reason })
  }
  const start = yield* startDeployment(stated.options).pipe(
    Effect.filterOrFail(
      ({ block, nonce }) =>
        started?.account !== stated.options.account.address || (started.nonce <= nonce && started.block <= block),
      () =>
        new DeploymentStuck({
          path,
          reason: "a deployment has begun on another chain, or L1 has lost its newest blocks"
        })
    ),
    retry({ ...readRetryPolicy, while: ({ _tag }) => _tag === "DeploymentStuck" })
  )
  const refunds = started?.refunds?.map((figures): Refund => ({ figures, origin: "as in the first attempt" })) ??
    (yield* waitingFor("a simulated settlement")(refundsOf(stated)))
  const rollup = withRefunds(stated, refunds)
  const { file, options } = rollup
  const plan = planDeployment(options, started ?? start)
  const account = toAddress(options.account.address)
  const contracts = keccak256(concat(plan.creations.map(({ data }) => data)))
  if (started !== undefined && (started.account !== account || started.contracts !== contracts)) {
    return yield* new DeploymentStuck({
      path,
      reason:
        "a deployment has begun with another account, configuration, proving keys or version of lignum. Restore them to complete it"
    })
  }
  const measured = Struct.pick(rulesOf(file.parameters), ["refunds"])
  const record = recordOf(joinFileOf(rollup, plan.deployment), reserveOf(file))
  const begun = { ...start, account, contracts, ...measured, ...record }
  return { plan, record, refunds, rollup, started: started ?? begun }
})

/** Checks a deployed rollup against its configuration, and returns a plan without transactions. */
const planDeployed = Effect.fnUntraced(function*(stated: Deployable, before: Deployment) {
  const addresses = stated.at("addresses.json")
  const { deployment, rollup } = yield* checkDeployed(stated, before, addresses).pipe(
    retry({ ...readRetryPolicy, times: 1, while: ({ _tag }) => _tag === "DeploymentDiffers" })
  )
  yield* checkValidatorsOfSource(rollup, deployment, addresses)
  yield* refuseUnsafeEdit(rollup, deployment)
  const terms = readTermsIfAny(termsBeside(stated.at("join.json")), deployment)
  const changes = yield* Effect.orElseSucceed(terms, () => [])
  const findings = yield* reviewSource({ ...rollup.file, ...rollup.speed, changes }, stated.node, { isNew: false })
  const preview = yield* makePreview(rollup, findings, undefined, [], changes)
  return { rollup, deployment, preview, creation: undefined, hasNewAddresses: deployment !== before }
})

/**
 * Plans the transactions that create the contracts, and their cost. Fails if the configuration is unsafe, unless an
 * earlier run has begun the deployment.
 */
const planCreation = Effect.fnUntraced(function*(stated: Deployable, isBegun: boolean) {
  yield* checkReach(stated)
  const [unprovable] = yield* scheduleWarnings(stated, [])
  if (unprovable !== undefined) {
    return yield* new DeploymentFailed({ step: "the check of the proving-key folders", reason: unprovable })
  }
  const { plan, record, refunds, rollup, started } = yield* planOrResume(stated, stated.at(startedFile))
  const findings = yield* reviewSource({ ...rollup.file, ...rollup.speed }, stated.node, { isNew: true })
  // A deployment that has begun has its values.
  if (!isBegun) yield* refuseUnsafe(rollup, findings)
  const cost = yield* measureCost(rollup.options, plan.creations, reserveOf(rollup.file) + advanceOf(rollup.file))
  const preview = yield* makePreview(rollup, findings, cost, refunds)
  const creation = { transactions: plan, started, isBegun, cost }
  return { rollup, deployment: withRecord(plan.deployment, record), preview, creation, hasNewAddresses: true }
})

/** Whether L1 has `FeeSignal`, which a deployment creates last. */
export const hasContracts = ({ feeSignal }: Pick<Deployment, "feeSignal">) =>
  readL1("looking for the contracts", async (client) => await client.getCode({ address: feeSignal }) !== undefined)

/** Plans what L1 lacks of a rollup. Fails if the configuration contradicts its contracts, or is unsafe. */
export const planRollup = Effect.fnUntraced(function*(stated: Deployable) {
  const fs = yield* FileSystem.FileSystem
  const isBegun = yield* fs.exists(stated.at(startedFile))
  const addresses = stated.at("addresses.json")
  const deployment = (yield* fs.exists(addresses)) ? yield* readDeployment(addresses) : undefined
  // A reorg can drop contracts after their addresses were written.
  const isDeployed = deployment !== undefined && (!isBegun || (yield* hasContracts(deployment)))
  const plan: RollupPlan = isDeployed ? yield* planDeployed(stated, deployment) : yield* planCreation(stated, isBegun)
  return plan
})

/**
 * Reads a configuration for {@link planRollup}. Unless it is a dry run, it first restores a lost `addresses.json`.
 *
 * @param node the URL or the command of an L2 node, which tells the block at which the rollup starts
 */
export const readToDeploy = Effect.fnUntraced(function*(path: string, dryRun: boolean, node: string | undefined) {
  yield* lookForLiveRollup(yield* readRollupDocument(path), dryRun)
  return yield* readDeployable(path, { node, deployment: { folder: dirname(resolve(path)), isDeploying: true } })
})
