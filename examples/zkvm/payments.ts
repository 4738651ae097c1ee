/**
 * The rollup's rules, as its sequencer executes them. `prover/src/guest.masm` proves the same rules.
 */
import { Schema } from "effect"
import { execFileSync } from "node:child_process"

const accounts = 16

const Wei = Schema.BigIntFromString.check(Schema.isGreaterThanOrEqualToBigInt(0n))
const Account = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: accounts - 1 }))

export const Balances = Schema.Array(Wei)
export type Balances = typeof Balances.Type

/** It has no signature, so anyone can spend any balance. It costs one prover gas. */
export const Transfer = Schema.Struct({ from: Account, to: Account, amount: Wei })
export type Transfer = typeof Transfer.Type

/** The `data` of a witness: the balances before a block, and its transfers. */
export const Data = Schema.Struct({ balances: Balances, transfers: Schema.Array(Transfer) })
export type Data = typeof Data.Type

/** A tenth of an ether each. The guest needs a sum below 2^63. */
export const genesisBalances: Balances = Array.from({ length: accounts }, () => 10n ** 17n)

/** Returns the balances after the transfers that can pay the price, and those transfers. */
export const execute = ({ balances: before, transfers: offered }: Data, price: bigint): Data => {
  const balances = [...before]
  const transfers: Array<Transfer> = []
  for (const { amount, from, to } of offered) {
    if (balances[from]! < amount + price) continue
    balances[from]! -= amount + price
    balances[to]! += amount
    transfers.push({ from, to, amount })
  }
  return { balances, transfers }
}

const Roots = Schema.Struct({ stateRoot: Schema.String, transactionsRoot: Schema.String })

/** The roots use Miden's own hash, so the Rust program computes them. */
export const rootsOf = (data: Data): { stateRoot: bigint; transactionsRoot: bigint } => {
  const input = JSON.stringify(Schema.encodeSync(Data)(data))
  const output = execFileSync("miden-rollup", ["roots"], { input, encoding: "utf8" })
  const roots = Schema.decodeSync(Schema.fromJsonString(Roots))(output)
  return { stateRoot: BigInt(roots.stateRoot), transactionsRoot: BigInt(roots.transactionsRoot) }
}
