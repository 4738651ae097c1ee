/**
 * Drafts each kind of decision, and deploys the contracts that it names.
 */
import { Effect, FileSystem, Struct } from "effect"
import { encodeDeployData, type Hex } from "viem"
import { writeJoinFile } from "../../chains/JoinFile.ts"
import { payerOf } from "../../chains/l1/account/Registration.ts"
import { type Deployment, readDeployment } from "../../chains/l1/contracts/Deployment.ts"
import { requirementsOf } from "../../chains/l1/contracts/DeploymentCheck.ts"
import { activeStateUpdate, readOne, stateUpdateGetters } from "../../chains/l1/contracts/Getters.ts"
import { verifiersIn, windDownAbi } from "../../chains/l1/contracts/Successors.ts"
import { RollupView } from "../../chains/l1/RollupView.ts"
import { l1Reader, readL1 } from "../../chains/l1/L1Client.ts"
import { layerView } from "../../chains/l1/view/ViewLayer.ts"
import type { Checkpoint } from "../../domain/Checkpoint.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { hasRealMoney } from "../../domain/DevelopmentChain.ts"
import { roughEther } from "../../domain/Ether.ts"
import { type Address, zeroAddress } from "../../domain/Hash.ts"
import { firstRulesOf, termsAt, type TermChanges } from "../../domain/source/Terms.ts"
import { findUnmeasured } from "../config/Unmeasured.ts"
import { upgradeWarnings } from "../config/Incentives.ts"
import { CreationSearch, maxBlocksPerHint } from "../../chains/l1/contracts/CreationSearch.ts"
import { createSuccessor, planSuccessor } from "../creation/Deploy.ts"
import {
  checkMarket,
  checkReach,
  fixedAmong,
  joinFileOf,
  refuseUnsafeEdit,
  withVerifiersOf
} from "../deploy/DeployedContracts.ts"
import { type Deployable, readDeployable } from "../deploy/Deployable.ts"
import { type CreatedContract, sourcesOf, writeExplorerFiles } from "../deploy/ExplorerFiles.ts"
import { leadWarnings } from "../deploy/MarketSummary.ts"
import { rehearse } from "../deploy/DryRun.ts"
import { refuseOtherLedger, scheduleWarnings } from "../deploy/SourceTerms.ts"
import { withRules } from "../deploy/RollupRefunds.ts"
import { readVintage } from "../../chains/l1/contracts/Revisions.ts"
import { heldRunRisks } from "../forecast/VoteTime.ts"
import { withSuccessorLead } from "./SuccessorLead.ts"
import { withSuccessorRefunds } from "./SuccessorRefunds.ts"
import { readTermsIfAny, termsBeside } from "../terms/TermsFile.ts"
import { readRollupFile } from "../config/readRollupFile.ts"
import {
  type Created,
  type Decision,
  type DecisionOf,
  type DecisionRefused,
  refuse,
  type RoleChange
} from "./Proposal.ts"
import {
  beside,
  type L1Step,
  nextJoinOf,
  type RollupFiles,
  upgradedJoin,
  type WithConfig,
  withTeamAccount
} from "./RollupFiles.ts"
import { readLinkEndWarning } from "../link/LinkEnd.ts"
import { keepCopy } from "./ReplacedFiles.ts"
import { journalBeside, recordCreation } from "./Journal.ts"
import { findHeader } from "./ResumePoint.ts"
import { createOnce, type Reuse, type Sender } from "./DecisionTransactions.ts"
import type { Registry } from "./DecisionProgress.ts"
import { keysIn, resumePointOf } from "./SuccessorReview.ts"
import { readPayee, windDownCode, windDownSource } from "./WindDown.ts"
import { type Unit, unitOf } from "../../domain/BatchWords.ts"

/** Drafts the decision that hands the rollup over to the validators listed in `rollup.json`. */
export const draftHandOver = Effect.fnUntraced(function*({ config }: WithConfig): L1Step<Decision> {
  return { kind: "hand-over", validators: (yield* readRollupFile(config)).validators }
})

/**
 * Drafts an offer of the governor's role, its acceptance or its withdrawal.
 *
 * @param to the next governor, or what happens to the open offer
 */
export const draftRoleChange = Effect.fnUntraced(function*(
  { governor, pendingGovernor }: Registry,
  to: Address | "accept" | "withdraw"
): Effect.fn.Return<RoleChange, DecisionRefused> {
  if (governor === zeroAddress) return yield* refuse("the rollup was deployed without a governor, and cannot get one")
  if (to === zeroAddress) return yield* refuse("a rollup cannot drop its governor. Name another account")
  if (to !== "accept" && to !== "withdraw") return { kind: "name-governor", next: to }
  if (pendingGovernor === zeroAddress) return yield* refuse(`the governor has made no offer to ${to}. Begin with --to`)
  return to === "accept"
    ? { kind: "accept-governor", next: pendingGovernor }
    : { kind: "name-governor", next: zeroAddress }
})

/**
 * Drafts the decision that makes an existing contract the pending successor. The zero address withdraws the pending
 * one.
 */
export const draftNaming = (
  { blockNumber, namings }: Registry,
  contract: Address,
  fromBlock?: number
): DecisionOf<"successor"> => {
  const created = [{ contract, fromBlock: fromBlock ?? Math.max(Number(blockNumber) + 1 - maxBlocksPerHint, 0) }]
  return { kind: "successor", contract, namings, created: contract === zeroAddress ? [] : created }
}

/** Drafts the decision for an existing successor, with the header of the block at which it resumes. */
export const draftSuccessor = Effect.fnUntraced(
  function*(files: RollupFiles, registry: Registry, contract: Address, fromBlock?: number): L1Step<Decision> {
    const naming = draftNaming(registry, contract, fromBlock)
    for (const hint of naming.created) {
      const found = yield* readL1(
        "finding the successor",
        (client) => new CreationSearch(client).from(hint.fromBlock, contract)
      )
      if (found !== undefined) yield* recordCreation(files.join, { contract, fromBlock: found.block })
    }
    const resumeAt = yield* resumePointOf({ ...naming, client: yield* l1Reader })
    const header = resumeAt && (yield* findHeader(files.deployment, resumeAt))
    return { ...naming, ...header && { header } }
  }
)

/** Creates a contract from the team's account, unless an earlier run has. */
const create = (
  team: WithConfig & Sender,
  { inOffice }: Registry,
  name: string,
  data: Hex,
  isIntact?: Reuse["isIntact"]
): ReturnType<typeof createOnce> =>
  createOnce(team, { journal: journalBeside(team.config), predecessor: inOffice, isIntact }, name, data)

/** Deploys a `WindDown` contract that pays to an address, and drafts the decision that makes it the successor. */
export const draftWindDown = Effect.fnUntraced(
  function*(files: WithConfig, registry: Registry, to: Address): L1Step<Decision> {
    const { proofSystems, vault } = files.deployment
    yield* readPayee(files, to)
    const team = yield* withTeamAccount(files)
    const args = [vault, to, Object.keys(proofSystems).length] as const
    const data = encodeDeployData({ abi: windDownAbi, bytecode: yield* windDownCode, args })
    const { contract, fromBlock } = yield* create(team, registry, "WindDown", data)
    const made = [{ name: "WindDown", address: contract, data }]
    yield* writeExplorerFiles(beside(files.config, "explorer"), registry.chainId, made, Effect.all([windDownSource]))
    return draftNaming(registry, contract, fromBlock)
  }
)

/** Finds the first live checkpoint that is neither before a block nor before the last settled block. */
const checkpointFrom = Effect.fnUntraced(
  function*(team: Sender, block: number, { one }: Unit): Effect.fn.Return<Checkpoint, DecisionRefused> {
    const { behind, beyond, tip } = yield* Effect.provide(
      RollupView.use(({ present }) => present),
      layerView(team, team.account)
    )
    const least = Math.max(block, tip.number)
    const found = [behind, ...beyond.map(({ checkpoint }) => checkpoint)].find(({ number }) => number >= least)
    return found ??
      (yield* refuse(`L1 has no checkpoint at or after ${one} ${least}. Wait for one, or lower --resume-at`))
  }
)

/** Refuses a new program that could not prove the unsettled batches with a surcharge. */
const checkSurcharges = Effect.fnUntraced(
  function*(deployment: Deployment, rollup: Deployable, changes: TermChanges): L1Step<void> {
    const installed = Object.values(deployment.proofSystems).map(({ verifyingKeys }) => verifyingKeys)
    if (
      rollup.file.source === undefined ||
      rollup.options.verifiers.every(({ verifyingKeys }) => installed.includes(verifyingKeys))
    ) return
    const tip = yield* readL1("reading the last settled batch", async (client) => {
      return readOne(client, "latest", stateUpdateGetters(await activeStateUpdate(client, deployment)).tip)
    })
    const [problem] = yield* scheduleWarnings(rollup, changes, tip.number + 1)
    if (problem !== undefined) return yield* refuse(problem)
  }
)

/** Refuses changes of `rollup.json` that the successor cannot bring about, before any gas is spent. */
const checkUpgrade = Effect.fnUntraced(function*(files: WithConfig, stated: Deployable): L1Step<Deployable> {
  const { deployment } = files
  const join = joinFileOf(stated, deployment)
  yield* refuseOtherLedger(files.config, files.join, join)
  // This reads the first contract, because the active one may be hostile. So the present lead comes from `join.json`.
  const checked = yield* checkMarket(stated, deployment, deployment.stateUpdate)
  const rollup = withRules(checked, Struct.pick(rulesOf(stated.file.parameters), ["leadTime"]))
  yield* checkReach(rollup)
  yield* refuseUnsafeEdit(rollup, deployment)
  const requirements = requirementsOf(yield* l1Reader, deployment, { parameters: rollup.file.parameters })
  const differences = yield* requirements.find(({ name }) => name === "parameters")!.problem
  const fixed = differences === undefined ? [] : fixedAmong(differences)
  if (fixed.length > 0)
    return yield* refuse(`on L1, ${fixed.join("; ")}. No upgrade can change that, so undo it in ${files.config}`)
  const changes = yield* Effect.orElseSucceed(readTermsIfAny(termsBeside(files.config), deployment), () => [])
  yield* checkSurcharges(deployment, rollup, changes)
  const terms = termsAt(firstRulesOf(join), changes, Infinity)
  const unsafe = upgradeWarnings(rollup.file.parameters, terms)
  const raisesBonus = rollup.file.parameters.bonusCap > deployment.rollup.parameters.bonusCap
  if (unsafe[0] !== undefined && raisesBonus && hasRealMoney(deployment.chainId)) return yield* refuse(unsafe[0])
  const successor = yield* withSuccessorLead(rollup, terms)
  const { file, speed: { encodeTime } } = successor
  const ofHeldRuns = Array.from(heldRunRisks(file, encodeTime), ({ cure, problem }) => `${problem}. ${cure}`)
  // An urgent fix of a program must not wait for a measurement, so that draws only a warning.
  const unmeasured = yield* findUnmeasured(file, successor.at)
  const warnings = [...leadWarnings(file, encodeTime), ...ofHeldRuns, ...unsafe, ...unmeasured]
  for (const warning of warnings) yield* Effect.logWarning(warning)
  return successor
})

/**
 * Fails if `governor` in the file differs from L1's. A team that edits it must not believe that the upgrade changes it.
 */
const checkGovernor = ({ governor }: Registry, { file, path }: Deployable): Effect.Effect<void, DecisionRefused> => {
  if ((file.governor ?? zeroAddress) === governor) return Effect.void
  const cure = governor === zeroAddress
    ? `The rollup was deployed without one, so remove \`governor\` from ${path}`
    : `Set \`governor\` in ${path} to ${governor}. \`lignum propose governor\` hands the role on`
  return Effect.fail(refuse(`no upgrade changes the governor. ${cure}`))
}

/**
 * Fails if a verifier on L1 reports other verifying keys than its manifest states.
 * The review shows only the verifiers' keys, so the provers would be the first to notice.
 */
const refuseOtherKeys = Effect.fnUntraced(function*({ proofSystems }: Deployment): L1Step<void> {
  for (const [system, { verifier, verifyingKeys }] of Object.entries(proofSystems)) {
    const keys = yield* readL1("reading the new verifier's keys", (client) => keysIn({ client }, verifier))
    if (keys === verifyingKeys) continue
    return yield* refuse(
      `the manifest of ${system} states the verifying keys ${verifyingKeys}, but its verifier reports ${
        keys ?? "none"
      }. ` +
        "Provers could not settle with that proving-key folder. Correct the manifest or the verifier, and propose the upgrade again"
    )
  }
})

/** Deploys verifiers and a `StateUpdate` contract as `rollup.json` describes them now, and writes `join.next.json`. */
export const draftUpgrade = Effect.fnUntraced(
  function*(files: WithConfig, registry: Registry, resumeAt?: number): L1Step<Decision> {
    const team = yield* withTeamAccount(files)
    const stated = yield* readDeployable(files.config, {}, payerOf(team))
    yield* checkGovernor(registry, stated)
    const deployment = yield* readDeployment(stated.at("addresses.json"))
    const vintage = yield* readL1("reading the vault's revision", (client) => readVintage(client, deployment.vault))
    const rollup = yield* withSuccessorRefunds(yield* checkUpgrade(files, stated), vintage)
    const unit = unitOf(rollup.file.source !== undefined)
    const start = resumeAt === undefined ? {} : { resumeAt: yield* checkpointFrom(team, resumeAt, unit) }
    const header = start.resumeAt && (yield* findHeader(files.deployment, start.resumeAt))
    const options = { ...rollup.options, deployment, ...start }
    // A rehearsal takes a creation whose nonce is used for done, and `post` uses nonces meanwhile.
    const creations = (yield* planSuccessor(options)).map((each) => ({ ...each, nonce: Number.POSITIVE_INFINITY }))
    const { wei } = yield* rehearse(options, creations, 0n)
    yield* Effect.logInfo(
      `${creations.length} contracts cost some ${roughEther(wei)}, unless an earlier attempt has deployed them`
    )
    const created: Array<Created> = []
    const made: Array<CreatedContract> = []
    // A thief of the validators' keys can switch off the verifiers of a named successor, which spoils it for good.
    const hasAllVerifiers: Reuse["isIntact"] = async (client, successor) => {
      return (await verifiersIn(client, successor)).length === options.verifiers.length
    }
    const contract = yield* createSuccessor(
      options,
      (name, data) =>
        Effect.map(create(team, registry, name, data, name === "StateUpdate" ? hasAllVerifiers : undefined), (each) => {
          created.push(each)
          made.push({ name, address: each.contract, data })
          return each.contract
        })
    )
    yield* writeExplorerFiles(rollup.at("explorer"), registry.chainId, made, sourcesOf(options))
    const upgraded = yield* withVerifiersOf(rollup, deployment, contract)
    yield* refuseOtherKeys(upgraded)
    const next = upgradedJoin(files, rollup, upgraded)
    if (yield* (yield* FileSystem.FileSystem).exists(nextJoinOf(files))) yield* keepCopy(nextJoinOf(files), "successor")
    yield* writeJoinFile(nextJoinOf(files), next)
    yield* Effect.logInfo(
      `${nextJoinOf(files)} describes the successor. Provers will need only the keys in ${next.proving.keys.join(", ")}`
    )
    const linkEnd = yield* readLinkEndWarning(files.join, next)
    if (linkEnd !== undefined) yield* Effect.logWarning(`when the successor is installed, ${linkEnd}`)
    return { kind: "successor", contract, namings: registry.namings, created, ...header && { header } }
  }
)
