/** A rollup that an operator of the guides can join. */
import { Effect, Schedule } from "effect"
import { existsSync, readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { join, resolve } from "node:path"
import { createTestClient, http, parseEther } from "viem"
import { guideShell, temporaryFolder } from "../examples/guideShell.ts"

/** Waits until a value fulfils a condition. Failures count as "not yet". */
export const until = (value, holds = Boolean) =>
  Effect.sandbox(value).pipe(
    Effect.filterOrFail(holds, (found) => `not yet: ${JSON.stringify(found)}`),
    Effect.retry({ schedule: Schedule.spaced("1 second"), times: 300 })
  )

/** Runs a devnet with one prover until the scope closes. */
export const startDevnet = Effect.gen(function*() {
  const folder = yield* temporaryFolder
  const { start } = yield* guideShell("", folder)
  yield* start(`lignum devnet --data . --operators 1 --workers 1 --block-time "15 seconds" --blocks-per-update 2`)
  yield* until(Effect.sync(() => existsSync(join(folder, "join.json"))))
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
