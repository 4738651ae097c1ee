/**
 * A STAND-IN prover, for both command protocols. It proves nothing: a proof is a hash of its statement, stretched to a
 * set size, and "proving" is waiting for a set time. `StandIn.ts` writes its proving-key folder.
 */
import { createCipheriv, createHash } from "node:crypto"
import { appendFileSync, createReadStream, readFileSync, writeFileSync } from "node:fs"
import { createInterface } from "node:readline"
import { setTimeout as sleep } from "node:timers/promises"
import type { BlockCost, Outcome, StandInSettings } from "../StandIn.ts"

interface Leaf {
  readonly blockHash: string
  readonly prover: string
  readonly proverFees: string
  readonly proverGas: string
}

/** Protocol 1 states one leaf. Protocol 2 states a range, and the root of its work. */
type Statement =
  | Leaf & { readonly parentHash: string }
  | { readonly from: string; readonly to: string; readonly work: string; readonly leaves: Array<Leaf> }

/** The proof is hexadecimal in protocol 1, and a path in protocol 2. */
interface Part {
  readonly statement: Statement
  readonly proof: string
}

interface Witness {
  readonly header: { readonly number: number; readonly proverGasUsed: string }
  readonly data: BlockCost | null
  readonly file?: string
}

type Task =
  | { request: "prove"; statement: Statement; witness: Witness }
  | { request: "merge"; statement: Statement; left: Part; right: Part }
  | { request: "encode"; submitter: string; parts?: Array<Part>; blocks?: Array<Part> }
  | { request: "verify" } & Part

type Message =
  | Task & { id: number; output: string }
  | { request: "start"; role: string }
  | { request: "cancel"; id: number }

type Result = { proof: Buffer } | { valid: true } | { invalid: string }

const settings: StandInSettings = JSON.parse(readFileSync("stand-in.json", "utf8"))

const words = (...values: ReadonlyArray<string | number>): Buffer =>
  Buffer.from(values.map((value) => BigInt(value).toString(16).padStart(64, "0")).join(""), "hex")

const sha256 = (bytes: Buffer): Buffer => createHash("sha256").update(bytes).digest()

const startOf = (statement: Statement): string => "from" in statement ? statement.from : statement.parentHash

const leafWords = (statement: Statement): Array<string> =>
  ("leaves" in statement ? statement.leaves : [statement])
    .flatMap((leaf) => [leaf.blockHash, leaf.prover, leaf.proverFees, leaf.proverGas])

const publicValues = (statement: Statement): Array<string> =>
  "work" in statement ? [statement.from, statement.to, statement.work] : [statement.parentHash, ...leafWords(statement)]

/** Every byte depends on the statement and on the size, and the bytes do not compress. */
const proofOf = (statement: Statement, size: number): Buffer =>
  createCipheriv("aes-256-ctr", sha256(words(size, ...publicValues(statement))), Buffer.alloc(16))
    .update(Buffer.alloc(size))

const isValid = ({ proof, statement }: Part): boolean => {
  const bytes = settings.protocol === 1 ? Buffer.from(proof.slice(2), "hex") : readFileSync(proof)
  return bytes.length >= 32 && bytes.equals(proofOf(statement, bytes.length))
}

/** What the verifier on L1 expects. */
const encode = (submitter: string, statements: ReadonlyArray<Statement>): Buffer =>
  settings.merges
    ? sha256(words(submitter, ...publicValues(statements[0]!)))
    : sha256(words(submitter, startOf(statements[0]!), ...statements.flatMap(leafWords)))

const wait = async (seconds: number, signal?: AbortSignal): Promise<void> => {
  if (seconds > 0) await sleep(1_000 * seconds, undefined, { signal })
}

const bytesIn = async (file: string | undefined): Promise<number | undefined> =>
  file === undefined ? undefined : createReadStream(file).reduce((sum: number, chunk: Buffer) => sum + chunk.length, 0)

const wrongProof = { invalid: "it is not the hash of its statement" }

const perform = async (task: Task, signal?: AbortSignal): Promise<Result> => {
  switch (task.request) {
    case "prove": {
      const { fileBytes, proofBytes = settings.proofBytes, seconds = settings.seconds.prove } = task.witness.data ?? {}
      if (fileBytes !== undefined && fileBytes !== await bytesIn(task.witness.file)) {
        return { invalid: `it has no witness file of ${fileBytes} bytes` }
      }
      await wait(seconds + Number(task.witness.header.proverGasUsed) / (settings.gasPerSecond ?? Infinity), signal)
      return { proof: proofOf(task.statement, proofBytes) }
    }
    case "merge":
      if (![task.left, task.right].every(isValid)) return wrongProof
      await wait(settings.seconds.merge, signal)
      return { proof: proofOf(task.statement, settings.proofBytes) }
    case "encode": {
      const parts = task.parts ?? task.blocks!
      if (!parts.every(isValid)) return wrongProof
      await wait(settings.seconds.encode, signal)
      return { proof: encode(task.submitter, parts.map(({ statement }) => statement)) }
    }
    case "verify":
      await wait(settings.seconds.verify, signal)
      return isValid(task) ? { valid: true } : wrongProof
  }
}

let logged = 0

/** Logs the beginning of a request. Returns the function that logs its end. */
const logRequest = (request: string, facts: { role?: string; block?: number } = {}) => {
  const key = `${process.pid}/${logged++}`
  const log = (line: object) => appendFileSync("requests.log", `${JSON.stringify({ key, ...line })}\n`)
  log({ node: process.env["RIG_NODE"], pid: process.pid, request, ...facts, since: Date.now() })
  return (outcome: Outcome) => log({ outcome, until: Date.now() })
}

const performLogged = async (task: Task, signal?: AbortSignal): Promise<Result> => {
  const logEnd = logRequest(task.request, task.request === "prove" ? { block: task.witness.header.number } : {})
  try {
    const result = await perform(task, signal)
    logEnd("invalid" in result ? "invalid" : "done")
    return result
  } catch (error) {
    logEnd(signal?.aborted ? "cancelled" : "failed")
    throw error
  }
}

const startUp = async (role: string): Promise<void> => {
  const logEnd = logRequest("start", { role })
  if (role === "prove") await wait(settings.seconds.start)
  logEnd("done")
}

const say = (answer: object) => void process.stdout.write(`${JSON.stringify(answer)}\n`)

const answerOnce = async (): Promise<void> => {
  const task: Task = JSON.parse(readFileSync(0, "utf8"))
  await startUp(task.request === "verify" ? "verify" : "prove")
  const result = await performLogged(task)
  say("proof" in result ? { proof: `0x${result.proof.toString("hex")}` } : result)
}

const open = new Map<number, AbortController>()

const answer = async (task: Task & { id: number; output: string }): Promise<void> => {
  const { id } = task
  const cancel = new AbortController()
  const heartbeat = setInterval(() => say({ id, progress: 0.5, stage: "pretending" }), 5_000)
  open.set(id, cancel)
  try {
    const result = await performLogged(task, cancel.signal)
    if ("proof" in result) writeFileSync(task.output, result.proof)
    say("proof" in result ? { id, done: true } : { id, ...result })
  } catch (error) {
    say(cancel.signal.aborted ? { id, cancelled: true } : { id, failed: String(error) })
  }
  open.delete(id)
  clearInterval(heartbeat)
}

const stayRunning = (): void => {
  const input = createInterface({ input: process.stdin }).on("close", () => process.exit())
  input.on("line", (line) => {
    const message: Message = JSON.parse(line)
    if (message.request === "start") void startUp(message.role).then(() => say({ ready: true }))
    else if (message.request === "cancel") open.get(message.id)?.abort()
    else void answer(message)
  })
}

if (settings.protocol === 1) await answerOnce()
else stayRunning()
