/** The proving-key folder's command, in protocol 2. Requests are short, so a cancelled one gets its ordinary answer. */
import { readFileSync, writeFileSync } from "node:fs"
import { createInterface } from "node:readline"
import { hexToBytes } from "viem"
import { encodeUpdate, prove, type Statement, verify, type Witness } from "./blockProof.ts"

type Request =
  | { request: "start" | "cancel" }
  | { request: "prove"; statement: Statement; witness: Witness; output: string }
  | { request: "verify"; statement: Statement; proof: string }
  | { request: "encode"; parts: Array<{ proof: string }>; ancestry: Array<Witness["header"]>; output: string }

const answer = async (message: Request): Promise<object | undefined> => {
  switch (message.request) {
    case "start":
      return { ready: true }
    case "prove": {
      const proof = await prove(message.statement, message.witness)
      // The circuit does not see the state roots.
      verify(message.statement, proof)
      writeFileSync(message.output, proof)
      return { done: true }
    }
    case "verify":
      verify(message.statement, readFileSync(message.proof, "utf8"))
      return { valid: true }
    case "encode": {
      const proofs = message.parts.map(({ proof }) => readFileSync(proof, "utf8"))
      writeFileSync(message.output, hexToBytes(encodeUpdate(proofs, message.ancestry)))
      return { done: true }
    }
    default:
      return undefined
  }
}

/** An error of the file system is this host's fault, and not the block's or the peer's. */
const refusal = ({ message, syscall }: NodeJS.ErrnoException): object =>
  syscall ? { failed: message } : { invalid: message }

for await (const line of createInterface({ input: process.stdin })) {
  const message = JSON.parse(line) as Request & { id?: number }
  const result = await answer(message).catch(refusal)
  if (result !== undefined) console.log(JSON.stringify({ id: message.id, ...result }))
}
// snarkjs keeps its threads.
process.exit(0)
