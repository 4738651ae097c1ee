/**
 * Opens the node that an operator names with `--source`.
 */
import { Effect, type FileSystem, Layer, type Scope } from "effect"
import { HttpUrl } from "../../chains/JoinFile.ts"
import { layerKeptHttp } from "../../chains/ledger/RemoteLedger.ts"
import type { SourceRules } from "../../domain/source/SourceChain.ts"
import { ConfigurationUnusable, decodeConfiguration } from "../../platform/config/ConfigurationFile.ts"
import { cometBftSource } from "./CometBft.ts"
import { commandSource } from "./Command.ts"
import { evmSource } from "./Evm.ts"
import { jsonRpc } from "./JsonRpc.ts"
import type { Source } from "./Source.ts"

/** Marks a command in the place of a URL. Without a mark, a mistyped URL would go to the shell. */
const commandMark = /^command:\s*(?=\S)/

/** @param node a URL or a command. No shared file names it, so a rollup's team cannot make an operator run a program. */
export const openSource = Effect.fnUntraced(function*(
  rules: SourceRules,
  node: string
): Effect.fn.Return<Source, ConfigurationUnusable, FileSystem.FileSystem | Scope.Scope> {
  if (commandMark.test(node)) return yield* commandSource(node.replace(commandMark, ""))
  if (rules.kind === "command" && /^\s*(\w+:\/\/|$)/.test(node)) {
    const reason = `the source's kind is "command", so name a program, such as "python3 source.py"`
    return yield* new ConfigurationUnusable({ path: "--source", reason })
  }
  if (rules.kind === "command") return yield* commandSource(node)
  // CometBFT's own configuration writes its RPC address with tcp://.
  const url = yield* decodeConfiguration(HttpUrl, "--source")(node.replace(/^tcp:/, "http:"))
  const call = yield* Effect.provideContext(jsonRpc(url), yield* Layer.build(layerKeptHttp))
  return rules.kind === "evm" ? evmSource(call, rules) : cometBftSource(call, rules)
})
