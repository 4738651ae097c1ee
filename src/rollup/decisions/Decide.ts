/**
 * Executes a governance decision as far as L1 allows now. Each run continues where the last one, on any machine,
 * stopped.
 */
import { Effect, Result } from "effect"
import { withL1Client } from "../../chains/l1/L1Client.ts"
import { RollupView } from "../../chains/l1/RollupView.ts"
import { layerView } from "../../chains/l1/view/ViewLayer.ts"
import { zeroAddress } from "../../domain/Hash.ts"
import { quorumOf, type ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { readConfigurationFile } from "../../platform/config/ConfigurationFile.ts"
import { readRollupFile } from "../config/readRollupFile.ts"
import { revertCall } from "../posting/DueCalls.ts"
import { nounOf, readUnsettled } from "./EarlyRevert.ts"
import { executorOf } from "./GovernorReview.ts"
import {
  type AnyProposal,
  Approval,
  type DecisionOf,
  DecisionRefused,
  type EarlyRevert,
  keysOf,
  refuse,
  timeOf
} from "./Proposal.ts"
import { type L1Step, recordHandOver, type RollupFiles } from "./RollupFiles.ts"
import { isSafeFile, readSafeFile } from "./SafeFile.ts"
import { sendDecision, type Sender, sendUnlessDone } from "./DecisionTransactions.ts"
import { readRegistry, readProgress, type Registry } from "./DecisionProgress.ts"
import {
  completeSuccession,
  type Confirm,
  remind,
  resumeSuccession,
  warnOfSuccessor,
  withoutConsent
} from "./Install.ts"
import { confirmDuringTimelock, noteTimelock } from "./Timelocks.ts"
import { type Ballot, type Ballots, certificateOf, tally } from "./Tally.ts"
import { countOf } from "../../domain/CountText.ts"

/**
 * Reads approval files, and returns those of the proposal that has a quorum or is decided. Fails if there is no such
 * proposal, or if two have a quorum. Logs each file that does not count.
 */
const countApprovals = Effect.fnUntraced(
  function*(registry: Registry, files: ReadonlyArray<string>): L1Step<Ballots> {
    const ballots: Array<Ballot> = []
    for (const file of files) {
      const read = yield* Effect.result(readConfigurationFile(Approval, file))
      if (Result.isSuccess(read)) {
        ballots.push({ ...read.success, file, decisionState: yield* readProgress(registry, read.success.proposal) })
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

/**
 * Sends the revert of an announced early revert once it is due. `post` does so too, so this is for a team whose `post`
 * is down.
 */
const completeRevert = Effect.fnUntraced(
  function*(rollup: RollupFiles & Sender, { generation, tip }: EarlyRevert): L1Step<void> {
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
      return Effect.map(
        Effect.flatMap(readRegistry(rollup, block), readUnsettled),
        (now) => now.generation > generation
      )
    }
    if (unsettled.generation === generation) {
      const seen = yield* Effect.provide(RollupView.use(({ present }) => present), layerView(rollup, rollup.account))
      const call = revertCall(registry.inOffice, seen)
      if (call === undefined && !(yield* isDone(BigInt(seen.block.number))))
        return yield* refuse(`a prover has settled ${checkpoints}`)
      if (call !== undefined) yield* sendUnlessDone(rollup, { step: `reverting ${checkpoints}`, call, isDone })
    }
    yield* Effect.logInfo(`L1 has reverted ${checkpoints}. The validators replace them once L1 has finalized that`)
  }
)

/** Logs a completed switch-off, and warns if the pending successor would undo it. */
const completeSwitchOff = Effect.fnUntraced(
  function*(rollup: RollupFiles, { stateUpdate, system }: DecisionOf<"switch-off">): L1Step<void> {
    const registry = yield* readRegistry(rollup)
    const { delay, dueAt, named, now } = registry
    const name = Object.entries(rollup.deployment.proofSystems).find(([, { id }]) => id === system)?.[0]
    const which = stateUpdate === named ? `${system} of the named successor` : name ?? system
    yield* Effect.logInfo(`the verifier of proof system ${which} is switched off`)
    if (named !== zeroAddress && now <= dueAt + delay) yield* warnOfSuccessor(rollup, registry)
  }
)

/** A proposal that L1 has accepted, with the validators that approved it. */
interface Decided {
  readonly proposal: AnyProposal
  /** None if the governor has decided. */
  readonly approvers: ReadonlyArray<ValidatorKey>
}

/** Sends the validators' approvals to L1 as a certificate, unless L1 has the decision already. */
const sendApprovals = Effect.fnUntraced(function*(sender: Sender, files: ReadonlyArray<string>): L1Step<Decided> {
  const registry = yield* readRegistry(sender)
  const ballots = yield* countApprovals(registry, files)
  const [{ proposal, decisionState }] = ballots
  if (decisionState.is === "open") yield* sendDecision(sender, proposal, certificateOf(ballots, registry.validators))
  yield* Effect.logInfo(decisionState.is === "open" ? "L1 has accepted the decision" : "L1 has this decision already")
  return { proposal, approvers: ballots.map(({ validator }) => validator) }
})

/** Checks that L1 shows the decision in a governor's file. A governor sends its decisions itself. */
const findExecuted = Effect.fnUntraced(function*(rollup: RollupFiles, file: string): L1Step<Decided> {
  const proposal = yield* readSafeFile(file)
  const registry = yield* readRegistry(rollup)
  const decisionState = yield* readProgress(registry, proposal, "governor")
  if (decisionState.is === "void") return yield* refuse(decisionState.reason)
  if (decisionState.is === "decided") return { proposal, approvers: [] }
  const executor = executorOf(registry, proposal)
  return yield* refuse(`L1 does not show this decision. Run this again once ${executor} has executed ${file}`)
})

/**
 * Writes the new validators into `join.json` after a hand-over.
 * A quorum of approvals vouches for the new URLs. A governor signs none, so they come from the team's own file.
 */
const completeHandOver = Effect.fnUntraced(function*(
  rollup: RollupFiles,
  { validators }: DecisionOf<"hand-over">,
  approvers: Decided["approvers"]
): L1Step<void> {
  yield* Effect.logInfo(`the new set of ${countOf(validators.length, "validator")} is active`)
  if (approvers.length === 0 && rollup.config !== undefined) {
    const { validators: configured } = yield* readRollupFile(rollup.config)
    if (keysOf(configured).join() === keysOf(validators).join())
      return yield* recordHandOver(rollup, configured, () => true)
  }
  yield* recordHandOver(rollup, validators, (listed) => {
    return listed.filter((key) => approvers.includes(key)).length >= quorumOf(listed.length)
  })
})

/** Logs who the governor is, or which account can now accept the role. Sends nothing. */
const completeRoleChange = Effect.fnUntraced(function*(rollup: RollupFiles): L1Step<void> {
  const { governor, pendingGovernor } = yield* readRegistry(rollup)
  yield* Effect.logInfo(
    pendingGovernor === zeroAddress
      ? `the governor is ${governor}, and no offer is open. \`governor\` in rollup.json must have that address`
      : `${pendingGovernor} can now take the role: \`lignum propose governor --accept\` writes its file`
  )
})

/**
 * Sends a decision to L1, and completes each of its steps that is due.
 *
 * @param files the validators' approvals, or the one file that the governor has executed
 */
export const decide = Effect.fn("decide")(
  function*(
    rollup: RollupFiles & Sender,
    files: ReadonlyArray<string>,
    goOn: Confirm = withoutConsent
  ): L1Step<void> {
    const isGovernors = files.length === 1 && (yield* isSafeFile(files[0]!))
    const { approvers, proposal } = yield* Effect.tapError(
      isGovernors ? findExecuted(rollup, files[0]!) : sendApprovals(rollup, files),
      (error) =>
        error instanceof DecisionRefused ? Effect.ignore(Effect.flatMap(readRegistry(rollup), remind)) : Effect.void
    )
    const { decision } = proposal
    if (decision.kind === "successor") {
      yield* noteTimelock(rollup, decision.contract, files)
      return yield* completeSuccession(rollup, decision.contract, goOn)
    }
    const registry = yield* readRegistry(rollup)
    // An installation would cancel the revert.
    const isReverting = decision.kind === "revert" &&
      (yield* readUnsettled(registry)).generation === decision.generation
    if (decision.kind === "hand-over") yield* completeHandOver(rollup, decision, approvers)
    else if (decision.kind === "switch-off") yield* completeSwitchOff(rollup, decision)
    else if (decision.kind === "revert") yield* completeRevert(rollup, decision)
    else yield* completeRoleChange(rollup)
    const timelock = yield* confirmDuringTimelock(rollup, registry, files, proposal)
    yield* timelock === undefined || isReverting ? remind(registry) : resumeSuccession(rollup, registry, timelock, goOn)
  },
  (deciding, rollup) => withL1Client(deciding, rollup)
)
