/** What the example's prover proves and refuses, asked by command protocol 2. */
import { Schema } from "effect"
import assert from "node:assert/strict"
import { spawn } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { createInterface } from "node:readline"
import { after, before, describe, it } from "node:test"
import { execute, genesisBalances, rootsOf } from "../../examples/zkvm/payments.ts"
import { Header } from "../../src/domain/Block.ts"
import { toHex32 } from "../../src/domain/Hash.ts"
import { packageRoot } from "../../src/platform/process/Folders.ts"

const price = 20_000_000_000n
const [prover, rival] = ["0x" + "a1".repeat(20), "0x" + "a1".repeat(19) + "a2"]
const transfers = Array.from({ length: 8 }, (_, i) => ({ from: i, to: 15 - i, amount: 10n ** 16n + BigInt(i) }))
const hashOf = (header) => Schema.decodeSync(Header)(header).hash

const parent = {
  hashing: "keccak256",
  parentHash: toHex32(7n),
  number: 41,
  stateRoot: toHex32(rootsOf({ balances: genesisBalances, transfers: [] }).stateRoot),
  transactionsRoot: toHex32(0n),
  inbox: toHex32(0n),
  proverGasUsed: "0",
  proverPrice: String(price),
  proverFees: "0",
  signalMultiplier: "1000000",
  timestamp: "1767225600"
}

const roots = rootsOf(execute({ balances: genesisBalances, transfers }, price))

/** A request to prove the block after `parent`. Its statement fits its header, whatever is changed. */
const block = (changes = {}, given = transfers) => {
  const header = {
    ...parent,
    parentHash: hashOf(parent),
    number: 42,
    stateRoot: toHex32(roots.stateRoot),
    transactionsRoot: toHex32(roots.transactionsRoot),
    proverGasUsed: "8",
    proverFees: String(8n * price),
    ...changes
  }
  const leaf = { blockHash: hashOf(header), prover, proverFees: header.proverFees, proverGas: header.proverGasUsed }
  const data = { balances: genesisBalances.map(String), transfers: given.map((it) => ({ ...it, amount: String(it.amount) })) }
  return { statement: { from: hashOf(parent), leaves: [leaf] }, witness: { parent, header, data } }
}

const { statement, witness } = block()
const claiming = (changes) => ({ ...statement, leaves: [{ ...statement.leaves[0], ...changes }] })

describe("the Miden prover", () => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-zkvm-"))
  const file = join(folder, "proof")
  const cwd = join(packageRoot, "examples/zkvm/keys")
  const child = spawn("miden-rollup", ["serve"], { cwd, stdio: ["pipe", "pipe", "inherit"] })
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  let proof: Buffer

  const ask = async (request) => {
    child.stdin.write(`${JSON.stringify({ id: 1, ...request })}\n`)
    const { done, value } = await answers.next()
    assert.ok(!done, "the prover has ended")
    return JSON.parse(value)
  }
  const prove = (request) => ask({ request: "prove", output: file, ...request })
  const verify = (claim, bytes = proof) => {
    writeFileSync(file, bytes)
    return ask({ request: "verify", statement: claim, proof: file })
  }
  const refuses = async (claim, bytes = proof, what = "") => assert.ok("invalid" in await verify(claim, bytes), what)

  before(async () => {
    assert.deepEqual(await ask({ request: "start" }), { ready: true })
    assert.deepEqual(await prove({ statement, witness }), { id: 1, done: true })
    proof = readFileSync(file)
  })
  after(() => {
    child.stdin.end()
    rmSync(folder, { recursive: true })
  })

  it("accepts its proof of a full block", async (test) => {
    assert.deepEqual(await verify(statement), { id: 1, valid: true })
    test.diagnostic(`the proof has ${proof.length} bytes`)
  })

  it("refuses a proof that names another prover", () => refuses(claiming({ prover: rival })))

  it("refuses a proof for other blocks, fees or gas", async () => {
    const fieldOrder = 2n ** 64n - 2n ** 32n + 1n
    await refuses({ ...statement, from: toHex32(1n) })
    await refuses(claiming({ blockHash: toHex32(1n) }))
    await refuses(claiming({ proverGas: "9" }))
    await refuses(claiming({ proverFees: String(9n * price) }))
    await refuses(claiming({ proverFees: String(8n * price + fieldOrder) }))
  })

  it("refuses a proof with a changed bit, at both ends and in between", async () => {
    for (let at = 0; at < proof.length; at += at < 64 || at >= proof.length - 1_000 ? 1 : 331) {
      const changed = Buffer.from(proof)
      changed[at] ^= 1 << at % 8
      await refuses(statement, changed, `byte ${at}`)
    }
  })

  it("refuses appended and missing bytes", async () => {
    const appended = Buffer.concat([proof, Buffer.alloc(1)])
    // The proof begins with the STARK's length, shifted by three bits, in three bytes.
    const prefix = proof.readUIntLE(0, 3)
    const end = 3 + (prefix >> 3)
    const padded = Buffer.concat([proof.subarray(0, end), Buffer.alloc(1), proof.subarray(end)])
    padded.writeUIntLE(prefix + 8, 0, 3)
    assert.match((await verify(statement, appended)).invalid, /surplus bytes/)
    assert.match((await verify(statement, padded)).invalid, /bytes remaining/)
    for (const length of [0, 1, end, proof.length - 1]) await refuses(statement, proof.subarray(0, length))
  })

  const broken = {
    "a sender cannot pay": block({}, transfers.with(0, { from: 0, to: 1, amount: 10n ** 17n })),
    "unknown account": block({}, transfers.with(0, { from: 0, to: 16, amount: 1n })),
    "another state root": block({ stateRoot: parent.stateRoot }),
    "another transactions root": block({}, transfers.toReversed()),
    "not the gas times the price": block({ proverFees: "1" }),
    "does not follow the parent's": block({ number: 43 }),
    "names another parent": block({ parentHash: toHex32(1n) }),
    "other prover gas": { witness, statement: claiming({ proverGas: "7" }) },
    "other prover fees": { witness, statement: claiming({ proverFees: "1" }) },
    "another block": { witness, statement: claiming({ blockHash: toHex32(1n) }) }
  }
  for (const [reason, request] of Object.entries(broken)) {
    it(`cannot prove a wrong block: ${reason}`, async () => assert.match((await prove(request)).invalid, new RegExp(reason)))
  }
})
