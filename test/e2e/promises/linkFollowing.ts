/** A validator and a prover of different versions, with only the link between them. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect } from "@effect/vitest"
import { Effect } from "effect"
import { execFile } from "node:child_process"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { promisify } from "node:util"
import { privateKeyToAddress } from "viem/accounts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { deployedRollup } from "../../cli/join/rollup.ts"
import { machineIn } from "../../cli/up/team.ts"
import { until } from "../../support/until.ts"
import { temporaryFolder } from "../examples/guideShell.ts"

const env = { ...process.env, LIGNUM_API_PORT: "0", LIGNUM_GOSSIP_LISTEN: "127.0.0.1:0" }

const machineOf = (folder: string, checkout?: string) =>
  machineIn(folder, checkout && [process.execPath, join(checkout, "src/main.ts")], env)

/** @param checkouts of the previous release. A party without one runs this version */
export const expectFollowing = Effect.fnUntraced(function*(checkouts: { prover?: string; server?: string }) {
  const [port] = yield* freePorts(1)
  const url = `http://127.0.0.1:${port}`
  // A release cannot read the registry of a later version, so it deploys the rollup.
  const main = join(checkouts.prover ?? checkouts.server, "src/main.ts")
  const released = (...words) =>
    Effect.promise(async () => (await promisify(execFile)(process.execPath, [main, ...words])).stdout)
  const { fund, json, l1, l2, link, team } = yield* deployedRollup(url, released)
  const own = ["--join", "join.json", "--key-file", "a.key", "--source", l2, "--l1", l1, "--port", `${port}`]
  const validator = yield* machineOf(team.folder, checkouts.server).start("validator", "run", ...own)
  yield* validator.says(/serves the ledger/)
  const { status } = yield* Effect.promise(() => fetch(`${url}/announcements`))
  expect(status).toBe(200)

  const stranger = machineOf(yield* temporaryFolder, checkouts.prover)
  expect(yield* stranger.run("init", "--join", link, "--l1", l1, "--development-keys")).toMatchObject({ code: 0 })
  yield* fund(privateKeyToAddress(stranger.read("l1.key").trim()), "10")

  const provesAndFollows = Effect.fnUntraced(function*(machine, addedLedger: string) {
    const node = yield* machine.start("node")
    yield* node.says(/ProofMade/)
    writeFileSync(team.at("join.json"), JSON.stringify({ ...json, ledger: { url: [url, addedLedger] } }))
    yield* until("the copy has the new ledger", () => stranger.read("join.json").includes(addedLedger))
    yield* node.says(/has new addresses for ledger\.url/)
    expect(node.text()).not.toMatch(/cannot follow|FileNotFollowed/)
  }, Effect.scoped)
  yield* provesAndFollows(stranger, `${url}/first`)
  if (checkouts.prover === undefined) return
  yield* provesAndFollows(machineOf(stranger.folder), `${url}/second`)
  expect(stranger.json("join.json").ledger.url).toEqual([url, `${url}/second`])
  expect(stranger.json("join.announcements").signingServer).toBe(url)
}, Effect.provide(NodeServices.layer))
