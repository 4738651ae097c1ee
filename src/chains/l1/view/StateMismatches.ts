/**
 * Compares a fold of the contracts' events with what the contracts store, both as of one L1 block.
 *
 * Few values confirm much. A checkpoint's id is the hash of its fields and of its parent's id, so the registry's head
 * confirms all waiting checkpoints. The head's depth shows whether any earlier one is missing or invented.
 *
 * Example: a provider adds a revert to its logs. The fold then has generation 1, and the registry has 0. The finding is
 * "the number of reverts is 0 in the contracts, and 1 by the logs".
 *
 * The comparison covers the chain of checkpoints, the settled tip, reverts and their announcement, the validators and
 * provers, bookings, successors, the provers' multiplier, and the vault's balances and debts. It notices if a provider
 * falsely reports a verifier as disabled, or hides such a report while the program runs.
 */
import type { BlockNumber } from "../../../domain/Amount.ts"
import {
  type Books,
  compareBalances,
  compareEther,
  type Difference,
  explainDifference,
  type VaultBalances
} from "../../../domain/contracts/Audit.ts"
import type { Booking } from "../../../domain/contracts/Bookings.ts"
import { decayedMultiplier } from "../../../domain/fees/FeeSignal.ts"
import { signalOne } from "../../../domain/Block.ts"
import type { Checkpoint } from "../../../domain/Checkpoint.ts"
import type { LinePage } from "../contracts/Getters.ts"
import type { RollupState } from "../RollupState.ts"
import type { ContractState } from "./ContractState.ts"

type Compared = "tip" | "headId" | "generation" | "floor" | "revertDueAt" | "predecessors" | "successor" | "debts"

/** How many of the first bookings are compared. A false one further back is found when it has moved up. */
export const comparedBookings = 8

/** What one request reads from the contracts. The optional values cost more, so they come only on demand. */
export interface Facts extends Pick<ContractState, Compared | "settledFees"> {
  /** The number of checkpoints between genesis and the one that was asked for. */
  readonly depth: number
  readonly epoch: bigint
  readonly proverCount: number
  /** Ids of the deployment's proof systems for which the active contract has a verifier (ST-11). */
  readonly switchedOn: ReadonlyArray<number>
  /** The provers' signal in the block's epoch (FM-3). */
  readonly signal: { readonly epoch: bigint; readonly multiplier: bigint; readonly decay: number }
  readonly vault: Omit<VaultBalances, "balance">
  /** The first bookings (ST-12). */
  readonly line: LinePage
  /** The ether that the vault holds. */
  readonly ether?: bigint | undefined
  readonly validatorKeys?: ReadonlyArray<string> | undefined
  readonly provers?: ContractState["provers"] | undefined
}

/** Which of the optional values to read from the contracts. */
export interface FactsQuestion {
  /** The newest checkpoint by the logs. */
  readonly head: ContractState["headId"] | undefined
  readonly withEther: boolean
  readonly withValidatorKeys: boolean
  /** How many provers to list, if any. */
  readonly provers: number | undefined
}

/** Asks for none of the values that cost more. */
export const onlyStoredValues: FactsQuestion = {
  head: undefined,
  withEther: false,
  withValidatorKeys: false,
  provers: undefined
}

/** The differences between a state computed from the logs and the contracts' stored values. */
export interface Findings {
  /** Differences that show the logs to be wrong, as sentences. */
  readonly contradictions: ReadonlyArray<string>
  /** Differences in the vault's balances. A fault of the vault would cause them, too. */
  readonly balances: ReadonlyArray<Difference>
  /** The checkpoints whose certificates are invalid. A fault of the registry would cause that, too. */
  readonly uncertified: ReadonlyArray<BlockNumber>
}

export const noFindings: Findings = { contradictions: [], balances: [], uncertified: [] }

/** Whether a comparison found no contradiction, no difference in balances and no invalid certificate. */
export const isClean = ({ balances, contradictions, uncertified }: Findings): boolean => {
  return contradictions.length + balances.length + uncertified.length === 0
}

/** The gravest finding, as a sentence. */
export const explain = ({ balances, contradictions, uncertified }: Findings): string =>
  contradictions[0] ?? balances.map(explainDifference)[0] ??
    `the certificate of checkpoint ${uncertified[0]} is invalid`

type Row = readonly [subject: string, stored: unknown, logged: unknown]

/** Whether each checkpoint's parent is the checkpoint before it in the list. */
const isLinked = (chain: ReadonlyArray<Checkpoint>): boolean => {
  return chain.every(({ parent }, i) => i === 0 || parent === chain[i - 1]!.id)
}

/** Whether the numbers are strictly increasing. */
const isRising = (numbers: ReadonlyArray<number>): boolean => {
  return numbers.every((number, i) => i === 0 || number > numbers[i - 1]!)
}

/** Lists violations of the invariants that hold for every fold of true and complete logs. */
const inconsistenciesOf = ({ behind, beyond, tip, updates }: RollupState): ReadonlyArray<string> => {
  if (tip === null || behind === null) return ["the logs lack the deployment"]
  const waiting = beyond.map(({ checkpoint }) => checkpoint)
  const settled = updates.map(({ event }) => event.to.number)
  const isAroundTip = behind.number <= tip.number && tip.number < (waiting[0]?.number ?? Infinity)
  const isChain = isAroundTip && isLinked([behind, ...waiting])
  return [
    ...isChain ? [] : ["the checkpoints in the logs form no chain through the last settled block"],
    ...isRising([...settled, tip.number + 1]) ? [] : ["the updates in the logs do not lead to the last settled block"]
  ]
}

/** Computes the price multiplier that the logs imply for an epoch. */
const multiplierBy = ({ raise }: RollupState, { decay, epoch }: Facts["signal"]): bigint | string => {
  if (raise === null) return signalOne
  if (raise.epoch > epoch) return "raised in the future"
  return decayedMultiplier(raise.multiplier, epoch - raise.epoch - 1n, decay)
}

/** Formats a scheduled successor as its address and due time, or "none", for comparisons and messages. */
const successorText = (successor: RollupState["successor"]): string => {
  return successor === null ? "none" : `${successor.contract} from ${successor.dueAt} on`
}

/**
 * Formats the queue of booked runs as its length and its first eight bookings, or "empty", for comparisons and
 * messages.
 */
const lineText = (bookings: ReadonlyArray<Booking>, length: number): string => {
  const first = bookings.slice(0, comparedBookings).map(({ deputy, lastBlock, leader }) =>
    `${leader} and ${deputy} to ${lastBlock}`
  )
  return length === 0 ? "empty" : `${length} long (${first.join(", ")})`
}

/**
 * Compares the bookings, unless no verifier is on. They then have no effect, and a wind-down even returns those of its
 * predecessor.
 */
const lineRows = ({ bookings = [] }: RollupState, { line, switchedOn }: Facts): ReadonlyArray<Row> =>
  switchedOn.length === 0
    ? []
    : [["the line of bookings", lineText(line.page, line.length), lineText(bookings, bookings.length)]]

/** Lists the values to compare, each as a label, the contracts' value and the value computed from the logs. */
const rowsOf = (state: RollupState, facts: Facts): ReadonlyArray<Row> => {
  const { behind, beyond, counts, provers, tip } = state
  const validators = state.validators.at(-1)
  const revert = state.reverts.at(-1)?.event
  return [
    ["the number of reverts", facts.generation, state.generation],
    ["the number of reverts", facts.generation, counts.reverts],
    ["the settled block at the last revert", facts.floor, revert?.tip ?? facts.floor],
    ["the newest checkpoint", facts.headId, (beyond.at(-1)?.checkpoint ?? behind)?.id],
    ["the number of checkpoints", facts.depth, counts.checkpoints - counts.dead],
    ["the last settled block", `${facts.tip.number} (${facts.tip.hash})`, `${tip?.number} (${tip?.hash})`],
    ["the validators' epoch", facts.epoch, validators?.epoch],
    // Facts exist only for a known scheme.
    ["the validators' signature scheme", "built in", state.unknownScheme ?? "built in"],
    ["the time of the announced revert", facts.revertDueAt ?? "none", state.revertDueAt ?? "none"],
    ["the successor", successorText(facts.successor), successorText(state.successor)],
    ["the number of upgrades", facts.predecessors, state.predecessors],
    ["the vault's debt in wei", facts.debts, state.books.debts],
    ["the number of provers", facts.proverCount, provers.length],
    ["the price votes' multiplier", facts.signal.multiplier, multiplierBy(state, facts.signal)],
    ...lineRows(state, facts)
  ]
}

/** Whether the contracts' list equals the one from the logs, in order. True if the contracts' list was not read. */
const isSameList = (stored: ReadonlyArray<string> | undefined, logged: ReadonlyArray<string> = []): boolean =>
  stored === undefined || stored.join() === logged.join()

/**
 * Whether the logs agree with the contracts about which verifiers are switched off. A successor may lack a verifier
 * from the start, without an event, so only earlier facts show a switch-off.
 */
const hasTrueSwitchOffs = ({ switchedOff }: RollupState, facts: Facts, earlier: Facts | undefined): boolean => {
  const wereOn = earlier?.predecessors === facts.predecessors ? earlier.switchedOn : []
  return [...switchedOff, ...wereOn].every((id) => switchedOff.includes(id) !== facts.switchedOn.includes(id))
}

/**
 * Returns one sentence for each way in which the state from the logs differs from the contracts or contradicts itself.
 */
const contradictionsOf = (state: RollupState, facts: Facts, earlier: Facts | undefined): ReadonlyArray<string> => {
  const differing = rowsOf(state, facts).filter(([, stored, logged]) => stored !== logged)
  const keys = state.validators.at(-1)?.publicKeys
  return [
    ...differing.map(([what, stored, logged]) => `${what} is ${stored} in the contracts, and ${logged} by the logs`),
    ...isSameList(facts.validatorKeys, keys) ? [] : ["the registry has other validators than the logs"],
    ...isSameList(facts.provers, state.provers) ? [] : ["the registry has other provers than the logs"],
    ...hasTrueSwitchOffs(state, facts, earlier) ? [] : ["other verifiers are switched off than the logs say"],
    ...inconsistenciesOf(state)
  ]
}

/**
 * Compares a state computed from the logs with the contracts' stored values. Without those values, it finds only a
 * missing deployment. Certificates are verified elsewhere.
 */
export const findingsOf = (
  state: RollupState & { readonly books: Books },
  facts: Facts | undefined,
  earlier?: Facts
): Findings => {
  if (state.tip === null) return { ...noFindings, contradictions: inconsistenciesOf(state) }
  if (facts === undefined) return noFindings
  const { books, own } = state
  const balances = [
    ...compareBalances(books, own.credited - own.claimed, facts.vault),
    ...facts.ether === undefined ? [] : compareEther(books, facts.ether)
  ]
  return { contradictions: contradictionsOf(state, facts, earlier), balances, uncertified: [] }
}
