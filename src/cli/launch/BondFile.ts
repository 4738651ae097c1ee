/**
 * `bond.json`, beside `prover.json`: the operator's consent to a prover's bond, and the bond's status.
 */
import { Effect, type FileSystem, Option, Schema } from "effect"
import { dirname, resolve } from "node:path"
import type { PaidContracts } from "../../chains/l1/account/Registration.ts"
import { Address, toAddress } from "../../domain/Hash.ts"
import { type Configuration, fileOf } from "../support/configuration.ts"
import { Anchor } from "./reorgs.ts"
import { Ether, openStoredFile, type StoredFile } from "./StoredFile.ts"

export const BondRecord = Schema.Struct({
  account: Address,
  /** The rollup's `ProverRegistry`. */
  provers: Address,
  /** The maximum bond that the operator has accepted. */
  maxBond: Ether,
  /** The account's nonce at the consent. */
  nonce: Schema.optionalKey(Schema.Int),
  /**
   * The balance that was sufficient at the time of consent. A later rise of the gas price requires no second transfer.
   */
  enough: Schema.optionalKey(Ether),
  /** The address in `l1.earnings` that the operator has confirmed. */
  payee: Schema.optionalKey(Address),
  /** An L1 block at which the prover was registered. */
  anchor: Schema.optionalKey(Anchor),
  hasLeft: Schema.optionalKey(Schema.Boolean)
})
export type BondRecord = typeof BondRecord.Type

export const bondFile = "bond.json"

/** Opens the folder's `bond.json` for reading and writing. Its value is undefined if the file does not exist yet. */
export const openBondFile = (folder: string): Effect.Effect<StoredFile<BondRecord>, Error, FileSystem.FileSystem> =>
  openStoredFile(BondRecord, resolve(folder, bondFile))

/**
 * Records that a prover has left, so that `join` and `up` never bond it again. It only helps where a provider keeps
 * too few logs, so a folder that cannot be written is no failure.
 */
export const recordDeparture = Effect.fnUntraced(
  function*(given: Configuration, { account, deployment }: PaidContracts) {
    const config = Option.getOrUndefined(fileOf(given))
    if (config === undefined) return
    const file = yield* openBondFile(dirname(config))
    const own = { account: toAddress(account.address), provers: deployment.provers }
    const record = file.value ?? { ...own, maxBond: 0n }
    if (record.account === own.account && record.provers === own.provers) yield* file.set({ ...record, hasLeft: true })
  },
  (recording) => Effect.ignore(recording)
)
