// @module-tag realtime
/**
 * Settles the updates of real runs of `npm run sp1` and `npm run op-stack`, without Rust. Each `update.json` has two
 * batches, the Groth16 proof, and the compiled verifier that SP1 (MIT, by Succinct Labs) generated for that run's
 * development keys. The proof of `op-stack` is of an earlier build of its program.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { brotliDecompressSync } from "node:zlib"
import { concat, pad, sha256, toHex } from "viem"
import { readRoot } from "../../../bench/ethereum/readRoot.ts"
import { createVerifier, freshWorld, registerChain, send, settle } from "../../../bench/L1World.ts"
import { readSettlements } from "../../../bench/rig/Settlements.ts"
import { rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { compileContract } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import { Header } from "../../../src/domain/Block.ts"
import { defaultParameters, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { toAddress } from "../../../src/domain/Hash.ts"
import { blockStatement, Leaf, Statement } from "../../../src/domain/Proof.ts"

const rival = toAddress(pad("0x05", { size: 20 }))
/** The error of lignum, or the selector of `ProofInvalid()` in SP1's verifier. */
const proofInvalid = /ProofInvalid|0x7fcdd1f4/
const parameters = new ProtocolParameters({ ...defaultParameters, submissionGas: 0 })

const live = (name, test) =>
  it.live(name, () => Effect.gen(test).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

/** `recordedCodeHash` is the Keccak-256 of the code that the recorded verifier leaves on L1. */
const runs = [
  { name: "sp1", recordedCodeHash: "0x6400b2fc90e4b175afe63dfcb76c28c5de98820fb0b66be47d557d9c4cd7eff5" },
  { name: "op-stack", recordedCodeHash: "0x64b3a949669207a09dbe343dec7a1a9d2f3e995216e591dd8aa9a4795e648e48" }
]

describe.each(runs)("the real run of $name", ({ name, recordedCodeHash }) => {
  const recorded = JSON.parse(readFileSync(join(import.meta.dirname, "..", name, "update.json"), "utf8"))
  const headers = recorded.headers.map((header) => Schema.decodeUnknownSync(Schema.toCodecJson(Header))(header))
  const [genesis, ...batches] = headers
  const provers = recorded.provers.map(toAddress)
  const mergers = recorded.mergers.map(toAddress)
  const submitter = toAddress(recorded.submitter)
  const leaves = batches.map((header, i) => blockStatement(headers[i], header, provers[i]).leaves[0])

  const verifierOf = Effect.fnUntraced(function*(changes) {
    const { circuit, codeHash = recordedCodeHash, program, rules, sp1Verifier } = { ...recorded, ...changes }
    const code = yield* compileContract(join(import.meta.dirname, "RecordedVerifier.sol"))
    const contracts = [
      { name: "SP1's verifier", data: () => toHex(brotliDecompressSync(Buffer.from(sp1Verifier, "base64"))) },
      { name: "RecordedVerifier", data: (_, sp1) => concat([code, pad(sp1), circuit, program, rules, codeHash]) }
    ]
    return { system: "sp1", verifyingKeys: sha256(concat([program, rules])), developmentOnly: true, contracts }
  })

  /** Deploys lignum's contracts, and registers a checkpoint of each batch. */
  const rollupOf = Effect.fnUntraced(function*(changes = {}) {
    const world = yield* freshWorld("sp1", genesis, 1, undefined, parameters, yield* verifierOf(changes))
    const { checkpoints } = yield* registerChain(world, genesis, batches)
    const statement = new Statement({ from: genesis.ref, leaves })
    const update = {
      statement,
      submitter,
      system: 1,
      tooFew: 0,
      mergers,
      checkpoints,
      ancestry: [],
      proof: recorded.proof
    }
    const refusalOf = (change) =>
      Effect.map(
        Effect.flip(world.l1.dryRun({ kind: "update", update: { ...update, ...change } })),
        ({ error }) => error
      )
    return { world, update, refusalOf }
  })

  const withLeaf = (change) => ({
    statement: new Statement({ from: genesis.ref, leaves: [new Leaf({ ...leaves[0], ...change }), leaves[1]] })
  })

  live("L1 refuses SP1's proof for any other work or account, and pays each account for the real one", function*() {
    const { refusalOf, update, world } = yield* rollupOf()
    const forgeries = {
      prover: withLeaf({ prover: rival }),
      fee: withLeaf({ proverFees: leaves[0].proverFees - 1n }),
      gas: withLeaf({ proverGas: leaves[0].proverGas + 1n }),
      merger: { mergers: [rival] },
      submitter: { submitter: rival },
      "appended byte": { proof: concat([update.proof, "0x00"]) }
    }
    for (const [what, change] of Object.entries(forgeries)) assert.match(yield* refusalOf(change), proofInvalid, what)

    const fees = leaves.map(({ proverFees }) => proverFees)
    yield* send(world, {
      address: world.deployment.vault,
      abi: rewardVaultAbi,
      functionName: "fund",
      value: fees[0] + fees[1]
    })
    yield* settle(world, update)
    const share = (amount, percent) => amount * percent / 100n
    assert.sameDeepMembers(
      (yield* readSettlements(world).credits).map(({ account, amount, kind }) => [kind, account, amount]),
      [
        ["leaf", provers[0], share(fees[0], 60n)],
        ["leaf", provers[1], share(fees[1], 60n)],
        ["merge", mergers[0], share(fees[0], 15n) + share(fees[1], 15n)],
        ["submission", submitter, share(fees[0], 10n) + share(fees[1], 10n)]
      ]
    )
    assert.strictEqual((yield* readRoot(world, batches[1])).root, batches[1].stateRoot)

    // A gateway of SP1 names no circuit, and so fails the same check.
    const forOtherKeys = createVerifier(world, yield* verifierOf({ circuit: pad("0x01") }))
    assert.match(
      yield* Effect.catchDefect(forOtherKeys, (error) => Effect.succeed(String(error))),
      /not SP1's Groth16 verifier for this circuit/
    )
    const forOtherCode = createVerifier(world, yield* verifierOf({ codeHash: pad("0x01") }))
    assert.match(
      yield* Effect.catchDefect(forOtherCode, (error) => Effect.succeed(String(error))),
      /does not have --sp1-code-hash/
    )
  })

  for (const key of ["program", "rules"]) {
    live(`L1 refuses the proof if the verifier has another hash of the ${key}`, function*() {
      const { refusalOf } = yield* rollupOf({ [key]: toHex(BigInt(recorded[key]) ^ 1n, { size: 32 }) })
      assert.match(yield* refusalOf({}), proofInvalid)
    })
  }
})
