/**
 * Finds out what kind of chain a node has, so that a team need not say it.
 */
import { Effect, type FileSystem, Schema, type Scope } from "effect"
import { SourceRules } from "../../domain/source/SourceChain.ts"
import type { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { waitingFor } from "../../platform/telemetry/NamedWaits.ts"
import { openSource } from "./openSource.ts"

/** The section `source` of `rollup.json`. */
export type StatedSource = typeof SourceRules.Encoded

/**
 * The kinds of source to try, in order. Many CometBFT applications report no gas, so each transaction counts as a
 * transfer does on Ethereum.
 */
const candidates: ReadonlyArray<StatedSource> = [
  { kind: "evm" },
  { kind: "evm", finality: "latest" },
  { kind: "cometbft", transactionGas: 21_000 }
]

/**
 * Returns `command` for a node that begins with "command:", and otherwise the first kind of source as which the node
 * answers. If there is none, it returns `evm`, so that the checks say what the node lacks.
 */
export const recogniseSource = Effect.fnUntraced(
  function*(
    node: string
  ): Effect.fn.Return<StatedSource, ConfigurationUnusable, FileSystem.FileSystem | Scope.Scope> {
    if (node.startsWith("command:")) return { kind: "command" }
    for (const candidate of candidates) {
      const source = yield* openSource(Schema.decodeSync(SourceRules)(candidate), node)
      if (yield* Effect.isSuccess(source.finalHeight)) return candidate
    }
    return { kind: "evm" }
  },
  Effect.scoped,
  waitingFor("the L2 node")
)
