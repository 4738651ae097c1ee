/**
 * Plays the devnet's scenario `refund` on the real contracts, whose last step replays the chain through the model.
 */
import { Schema } from "effect"
import { spawnSync } from "node:child_process"
import { fileURLToPath } from "node:url"
import { DevnetReport } from "../src/devnet/Report.ts"
import { replayStep } from "../src/devnet/scenarios/refund.ts"

export interface DevnetReplay {
  /** Whether all events and balances agree to the wei. */
  readonly agrees: boolean
  /** How many `transactions`, `events` and `balances` agree. */
  readonly compared: Readonly<Record<string, string>>
  /** The step of the scenario that was not seen, and why. */
  readonly missing: string | null
}

const decodeReport = Schema.decodeUnknownSync(Schema.fromJsonString(Schema.toCodecJson(DevnetReport)))

/** Takes about a minute of both cores. Throws if the devnet does not start. */
export const replayDevnet = (): DevnetReplay => {
  const main = fileURLToPath(new URL("../src/main.ts", import.meta.url))
  const command = [main, "devnet", "--scenario", "refund", "--json"]
  const { stderr, stdout } = spawnSync(process.execPath, command, { encoding: "utf8", maxBuffer: 1 << 28 })
  const line = stdout.trimEnd().split("\n").at(-1) ?? ""
  if (!line.startsWith("{")) throw new Error(`the devnet made no report: ${stderr.trimEnd().split("\n").at(-1)}`)
  const { missing, seen } = decodeReport(line).scenario!
  const replayed = seen.find(({ step }) => step === replayStep)
  return { agrees: replayed !== undefined, compared: replayed?.evidence ?? {}, missing }
}
