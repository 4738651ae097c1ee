/**
 * Takes a prover from its consent to a locked bond, and notices if a reorg drops the bond.
 * `domain/launch/Bonding.ts` decides each step.
 */
import { Effect, type FileSystem, Struct } from "effect"
import type { Prompt } from "effect/cli"
import { existsSync } from "node:fs"
import { resolve } from "node:path"
import type { LocalAccount } from "viem"
import { budgetInMemory } from "../../chains/l1/account/GasBudget.ts"
import { type PaidContracts, payEarningsTo, registerProver } from "../../chains/l1/account/Registration.ts"
import { withL1Client } from "../../chains/l1/L1Client.ts"
import { urlsOf } from "../../chains/l1/Providers.ts"
import { exactEther, gwei } from "../../domain/Ether.ts"
import { type Address, toAddress } from "../../domain/Hash.ts"
import { type BondStep, type Newcomer, nextBondStep } from "../../domain/launch/Bonding.ts"
import type { WaitLog } from "../../platform/telemetry/WaitLog.ts"
import type { NodeConfig } from "../../prover/node/NodeConfig.ts"
import { storeFile } from "../../prover/node/NodeFiles.ts"
import { type AddressConsent, confirmEarnings } from "../support/dangers.ts"
import { type RegistrationStatus, readRegistrationStatus } from "../support/registration.ts"
import type { BondRecord } from "./BondFile.ts"
import { announce, pollInterval } from "./keepTrying.ts"
import { checkNode, type PlannedNode } from "./preflight.ts"
import { awaitLoss } from "./reorgs.ts"
import type { StoredFile } from "./StoredFile.ts"

type Step<A> = Effect.fn.Return<A, Error, Prompt.Environment>

export interface Prover extends PlannedNode {
  readonly bondFile: StoredFile<BondRecord>
}

/** Returns the folder's bond record. Undefined unless it belongs to this account and this rollup. */
export const recordOf = ({ address, bondFile: { value }, rollup }: Prover): BondRecord | undefined =>
  value?.account === address && value.provers === rollup.provers ? value : undefined

/** Updates the prover's bond record. A new record has the rollup's bond as its maximum. */
export const updateRecord = (
  prover: Prover,
  changes: Partial<BondRecord>
): Effect.Effect<void, Error, FileSystem.FileSystem> => {
  const { address: account, rollup: { provers, rollup } } = prover
  return prover.bondFile.set({ account, provers, maxBond: rollup.parameters.bond, ...recordOf(prover), ...changes })
}

/** Whether the node has run before, which its database file shows. */
export const hasRun = ({ data }: NodeConfig): boolean => existsSync(resolve(data, storeFile))

/** Reads the prover's registration status on L1, and records a registration or a departure if the disk is writable. */
export const readEnlistment = Effect.fnUntraced(function*(
  prover: Prover
): Effect.fn.Return<RegistrationStatus, Error, FileSystem.FileSystem> {
  const { address, node, rollup } = prover
  const contracts = { url: urlsOf(node.l1.url).join(), deployment: rollup, account: { address } }
  const enlistment = yield* readRegistrationStatus(
    contracts,
    rollup,
    recordOf(prover) ?? { hasRunUnrecorded: hasRun(node) }
  )
  if (enlistment._tag === "Left") yield* Effect.ignore(updateRecord(prover, { hasLeft: true }))
  if (enlistment._tag === "Registered") {
    const { bond: maxBond } = rollup.rollup.parameters
    yield* Effect.ignore(updateRecord(prover, { anchor: enlistment.anchor, hasLeft: false, maxBond }))
  }
  return enlistment
})

/**
 * Reads the registration status. Returns undefined if L1 cannot be read and the node has run before, because such a
 * node starts and waits for L1 itself. It still fails if the bond record has a consent, but no registration or
 * departure.
 */
export const readEnlistmentOrSkip = (
  prover: Prover
): Effect.Effect<RegistrationStatus | undefined, Error, FileSystem.FileSystem> => {
  const record = recordOf(prover)
  const owesBond = record !== undefined && record.anchor === undefined && record.hasLeft !== true
  return Effect.catchIf(readEnlistment(prover), () => hasRun(prover.node) && !owesBond, () => Effect.undefined)
}

/** Whether the node has the key of the account that holds its bond. */
export const holdsBondKey = ({ address }: Prover, account: LocalAccount): boolean =>
  toAddress(account.address) === address

/**
 * Returns the contracts with the node's fee limits. The node does not run meanwhile, so an earlier run's late
 * transaction may be replaced.
 */
export const contractsFor = ({ node: { l1, settling }, rollup }: Prover, account: LocalAccount): PaidContracts => ({
  ...Struct.pick(settling, ["maxFeePerGas", "maxPriorityFeePerGas", "minPriorityFeePerGas", "replaceAfter"]),
  url: urlsOf(l1.url).join(),
  deployment: rollup,
  account,
  budget: budgetInMemory(settling.dailyBudget),
  confirmations: l1.confirmations
})

export interface BondOptions extends AddressConsent {
  readonly account: LocalAccount
  readonly waits: WaitLog
  /** Returns the record of the consent, after it has asked for one if necessary. */
  readonly obtainConsent: (newcomer: Newcomer) => Effect.Effect<BondRecord, Error, Prompt.Environment>
  /** Pays into the prover's account. Returns whether it has. */
  readonly fund?: (newcomer: Newcomer) => Effect.Effect<boolean, Error, Prompt.Environment>
}

/** Logs why the bond cannot be locked yet: it exceeds the agreed amount, gas is too expensive, or ether is missing. */
const announceWait = (
  step: Exclude<BondStep, { readonly _tag: "Register" }>,
  { address }: Prover,
  { balance, bond }: Newcomer,
  waits: WaitLog
): Effect.Effect<void> => {
  switch (step._tag) {
    case "AboveBound":
      return waits.warn(
        `the bond is above the agreed amount. To accept it, start again with --max-bond "${exactEther(bond)}"`
      )
    case "AboveFeeLimit":
      return announce(
        waits,
        `Waiting for cheaper gas, to lock the bond: L1 asks for ${gwei(step.price, 3)}, and settling.maxFeePerGas in ` +
          `prover.json allows ${gwei(step.cap, 3)}.`
      )
    case "WaitForEther":
      return announce(
        waits,
        `For the bond and gas, send ${exactEther(step.amount)} to ${address}. Waiting for it.`,
        `balance ${balance}`
      )
  }
}

/**
 * Returns the address in `l1.earnings`, once the operator has confirmed it. Undefined if there is none, or if it is the
 * prover's own account.
 */
const confirmPayee = Effect.fnUntraced(function*(prover: Prover, options: BondOptions): Step<Address | undefined> {
  const { earnings } = prover.node.l1
  if (earnings === undefined || earnings === prover.address) return undefined
  if (recordOf(prover)?.payee === earnings) return earnings
  const contracts = contractsFor(prover, options.account)
  yield* withL1Client(confirmEarnings(contracts, earnings, options), contracts)
  return yield* Effect.as(updateRecord(prover, { payee: earnings }), earnings)
})

const proverLeftWarning =
  "this prover has left, so it has no bond, leads no runs and gets no turns. `lignum register` bonds it again"

/**
 * Registers the prover if needed, and returns once the node may start: the prover is registered, or has left, or its
 * bond's key is on another machine. Returns whether this call registered it.
 */
export const ensureBond = Effect.fnUntraced(function*(prover: Prover, options: BondOptions): Step<boolean> {
  const { account, fund, obtainConsent, waits } = options
  if (!holdsBondKey(prover, account)) return false
  let enlistment = yield* readEnlistmentOrSkip(prover)
  const wasNew = enlistment?._tag === "New"
  if (wasNew) yield* checkNode(prover)
  for (; enlistment?._tag === "New"; enlistment = yield* readEnlistment(prover)) {
    const { enough, maxBond } = yield* obtainConsent(enlistment)
    yield* prover.bondFile.flush
    const payee = yield* confirmPayee(prover, options)
    if (fund !== undefined && (yield* fund(enlistment))) continue
    const step = nextBondStep(enlistment, { enough, maxBond, maxFeePerGas: prover.node.settling.maxFeePerGas })
    if (step._tag !== "Register") {
      yield* Effect.andThen(announceWait(step, prover, enlistment, waits), Effect.sleep(pollInterval))
      continue
    }
    // A port may have been taken during the wait.
    yield* checkNode(prover)
    const contracts = contractsFor(prover, account)
    if (payee !== undefined) yield* payEarningsTo(contracts, payee)
    yield* withL1Client(registerProver(contracts, maxBond), contracts)
  }
  if (enlistment?._tag === "Left") yield* Effect.logWarning(proverLeftWarning)
  return wasNew && enlistment?._tag === "Registered"
}, (work, { node, rollup }) => withL1Client(work, { url: node.l1.url, deployment: rollup }))

/**
 * Completes if L1 no longer has the registration although the prover has not left, as after a reorg. The node must then
 * stop and register again.
 */
export const awaitLostBond = (
  prover: Prover,
  account: LocalAccount
): Effect.Effect<void, never, FileSystem.FileSystem> => {
  if (!holdsBondKey(prover, account)) return Effect.never
  const isLost = Effect.map(readEnlistment(prover), ({ _tag }) => _tag === "New")
  return Effect.andThen(awaitLoss(isLost), Effect.logWarning("L1 lacks the prover's registration, as after a reorg"))
}
