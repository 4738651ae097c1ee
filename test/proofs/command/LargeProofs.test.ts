/** Proofs of a zkVM's size, from the prover to L1. They are stand-ins: a block's hash, repeated. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Schema } from "effect"
import { ProverGas } from "../../../src/domain/Amount.ts"
import { Header } from "../../../src/domain/Block.ts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { HexBytes, toHex32 } from "../../../src/domain/Hash.ts"
import { Proof } from "../../../src/domain/Proof.ts"
import { DevnetLedgerConfig, devnetGenesis } from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { bundledBinaryProofs } from "../../../src/proofs/BundledProofs.ts"
import { describeFile, filesInMemory, ProofFiles } from "../../../src/proofs/ProofFiles.ts"
import { ProofInvalid, ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { blockJob, proofBytes } from "../../../src/prover/jobs/ProofJobs.ts"
import { makeProofIntake } from "../../../src/prover/roles/exchange/ProofIntake.ts"
import { TreePlanner } from "../../../src/prover/roles/planner/TreePlanner.ts"
import { prover } from "../../domain/builders.ts"
import { quietly } from "../../laboratory/simulation/virtual.ts"

const silent = () => Effect.void
const headers = [devnetGenesis(new DevnetLedgerConfig({ accounts: 2, depth: 2 })).block.header]
for (let number = 1; number <= 3; number++) {
  const parent = headers.at(-1)
  headers.push(new Header({ ...parent, parentHash: parent.hash, number, proverGasUsed: ProverGas.make(45_000_000n) }))
}
const witness = (block: number) => new BlockWitness({ parent: headers[block - 1], header: headers[block], data: null })

const systemOf = (sizeOf: (block: number) => number, limits = {}) =>
  bundledBinaryProofs({
    id: "stand-in",
    verifyingKeys: toHex32(1n),
    workers: 1,
    maxBlocks: 128,
    maxHeaders: 64,
    ...limits,
    prove: ({ blockHash }, { header }) => Effect.succeed(Buffer.alloc(sizeOf(header.number), blockHash)),
    verify: ({ proof, statement }) =>
      Buffer.alloc(proof.length, statement.blockHash).equals(proof)
        ? Effect.void
        : Effect.fail(new ProofInvalid({ reason: "wrong" })),
    encode: ({ blocks }) =>
      Effect.succeed(`0x${blocks.map(({ proof }) => proof.length.toString(16).padStart(8, "0")).join("")}`)
  })

const proveUpTo = Effect.fnUntraced(function*(system, last: number) {
  let all = yield* system.proveBlock(witness(1), prover(1), silent)
  for (let block = 2; block <= last; block++) {
    all = yield* system.merge(all, yield* system.proveBlock(witness(block), prover(1), silent), prover(1), silent)
  }
  return all
})

const withFiles = (name: string, program) =>
  it.effect(
    name,
    () => Effect.gen(program).pipe(Effect.provideService(ProofFiles, filesInMemory()), Effect.provide(quietly))
  )

const maxProofBytes = 8 * 2 ** 20

describe("a large proof", () => {
  withFiles("is a short reference in jobs and views, and reaches `encode` whole beside small ones", function*() {
    const sizes = [maxProofBytes, 100, 1_272_621]
    const system = yield* systemOf((block) => sizes[block - 1], { maxProofBytes })
    const proof = yield* proveUpTo(system, 3)
    assert.isBelow(proofBytes.encode(proof).length, 2_000)
    const encoded = yield* system.proveForL1({ proof, submitter: prover(1), ancestry: undefined }, silent)
    assert.strictEqual(encoded, "0x008000000000006400136b2d")
    for (const files of [proof.files.slice(1), [...proof.files, proof.files[0]], proof.files.toReversed()]) {
      assert.instanceOf(yield* Effect.flip(system.verify(new Proof({ ...proof, files }))), ProofInvalid)
    }
  })

  withFiles("above the limit is refused for good, with the field to change", function*() {
    const { reason, retry } = yield* Effect.flip(proveUpTo(yield* systemOf(() => 60_001), 1))
    assert.match(reason, /60001 bytes.*at most 60000.*`maxProofBytes`/)
    assert.isFalse(retry)
  })

  withFiles("has no file if the system states no limit, so that earlier nodes can read it", function*() {
    const proof = yield* proveUpTo(yield* systemOf(() => 60_000), 1)
    assert.isUndefined(proof.files)
    assert.match(proof.bytes, /^0x0000ea60[0-9a-f]{120000}$/)
  })

  withFiles(
    "OC-1: of a peer is fetched only if it is wanted and within the limit, and is stored only if it is valid",
    function*() {
      const system = yield* systemOf(() => 100_000, { maxProofBytes: 100_000 })
      const files = yield* ProofFiles
      const own = yield* proveUpTo(system, 1)
      let wanted = true
      let fetched = 0
      const planner = {
        wants: () => Effect.succeed(wanted),
        offer: ({ proof }) => Effect.as(system.verify(proof), true)
      }
      const takeIn = yield* makeProofIntake(Effect.void).pipe(
        Effect.provideService(ProofSystem, system),
        Effect.provideService(TreePlanner, planner)
      )
      const naming = (bytes) => new Proof({ ...own, files: [describeFile(bytes)] })
      const offer = (bytes) =>
        takeIn(
          naming(bytes),
          Effect.sync(() => Option.some(bytes)).pipe(Effect.tap(() => Effect.sync(() => fetched++)))
        )
      const valid = Buffer.alloc(50_000, headers[1].hash)
      const wrong = Buffer.alloc(50_000)

      assert.isFalse(yield* offer(Buffer.alloc(100_001, headers[1].hash)))
      wanted = false
      assert.isFalse(yield* offer(valid))
      assert.strictEqual(fetched, 0)
      wanted = true
      assert.instanceOf(yield* Effect.flip(offer(wrong)), ProofInvalid)
      assert.isTrue(Option.isNone(yield* files.get(naming(wrong).id)))
      assert.isTrue(yield* offer(valid))
      assert.deepStrictEqual(yield* files.get(naming(valid).id), Option.some(valid))
    }
  )
})

describe("a block with mainnet's gas", () => {
  withFiles("needs the memory that its proof system states, and by default none", function*() {
    const memoryOf = (limits) =>
      Effect.flatMap(
        systemOf(() => 1, limits),
        (system) => Effect.map(blockJob(system, witness(1), prover(1)), ({ requires }) => requires.memory)
      )
    assert.deepStrictEqual(
      [yield* memoryOf({}), yield* memoryOf({ memory: { prove: 16_000, encode: 1 } })],
      [0, 16_000]
    )
  })
})

it("hexadecimal text of any length is checked", () => {
  const isHex = Schema.is(HexBytes)
  const long = `0x${"ab".repeat(20_000_000)}`
  assert.deepStrictEqual([long, "0x", `${long}c`, `${long}cG`, "0xAB", "ab", "0x0x"].map(isHex), [
    true,
    true,
    false,
    false,
    false,
    false,
    false
  ])
})
