/** A rollup that an operator of the guides can join. */
import { Effect } from "effect"
import { existsSync, readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { join, resolve } from "node:path"
import { createTestClient, http, parseEther } from "viem"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import { guideShell, temporaryFolder } from "../examples/guideShell.ts"
import { until } from "../../support/until.ts"

/** Runs a devnet with one prover until the scope closes. In its open race, a node gets work without a bond. */
export const startDevnet = Effect.fnUntraced(function*(proofs: "real" | "stand-ins") {
  const folder = yield* temporaryFolder
  const { start } = yield* guideShell("", folder)
  const keys = yield* temporaryFolder
  writeStandIn(keys, { seconds: { prove: 2 } })
  const flags = proofs === "real" ? `--block-time "15 seconds"` : `--block-time "4 seconds" --keys "${keys}"`
  yield* start(`lignum devnet --data . --open-race --operators 1 --workers 1 --blocks-per-update 2 ${flags}`)
  yield* until("join.json is written", () => existsSync(join(folder, "join.json")))
  const joinFile = JSON.parse(readFileSync(join(folder, "join.json"), "utf8"))
  const anvil = createTestClient({ mode: "anvil", transport: http(joinFile.l1.url) })
  return {
    l1: joinFile.l1.url,
    ledger: joinFile.ledger.url,
    /** Puts `join.json` and `keys` into a folder, as a rollup's team sends them. */
    sendFiles: (to) => {
      symlinkSync(resolve(folder, [joinFile.proving.keys].flat()[0]), join(to, "keys"))
      writeFileSync(join(to, "join.json"), JSON.stringify({ ...joinFile, proving: { keys: ["keys"] } }))
    },
    /** Sends ether to the account that `lignum init` has printed. */
    fund: (printed) => {
      const [, address] = /account is (0x\w{40})/.exec(printed)
      return Effect.promise(() => anvil.setBalance({ address, value: parseEther("1000") }))
    }
  }
})
