/**
 * A STAND-IN for a zkVM's prover, by command protocol 2. It executes nothing: a "proof" only repeats
 * its public values. A proof takes as many seconds as the first argument says, and by default no time.
 * So a cancelled request just gets its ordinary answer.
 */
import { readFileSync, writeFileSync } from "node:fs"
import { createInterface } from "node:readline"
import { setTimeout as sleep } from "node:timers/promises"

const seconds = Number(process.argv[2] ?? 0)

const say = (id, answer) => console.log(JSON.stringify({ id, ...answer }))
const bytesOf = (hex) => Buffer.from(hex.slice(2), "hex")
const proofOf = ({ from, to, work }) => Buffer.concat([from, to, work].map(bytesOf))

const write = async ({ id, output }, ...parts) => {
  for (const progress of seconds > 0 ? [0.25, 0.5, 0.75] : []) {
    say(id, { progress, stage: "pretending" })
    await sleep(1_000 * seconds / 3)
  }
  writeFileSync(output, Buffer.concat(parts))
  return { done: true }
}

const answers = {
  start: async () => ({ ready: true }),
  prove: (request) => write(request, proofOf(request.statement)),
  merge: (request) => write(request, proofOf(request.statement)),
  encode: (request) => write(request, proofOf(request.parts[0].statement), bytesOf(request.submitter)),
  verify: async ({ proof, statement }) =>
    readFileSync(proof).equals(proofOf(statement)) ? { valid: true } : { invalid: "it has other public values" }
}

for await (const line of createInterface({ input: process.stdin })) {
  const message = JSON.parse(line)
  answers[message.request]?.(message).then((answer) => say(message.id, answer))
}
