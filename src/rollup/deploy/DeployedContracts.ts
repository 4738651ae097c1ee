/**
 * Compares a rollup's configuration with its deployed contracts, and derives its `join.json`.
 */
import { Duration, Effect, Schema, Struct } from "effect"
import { concat } from "viem"
import { explainCondition } from "../../domain/Condition.ts"
import { hasFund, type MarketRules, rulesOf } from "../../domain/contracts/MarketRules.ts"
import { beyondReach } from "../../domain/settling/Reach.ts"
import { readReach } from "../../proofs/KeyFolder.ts"
import { patienceOf } from "../config/MarketTerms.ts"
import { Address, toAddress, zeroAddress } from "../../domain/Hash.ts"
import { expectChain } from "../creation/Deploy.ts"
import { mockFieldOf } from "../creation/VerifierCode.ts"
import { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import {
  type Expected,
  findProblem,
  otherValidators,
  type Requirement,
  successorParameters
} from "../../chains/l1/contracts/DeploymentCheck.ts"
import { readMarketRules } from "../../chains/l1/contracts/MarketCheck.ts"
import { readLineage, readVerifierAddress } from "../../chains/l1/contracts/Successors.ts"
import { readValidators } from "../sequencer/Certification.ts"
import { attempt, DeploymentFailed } from "../../chains/l1/contracts/DeploymentFailed.ts"
import { JoinFile, readJoinFile } from "../../chains/JoinFile.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { refuseChangedMarket } from "../config/MarketChecks.ts"
import { changedGas, keptRules, withRules } from "./RollupRefunds.ts"
import { rollupConfigOf } from "../config/RollupTerms.ts"
import { refuseOtherLedger, sourceFieldsOf } from "./SourceTerms.ts"
import { configuredDeployment } from "./ConfiguredRollup.ts"
import { type Deployable } from "./Deployable.ts"
import { anotherRollup } from "./LiveRollups.ts"
import { type L1Client, l1Reader, readL1 } from "../../chains/l1/L1Client.ts"
import { refusalOfEdit } from "../terms/TermsRefusal.ts"
import { countOf } from "../../domain/CountText.ts"

/** The addresses file is of other contracts than the configuration. Nothing was sent. */
export class DeploymentDiffers extends Schema.TaggedError<DeploymentDiffers>()("DeploymentDiffers", {
  path: Schema.String,
  reason: Schema.String,
  /** The decision that can make this change. */
  decision: Schema.optional(Schema.Literals(["hand-over", "upgrade", "governor"]))
}) {
  override get message() {
    const cure = this.decision === undefined
      ? "Deployed contracts cannot be changed. Correct"
      : `This change needs a decision: \`lignum propose ${this.decision}\` begins it, and \`lignum decide\` ` +
        "completes it (docs/rollup/decisions.md). Otherwise correct"
    return `the contracts in ${this.path} are not those of this configuration: ${this.reason}. ` +
      `${cure} the configuration. ${anotherRollup}`
  }
}

/** Builds `join.json`: the values that all provers of the rollup have in common. */
export const joinFileOf = ({ file, options }: Deployable, deployed: Deployment): JoinFile => {
  const deployment = Struct.omit(deployed, ["defaults", "values"])
  const { bootstrap, ledger, market, settling } = file
  const patience = Duration.millis(patienceOf(file))
  return new JoinFile({
    ...deployment,
    ...Struct.pick(file, ["settleWithin"]),
    rollup: rollupConfigOf(file, options.verifiers[0].system),
    ...(ledger === undefined ? {} : { ledger }),
    ...sourceFieldsOf(file),
    ...(file.source === undefined ? {} : { payer: toAddress(options.account.address) }),
    bootstrap,
    l1: { confirmations: options.confirmations },
    proving: { keys: file.proofSystems.map(({ keys }) => keys) },
    settling: market === undefined ? settling : { ...settling, patience }
  })
}

/** Reads the market's rules from the vault and a `StateUpdate` contract. */
const readRules = (
  { vault }: Deployment,
  stateUpdate: Address
): Effect.Effect<MarketRules, DeploymentFailed, L1Client> =>
  Effect.flatMap(
    l1Reader,
    (client) => attempt("reading the market's rules", () => readMarketRules(client, { vault, stateUpdate }))
  )

/**
 * Checks that the vault has the rules that follow from the section `market`, or that neither exists.
 * Returns the rollup with the rules that only L1 knows.
 */
export const checkMarket = Effect.fnUntraced(function*(stated: Deployable, deployment: Deployment, office: Address) {
  const { file, path } = stated
  const client = yield* l1Reader
  const step = "reading the market's rules"
  // The general check explains contracts that are missing.
  if ((yield* attempt(step, () => client.getCode({ address: deployment.vault }))) === undefined) return stated
  const rules = yield* readRules(deployment, office)
  yield* refuseChangedMarket(path, file.market, hasFund({ market: rules }) ? rules : undefined)
  const rollup = withRules(stated, keptRules(stated, rules))
  const { blocksPerUpdate } = file.settling
  if (file.market === undefined || rules.updateBlocks === rulesOf(rollup.file.parameters).updateBlocks) return rollup
  const reason =
    `the settlement fund refunds updates of ${countOf(rules.updateBlocks, "block")}, and this file leads to ` +
    `${blocksPerUpdate}. Undo the change, or set \`settling.blocksPerUpdate\` to ${rules.updateBlocks}`
  return yield* new ConfigurationUnusable({ path, reason })
})

/** The addresses file with the configured proof systems, and with their verifiers in a successor. */
export const withVerifiersOf = (rollup: Deployable, deployed: Deployment, successor: Address) =>
  readL1("reading the successor's verifiers", async (client) => {
    const proofSystems = { ...configuredDeployment(rollup, deployed).deployment.proofSystems }
    for (const [system, known] of Object.entries(proofSystems)) {
      const verifier = await readVerifierAddress(client, successor, known.id)
      if (verifier !== zeroAddress) proofSystems[system] = { ...known, verifier }
    }
    const mock = mockFieldOf(deployed.chainId, rollup.options.verifiers)
    return new Deployment({ ...deployed, ...mock, proofSystems, developmentKeys: rollup.file.developmentKeys })
  })

const changeable = [...successorParameters, "market.leadTime"]

/** Returns those differences of the parameters that no successor can remove. */
export const fixedAmong = (differences: string): ReadonlyArray<string> =>
  differences.split("; ").filter((each) => !changeable.some((name) => each.startsWith(`${name} `)))

/**
 * Returns the kind of decision that can remove a difference between the file and the contracts, or undefined if none
 * can.
 */
const decisionFor = (name: Requirement["name"], reason: string): DeploymentDiffers["decision"] => {
  if (name === "validators") return "hand-over"
  // A rollup can neither add the role nor drop it.
  if (name === "governor") return reason.includes("none") ? undefined : "governor"
  return name === "verifiers" || (name === "parameters" && fixedAmong(reason).length === 0) ? "upgrade" : undefined
}

/** Checks that deployed contracts are those of the configured rollup. Returns it and its addresses after upgrades. */
export const checkDeployed = Effect.fnUntraced(function*(
  stated: Deployable,
  deployed: Deployment,
  path: string,
  instead: Partial<Expected> = {}
) {
  const client = yield* l1Reader
  yield* refuseOtherLedger(stated.path, stated.at("join.json"), joinFileOf(stated, deployed))
  yield* expectChain(stated.options)
  // The general check explains contracts that are missing.
  const office = yield* attempt(
    "reading the active contract StateUpdate",
    async () =>
      await client.getCode({ address: deployed.registry }) === undefined
        ? deployed.stateUpdate
        : (await readLineage(client, deployed)).served[0]
  )
  const rollup = yield* checkMarket(stated, deployed, office)
  const current = office === deployed.stateUpdate ? deployed : yield* withVerifiersOf(rollup, deployed, office)
  const { deployment, expected } = configuredDeployment(rollup, current)
  const found = yield* findProblem(client, deployment, { ...expected, ...instead, office })
  if (found !== undefined)
    return yield* new DeploymentDiffers({ path, reason: found.reason, decision: decisionFor(found.name, found.reason) })
  const reason = rollup.file.market?.gas && changedGas(rollup, yield* readRules(deployed, office))
  if (reason !== undefined) return yield* new DeploymentDiffers({ path, reason, decision: "upgrade" })
  return { rollup, deployment: current }
})

/**
 * Fails unless the file lists the active validators. A source's `join.json` says whom `post` asks for signatures, so
 * the first validators do not suffice after a hand-over.
 */
export const checkValidatorsOfSource = Effect.fnUntraced(
  function*({ file, options }: Deployable, deployment: Deployment, path: string) {
    if (file.source === undefined) return
    const { validators } = yield* readValidators({ deployment, url: options.url })
    if (concat(validators.publicKeys) === concat(options.validators.publicKeys)) return
    return yield* new DeploymentDiffers({ path, reason: otherValidators, decision: "hand-over" })
  }
)

/** Refuses an edit that gives a deployed sequencer terms which a new rollup could not have. */
export const refuseUnsafeEdit = Effect.fnUntraced(function*(rollup: Deployable, deployment: Deployment) {
  const present = yield* Effect.orElseSucceed(readJoinFile(rollup.at("join.json")), () => undefined)
  const reason = present && refusalOfEdit(present, joinFileOf(rollup, deployment), rollup.speed.maxBlockGas)
  if (reason !== undefined) yield* new ConfigurationUnusable({ path: rollup.path, reason })
})

/** Refuses checkpoints that no update could reach (ST-2). */
export const checkReach = Effect.fnUntraced(
  function*({ at, file: { checkpointInterval, proofSystems, settling } }: Deployable) {
    for (const { keys } of proofSystems) {
      const tooFar = beyondReach(yield* readReach(at(keys), settling.maxBlocks), checkpointInterval)
      if (tooFar === undefined) continue
      const reason = `${
        explainCondition(tooFar)
      }. Lower it, or raise \`settling.maxBlocks\` or the proof system's \`maxHeaders\``
      return yield* new DeploymentFailed({ step: "checking `checkpointInterval`", reason })
    }
  }
)
