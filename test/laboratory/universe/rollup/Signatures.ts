/** Every signature that has left a validator, and the invariants that follow from them. */
import { Effect } from "effect"
import { sumOf } from "../../../../src/domain/Amount.ts"
import { generationOf } from "../../../../src/domain/contracts/Registry.ts"
import type { Mined, ModelBlock } from "../../../../src/laboratory/ModelChain.ts"
import { eventsIn } from "../ChainChecks.ts"
import { validatorsIn } from "./ContractViews.ts"
import { forkFees } from "./Thief.ts"
import type { World } from "./World.ts"

interface Signature {
  readonly validator: string
  readonly key: string
  readonly number: number
  readonly blockHash: string
  readonly stateRoot: string
  readonly fees: bigint
  readonly gas: bigint
  readonly second: number
  /** The reverts that L1 had finalized. */
  readonly finalReverts: number
  /** Whether the validator has lost its record of it. */
  isLost: boolean
}

export const feesPaidIn = (blocks: ReadonlyArray<ModelBlock>, counts = (_payment: Mined) => true): bigint => {
  const payments = blocks.flatMap(({ transactions }) => transactions).filter(({ error, transaction }) =>
    !error && transaction.call.kind === "fund"
  )
  return sumOf(payments.filter(counts).map(({ transaction }) => transaction.call.amount))
}

const isOnL1 = (blocks: ReadonlyArray<ModelBlock>, { blockHash, key }: Signature): boolean =>
  eventsIn(blocks, "CheckpointRegistered").some(({ at, certificate, checkpoint }) => {
    const seat = validatorsIn(blocks.slice(0, at.block + 1)).publicKeys.indexOf(key)
    return checkpoint.blockHash === blockHash && seat >= 0 && (certificate.signers >> BigInt(seat) & 1n) === 1n
  })

export class Signatures {
  readonly #world: World
  readonly #all: Array<Signature> = []

  constructor(world: World) {
    this.#world = world
  }

  readonly hear = (validator: string, { checkpoint }): Effect.Effect<void> =>
    Effect.map(this.#world.l1.blocks, (blocks) => {
      const { finalIn, journal, keyOf } = this.#world
      const { blockHash, number, stateRoot, totalProverFees, totalProverGas } = checkpoint
      const key = keyOf(validator).publicKey
      const finalReverts = generationOf(finalIn(blocks).state.registry)
      const binding = this.#all.filter((each) => {
        return each.key === key && each.number === number && each.finalReverts >= finalReverts
      })
      if (binding.some((each) => each.blockHash === blockHash && !each.isLost)) return
      journal.write(validator, `signs batch ${number}: ${blockHash.slice(0, 10)}`)
      for (const other of binding.filter((each) => each.blockHash !== blockHash)) {
        const what = `${validator} signs a second batch ${number}, after ${other.blockHash.slice(0, 10)}`
        // No program can know of a signature that is neither in its record nor on L1.
        if (other.isLost && !isOnL1(blocks, other)) journal.write("LIMIT", `${what}, of which it has no trace`)
        else journal.violate("one signature", what)
      }
      const batch = { number, blockHash, stateRoot, fees: BigInt(totalProverFees), gas: BigInt(totalProverGas) }
      this.#all.push({ validator, key, ...batch, second: journal.now, finalReverts, isLost: false })
    })

  /** Whether any validator has signed a checkpoint's batch with these values. */
  hasSigned({ blockHash, stateRoot, totalProverFees, totalProverGas }): boolean {
    return this.#all.some((each) =>
      each.blockHash === blockHash && each.stateRoot === stateRoot &&
      each.fees === totalProverFees && each.gas === totalProverGas
    )
  }

  /** Notes that a validator's record now ends at a second. */
  lose(validator: string, second: number): void {
    for (const each of this.#all) each.isLost ||= each.validator === validator && each.second >= second
  }

  /**
   * The posters owe at most the fees up to a batch that a quorum has signed. But no poster can take back a payment that
   * it signed on a fork which L1 has dropped. Such a surplus must pay for later batches, which `Recovery.ts` checks.
   */
  overpaid(blocks: ReadonlyArray<ModelBlock>): string | undefined {
    const { signed, team } = this.#world
    const paid = feesPaidIn(blocks, (payment) => blocks.some(({ hash }) => hash === signed.get(payment.hash).on))
    if (paid >= forkFees && team.acceptedDebt === undefined) {
      return "the posters have paid a thief's fees without the team's word"
    }
    const batches = Map.groupBy(this.#all.filter(({ fees }) => fees >= paid), ({ blockHash }) => blockHash)
    const isOwed = paid === 0n ||
      batches.values().some((all) => new Set(all.map(({ validator }) => validator)).size >= 3)
    return isOwed ? undefined : `the posters have paid ${paid} wei, which is more than any certified checkpoint's fees`
  }
}
