/**
 * Every form of the books works in 256 MiB of heap. L1 is a STAND-IN with the sample chain's credits: a run has 128
 * batches and lasts 107 L1 blocks, and its leader gets 257 credits.
 */
import { assert, it, onTestFinished } from "vitest"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { createServer } from "node:http"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { bundledMain } from "../../../support/command.ts"
import { account, answersOf, genesisLog, logOf, word } from "../logs/standInL1.ts"

const creditsOfRun = 257
const amount = 45_000_000_000_000n
const gasCost = 32n

/** The account leads a run once in so many blocks, and never claims. So no claim proves its credits on the way. */
export const chainOf = ({ block: deployedAt, registry, vault }, { days, every }) => {
  const head = deployedAt + 7_200 * days - 10
  const credits = Array.from(
    { length: creditsOfRun },
    (_, i) => logOf("Credited", vault, { number: i, account, kind: i % 3, amount })
  )
  const runsUpTo = (number) => Math.floor(Math.max(number - deployedAt, 0) / every)
  const isRun = (number) => runsUpTo(number) > runsUpTo(number - 1)
  return {
    head,
    runs: runsUpTo(head),
    hashAt: (number) => word(number + 1),
    timeOf: (number) => 1_800_000_000 - 12 * (head - number),
    logsOf: (number, filter) => {
      if (number === deployedAt) return [genesisLog(registry)]
      return isRun(number) && (filter === undefined || [filter.topics[0]].flat().includes(credits[0].topics[0]))
        ? credits
        : []
    },
    stateAt: (number) => {
      const runs = BigInt(runsUpTo(number))
      return { tip: 0, credit: runs * BigInt(creditsOfRun) * amount, ether: 10n ** 18n - runs * gasCost, nonce: runs }
    }
  }
}

const serve = async (chain, options, states) => {
  const answers = answersOf(chain, options)
  const answer = ({ id, method, params = [] }) => {
    const isPruned = /call|Balance|Count/.test(method) && Number(params[1]) <= chain.head - states
    return {
      jsonrpc: "2.0",
      id,
      ...isPruned ? { error: { code: -32_000, message: "missing trie node" } } : { result: answers[method](...params) }
    }
  }
  const server = createServer(async (request, response) => {
    response.setHeader("content-type", "application/json").end(
      JSON.stringify(answer(JSON.parse(Buffer.concat(await request.toArray()))))
    )
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  onTestFinished(() => void server.close().closeAllConnections())
  return `http://127.0.0.1:${server.address().port}`
}

/** Returns a folder with `prover.json` and `join.json`, which lasts until the test ends. */
export const copyProverFolder = () => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-books-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  cpSync(join(import.meta.dirname, "../../../e2e/promises/formats/3/allowance"), folder, { recursive: true })
  return folder
}

/** With the end of the output, and with the states that the provider keeps. */
const forms = [
  ["statement", /reconciles to the wei/],
  ["statement --csv", /closing,,\d+/],
  ["statement --json", /"reconciles":true/],
  ["statement --csv", /closing,,\d+[^]*missing/, 64],
  ["rewards", /was credited \d/],
  ["rewards --by update", /was credited \d/],
  ["rewards --csv", /wei,0\.000045,0,0,\n$/],
  ["rewards --json", /"missing":\[\]/]
]

export const testEveryForm = (period) => {
  for (const [form, ending, states = Infinity] of forms) {
    it(`${form}${states === Infinity ? "" : ", without an archive"}`, async () => {
      const folder = copyProverFolder()
      const deployment = JSON.parse(readFileSync(join(folder, "join.json"), "utf8"))
      const chain = chainOf(deployment, period)
      const url = await serve(chain, deployment, states)
      const flags = ["--config", "prover.json", "--account", account, "--days", `${period.days}`, "--l1", url]
      const child = spawn(process.execPath, ["--max-old-space-size=256", bundledMain(), ...form.split(" "), ...flags], {
        cwd: folder
      })
      onTestFinished(() => void child.kill())
      const said = { lines: 0, end: "", errors: "" }
      child.stderr.on("data", (chunk) => said.errors += chunk)
      child.stdout.on("data", (chunk) => {
        for (let at = chunk.indexOf(10); at >= 0; at = chunk.indexOf(10, at + 1)) said.lines++
        said.end = (said.end + chunk.subarray(-2_000)).slice(-2_000)
      })
      assert.deepStrictEqual(await once(child, "close"), [0, null], said.errors)
      assert.match(said.end, ending)
      if (form === "rewards --csv") assert.strictEqual(said.lines, 1 + chain.runs * creditsOfRun)
      if (form === "statement --csv") assert.isAtLeast(said.lines, 3 + chain.runs * (creditsOfRun + 1))
    }, 1_800_000)
  }
}
