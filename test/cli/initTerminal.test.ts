/** The questions of `lignum init`, in a pseudo-terminal. */
import { spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { commandManifest, enterOperatorFolder, newFiles, writtenConfig } from "./operatorFolder.ts"

const hasScript = spawnSync("script", ["--version"]).status === 0
const [enter, ctrlC] = ["\r", "\u0003"]

/** Types each answer once its question shows. Returns the exit code. */
const converse = async (flags: string, answers: Readonly<Record<string, string>>): Promise<number> => {
  const lignum = `"${process.execPath}" "${join(packageRoot, "src", "main.ts")}"`
  const command = `stty cols 200; exec ${lignum} init --join join.json --l1 https://l1.example ${flags}`
  const child = spawn("script", ["-qec", command, "/dev/null"], { env: { ...process.env, TERM: "xterm" } })
  onTestFinished(() => void child.kill())
  const open = Object.entries(answers)
  let shown = ""
  child.stdout.on("data", (chunk) => {
    shown += chunk
    if (open.length > 0 && shown.includes(open[0][0])) child.stdin.write(open.shift()[1])
  })
  const [code] = await once(child, "close")
  expect(open, shown).toEqual([])
  return code
}

describe.skipIf(!hasScript)("lignum init in a terminal (needs the program `script`)", () => {
  it("asks about the command, the cost of proving and a large budget", async () => {
    enterOperatorFolder(commandManifest)
    const code = await converse("--highest-base-fee 100gwei", {
      "Do you trust it": "y",
      "Your cost for each prover gas": `2 gwei${enter}`,
      "Your limit for a day (empty: 277 ETH)": `3 ETH${enter}`,
      "New password": enter
    })
    expect([code, newFiles()]).toEqual([0, ["l1.key", "prover.json"]])
    expect(writtenConfig()).toMatchObject({
      proving: { keys: ["keys"] },
      flagging: { provingCost: "2000000000" },
      settling: { dailyBudget: "0.677 ETH", grossDailyBudget: "3 ETH" }
    })
  })

  it.each([
    ["Enter alone does not trust the command", "", { "Do you trust it": enter }],
    ["Ctrl-C is no empty password", "--proving-keys keys --proving-cost 1gwei", { "New password": ctrlC }]
  ])("writes nothing, because %s", async (_, flags, answers) => {
    enterOperatorFolder(commandManifest)
    expect([await converse(flags, answers), newFiles()]).toEqual([2, []])
  })
})
