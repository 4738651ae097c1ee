// @module-tag realtime
/** A rollup's own block circuit, from its source to a proof. `examples/counter` has the smallest one. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { afterAll, assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import fs from "node:fs/promises"
import os from "node:os"
import path from "node:path"
import { createPublicClient, http } from "viem"
import { createVerifier } from "../../../bench/L1World.ts"
import { l1ChainId } from "../../../src/devnet/DevnetConfig.ts"
import { Wei } from "../../../src/domain/Amount.ts"
import { Header } from "../../../src/domain/Block.ts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { Leaf, type Proof, Statement } from "../../../src/domain/Proof.ts"
import { groth16BatchVerifierAbi } from "../../../src/chains/l1/contracts/abi.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { readVerifierCode } from "../../../src/rollup/creation/VerifierCode.ts"
import { loadKeys } from "../../../src/proofs/keys/CircuitKeys.ts"
import type { KeyManifest } from "../../../src/proofs/keys/CircuitManifest.ts"
import { publicInputNames } from "../../../src/proofs/circom/CircuitParameters.ts"
import * as Groth16 from "../../../src/proofs/groth16/Groth16.ts"
import { ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { type Ended, lastLine, lignumHere } from "../../cli/lignum.ts"
import { counterBlocks } from "../counter.ts"
import { alice, bob, quiet, withStatement } from "../fixture.ts"
import { ownCircuit } from "../circuits/smallCircuits.ts"

const counter = path.join(import.meta.dirname, "../../../examples/counter/counter.circom")

let folder: string
beforeAll(async () => {
  folder = await fs.mkdtemp(path.join(os.tmpdir(), "lignum-own-"))
})
afterAll(() => fs.rm(folder, { recursive: true }))

describe("keys for a rollup's own circuit", () => {
  let keys: string
  let built: Ended
  beforeAll(async () => {
    keys = path.join(folder, "keys")
    built = await lignumHere([
      "keys",
      "build",
      "--circuit",
      counter,
      "--max-headers",
      "1",
      "--directory",
      keys,
      "--json"
    ])
  })

  it("are built from its file, and the manifest names it", () => {
    assert.strictEqual(built.code, 0, built.stderr)
    const manifest = lastLine(built) as KeyManifest
    assert.deepStrictEqual(manifest.circuits.block.parameters, { program: "counter.circom" })
    assert.include(manifest.rebuild.join(), "--circuit counter.circom --max-headers 1")
  })

  it("prove its blocks to the node and to L1, and no false ones", () =>
    Effect.gen(function*() {
      const { proveBlock, proveForL1, verify } = yield* ProofSystem
      const [, second] = counterBlocks(3n, 4n)
      const proof = yield* proveBlock(second!, alice, quiet)
      yield* verify(proof)
      const { from, leaves: [leaf] } = proof.statement
      const stolen = withStatement(proof, new Statement({ from, leaves: [new Leaf({ ...leaf, prover: bob })] }))
      assert.strictEqual((yield* Effect.flip(verify(stolen)))._tag, "ProofInvalid")

      const l1 = yield* Anvil.start({ port: 0, chainId: l1ChainId })
      const address = yield* createVerifier(l1, yield* readVerifierCode(keys))
      const client = createPublicClient({ transport: http(l1.url) })
      const bytes = yield* proveForL1({ submitter: alice, proof, ancestry: undefined }, quiet)
      const isAccepted = ({ statement: { from, leaves } }: Proof) =>
        Effect.promise(() =>
          client.readContract({
            address,
            abi: groth16BatchVerifierAbi,
            functionName: "verify",
            args: [alice, from.hash, leaves, [], [], bytes]
          })
        )
      assert.isTrue(yield* isAccepted(proof))
      assert.isFalse(yield* isAccepted(stolen))

      const { data, header, parent } = second!
      const miscounted = new BlockWitness({ parent, header, data: { counter: "3", increments: "5" } })
      const overcharged = new BlockWitness({
        parent,
        header: new Header({ ...header, proverFees: Wei.make(header.proverFees + 1n) }),
        data
      })
      for (const witness of [miscounted, overcharged])
        assert.match((yield* Effect.flip(proveBlock(witness, alice, quiet))).reason, /constraint does not hold/)
    }).pipe(
      Effect.provide(Layer.unwrap(Effect.map(loadKeys(keys), (loaded) => Groth16.layer({ keys: loaded, workers: 1 })))),
      Effect.scoped,
      Effect.provide(NodeServices.layer),
      Effect.runPromise
    ))

  it("are verified with the file, and not without it", async () => {
    const verify = (...args: ReadonlyArray<string>) => lignumHere(["keys", "verify", "--directory", keys, ...args])
    assert.strictEqual((await verify("--circuit", counter)).code, 0)
    assert.match((await verify()).stderr, /the keys are for counter\.circom.*--circuit/)
  })

  it("are refused where only payments make sense", async () => {
    assert.match(
      (await lignumHere(["prover-gas", "calibrate", "--keys", keys])).stderr,
      /for the circuit counter\.circom/
    )
    assert.match((await lignumHere(["devnet", "--keys", keys])).stderr, /for the blocks of counter\.circom/)
    const sized = await lignumHere([
      "keys",
      "build",
      "--circuit",
      counter,
      "--slots",
      "4",
      "--directory",
      path.join(folder, "never")
    ])
    assert.match(sized.stderr, /--slots.* are for payments/)
  })
})

describe("a circuit that cannot prove blocks is refused before its keys are made", () => {
  const due = publicInputNames.block
  const refusal = async (program: string) => {
    const file = path.join(folder, "wrong.circom")
    await fs.writeFile(file, program)
    const { code, stderr } = await lignumHere([
      "keys",
      "build",
      "--circuit",
      file,
      "--directory",
      path.join(folder, "never"),
      "--json"
    ])
    assert.strictEqual(code, 2)
    return stderr
  }

  it("other public inputs, or another order", async () => {
    assert.match(
      await refusal(ownCircuit("", due, ["blockHash"])),
      /its public signals are blockHash, and L1 expects parentHash, blockHash/
    )
    const swapped = ["blockHash", "parentHash", ...due.slice(2)]
    assert.match(await refusal(ownCircuit("", swapped)), /its public signals are blockHash, parentHash, prover/)
  })

  it("no input for the headers that every node sets", async () => {
    assert.match(await refusal(ownCircuit("", due)), /it has no input parentHeader\[9\]/)
    assert.match(await refusal(ownCircuit("", [...due, "parentHeader[9]", "header[8]"])), /it has no input header\[9\]/)
  })

  it("circom for a proof system that needs Noir", async () => {
    const { stderr } = await lignumHere([
      "keys",
      "build",
      "--circuit",
      counter,
      "--proof-system",
      "ultrahonk",
      "--directory",
      path.join(folder, "never")
    ])
    assert.match(stderr, /counter\.circom: UltraHonk needs rules in Noir/)
  })

  it("an include that is not there", async () => {
    const program = ownCircuit("").replace("template", "include \"tree.circom\";\ntemplate")
    assert.match(await refusal(program), /tree\.circom.* not been found[^]*can include files of its own folder/)
  })
})
