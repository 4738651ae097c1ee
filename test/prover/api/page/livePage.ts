/** The page of a node that proves, races and is paid on a devnet of three operators. */
import { readFileSync } from "node:fs"
import { basename, join } from "node:path"
import type { Page } from "playwright-core"
import { assert, expect } from "vitest"
import { shortAmount } from "../../../../src/domain/Ether.ts"
import type { NodeState } from "../../../../src/prover/api/NodeState.ts"
import { apiFile, apiTokenFile } from "../../../../src/prover/node/NodeFiles.ts"
import { lignumHere } from "../../../cli/lignum.ts"
import { startChromium } from "../../../support/Chromium.ts"
import { complaintsOf, violationsOn } from "./Complaints.ts"
import { panel } from "./panel.ts"
import { withDevnetNames } from "../../../../src/domain/DevnetNames.ts"

const patience = 300_000

/** The devnet keeps moving, so the page and its source may differ for a moment. */
const eventually = <A>(question: () => Promise<A>) => expect.poll(question, { timeout: patience, interval: 500 })

const read = (folder: string, file: string) => readFileSync(join(folder, file), "utf8").trim()

const stateOf = async (folder: string) =>
  await (await fetch(`${read(folder, apiFile)}/api/v1/state`)).json() as typeof NodeState.Encoded

/** Finds a node that has won a race, and its update. */
const findWinner = async (folders: ReadonlyArray<string>) => {
  for (const folder of folders) {
    const { forest, node } = await stateOf(folder)
    const update = forest.updates.findLast(({ submitter }) => submitter === node.account)
    if (update !== undefined) return { folder, update }
  }
  return assert.fail("no node knows an update of its own")
}

/** Picks a block of the forest by keyboard, and returns the text about it. */
const storyOf = async (page: Page, block: number) => {
  const forest = page.getByRole("slider", { name: "Proof forest" })
  await forest.press("Home")
  for (let at = Number(await forest.getAttribute("aria-valuemin")); at < block; at++) await forest.press("ArrowRight")
  await page.getByRole("heading", { name: `Block ${block}:` }).waitFor()
  const story = await page.locator(".story").innerText()
  await forest.press("Escape")
  await forest.blur()
  return story
}

/** Compares the earnings with L1, and the other panels with the node's API. */
const checkPanels = async (page: Page, folder: string) => {
  const shows = (name: string, expected: (state: typeof NodeState.Encoded) => ReadonlyArray<string>) =>
    eventually(async () => {
      const [text, state] = await Promise.all([panel(page, name).innerText(), stateOf(folder)])
      return expected(state).filter((part) => !text.replace(/\s+/g, " ").includes(part))
    }).toEqual([])
  await shows("Settling", ({ settling }) => [withDevnetNames(settling!.activity)])
  await shows("Price", ({ price }) => [`${shortAmount(BigInt(price!.price))} per prover gas`])
  await shows(
    "Proving",
    (
      { work }
    ) => [
      `${work!.hosts[0]!.busy} of ${work!.hosts[0]!.slots} worker`,
      withDevnetNames(work!.idle ?? work!.running[0]!.stage)
    ]
  )
  await shows("Provers", ({ peers }) => ["2 peers", "prover-1", "prover-2", "prover-3", `${peers!.given} given`])
  await shows("Roles", ({ node }) => node.roles.map(({ name }) => name))

  const onL1 = async () => {
    const { stdout } = await lignumHere(["balance", "--config", join(folder, "node.json"), "--json"])
    return (JSON.parse(stdout) as { readonly claimable: string }).claimable
  }
  const shown = panel(page, "Earnings").locator("div", { hasText: /^Claimable/ }).locator("data")
  await eventually(async () => [await onL1(), await shown.getAttribute("value")]).toSatisfy(([onChain, onPage]) =>
    onChain === onPage && onChain !== "0"
  )
}

/**
 * Opens the page of a race's winner in a browser. Checks the race, every panel, and a role that restarts.
 *
 * @param folders the nodes' data folders
 */
export const checkLivePage = async (folders: ReadonlyArray<string>) => {
  const { folder, update } = await findWinner(folders)
  const address = read(folder, apiFile)
  const browser = await startChromium()
  try {
    const page = await browser.newPage({ viewport: { width: 1_280, height: 1_000 }, colorScheme: "dark" })
    page.setDefaultTimeout(patience)
    const complaints = complaintsOf(page)
    await page.goto(address)
    assert.match(await storyOf(page, update.to), new RegExp(`in L1 block ${update.l1Block}, by\\s+${basename(folder)}`))
    await checkPanels(page, folder)

    await fetch(`${address}/api/v1/roles/settler/restart`, {
      method: "POST",
      headers: { authorization: `Bearer ${read(folder, apiTokenFile)}` }
    })
    await page.getByText(/^Settler restarted .*: the operator asked for it$/).waitFor()
    await panel(page, "Roles").getByText(/^● settler$/).waitFor()

    assert.deepStrictEqual(await violationsOn(page), [])
    assert.deepStrictEqual(complaints, [])
  } finally {
    await browser.close()
  }
}
