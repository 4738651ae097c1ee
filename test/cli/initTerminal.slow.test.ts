// @module-tag realtime
/** The questions of `lignum init`, in a pseudo-terminal. */
import { describe, expect, it } from "vitest"
import { commandManifest, enterOperatorFolder, newFiles, writtenConfig } from "./operatorFolder.ts"
import { hasScript, inTerminal } from "./terminal.ts"

const enter = "\r"
const ctrlC = "\u0003"

const converse = (flags, answers) => inTerminal(`init --join join.json --l1 https://l1.example ${flags}`, answers)

describe.skipIf(!hasScript)("lignum init in a terminal (needs the program `script`)", () => {
  it("asks about the command and the password", async () => {
    enterOperatorFolder(commandManifest)
    const code = await converse("--highest-base-fee 100gwei", {
      "Do you trust it": `yes${enter}`,
      "New password": enter
    })
    expect([code, newFiles()]).toEqual([0, ["l1.key", "prover.json"]])
    expect(writtenConfig()).toMatchObject({
      proving: { keys: ["keys"] },
      settling: { dailyBudget: "0.684 ETH", grossDailyBudget: "285 ETH" }
    })
  })

  it.each([
    ["Enter alone does not trust the command", "", { "Do you trust it": enter }],
    ["Ctrl-C is no empty password", "--proving-keys keys", { "New password": ctrlC }]
  ])("writes nothing, because %s", async (_, flags, answers) => {
    enterOperatorFolder(commandManifest)
    expect([await converse(flags, answers), newFiles()]).toEqual([2, []])
  })
})
