/**
 * Finds and starts the browser of the tests and of the bench.
 */
import { existsSync } from "node:fs"
import { delimiter, join } from "node:path"
import type { Browser } from "playwright-core"

/** Chromium's program: what `LIGNUM_CHROMIUM` names, or what is found on the PATH. Undefined if there is none. */
export const chromiumProgram = (): string | undefined =>
  process.env["LIGNUM_CHROMIUM"] ??
    (process.env["PATH"] ?? "").split(delimiter).flatMap((folder) =>
      ["chromium", "chromium-browser", "google-chrome"].map((name) => join(folder, name))
    ).find(
      (program) => existsSync(program)
    )

/** What to do if there is no browser. */
export const chromiumMissing =
  "There is no Chromium. Install the package chromium of Debian, or name the program in LIGNUM_CHROMIUM."

export const startChromium = async (): Promise<Browser> => {
  const executablePath = chromiumProgram()
  if (executablePath === undefined) throw new Error(chromiumMissing)
  // It must not look for anything outside of this machine.
  const quiet = [
    "--disable-quic",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-first-run"
  ]
  const { chromium } = await import("playwright-core")
  return chromium.launch({ executablePath, args: quiet })
}
