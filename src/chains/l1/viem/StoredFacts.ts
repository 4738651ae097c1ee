/**
 * The part of the `L1` service that reads the stored values with which a view is compared.
 */
import { Option, Struct } from "effect"
import type { PublicClient } from "viem"
import { type Address, CheckpointId, toHex32, zeroAddress } from "../../../domain/Hash.ts"
import { feeSignalAbi } from "../contracts/abi.ts"
import * as Getters from "../contracts/Getters.ts"
import { decodeValidators } from "../logs/EventDecoder.ts"
import type { L1 } from "../L1.ts"
import { findUnansweredCause } from "../Providers.ts"
import { SecondProviderMissing } from "../providers/Provider.ts"
import { comparedBookings, type Facts, type FactsQuestion } from "../view/StateMismatches.ts"
import { ask, type Clients, type Contracts } from "./Clients.ts"

export interface FactsOptions extends Contracts, Pick<Clients, "client" | "crossChecked"> {
  /** The account whose credit is read. */
  readonly account: Address
}

/** A `StateUpdate` contract, and how many there were before it. */
interface KnownContract {
  readonly address: Address
  readonly predecessors: number
  /** The contract that holds its bookings, once that address has been read. */
  readonly bookings?: Address
}

/** Returns the view calls of all contracts whose values are compared with the state computed from the logs. */
const gettersOf = (
  options: FactsOptions,
  { address, bookings }: KnownContract,
  { head, provers = 0 }: FactsQuestion
) => {
  const registry = Getters.registryGetters(options)
  const update = Getters.stateUpdateGetters(address)
  const vault = Getters.vaultGetters(options)
  const { count, proverAt } = Getters.proverGetters(options)
  const signal = Getters.gettersOf(feeSignalAbi, options.feeSignal)
  return {
    ...Struct.pick(registry, ["headId", "generation", "floor", "epoch", "stateUpdate", "successor"]),
    ...Struct.pick(registry, ["unknownScheme", "validatorCount"]),
    ...Struct.pick(update, ["tip", "revertDueAt", "bookings", "settledFees"]),
    lines: bookings === undefined ? [] : [Getters.lineGetter(bookings, 0, comparedBookings)],
    ...Struct.pick(vault, ["unallocated", "redundancyReserve", "protocolReserve", "fund"]),
    record: registry.record(head ?? CheckpointId.make(toHex32(0n))),
    verifiers: Object.values(options.proofSystems).map(({ id }) => update.verifierOf(id)),
    credit: vault.creditOf(options.account),
    debts: vault.owed,
    proverCount: count,
    provers: Array.from({ length: provers }, (_, place) => proverAt(place, provers)),
    signalEpoch: signal("epoch", BigInt),
    multiplier: signal("multiplier"),
    decay: signal("signalDecay")
  }
}

class FactsReader {
  readonly #options: FactsOptions
  /** The active contract of the last answer. It rarely changes, so one request usually suffices. */
  #active: KnownContract

  constructor(options: FactsOptions) {
    this.#options = options
    this.#active = { address: options.stateUpdate, predecessors: 0 }
  }

  /**
   * Reads the contracts' stored values as of a block, with the vault's ether, the validator keys and the provers only
   * if the question asks for them.
   */
  async read(client: PublicClient, block: bigint, question: FactsQuestion): Promise<Facts> {
    const options = this.#options
    const { predecessors, stored } = await this.#readWithActiveContract(client, block, question)
    Getters.requireKnownScheme(stored.unknownScheme)
    const { credit, decay, fund, multiplier, protocolReserve, redundancyReserve, unallocated } = stored
    const ids = Object.values(options.proofSystems).map(({ id }) => id)
    // The keys of a large set do not fit into a request with other calls.
    const { validatorKeys } = Getters.registryGetters(options)
    const keys = question.withValidatorKeys ? await Getters.readOne(client, block, validatorKeys) : undefined
    const set = keys && decodeValidators({ epoch: stored.epoch, validators: stored.validatorCount, keys })
    return {
      ...Struct.pick(stored, ["tip", "headId", "generation", "floor", "successor", "epoch", "proverCount", "debts"]),
      predecessors,
      settledFees: stored.settledFees,
      depth: stored.record.depth,
      revertDueAt: stored.revertDueAt === 0n ? null : stored.revertDueAt,
      switchedOn: ids.filter((_, i) => stored.verifiers[i] !== zeroAddress),
      signal: { epoch: stored.signalEpoch, multiplier, decay },
      vault: { credit, unallocated, redundancyReserve, protocolReserve, settlementFund: fund },
      line: stored.lines[0] ?? { page: [], length: 0 },
      ether: question.withEther ? await client.getBalance({ address: options.vault, blockNumber: block }) : undefined,
      validatorKeys: set && (Option.getOrUndefined(set)?.publicKeys ?? []),
      provers: question.provers === undefined ? undefined : stored.provers
    }
  }

  /** Reads the stored values with the `StateUpdate` contract that was active at a block. */
  async #readWithActiveContract(client: PublicClient, block: bigint, question: FactsQuestion) {
    const readWith = async (office: KnownContract) => {
      const stored = await Getters.readAt(client, block, gettersOf(this.#options, office, question))
      if (office.bookings !== undefined || stored.bookings === zeroAddress) return stored
      const withBookings = { ...office, bookings: stored.bookings }
      const complete = await Getters.readAt(client, block, gettersOf(this.#options, withBookings, question))
      // Only now, so that a provider's false address is not kept.
      this.#active = withBookings
      return complete
    }
    const known = this.#active
    // After a reorganisation, the last known contract may not even exist.
    const stored = await readWith(known).catch((error: unknown) => {
      if (known.predecessors === 0 || findUnansweredCause(error) !== undefined) throw error
      return undefined
    })
    if (stored?.stateUpdate === known.address) return { stored, predecessors: known.predecessors }
    const address = stored?.stateUpdate ?? await Getters.activeStateUpdate(client, this.#options, block)
    const { length: predecessors } = await Getters.predecessorsOf(client, this.#options, address, block)
    this.#active = { address, predecessors }
    return { stored: await readWith({ address, predecessors }), predecessors }
  }
}

/**
 * Builds the members of the `L1` service that read the values that check a view, and the number of reverts. `factsAt`
 * uses one provider while a second is missing.
 */
export const makeFacts = (options: FactsOptions): Required<Pick<L1["Service"], "factsAt" | "generationAt">> => {
  const { client, crossChecked } = options
  const { generation } = Getters.registryGetters(options)
  const reader = new FactsReader(options)
  return {
    factsAt: ({ number }, question) =>
      ask(
        `the contracts' state at block ${number}`,
        () =>
          reader.read(crossChecked, BigInt(number), question).catch((error: unknown) => {
            // The view continues while a second provider is missing. Payments and final reverts wait for it.
            if (!(findUnansweredCause(error) instanceof SecondProviderMissing)) throw error
            return reader.read(client, BigInt(number), question)
          })
      ),
    generationAt: (block) =>
      ask("CheckpointRegistry.generation", () => Getters.readOne(crossChecked, block, generation))
  }
}
