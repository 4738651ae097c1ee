/**
 * Takes the picture of the page in `docs/images/`: `node test/prover/api/page/pictures.ts`.
 */
import { join } from "node:path"
import { packageRoot } from "../../../../src/platform/process/Folders.ts"
import { startChromium } from "../../../support/Chromium.ts"
import { ModelRollup } from "./ModelRollup.ts"
import { serveModel } from "./serveModel.ts"

const model = new ModelRollup({
  seed: "pictures",
  startedAt: Date.now() - 312_000,
  provers: 5,
  merges: true,
  copies: 1,
  blocksPerUpdate: 16,
  shownBlocks: 128
})
for (let i = 0; i < 156; i++) model.advance(2_000)
const server = await serveModel(() => model.state)
const browser = await startChromium()
const page = await browser.newPage({ viewport: { width: 1_280, height: 950 }, colorScheme: "light" })
await page.goto(server.url)
await page.getByRole("slider", { name: "Proof forest" }).waitFor()
// The fonts and the first frame.
await page.waitForTimeout(500)
await page.screenshot({ path: join(packageRoot, "docs", "images", "page-light.webp"), quality: 80 })
await browser.close()
await server.close()
