/**
 * Carries a decision as far as L1 allows now. Each run continues where the last one, on any machine, has stopped.
 */
import { Effect, Result } from "effect"
import { woundDown } from "../../chains/l1/contracts/DeploymentCheck.ts"
import type { Objections } from "../../chains/l1/contracts/Objections.ts"
import { isWindDown } from "../../chains/l1/contracts/Successors.ts"
import { readL1, withL1Client } from "../../chains/l1/L1Client.ts"
import { RollupView } from "../../chains/l1/RollupView.ts"
import { layerView } from "../../chains/l1/view/ViewLayer.ts"
import { layerHttp } from "../../chains/ledger/RemoteLedger.ts"
import { explainRevivals, lacksVerifier, revivalCure, switchOnFlags } from "../../domain/contracts/Revival.ts"
import { type Address, zeroAddress } from "../../domain/Hash.ts"
import { quorumOf, type ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { readConfigurationFile } from "../../platform/config/ConfigurationFile.ts"
import { readRollupFile } from "../config/readRollupFile.ts"
import { revertCall } from "../posting/DueCalls.ts"
import { nounOf, readUnsettled } from "./EarlyRevert.ts"
import { executorOf } from "./GovernorReview.ts"
import { type AnyDecision, Approval, type DecisionOf, type EarlyRevert, keysOf, refuse, timeOf } from "./Proposal.ts"
import { type L1Step, recordHandOver, recordUpgrade, type RollupFiles } from "./RollupFiles.ts"
import { isSafeFile, readSafeFile } from "./SafeFile.ts"
import { installSuccessor, sendDecision, type Sender, sendUnlessDone } from "./Sending.ts"
import { readRegistry, readProgress, type Registry } from "./Progress.ts"
import { objectionsTo } from "./SwitchOff.ts"
import { type Ballot, type Ballots, certificateOf, tally } from "./Tally.ts"
import { unsettledBlocks } from "./UnsettledBlocks.ts"
import { payOut } from "./WindDown.ts"
import { countOf } from "../../domain/CountText.ts"

/** Asks the operator a question after a warning. */
export type GoOn = (question: string) => Effect.Effect<boolean>

const countApprovals = Effect.fnUntraced(
  function*(registry: Registry, files: ReadonlyArray<string>): L1Step<Ballots> {
    const ballots: Array<Ballot> = []
    for (const file of files) {
      const read = yield* Effect.result(readConfigurationFile(Approval, file))
      if (Result.isSuccess(read)) {
        ballots.push({ ...read.success, file, standing: yield* readProgress(registry, read.success.proposal) })
      } else {
        yield* Effect.logWarning(
          `left out ${file}: ${read.failure.reason}. An approval is what \`lignum validator approve\` prints`
        )
      }
    }
    const { leftOut, outcome } = tally(ballots, registry.validators)
    for (const line of leftOut) yield* Effect.logWarning(`left out ${line}`)
    return yield* Effect.mapError(Effect.fromResult(outcome), (reason) => refuse(`nothing was sent: ${reason}`))
  }
)

/** Warns of all that speaks against installing the named successor. */
const warnOfSuccessor = Effect.fnUntraced(function*(rollup: RollupFiles, registry: Registry): L1Step<Objections> {
  const objections = yield* objectionsTo(rollup, registry, registry.named)
  const { isDisabled, revivals } = objections
  const subject = `the named successor ${registry.named}, which is due at ${timeOf(registry.dueAt)},`
  if (revivals.length > 0) yield* Effect.logWarning(`${subject} ${explainRevivals(revivals)}. ${revivalCure(revivals)}`)
  if (isDisabled) yield* Effect.logWarning(`${subject} ${lacksVerifier}. Withdraw it with \`lignum propose upgrade --withdraw\``)
  return objections
})

const announce = Effect.fnUntraced(
  function*({ delay, dueAt, named }: Registry, ends: boolean, { isDisabled, revivals }: Objections): L1Step<void> {
    if (isDisabled) return
    const [from, until] = [timeOf(dueAt), timeOf(dueAt + delay)]
    yield* Effect.logInfo(
      `the successor ${named} is named. To install it, run this command again between ${from} and ${until}`
    )
    if (ends) return yield* Effect.logInfo(`tell the provers and the users that no block may settle after ${from}`)
    const consent = revivals.length === 0 ? "" : `. If its keys are sound, add ${switchOnFlags(revivals, named)}`
    yield* Effect.logInfo(`to have it installed unattended, restart \`lignum post\` with --install ${named}${consent}`)
    yield* Effect.logInfo(
      `if the keys change, tell the provers to fetch the new keys before ${from}. ` +
        "A node that has the new key folder beside the present one in `proving.keys` changes over by itself"
    )
  }
)

const expectSettled = Effect.fnUntraced(function*({ deployment }: RollupFiles, inOffice: Address, goOn: GoOn): L1Step<void> {
  const warning = yield* Effect.provide(unsettledBlocks(deployment, inOffice), layerHttp)
  if (warning === undefined) return
  yield* Effect.logWarning(warning)
  if (yield* goOn("Wind the rollup down in spite of that?")) return
  return yield* refuse("the wind-down is not installed, because you declined. Any other account can still install it")
})

const completeSuccession = Effect.fnUntraced(
  function*(rollup: RollupFiles & Sender, contract: Address, goOn: GoOn): L1Step<void> {
    const registry = yield* readRegistry(rollup)
    const { delay, dueAt, inOffice, named, now } = registry
    if (contract === zeroAddress) return yield* Effect.logInfo(`no successor is named, and ${inOffice} is active`)
    const ends = yield* readL1("reading the successor", (client) => isWindDown(client, contract))
    if (inOffice !== contract) {
      if (named !== contract) return yield* refuse(`L1 no longer names ${contract}. Run this again to see why`)
      if (now >= dueAt + delay)
        return yield* refuse(`the time to install ${contract} ended at ${timeOf(dueAt + delay)}. Propose it again`)
      const objections = yield* warnOfSuccessor(rollup, registry)
      if (now < dueAt) return yield* announce(registry, ends, objections)
      if (ends) yield* expectSettled(rollup, inOffice, goOn)
      const isDoubtful = objections.isDisabled || objections.revivals.length > 0
      if (isDoubtful && !(yield* goOn("Install the successor in spite of that?"))) {
        return yield* refuse("the successor is not installed, because you declined. Any other account can still install it")
      }
    }
    yield* installSuccessor(rollup, contract)
    yield* Effect.logInfo(`the successor ${contract} is active`)
    if (ends) return yield* Effect.andThen(Effect.logInfo(woundDown), payOut(rollup, contract))
    if (rollup.config !== undefined) return yield* recordUpgrade({ ...rollup, config: rollup.config })
    yield* Effect.logInfo(
      "provers need the new join.json now. The team writes it with this command and --config, or with `lignum deploy`"
    )
  }
)

/** `post` carries the revert out, too. This is for a team whose `post` is down or of an earlier version. */
const completeRevert = Effect.fnUntraced(function*(rollup: RollupFiles & Sender, { generation, tip }: EarlyRevert): L1Step<void> {
  const registry = yield* readRegistry(rollup)
  const unsettled = yield* readUnsettled(registry)
  const unit = nounOf(rollup.deployment)
  const checkpoints = `the checkpoints after ${unit} ${tip}`
  // An update may have cancelled this revert, and a later one may have dropped other checkpoints.
  if (unsettled.generation > generation && unsettled.tip !== tip) {
    return yield* Effect.logInfo(
      `since this proposal, L1 has made a revert, and has settled up to ${unit} ${unsettled.tip}. Nothing is left to do`
    )
  }
  if (unsettled.generation === generation && registry.now <= unsettled.revertDueAt) {
    return yield* Effect.logInfo(
      `the revert is announced. After ${timeOf(unsettled.revertDueAt)}, \`lignum post\` or this command reverts ` +
        `${checkpoints}, unless an update comes first`
    )
  }
  const isDone = (block: bigint) => {
    return Effect.map(Effect.flatMap(readRegistry(rollup, block), readUnsettled), (now) => now.generation > generation)
  }
  if (unsettled.generation === generation) {
    const seen = yield* Effect.provide(RollupView.use(({ present }) => present), layerView(rollup, rollup.account))
    const call = revertCall(registry.inOffice, seen)
    if (call === undefined && !(yield* isDone(BigInt(seen.block.number)))) return yield* refuse(`a prover has settled ${checkpoints}`)
    if (call !== undefined) yield* sendUnlessDone(rollup, { step: `reverting ${checkpoints}`, call, isDone })
  }
  yield* Effect.logInfo(`L1 has reverted ${checkpoints}. The validators replace them once L1 has finalized that`)
})

const completeSwitchOff = Effect.fnUntraced(function*(rollup: RollupFiles, { stateUpdate, system }: DecisionOf<"switch-off">): L1Step<void> {
  const registry = yield* readRegistry(rollup)
  const { delay, dueAt, named, now } = registry
  const name = Object.entries(rollup.deployment.proofSystems).find(([, { id }]) => id === system)?.[0]
  const which = stateUpdate === named ? `${system} of the named successor` : name ?? system
  yield* Effect.logInfo(`the verifier of proof system ${which} is switched off`)
  if (named !== zeroAddress && now <= dueAt + delay) yield* warnOfSuccessor(rollup, registry)
})

interface Decided {
  readonly decision: AnyDecision
  /** None if the governor has decided. */
  readonly approvers: ReadonlyArray<ValidatorKey>
}

const sendApprovals = Effect.fnUntraced(function*(sender: Sender, files: ReadonlyArray<string>): L1Step<Decided> {
  const registry = yield* readRegistry(sender)
  const ballots = yield* countApprovals(registry, files)
  const [{ proposal, standing }] = ballots
  if (standing.is === "open") yield* sendDecision(sender, proposal, certificateOf(ballots, registry.validators))
  yield* Effect.logInfo(standing.is === "open" ? "L1 has accepted the decision" : "L1 has this decision already")
  return { decision: proposal.decision, approvers: ballots.map(({ validator }) => validator) }
})

/** A governor sends its decisions itself. */
const findExecuted = Effect.fnUntraced(function*(rollup: RollupFiles, file: string): L1Step<Decided> {
  const proposal = yield* readSafeFile(file)
  const registry = yield* readRegistry(rollup)
  const standing = yield* readProgress(registry, proposal, "governor")
  if (standing.is === "void") return yield* refuse(standing.reason)
  if (standing.is === "decided") return { decision: proposal.decision, approvers: [] }
  const executor = executorOf(registry, proposal)
  return yield* refuse(`L1 does not show this decision. Run this again once ${executor} has executed ${file}`)
})

/** A quorum of approvals vouches for the new URLs. A governor signs none, so they come from the team's own file. */
const completeHandOver = Effect.fnUntraced(function*(
  rollup: RollupFiles,
  { validators }: DecisionOf<"hand-over">,
  approvers: Decided["approvers"]
): L1Step<void> {
  yield* Effect.logInfo(`the new set of ${countOf(validators.length, "validator")} is active`)
  if (approvers.length === 0 && rollup.config !== undefined) {
    const { validators: configured } = yield* readRollupFile(rollup.config)
    if (keysOf(configured).join() === keysOf(validators).join()) return yield* recordHandOver(rollup, configured, () => true)
  }
  yield* recordHandOver(rollup, validators, (listed) => {
    return listed.filter((key) => approvers.includes(key)).length >= quorumOf(listed.length)
  })
})

/** @param files the validators' approvals, or the one file that the governor has executed */
export const decide = Effect.fn("decide")(
  function*(
    rollup: RollupFiles & Sender,
    files: ReadonlyArray<string>,
    goOn: GoOn = () => Effect.succeed(true)
  ): L1Step<void> {
    const isGovernors = files.length === 1 && (yield* isSafeFile(files[0]!))
    const { approvers, decision } = yield* isGovernors ? findExecuted(rollup, files[0]!) : sendApprovals(rollup, files)
    switch (decision.kind) {
      case "hand-over":
        return yield* completeHandOver(rollup, decision, approvers)
      case "name-governor":
      case "accept-governor": {
        const { governor, pendingGovernor } = yield* readRegistry(rollup)
        return yield* Effect.logInfo(
          pendingGovernor === zeroAddress
            ? `the governor is ${governor}, and no offer is open. \`governor\` in rollup.json must have that address`
            : `${pendingGovernor} can now take the role: \`lignum propose governor --accept\` writes its file`
        )
      }
      case "switch-off":
        return yield* completeSwitchOff(rollup, decision)
      case "revert":
        return yield* completeRevert(rollup, decision)
      case "successor":
        return yield* completeSuccession(rollup, decision.contract, goOn)
    }
  },
  (deciding, rollup) => withL1Client(deciding, rollup)
)
