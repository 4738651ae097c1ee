import { assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import fs from "node:fs/promises"
import path from "node:path"
import { fileURLToPath } from "node:url"
import { AccountIndex } from "../../../src/devnet/payments/Account.ts"
import { poseidon2Node } from "../../../src/domain/Hash.ts"
import { StateTree } from "../../../src/devnet/payments/StateTree.ts"
import { compileCircuit, defaultBuildDirectory } from "../../../src/proofs/circom/CircuitCompiler.ts"
import { mainProgram } from "../../../src/proofs/circom/CircuitParameters.ts"
import { account } from "../../devnet/payments/accounts.ts"
import { readWitness } from "./ConstraintSystem.ts"
import { buildBlock, CHAIN_ID, headerHash, Ledger, parentOf, sign, TRANSFER_GAS, wallet } from "./LedgerOracle.ts"
import { computeWitness } from "./Witness.ts"

describe("trees of other sizes than the devnet's", () => {
  let wasm: Uint8Array
  beforeAll(async () => {
    const { wasm: file } = await Effect.runPromise(Effect.scoped(compileCircuit({
      name: "merkle-test",
      program: fileURLToPath(new URL("./merkle-test.circom", import.meta.url)),
      directory: path.join(defaultBuildDirectory, "merkle-test"),
      unoptimised: true
    })))
    wasm = await fs.readFile(file)
  })

  const leaves = Array.from({ length: 32 }, (_, i) => BigInt(i) ** 9n)
  /** The inputs that replace one account's leaf in the deepest tree, and the tree after it. */
  const replacing = (at: number) => {
    const index = AccountIndex.make(at)
    const before = StateTree.of(
      16,
      [0, 5, 2 ** 31, 2 ** 32 - 1].map((each) => [AccountIndex.make(each), account(1, BigInt(each))] as const)
    )
    const { account: old, siblings } = before.witness(index)
    const changed = account(2, 7n)
    const inputs = {
      enabled: 1n,
      index: BigInt(at),
      oldLeaf: old?.leaf ?? 0n,
      newLeaf: changed.leaf,
      siblings: siblings.slice(0, -1),
      top: before.top,
      leaves
    }
    return { inputs, before, after: before.set(index, changed) }
  }
  const outputs = async (inputs: Parameters<typeof computeWitness>[1]) =>
    readWitness(await computeWitness(wasm, inputs)).slice(1, 9)

  it("a leaf is replaced anywhere in the deepest account tree, and stays where the update is off", async () => {
    for (const at of [0, 1, 2, 3, 5, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 2, 2 ** 32 - 1]) {
      const { after, before, inputs } = replacing(at)
      assert.deepStrictEqual((await outputs(inputs)).slice(0, 4), [...after.top], `leaf ${at}`)
      assert.deepStrictEqual((await outputs({ ...inputs, enabled: 0n, oldLeaf: 1n })).slice(0, 4), [...before.top])
    }
  })

  it("another old leaf, another place and every other child of the root are refused", async () => {
    for (const at of [0, 2 ** 30, 2 ** 31, 2 ** 32 - 1]) {
      const { inputs } = replacing(at)
      const quarter = Math.floor(at / 2 ** 30)
      for (const wrong of [
        { oldLeaf: 1n },
        { index: BigInt((at + 2 ** 30) % 2 ** 32) },
        { top: inputs.top.with(quarter, 1n) }
      ]) {
        let refused: unknown
        await outputs({ ...inputs, ...wrong }).catch((error: unknown) => refused = error)
        assert.match(String(refused), /ReplaceOneOfFour/)
      }
    }
  })

  it("a root is over one leaf, or over as many levels as its leaves need", async () => {
    const node = (first: number) =>
      poseidon2Node([leaves[first]!, leaves[first + 1]!, leaves[first + 2]!, leaves[first + 3]!])
    const pair = poseidon2Node([leaves[0]!, leaves[1]!, 0n, 0n])
    const empty = poseidon2Node([0n, 0n, 0n, 0n])
    const whole = (first: number) => poseidon2Node([node(first), node(first + 4), node(first + 8), node(first + 12)])
    assert.deepStrictEqual((await outputs(replacing(0).inputs)).slice(4), [
      leaves[0]!,
      pair,
      poseidon2Node([node(0), node(4), empty, empty]),
      poseidon2Node([
        whole(0),
        whole(16),
        poseidon2Node([empty, empty, empty, empty]),
        poseidon2Node([empty, empty, empty, empty])
      ])
    ])
  })
})

it("a block of one transfer over sixteen accounts is taken, and with another sibling refused", async () => {
  const parameters = { slots: 1, depth: 2, chainId: CHAIN_ID, transferGas: Number(TRANSFER_GAS) }
  const directory = path.join(defaultBuildDirectory, "small-block-test")
  const program = path.join(directory, "main.circom")
  await fs.mkdir(directory, { recursive: true })
  await fs.writeFile(program, mainProgram("block", parameters))
  const { wasm: file } = await Effect.runPromise(
    compileCircuit({ name: "block", program, directory, unoptimised: true })
  )
  const wasm = await fs.readFile(file)
  const alice = wallet("alice")
  const bob = wallet("bob")
  const ledger = new Ledger([[15, { owner: alice.owner, balance: 10n ** 18n, nonce: 0n }]], 2)
  const transfer = sign(alice, { from: 15, to: 4, toOwner: bob.owner, amount: 5n, maxProverFee: 10n ** 9n, nonce: 0n })
  const { header, inputs } = buildBlock(ledger, parentOf(ledger), [transfer], { size: 1 })
  assert.strictEqual(readWitness(await computeWitness(wasm, inputs))[2], headerHash(header))
  let refused: unknown
  await computeWitness(wasm, { ...inputs, recipientSiblings: [[[0n, 0n, 1n]]] }).catch((error: unknown) =>
    refused = error
  )
  assert.match(String(refused), /ReplaceOneOfFour/)
})
