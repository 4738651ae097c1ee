// @module-tag realtime
/**
 * A prover that the devnet does not know joins it, with the files and commands that any stranger would use. Proofs are
 * stand-ins.
 */
import { assert, it } from "@effect/vitest"
import { Redacted } from "effect"
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { onTestFinished, vi } from "vitest"
import { writeStandIn } from "../../bench/rig/StandIn.ts"
import { l1Account } from "../../src/devnet/Chain.ts"
import { lignumHere, whileRunning, writtenBy } from "../cli/lignum.ts"
import { assertHidden, reportingTo } from "../cli/secrets.ts"
import { startDevnet, startJourney } from "./journey.ts"

const temporaryFolder = () => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-journey-"))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

const operator = l1Account(7)

it("a stranger joins a devnet by a few commands, is paid, earns on after the devnet's restart, and gets its bond back", async () => {
  const folder = temporaryFolder()
  const keys = temporaryFolder()
  writeStandIn(keys)
  const start = () => {
    const devnet = startDevnet(folder, ["--block-time", "3 seconds", "--keys", keys])
    onTestFinished(devnet.killAll)
    return devnet
  }
  const devnet = start()
  const joinFile = join(folder, "join.json")
  await writtenBy(devnet, joinFile)

  const journey = startJourney({ ...operator, joinFile, keys, folder: temporaryFolder(), run: lignumHere })
  const reports = temporaryFolder()
  vi.stubEnv("NODE_OPTIONS", reportingTo(reports))
  const node = await whileRunning(devnet, journey.earn())
  vi.unstubAllEnvs()
  onTestFinished(() => void node.child.stdin.destroy())
  await journey.claim()
  await assertHidden({ "the key": Redacted.value(operator.privateKey) }, node, reports)

  const before = readFileSync(joinFile, "utf8")
  devnet.interrupt()
  const ended = await devnet.ended
  assert.strictEqual(ended.code, 0, ended.stderr)
  assert.lengthOf(ended.stderr.match(/^free key +0x\w{64}$/gm), 1)
  assert.include(readFileSync(join(folder, "accounts.txt"), "utf8"), `${Redacted.value(operator.privateKey)}  free`)
  assert.include(ended.stderr, joinFile)
  assert.include(ended.stdout, "prover-7 was credited")

  const restarted = start()
  await whileRunning(restarted, journey.earnMore())
  assert.strictEqual(readFileSync(joinFile, "utf8"), before, "ports and addresses stay the same")
  await whileRunning(restarted, journey.leave())
})
