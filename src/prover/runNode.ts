/**
 * Runs a node in a program that embeds it.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { readNodeConfig } from "./node/NodeConfig.ts"
import { startFirstHost } from "./cluster/OperatorHost.ts"
import { type NodeOptions, startNode } from "./Node.ts"

/**
 * Runs a prover's node until it is interrupted. With a `cluster` section, it is the first host, and `runHost` adds others.
 *
 * @param path of the configuration, which is the same file as for `lignum node`
 */
export const runNode = Effect.fn("runNode")(
  function*<E = never>(path: string, options: NodeOptions<E> = {}) {
    const config = yield* readNodeConfig(path)
    const unfit = config.cluster === undefined
      ? (yield* startNode(config, options)).unfit
      : yield* startFirstHost(config, config.cluster, options)
    return yield* unfit
  },
  Effect.scoped,
  Effect.provide(NodeServices.layer)
)
