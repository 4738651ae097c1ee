/**
 * Installs a pending successor once its timelock has ended, and rewrites the team's files (ST-10).
 */
import { Effect } from "effect"
import { woundDownMessage } from "../../chains/l1/contracts/DeploymentCheck.ts"
import type { Objections } from "../../chains/l1/contracts/Objections.ts"
import { isWindDown } from "../../chains/l1/contracts/Successors.ts"
import { layerHttp } from "../../chains/ledger/RemoteLedger.ts"
import { explainRevivals, lacksVerifier, revivalCure, switchOnFlags } from "../../domain/contracts/Revival.ts"
import { readL1, withL1Client } from "../../chains/l1/L1Client.ts"
import { explainNaming, installCommand } from "../../domain/contracts/Installation.ts"
import { type Address, zeroAddress } from "../../domain/Hash.ts"
import { readRegistry, type Registry } from "./DecisionProgress.ts"
import { refuse, timeOf } from "./Proposal.ts"
import { type L1Step, recordUpgrade, type RollupFiles } from "./RollupFiles.ts"
import { installSuccessor, type Sender } from "./DecisionTransactions.ts"
import { endTimelock, type Timelock } from "./Timelocks.ts"
import { objectionsTo } from "./SwitchOff.ts"
import { unsettledBlocks } from "./UnsettledBlocks.ts"
import { payOut } from "./WindDown.ts"

/** Asks the user to confirm a step with a successor, after a warning. It fails without consent. */
export type Confirm = (question: string, successor: Address) => Effect.Effect<void, Error>

export const notInstalled = "the successor is not installed"

/** The `Confirm` for unattended runs, which refuses every question. */
export const withoutConsent: Confirm = (question) =>
  Effect.fail(refuse(`${notInstalled}: no one answered "${question}"`))

/** Logs a warning for each objection to installing the pending successor, and returns the objections. */
export const warnOfSuccessor = Effect.fnUntraced(
  function*(rollup: RollupFiles, registry: Registry): L1Step<Objections> {
    const objections = yield* objectionsTo(rollup, registry, registry.named)
    const { isDisabled, revivals } = objections
    const subject = `the named successor ${registry.named}, which is due at ${timeOf(registry.dueAt)},`
    if (revivals.length > 0)
      yield* Effect.logWarning(`${subject} ${explainRevivals(revivals)}. ${revivalCure(revivals)}`)
    if (isDisabled)
      yield* Effect.logWarning(`${subject} ${lacksVerifier}. Withdraw it with \`lignum propose upgrade --withdraw\``)
    return objections
  }
)

/** Logs when and how a successor whose timelock is running can be installed. Logs nothing if its verifiers are off. */
const announce = Effect.fnUntraced(
  function*({ delay, dueAt, named }: Registry, ends: boolean, { isDisabled, revivals }: Objections): L1Step<void> {
    if (isDisabled) return
    const from = timeOf(dueAt)
    const until = timeOf(dueAt + delay)
    yield* Effect.logInfo(
      `the successor ${named} is named. To install it, run this command again between ${from} and ${until}`
    )
    yield* Effect.logInfo(`${installCommand(named)} does the same, and needs no file of this decision`)
    if (ends) return yield* Effect.logInfo(`tell the provers and the users that no block may settle after ${from}`)
    const consent = revivals.length === 0 ? "" : `. If its keys are sound, add ${switchOnFlags(revivals, named)}`
    yield* Effect.logInfo(`to have it installed unattended, restart \`lignum post\` with --install ${named}${consent}`)
    yield* Effect.logInfo(
      `if the keys change, tell the provers to fetch the new keys before ${from}, by running \`lignum join\` with the ` +
        "link that `propose upgrade` has printed. A node that has the new proving-key folder changes over by itself"
    )
  }
)

/** Asks for consent if a wind-down would strand unsettled blocks. */
const expectSettled = Effect.fnUntraced(function*(
  { deployment }: RollupFiles,
  { inOffice, named }: Registry,
  goOn: Confirm
): L1Step<void> {
  const warning = yield* Effect.provide(unsettledBlocks(deployment, inOffice), layerHttp)
  if (warning === undefined) return
  yield* Effect.logWarning(warning)
  yield* goOn("Wind the rollup down in spite of that?", named)
})

/**
 * Installs a successor if it is due, and then pays out a wind-down, or rewrites the team's files if `rollup.json` is
 * given.
 */
export const completeSuccession = Effect.fnUntraced(
  function*(rollup: RollupFiles & Sender, contract: Address, goOn: Confirm): L1Step<void> {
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
      if (objections.isDisabled) return yield* refuse(`${notInstalled}, because it ${lacksVerifier}. Withdraw it`)
      if (ends) yield* expectSettled(rollup, registry, goOn)
      if (objections.revivals.length > 0) yield* goOn("Switch that verifier on again?", contract)
    }
    yield* installSuccessor(rollup, contract)
    yield* Effect.logInfo(`the successor ${contract} is active`)
    // The files of an earlier upgrade may have been taken for those of the next one.
    if (named !== contract) yield* remind(registry)
    if (ends) return yield* Effect.andThen(Effect.logInfo(woundDownMessage), payOut(rollup, contract))
    if (rollup.config !== undefined) {
      yield* recordUpgrade({ ...rollup, config: rollup.config })
      return yield* endTimelock(rollup, contract)
    }
    yield* Effect.logInfo(
      "the team must now rewrite its join.json, with this command and --config, or with `lignum deploy`. " +
        "Provers that have the link then follow by themselves, and the others need that file"
    )
  }
)

/** Logs that a successor is pending, in a run that concerns another decision. */
export const remind = (registry: Registry): Effect.Effect<void> => {
  if (registry.named === zeroAddress) return Effect.void
  const { cure, problem } = explainNaming(registry)
  return (registry.now < registry.dueAt ? Effect.logInfo : Effect.logWarning)(`${problem}. ${cure}`)
}

/** Continues with a successor whose files another decision has replaced. It never undoes a later switch-off. */
export const resumeSuccession = Effect.fnUntraced(
  function*(
    rollup: RollupFiles & Sender,
    registry: Registry,
    { revives, successor }: Timelock,
    goOn: Confirm
  ): L1Step<void> {
    const { delay, dueAt, named, now } = registry
    if (successor === named) {
      if (now < dueAt || now >= dueAt + delay) return yield* remind(registry)
      const { isDisabled, revivals } = yield* objectionsTo(rollup, registry, named)
      if (isDisabled || revivals.some(({ system }) => !revives.includes(system))) return yield* remind(registry)
      yield* Effect.logInfo(`that decision has replaced the files of the successor ${named}, which is due now`)
    }
    yield* completeSuccession(rollup, successor, goOn)
  }
)

/** Installs the pending successor by its address. It needs no file of the decision, because L1 has all that counts. */
export const installNamed = Effect.fn("install")(
  function*(rollup: RollupFiles & Sender, successor: Address, goOn: Confirm): L1Step<void> {
    const { inOffice, named } = yield* readRegistry(rollup)
    const isNone = successor === zeroAddress || successor === rollup.deployment.stateUpdate
    if (isNone || (successor !== named && successor !== inOffice)) {
      const instead = named === zeroAddress ? "no successor" : `the successor ${named}`
      return yield* refuse(`${successor} cannot be installed, because L1 names ${instead}. Check the address`)
    }
    yield* completeSuccession(rollup, successor, goOn)
  },
  (installing, rollup) => withL1Client(installing, rollup)
)
