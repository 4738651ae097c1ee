/**
 * The flag `--traffic`: what a team expects of a chain that has few users yet.
 */
import { Effect, Result } from "effect"
import { Flag } from "effect/cli"
import { parseGas } from "../../domain/Gas.ts"
import { ConfigurationUnusable, decodeConfiguration } from "../../platform/config/ConfigurationFile.ts"
import { StatedTraffic } from "../../rollup/sources/SourceSection.ts"

const example = `"15 million gas every 2 seconds"`

export const trafficFlag: Flag.Flag<string | undefined> = Flag.String("traffic").pipe(
  Flag.withDescription(`Expected L2 blocks, like ${example} (default: measured)`),
  Flag.withDefault(undefined)
)

/** Parses `--traffic` into the value of `source.traffic`. */
export const trafficJson = Effect.fnUntraced(function*(text: string): Effect.fn.Return<object, ConfigurationUnusable> {
  const unusable = (reason: string): ConfigurationUnusable => new ConfigurationUnusable({ path: "--traffic", reason })
  const [amount = "", time, ...rest] = text.split(/\bevery\b/i).map((part) => part.trim())
  if (time === undefined || rest.length > 0)
    return yield* unusable(`Expected a block's gas and its time, like ${example}`)
  const gas = parseGas(amount)
  if (Result.isFailure(gas)) return yield* unusable(`Expected ${gas.failure}`)
  const json = { blockTime: /^\d|^\./.test(time) ? time : `1 ${time}`, gas: Number(gas.success) }
  yield* decodeConfiguration(StatedTraffic, "--traffic")(json)
  return json
})
