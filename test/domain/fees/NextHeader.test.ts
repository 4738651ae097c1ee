import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { BlockNumber, ProverGas } from "../../../src/domain/Amount.ts"
import { Header } from "../../../src/domain/Block.ts"
import { nextHeader, type PriceSignals } from "../../../src/domain/fees/NextHeader.ts"
import { nextExcess, priceAt } from "../../../src/domain/fees/ProverPrice.ts"
import {
  DevnetLedgerConfig,
  devnetGenesis,
  devnetPriceRule as price
} from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"

const genesis = devnetGenesis(new DevnetLedgerConfig({ accounts: 1 })).block.header
const rules = { price, checkpointInterval: 3 }
const quiet: PriceSignals = { overdue: () => ProverGas.make(0n), multiplier: () => undefined }
const one = 1_000_000n

describe("the next header", () => {
  it("continues its parent, and is never older", () => {
    const next = nextHeader(rules, genesis, quiet, 60n)
    assert.deepStrictEqual(next, {
      number: BlockNumber.make(1),
      parentHash: genesis.hash,
      proverPrice: price.floor,
      signalMultiplier: one,
      timestamp: 60n
    })
    assert.strictEqual(nextHeader(rules, new Header({ ...genesis, ...next }), quiet, 7n).timestamp, 60n)
  })

  const Gas = Schema.BigInt.check(Schema.isBetweenBigInt({ minimum: 0n, maximum: 60_000n }))
  it.prop("FM-2: has the price that follows from the gas and the backlog of every block before it", [
    Schema.Array(Schema.Tuple([Gas, Gas])).check(Schema.isMaxLength(5))
  ], ([blocks]) => {
    let parent = genesis
    let excess = 0n
    for (const [used, overdue] of [[0n, 0n] as const, ...blocks]) {
      const proverGasUsed = ProverGas.make(used)
      parent = new Header({ ...parent, proverGasUsed })
      excess = nextExcess(price, excess, proverGasUsed, ProverGas.make(overdue))
      const next = nextHeader(rules, parent, { ...quiet, overdue: () => ProverGas.make(overdue) }, 0n)
      assert.strictEqual(next.proverPrice, priceAt(price, excess))
      parent = new Header({ ...parent, ...next })
    }
  })

  it("FM-2: counts the backlog as of the parent's time", () => {
    const parent = new Header({ ...genesis, timestamp: 50n, proverGasUsed: price.target })
    const overdue = (timestamp: bigint) => ProverGas.make(timestamp === 50n ? 1_000_000n : 0n)
    assert.isTrue(nextHeader(rules, parent, { ...quiet, overdue }, 56n).proverPrice > price.floor)
  })

  it("FM-4: takes the L1 signal after a checkpoint only, and keeps it while L1 is unknown", () => {
    let parent = genesis
    const multipliers = [one, 2n * one, 2n * one, 3n * one, 4n * one, 4n * one, undefined].map((multiplier) => {
      parent = new Header({ ...parent, ...nextHeader(rules, parent, { ...quiet, multiplier: () => multiplier }, 0n) })
      return parent.signalMultiplier / one
    })
    assert.deepStrictEqual(multipliers, [1n, 1n, 1n, 3n, 3n, 3n, 3n])
    assert.strictEqual(parent.proverPrice, 3n * price.floor)
  })
})
