/**
 * A STAND-IN for a zkVM's prover, by command protocol 2. It executes nothing: a "proof" only repeats
 * its public values. Each request is answered at once, so there is nothing to cancel.
 */
import { readFileSync, writeFileSync } from "node:fs"
import { createInterface } from "node:readline"

const bytesOf = (hex) => Buffer.from(hex.slice(2), "hex")
const proofOf = ({ from, to, work }) => Buffer.concat([from, to, work].map(bytesOf))

const write = (output, ...parts) => {
  writeFileSync(output, Buffer.concat(parts))
  return { done: true }
}

const answers = {
  start: () => ({ ready: true }),
  prove: ({ output, statement }) => write(output, proofOf(statement)),
  merge: ({ output, statement }) => write(output, proofOf(statement)),
  encode: ({ output, parts: [whole], submitter }) => write(output, proofOf(whole.statement), bytesOf(submitter)),
  verify: ({ proof, statement }) =>
    readFileSync(proof).equals(proofOf(statement)) ? { valid: true } : { invalid: "it has other public values" }
}

for await (const line of createInterface({ input: process.stdin })) {
  const message = JSON.parse(line)
  const answer = answers[message.request]?.(message)
  if (answer !== undefined) console.log(JSON.stringify({ id: message.id, ...answer }))
}
