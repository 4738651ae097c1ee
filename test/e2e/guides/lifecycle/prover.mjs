/**
 * A STAND-IN prover, whose "proof" repeats its public values. The argument names a file that says which batches it
 * refuses: those from the number `from` on that have more gas than `gas`.
 */
import { readFileSync, writeFileSync } from "node:fs"
import { createInterface } from "node:readline"

const proofOf = ({ from, to, work }, submitter = "") => Buffer.from((from + to + work + submitter).replaceAll("0x", ""), "hex")

const answer = ({ output, parts, proof, request, statement, submitter, witness }) => {
  if (request === "start") return { ready: true }
  if (request === "verify") return readFileSync(proof).equals(proofOf(statement)) ? { valid: true } : { invalid: "it differs" }
  if (request === "prove") {
    const { from = Infinity, gas = 0 } = JSON.parse(readFileSync(`${process.argv[2]}/refusals-of-${process.cwd().split("/").at(-1)}.json`, "utf8"))
    if (witness.header.number >= from && witness.header.proverGasUsed > gas) return { invalid: "the program refuses it" }
  }
  writeFileSync(output, request === "encode" ? proofOf(parts[0].statement, submitter) : proofOf(statement))
  return { done: true }
}

for await (const line of createInterface({ input: process.stdin })) {
  const message = JSON.parse(line)
  if (message.request === "start" || message.output || message.proof) {
    console.log(JSON.stringify({ id: message.id, ...answer(message) }))
  }
}
