/**
 * UltraHonk as a command of protocol 2, with real recursion. Its arguments are the folders of the keys and of the
 * setup.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Cause, Effect, Exit, FiberMap, Schema, Stream } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { createInterface } from "node:readline"
import { bytesToHex, hexToBytes } from "viem/utils"
import { BlockWitness } from "../../../../src/domain/BlockWitness.ts"
import { withMachineLock } from "../../../../src/platform/process/MachineLock.ts"
import { blockInput } from "../../../../src/proofs/circom/CircuitInputs.ts"
import { type Part, Request } from "../../../../src/proofs/command/ProtocolLines.ts"
import * as Barretenberg from "../../../../src/proofs/honk/Barretenberg.ts"
import { loadHonkKeys } from "../../../../src/proofs/honk/HonkKeys.ts"
import * as HonkProver from "../../../../src/proofs/honk/HonkProver.ts"
import { proofLength } from "../../../../src/proofs/honk/ProofTree.ts"

const [keys, setup] = process.argv.slice(2)
const decodeRequest = Schema.decodeUnknownSync(Schema.toCodecJson(Request))
const say = (message: object) => Effect.sync(() => process.stdout.write(`${JSON.stringify(message)}\n`))

/** The prover reads no block numbers, and the protocol has none. */
const rangeOf = ({ proof, statement: { from, leaves, mergers, merges, to } }: Part) =>
  ({
    statement: { from: { hash: from }, to: { hash: to }, leaves },
    tree: { circuit: leaves.length === 1 ? "block" : "merge", merges, mergers, proof: bytesToHex(readFileSync(proof)) }
  }) as HonkProver.ProvenRange

const done = (output: string, proof: `0x${string}`) => {
  writeFileSync(output, hexToBytes(proof))
  return { done: true }
}

/** Recursive proofs take 2 GB each. */
const alone = withMachineLock("proof")

const answerTo = Effect.fnUntraced(function*(prover: HonkProver.HonkProver, task: Request) {
  switch (task.request) {
    case "prove": {
      const input = yield* Effect.fromResult(
        blockInput(new BlockWitness(task.witness), task.statement.leaves[0].prover)
      )
      return done(task.output, yield* prover.proveBlock(input))
    }
    case "merge":
      return done(task.output, (yield* alone(prover.merge(rangeOf(task.left), rangeOf(task.right), task.merger))).proof)
    case "encode": {
      const { ancestry, parts: [part], submitter } = task
      const settlement = {
        range: rangeOf(part!),
        submitter,
        checkpointBlock: ancestry.at(-1)?.hash ?? part!.statement.to
      }
      return done(task.output, yield* alone(prover.settle(settlement, ancestry.map(({ fields }) => fields))))
    }
    case "verify": {
      const isValid = readFileSync(task.proof).length === proofLength && (yield* prover.verify(rangeOf(task)))
      return isValid ? { valid: true } : { invalid: "it does not verify" }
    }
  }
})

const main = Effect.gen(function*() {
  const prover = yield* HonkProver.make(yield* Barretenberg.make({ setup }), yield* loadHonkKeys(keys!))
  const open = yield* FiberMap.make<number>()
  const lines = Stream.fromAsyncIterable(createInterface({ input: process.stdin }), String)
  yield* Stream.runForEach(lines, (line) => {
    const { id, ...message } = JSON.parse(line)
    if (message.request === "start") return say({ ready: true })
    if (message.request === "cancel") return FiberMap.remove(open, id)
    const reply = (exit: Exit.Exit<object, unknown>) =>
      say({
        id,
        ...Exit.isSuccess(exit)
          ? exit.value
          : Exit.hasInterrupts(exit)
          ? { cancelled: true }
          : { failed: Cause.pretty(exit.cause) }
      })
    return FiberMap.run(open, id, Effect.onExit(answerTo(prover, decodeRequest(message)), reply))
  })
})

await Effect.runPromise(main.pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
