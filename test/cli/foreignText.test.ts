// @module-tag realtime
/** Text from a prover, a peer, a ledger or a provider stays text, wherever lignum prints it. */
import { Cause, Console, Duration, Effect } from "effect"
import { tmpdir } from "node:os"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { Finding, report } from "../../src/cli/check/Findings.ts"
import { plainLine, withLog, withUntimedLog, withServerLog } from "../../src/cli/support/log.ts"
import { print, table } from "../../src/cli/support/output.ts"
import { statusLines } from "../../src/cli/support/statusLines.ts"
import { withoutTypedSecrets } from "../../src/cli/support/typedSecrets.ts"
import { watchLines } from "../../src/cli/support/watchLines.ts"
import { emptyPicture } from "../../src/devnet/demo/Picture.ts"
import { renderFrame } from "../../src/devnet/demo/LiveView.ts"
import { plainText } from "../../src/platform/errors/PlainText.ts"
import { withPlainOutput } from "../../src/platform/process/PlainOutput.ts"
import { reportFailure } from "../../src/platform/process/RunMain.ts"
import { openSandbox } from "../../src/platform/process/confinement/Confinement.ts"
import { oneShotProver } from "../../src/proofs/command/OneShotProver.ts"
import { state } from "../prover/api/states.ts"
import { statusOf } from "../rollup/watch/readings.ts"
import { lignumHere } from "./lignum.ts"

const acting = ["\u001b[8m", "\u001b]0;", "\0", "\b", "\r", "\u007f", "\u0085", "\u009b", "\u2028", "\u202e", "\u2066"]
const foreign = `said${acting.join("")}\nFORGED`

const expectText = (output: string) => {
  expect(output).toContain("FORGED")
  expect([...acting, "\nFORGED"].filter((each) => output.includes(each))).toEqual([])
}

/** What a program writes to its console and its streams. */
const outputOf = async (program) => {
  const written = []
  const keep = (text) => written.push(text) > 0
  for (const stream of [process.stdout, process.stderr]) {
    const spy = vi.spyOn(stream, "write").mockImplementation(keep)
    onTestFinished(() => spy.mockRestore())
  }
  const keeping = Effect.provideService(Console.Console, { ...console, log: keep, error: keep })
  await program.pipe(withPlainOutput, keeping, Effect.runPromiseExit)
  return written.join("\n")
}

const logging = Effect.annotateLogs(Effect.logWarning(foreign), { reason: foreign })
const checks = [{ subject: "L1", look: new Finding({ problem: foreign, advice: { cure: foreign } }) }]
const alarms = [{ code: "L1Unavailable", severity: "blocking", message: foreign, cure: foreign, since: 0 }]
const { account } = state.node
const data = { ...state, node: { ...state.node, alarms }, settling: { ...state.settling, activity: foreign } }
const picture = { ...emptyPicture([]), operators: [{ name: "a", account, state: data, hosts: [] }] }

describe("foreign text stays text", () => {
  it.for(Object.entries({
    "the text log": withServerLog(false)(logging),
    "the JSON log": withServerLog(true)(logging),
    "the log of a short command": withUntimedLog(logging),
    "the log of a program that embeds lignum": logging,
    "an error": reportFailure("lignum")(Cause.fail(new Error(foreign))),
    "a defect": reportFailure("lignum")(Cause.die(new Error(foreign))),
    "a table": print(false, {}, table([["reason"], [foreign]])),
    "checks": report("", checks, false),
    "checks as JSON": report("", checks, true)
  }))("in %s", async ([, program]) => expectText(await outputOf(program)))

  it("in the views of a node, a rollup and the devnet", () => {
    expectText(statusLines(data, 0, 200).join("\n"))
    expectText(watchLines({ ...statusOf(), alarms }, 200).join("\n"))
    expectText(
      renderFrame(picture, {
        pages: [],
        now: 0,
        since: 0,
        columns: 200,
        rows: 24,
        blocksPerUpdate: 2,
        story: [{ at: 0, text: foreign }]
      })
    )
  })

  it("in the answer to a wrong command line", async () => {
    expectText((await lignumHere(["watch", "--join", "join.json", `--${foreign}`])).stderr)
  })

  it("from a prover's standard error and its reason", async () => {
    const script = `const invalid = ${JSON.stringify(foreign)}
      process.stdin.resume().on("end", () => { console.error(invalid); console.log(JSON.stringify({ invalid })) })`
    const settings = { keys: tmpdir(), maxProofBytes: 100, niceness: 0, timeouts: { encode: Duration.minutes(1) } }
    const lines = []
    await Effect.gen(function*() {
      const command = [process.execPath, "-e", script]
      const sandbox = yield* openSandbox({ command, program: process.execPath, folder: tmpdir() })
      const prover = yield* oneShotProver({ ...settings, system: "test", sandbox })
      const { message } = yield* Effect.flip(prover.encode({ parts: [], submitter: account, ancestry: [] }))
      yield* Effect.logWarning(message)
    }).pipe(Effect.scoped, withLog("Info", (line) => lines.push(plainLine(line))), Effect.runPromise)
    expectText(lines.join("\n"))
    expect(lines.at(-1)).toMatch(/WARN .*said.* FORGED/)
  })

  it("while JSON keeps its values, and words of any script stay as they are", async () => {
    expect(JSON.parse(await outputOf(print(true, { foreign }, [])))).toEqual({ foreign })
    expect(JSON.parse(await outputOf(withServerLog(true)(logging))).message).toBe(foreign)
    expect(plainText("größer  שלום 証明 🌲")).toBe("größer  שלום 証明 🌲")
  })
})

describe("an error does not repeat the secret of a URL", () => {
  it.for([
    "wss://l1.example/v3/SECRET",
    "l1.example/v3/SECRET",
    "localhost:8545?key=SECRET",
    "https//l1.example/SECRET",
    "htps:/l1.example/SECRET/",
    "//l1.example/SECRET",
    "\"https://l1.example/SECRET\"",
    "https://l1.example:port/SECRET",
    "https://me:SECRET/#SECRET@l1.example",
    "me:SECRET@l1.example",
    "postgre://me:a SECRET,SECRET@db/lignum",
    "https://one.example/SECRET,two.example/SECRET"
  ])("%s", async (url) => {
    const joined = ["watch", "--join", "join.json"]
    const lines = [[...joined, `--l1=${url}`], [...joined, url], ["watch", "--join", url], ["check", "ledger", url]]
    for (const words of lines) {
      const { code, stderr } = await lignumHere(words)
      expect([code, stderr]).toEqual([2, expect.not.stringContaining("SECRET")])
    }
  })

  it("but names its host, and files and values without a secret", () => {
    const shown = (word) => withoutTypedSecrets([word])(word)
    expect(shown("wss://me:SECRET@l1.example/v3/SECRET")).toBe("wss://…@l1.example/…")
    const harmless = ["localhost:8545", "http://[::1]:8545/", "../a.b/c", "/a.b/c", "postgres://me@db/lignum"]
    for (const word of [...harmless, "postgres/database.url", "/ip4/10.0.0.1/tcp/4001"]) expect(shown(word)).toBe(word)
  })
})
