/**
 * Each assertion of the programs that verify other proofs refuses a wrong input.
 *
 * The programs are executed, not proven. Execution leaves the inner proofs to the prover, so these are zeros.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Result } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { blockInput } from "../../../src/proofs/circom/CircuitInputs.ts"
import { circuitsDirectory } from "../../../src/proofs/circom/CircuitCompiler.ts"
import { compileAppend, compileMerge, compileSettlement } from "../../../src/proofs/honk/NoirCompiler.ts"
import { noirBlock } from "../../../src/proofs/honk/NoirInputs.ts"
import { loadProgram } from "../../../src/proofs/honk/NoirProgram.ts"
import { digestWork } from "../../../src/proofs/WorkTree.ts"
import { counterBlocks, counterRules } from "../counter.ts"

const [prover, merger, stranger] = ["1", "2", "3"].map((digit) => `0x${digit.repeat(40)}`)
const keyHash = new Uint8Array([1])
const keys = { block: keyHash, merge: keyHash, append: keyHash }

const chain = counterBlocks(1n, 1n, 1n, 1n)
const hashes = [chain[0].parent.hash, ...chain.map(({ header }) => header.hash)]
const leaves = chain.map(({ header }) => ({
  blockHash: header.hash,
  prover,
  proverFees: header.proverFees,
  proverGas: header.proverGasUsed
}))

/** Block `number` as the append circuit takes it. */
const block = (number) => {
  const { header, parent } = chain[number - 1]
  const witness = new BlockWitness({ parent, header, data: { counter: number - 1, increments: 1 } })
  return noirBlock(Result.getOrThrow(blockInput(witness, prover)))
}

/** The proof of block `number`. */
const part = (number) => ({
  circuit: "0",
  key: [],
  proof: [],
  from: hashes[number - 1],
  to: hashes[number],
  work: "0",
  prover,
  fees: String(leaves[number - 1].proverFees),
  gas: String(leaves[number - 1].proverGas)
})

/** The digest of the first blocks, each merged into the ones before. */
const workOf = (count) =>
  String(
    digestWork(leaves.slice(0, count), {
      merges: [0, ...Array(count - 1).fill(1)],
      mergers: Array(count - 1).fill(merger)
    })
  )

const recursive = { from: hashes[0], merge_key: "1", append_key: "1", merger }

/** For each program: a right input, and changes of it by the assertion that refuses them. */
const programs = {
  merge: {
    compile: compileMerge(keys),
    right: { ...recursive, to: hashes[2], work: workOf(2), left: part(1), right: part(2) },
    wrong: {
      "the left proof starts elsewhere": [{ from: hashes[1] }],
      "the proofs are not neighbours": [{ right: { ...part(2), from: hashes[3] } }],
      "the right proof ends elsewhere": [{ to: hashes[3] }],
      "the work does not match": [
        { merger: stranger },
        { left: { ...part(1), prover: stranger } },
        { right: { ...part(2), fees: "1" } }
      ]
    }
  },
  append: {
    compile: compileAppend({ ...keys, parameters: counterRules, blocks: 2 }),
    right: {
      ...recursive,
      to: hashes[3],
      work: workOf(3),
      before: part(1),
      blocks: [block(2), block(3)],
      provers: [prover, prover],
      count: "2"
    },
    wrong: {
      "count <= BLOCKS": [{ count: "3" }],
      "the proof starts elsewhere": [{ from: hashes[1] }],
      "a block does not continue the one before": [{ blocks: [block(3), block(3)] }, { blocks: [block(2), block(4)] }],
      "the last block is another one": [{ to: hashes[4] }, { count: "1" }],
      "the work does not match": [
        { merger: stranger },
        { provers: [prover, stranger] },
        { before: { ...part(1), gas: "2" } }
      ]
    }
  },
  settle: {
    compile: compileSettlement(keys, 2),
    right: {
      from: hashes[0],
      end: hashes[1],
      checkpoint: hashes[3],
      work: workOf(1),
      _submitter: prover,
      blocks: part(1),
      headers: [block(2).header, block(3).header],
      count: "2"
    },
    wrong: {
      "the work does not match": [{ blocks: { ...part(1), prover: stranger } }],
      "the proof starts elsewhere": [{ from: hashes[1] }],
      "the proof ends elsewhere": [{ end: hashes[3], count: "0" }],
      "count <= HEADERS": [{ count: "3" }],
      "a header does not continue the one before": [{ headers: [block(3).header, block(3).header] }],
      "the headers do not lead to the checkpoint": [{ checkpoint: hashes[4] }, { count: "1" }]
    }
  }
}

/** The assertions of a program, by their messages. One without a message goes by its condition. */
const assertionsOf = (name) =>
  [...readFileSync(join(circuitsDirectory, "noir", `${name}.nr`), "utf8").matchAll(/assert\((?:.*, "(.*)"|(.*))\);/g)]
    .map(([, message, condition]) => message ?? condition)

describe.each(Object.entries(programs))("%s.nr", (name, { compile, right, wrong }) => {
  it("has a wrong input for each assertion", () => assert.sameMembers(Object.keys(wrong), assertionsOf(name)))

  it("accepts the right input, and refuses each wrong one for its reason", async () => {
    const execute = loadProgram(await Effect.runPromise(compile))
    await execute(right)
    for (const [assertion, changes] of Object.entries(wrong)) {
      for (const change of changes) {
        const refusal = await execute({ ...right, ...change }).then(() => "accepted", String)
        assert.include(refusal, assertion.startsWith("count") ? "Cannot satisfy constraint" : assertion)
      }
    }
  })
})
