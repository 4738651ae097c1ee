import { assert, it } from "@effect/vitest"
import { Schema } from "effect"
import { toHex } from "viem"
import { Header } from "../../src/domain/Block.ts"
import { provePossession, validatorKeyPairFrom } from "../../src/domain/QuorumCertificate.ts"
import { StatedRollup } from "../../src/rollup/config/RollupFile.ts"

it("rollup.json needs only the state root of the first block, and takes its whole header, too", () => {
  const stateRoot = toHex(7n, { size: 32 })
  const validator = validatorKeyPairFrom("only for tests")
  const genesisOf = (genesis: unknown) =>
    Schema.decodeUnknownSync(StatedRollup)({
      l1: { url: "http://127.0.0.1:8545", chainId: 31_337, keyFile: "l1.key" },
      genesis,
      validators: [{ publicKey: validator.publicKey, possession: provePossession(validator) }],
      proofSystems: [{ keys: "keys" }],
      blockGas: 2,
      blockTime: "1 second",
      checkpointInterval: 1
    }).genesis
  const genesis = genesisOf({ stateRoot })
  assert.strictEqual(genesis.stateRoot, stateRoot)
  assert.strictEqual(genesis.number, 0)
  assert.strictEqual(genesisOf(Schema.encodeSync(Header)(genesis)).hash, genesis.hash)
  assert.throws(() => genesisOf({ stateRoot, proverFees: "1" }), /a genesis header/)
  const batches = { hashing: "keccak256", number: 24_628_606, stateRoot: `0x${"f".repeat(64)}` }
  assert.include(genesisOf(batches), batches)
  assert.throws(() => genesisOf({ stateRoot: batches.stateRoot }), /need "hashing": "keccak256"/)
  assert.throws(() => genesisOf({ stateRoot: "0x7" }), /Expected 0x and 64 lower-case hexadecimal digits/)
})
