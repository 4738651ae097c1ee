/**
 * A REPLAY behind command protocol 2. It proves nothing: the recorded proof is of a test program, and
 * names no block and no prover. The sender hands out the variant that a block's witness names, and
 * calls it valid. The receiver makes no proofs, really verifies, and logs its verdicts.
 */
import { appendFileSync, readFileSync, writeFileSync } from "node:fs"
import { createInterface } from "node:readline"
import { setTimeout } from "node:timers/promises"
import { readRecording, type Variant, variants } from "./Recording.ts"
import { refusalOf } from "./Sp1Verifier.ts"

type Request =
  | { request: "start" }
  | { request: "prove"; id: number; witness: { data: Variant }; output: string }
  | { request: "verify"; id: number; statement: { to: string }; proof: string }
  | { request: "cancel"; id: number }

/** A line of `verdicts.log`. */
export interface Verdict {
  readonly blockHash: string
  readonly bytes: number
  readonly refusal: string | undefined
}

const [inputs, sender] = process.argv.slice(2)
const recording = readRecording(inputs!)
const isSender = process.env["RIG_NODE"] === sender

/**
 * A proof must not reach the receiver before its block. The receiver would then fetch all proofs that it lacks,
 * and blame the sender again for the changed ones.
 */
const provingMillis = 2_000

const verify = (blockHash: string, proof: Buffer): object => {
  const verdict: Verdict = { blockHash, bytes: proof.length, refusal: refusalOf(proof, recording) }
  appendFileSync("verdicts.log", `${JSON.stringify(verdict)}\n`)
  return verdict.refusal === undefined ? { valid: true } : { invalid: verdict.refusal }
}

/** Undefined leaves the request open. */
const answer = (request: Request): object | undefined => {
  switch (request.request) {
    case "start":
      return { ready: true }
    case "prove":
      if (!isSender) return undefined
      writeFileSync(request.output, variants[request.witness.data](recording.proof))
      return { id: request.id, done: true }
    case "verify":
      return {
        id: request.id,
        ...(isSender ? { valid: true } : verify(request.statement.to, readFileSync(request.proof)))
      }
    case "cancel":
      return isSender ? undefined : { id: request.id, cancelled: true }
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const request: Request = JSON.parse(line)
  if (isSender && request.request === "prove") await setTimeout(provingMillis)
  const said = answer(request)
  if (said !== undefined) process.stdout.write(`${JSON.stringify(said)}\n`)
}
