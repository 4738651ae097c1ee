import { assert, describe, it } from "@effect/vitest"
import { Header } from "../../src/domain/Block.ts"
import { DevnetLedgerConfig, devnetGenesis } from "../../src/devnet/ledger/DevnetLedgerConfig.ts"

describe("Header", () => {
  it("computes its hash once, because readers of many blocks ask for it again and again", () => {
    let computed = 0
    class Counting extends Header {
      override get fields() {
        computed++
        return super.fields
      }
    }
    const { header } = devnetGenesis(new DevnetLedgerConfig({ accounts: 6, depth: 3 })).block
    const same = new Counting({ ...header })
    assert.deepStrictEqual([same.hash, same.ref.hash, same.hash], [header.hash, header.hash, header.hash])
    assert.strictEqual(computed, 1)
  })
})
