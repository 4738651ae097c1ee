/**
 * Runs a node in a program that embeds it.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { readNodeConfig } from "./node/NodeConfig.ts"
import { ConfigurationUnusable } from "../platform/config/ConfigurationFile.ts"
import { type NodeOptions, startNode } from "./Node.ts"

/**
 * Runs a prover's node until it is interrupted.
 *
 * @param path of the configuration, which is the same file as for `lignum node`
 */
export const runNode = Effect.fn("runNode")(
  function*<E = never>(path: string, options: NodeOptions<E> = {}) {
    const config = yield* readNodeConfig(path)
    if (config.cluster !== undefined) {
      return yield* new ConfigurationUnusable({ path, reason: "`cluster` needs `lignum node`: remove that section, or run that command" })
    }
    const { unfit } = yield* startNode(config, options)
    return yield* unfit
  },
  Effect.scoped,
  Effect.provide(NodeServices.layer)
)
