import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { encodeAbiParameters, keccak256, parseAbiParameters } from "viem"
import { Header } from "../../src/domain/Block.ts"
import { BlockWitness } from "../../src/domain/BlockWitness.ts"
import { fieldOrder, toHex32 } from "../../src/domain/Hash.ts"
import { DevnetLedgerConfig, devnetGenesis } from "../../src/devnet/ledger/DevnetLedgerConfig.ts"

const json = {
  parentHash: toHex32(1n),
  number: 24_628_607,
  stateRoot: toHex32(3n),
  transactionsRoot: toHex32(4n),
  inbox: toHex32(5n),
  proverGasUsed: "6",
  proverPrice: "7",
  proverFees: "8",
  signalMultiplier: "9",
  timestamp: "10"
}
const keccakJson = { ...json, hashing: "keccak256" }
const decode = Schema.decodeUnknownSync(Schema.toCodecJson(Header))
const encode = Schema.encodeSync(Schema.toCodecJson(Header))

describe("Header", () => {
  it("keeps the JSON and the hash of a Poseidon2 header", () => {
    assert.strictEqual(JSON.stringify(encode(decode(json))), JSON.stringify(json))
    assert.strictEqual(decode(json).hash, "0x08a76ebc94144e559dcc5f6dd3c2ea6c5e860550e988d270f0e23b83843dc877")
  })

  it("hashes a keccak header's ABI encoding, and clears the top three bits", () => {
    const words = parseAbiParameters(
      "bytes32, uint64, bytes32, bytes32, bytes32, uint64, uint64, uint96, uint64, uint64"
    )
    for (let below = 1n; below <= 16n; below++) {
      const root = toHex32(2n ** 256n - below)
      const header = decode({ ...keccakJson, stateRoot: root })
      const digest = keccak256(
        encodeAbiParameters(words, [toHex32(1n), 24_628_607n, root, toHex32(4n), toHex32(5n), 6n, 7n, 8n, 9n, 10n])
      )
      assert.strictEqual(BigInt(header.hash), BigInt(digest) % 2n ** 253n)
      assert.strictEqual(decode(encode(header)).hash, header.hash)
    }
  })

  it.each(["stateRoot", "transactionsRoot", "inbox"])(
    "takes a %s beyond the field only with keccak256, and says so",
    (root) => {
      const large = { [root]: toHex32(fieldOrder) }
      assert.include(decode({ ...keccakJson, ...large }), large)
      assert.throws(
        () => decode({ ...json, ...large }),
        new RegExp(`the ${root} of block 24628607 .* "hashing": "keccak256"`)
      )
      assert.throws(() => new Header({ ...decode(json), ...large }))
      decode({ ...json, [root]: toHex32(fieldOrder - 1n) })
    }
  )

  it("cannot change its hashing within a witness", () => {
    const witness = (parent: object, header: object) =>
      Schema.decodeUnknownSync(Schema.toCodecJson(BlockWitness))({
        parent: { ...parent, number: json.number - 1 },
        header,
        data: null
      })
    assert.strictEqual(witness(keccakJson, keccakJson).header.hashing, "keccak256")
    assert.throws(
      () => witness(keccakJson, json),
      /block 24628607 is hashed with poseidon2 and block 24628606 with keccak256/
    )
    assert.throws(() => witness(json, keccakJson), /every header needs the `hashing` of genesis/)
  })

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
