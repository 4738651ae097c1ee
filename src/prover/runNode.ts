/**
 * Runs a node in a program that embeds it.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { readNodeConfig } from "./node/NodeConfig.ts"
import { startNode } from "./Node.ts"
import type { NodeOptions } from "./node/buildNode.ts"
import { expectStrategy } from "./roles/planner/CheckedStrategy.ts"

/**
 * Runs a prover's node until it is interrupted. With a `cluster` section, it is the first host, and `runHost` adds
 * others.
 *
 * @param path of the configuration, which is the same file as for `lignum node`
 */
export const runNode = Effect.fn("runNode")(
  function*<E = never>(path: string, options: NodeOptions<E> = {}) {
    yield* expectStrategy(options, "`runNode`")
    const { failure } = yield* startNode(yield* readNodeConfig(path), options)
    return yield* failure
  },
  Effect.scoped,
  Effect.provide(NodeServices.layer)
)
