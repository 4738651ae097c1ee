/**
 * How a rehearsal reads a team's chain. It asks less of the node than a real deployment, so that any chain will do.
 */
import { Effect, type FileSystem, Schema } from "effect"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { fetchClientVersion } from "../../rollup/sources/EvmClient.ts"
import type { Call } from "../../rollup/sources/JsonRpc.ts"
import { openSource } from "../../rollup/sources/openSource.ts"
import type { SourceSection } from "../../rollup/sources/SourceSection.ts"
import type { RehearsalConfig } from "./Files.ts"

/** What a run's copy of the section `source` states beyond the team's file. */
export type RunRules = Pick<SourceSection, "finality" | "witnesses">

/** anvil and Hardhat can have any chain id, as when they fork a public chain. */
const isDevelopmentNode = Effect.fnUntraced(function*(call: Call) {
  const chainId = Number(yield* call(Schema.String, "eth_chainId", []))
  return isDevelopmentChain(chainId) || /^(anvil|hardhat)/i.test((yield* fetchClientVersion(call)) ?? "")
}, Effect.orElseSucceed(() => false))

/** A development chain finalizes a block only after dozens more, and often makes one only for a transaction. */
export const rulesForRun = Effect.fnUntraced(function*(
  { finality, keys, source: node }: Pick<RehearsalConfig, "finality" | "keys" | "source">,
  stated: SourceSection
): Effect.fn.Return<RunRules, ConfigurationUnusable, FileSystem.FileSystem> {
  const witnesses = keys === undefined ? { witnesses: false } : {}
  if (finality !== undefined && stated.kind !== "evm") {
    const reason = `a source of the kind ${stated.kind} tells only its final blocks. Leave the flag out`
    return yield* new ConfigurationUnusable({ path: "--finality", reason })
  }
  if (finality !== undefined) return { ...witnesses, finality }
  if (stated.kind !== "evm" || stated.finality !== undefined) return witnesses
  const isDevelopment = yield* openSource(stated, node).pipe(
    Effect.flatMap(({ evm }) => evm === undefined ? Effect.succeed(false) : isDevelopmentNode(evm)),
    Effect.scoped
  )
  return isDevelopment ? { ...witnesses, finality: "latest" } : witnesses
})
