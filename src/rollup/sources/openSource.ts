/**
 * Opens the L2 node that an operator gives with `--source`.
 */
import { Effect, type FileSystem, Layer, type Scope, Struct } from "effect"
import { HttpUrl } from "../../chains/JoinFile.ts"
import { urlsOf } from "../../chains/l1/Providers.ts"
import { layerKeptHttp } from "../../chains/ledger/RemoteLedger.ts"
import type { SourceRules } from "../../domain/source/SourceChain.ts"
import { ConfigurationUnusable, decodeConfiguration } from "../../platform/config/ConfigurationFile.ts"
import { cometBftSource } from "./CometBft.ts"
import { commandSource } from "./Command.ts"
import { evmSource } from "./Evm.ts"
import { jsonRpc } from "./JsonRpc.ts"
import type { Source } from "./Source.ts"

/** Marks a command in the place of a URL. Without a mark, a mistyped URL would go to the shell. */
const commandMark = /^command:\s*/

/** Returns the error for an unusable `--source`. */
const refuse = (reason: string): ConfigurationUnusable => new ConfigurationUnusable({ path: "--source", reason })

type Opening = Effect.fn.Return<Source, ConfigurationUnusable, FileSystem.FileSystem | Scope.Scope>

/** Opens `--source` as a command, an EVM node or a CometBFT node. Fails if it does not fit the rules. */
const openNode = Effect.fnUntraced(function*(rules: SourceRules, node: string, folder?: string): Opening {
  if (rules.kind === "command" || commandMark.test(node)) {
    const command = node.replace(commandMark, "")
    // The shell's error would repeat a URL, and a validator shows its source's errors to anyone.
    if (!/^\s*(\w+:\/\/|$)/.test(command)) return yield* commandSource(command, rules)
    const why = rules.kind === "command" ? `the source's kind is "command"` : `it starts with "command:"`
    return yield* refuse(`${why}, so give a program, such as "python3 source.py"`)
  }
  if (rules.inbox) return yield* refuse(`only a program can state an \`inbox\`, so write "command:" before one`)
  if (!node.includes(":")) {
    return yield* refuse(`give an address like http://127.0.0.1:8545, or write "command:" before a program`)
  }
  if (urlsOf(node).length > 1) return yield* refuse("it has several URLs, and lignum reads only one L2 node")
  // CometBFT's own configuration writes its RPC address with tcp://.
  const url = yield* decodeConfiguration(HttpUrl, "--source")(node.replace(/^tcp:/, "http:"))
  const call = yield* Effect.provideContext(jsonRpc(url), yield* Layer.build(layerKeptHttp))
  return rules.kind === "evm" ? evmSource(call, rules, folder) : cometBftSource(call, rules)
})

/**
 * Opens the L2 node as the kind of source that the rules state.
 *
 * @param node a URL or a command. No shared file contains it, so a rollup's team cannot make an operator run a program.
 * @param folder for the temporary files of an `evm` node's large witnesses
 */
export const openSource = Effect.fnUntraced(function*(rules: SourceRules, node: string, folder?: string): Opening {
  const source = yield* openNode(rules, node, folder)
  return rules.witnesses === false ? Struct.omit(source, ["part", "witness"]) : source
})

/**
 * Opens the node of someone who only compares the hashes of blocks. Validators may need a program to read an EVM chain,
 * as for its inbox, but such a reader can use the node's own URL.
 */
export const openNodeForHashes = (rules: SourceRules, node: string): ReturnType<typeof openSource> => {
  const isEvmNode = rules.kind !== "cometbft" && /^https?:/i.test(node)
  return openSource(isEvmNode ? { kind: "evm", signalDelay: rules.signalDelay } : rules, node)
}
