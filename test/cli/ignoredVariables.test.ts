/** No program ignores a `LIGNUM_` variable in silence. The commands here stop at their missing files. */
import { afterEach, expect, it, vi } from "vitest"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { lignumHere } from "./lignum.ts"
import { inFolder } from "./nodeProcess.ts"

afterEach(() => void vi.unstubAllEnvs())

const ignoredBy = async (command: string): Promise<string | undefined> => {
  const { stderr, stdout } = await lignumHere(command.split(" "))
  return / ignores (.*?): /.exec(stdout + stderr)?.[1]
}

it.each([
  ["validator run --join none.json", "LIGNUM_DATA"],
  ["post --config none.json", "LIGNUM_DATA, LIGNUM_SOURCE_URL"],
  ["watch --join none.json", "LIGNUM_DATA, LIGNUM_SOURCE_URL"],
  ["devnet --keys none", "LIGNUM_DATA, LIGNUM_L1_URL, LIGNUM_SOURCE_URL"],
  ["node --database-file none.url", "LIGNUM_DATA, LIGNUM_L1_URL, LIGNUM_SOURCE_URL"],
  ["deploy --config none.json", "LIGNUM_DATA"],
  ["validator certify --key-file none.key", "LIGNUM_DATA"],
  ["config fields", undefined],
  ["deploy --help", undefined]
])("`lignum %s` names what it ignores", async (command, ignored) => {
  vi.stubEnv("LIGNUM_DATA", "volume")
  vi.stubEnv("LIGNUM_L1_URL", "127.0.0.1:9")
  vi.stubEnv("LIGNUM_SOURCE_URL", "127.0.0.1:9")
  vi.stubEnv("LIGNUM_API_HOST", "")
  vi.stubEnv("LIGNUM_API_PORT", "tcp://10.0.0.7:7710")
  expect(await ignoredBy(command)).toBe(ignored)
})

it("`post` names the variable that its file overrides, in the format of its log", () =>
  inFolder(async (folder) => {
    const config = join(folder, "rollup.json")
    writeFileSync(config, JSON.stringify({ l1: { url: "http://127.0.0.1:9" } }))
    vi.stubEnv("LIGNUM_L1_URL", "http://127.0.0.1:9")
    const { stdout } = await lignumHere(["post", "--config", config, "--json"])
    expect(JSON.parse(stdout)).toMatchObject({
      level: "WARN",
      message: expect.stringContaining("ignores LIGNUM_L1_URL")
    })
  }))
