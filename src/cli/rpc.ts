/**
 * `lignum rpc`: passes JSON-RPC on to an EVM node, so that its clients wait for L1.
 */
import { Effect, Schema } from "effect"
import { Command, Flag } from "effect/cli"
import { resolve } from "node:path"
import { readJoinFile } from "../chains/JoinFile.ts"
import { L1Client, openDaemonClient } from "../chains/l1/L1Client.ts"
import { serversOf } from "../chains/ledger/Heights.ts"
import { joinPathOf, stateFolder } from "../chains/link/Copy.ts"
import { followLink } from "../chains/link/Follower.ts"
import { RunningJoin } from "../chains/RunningJoin.ts"
import { mockCure, mockDanger } from "../domain/MockProofs.ts"
import { tellServiceManager } from "../platform/process/ServiceManager.ts"
import { openKeptHeaders } from "../rollup/rpc/KeptHeaders.ts"
import { readOpenHeader } from "../rollup/rpc/OpenHeaderFollower.ts"
import { healthOf } from "../rollup/rpc/RpcMonitor.ts"
import { type RpcOptions, startRpc } from "../rollup/rpc/StartRpc.ts"
import { warnOfVariables } from "./support/ignoredVariables.ts"
import { withServerLog } from "./support/log.ts"
import { hostNamesFlag, serverFlags } from "./support/serverFlags.ts"
import * as Shared from "./support/sharedFlags.ts"
import { required, requiredL1Flag, sourceFlag, sourceVariable } from "./support/urlFlags.ts"

class CannotServe extends Schema.TaggedError<CannotServe>()("CannotServe", { message: Schema.String }) {}

const flags = {
  join: Shared.join,
  l1: requiredL1Flag,
  source: required(
    Flag.withDescription(sourceFlag, "HTTP URL of your own L2 node (or set LIGNUM_SOURCE_URL)"),
    sourceVariable,
    "--source, or set LIGNUM_SOURCE_URL"
  ),
  ...serverFlags(4545),
  hostNames: hostNamesFlag
}
type Flags = Command.Command.Config.Infer<typeof flags>

const notEvm =
  "this rollup's L2 is no EVM chain, so it has no JSON-RPC to pass on. docs/start/applications.md has the other ways to ask."
const notHttp = "--source must be the node's http:// or https:// URL, because `lignum rpc` passes requests on to it."
const passwordNote = "uses the password in --source only for its own checks. Each client must send the node's password"

/**
 * Runs a JSON-RPC proxy for the L2 node, in which `finalized` and `safe` name blocks that L1 has settled, and whose
 * path `/settled` shows no later block. Runs until it is stopped.
 */
const serve = Effect.fnUntraced(function*({ host, hostNames, l1, port, ...given }: Flags) {
  yield* warnOfVariables("rpc", ["LIGNUM_L1_URL", "LIGNUM_SOURCE_URL"])
  const path = yield* joinPathOf(given.join, l1)
  const join = yield* readJoinFile(path)
  if (join.source === undefined || join.source.kind === "cometbft") return yield* new CannotServe({ message: notEvm })
  const nodeUrl = URL.parse(given.source)
  if (nodeUrl === null || !/^https?:$/.test(nodeUrl.protocol)) return yield* new CannotServe({ message: notHttp })
  if (join.mockProofs) yield* Effect.logWarning(`${mockDanger}. ${mockCure}`)
  if (nodeUrl.username + nodeUrl.password !== "") yield* Effect.logInfo(passwordNote)

  const running = yield* RunningJoin.follow(path, join, {
    unused: ["bootstrap", "payer", "settleWithin", "l1.confirmations", "ledger.maxWitnessFile"]
  })
  yield* followLink(path, join, l1)
  const withL1 = Effect.provideService(L1Client, yield* openDaemonClient(l1, join))
  const { chainId, registry } = join
  const kept = yield* openKeptHeaders(resolve(stateFolder(), `headers-${chainId}-${registry}.json`))
  const read: RpcOptions["readOpenHeader"] = (blockTag, previous) => {
    // No server is trusted, so former and future validators may supply a header too.
    const ledger = [...new Set([running.join, running.stated].flatMap(serversOf))]
    const reading = readOpenHeader({ url: l1, chainId, registry, ledger, blockTag }, previous, kept.all())
    return Effect.tap(withL1(reading), ({ headers }) => kept.keep(blockTag, headers ?? []))
  }

  const listen = { host, port }
  const { state, url } = yield* startRpc({
    nodeUrl,
    readOpenHeader: read,
    listen,
    hostNames: [host, ...hostNames]
  })
  yield* Effect.logInfo(`serves the L2's JSON-RPC at ${url}. There, the tags \`finalized\` and \`safe\` follow L1`)
  yield* Effect.logInfo(`Give indexers and exchanges ${url}/settled, where the chain ends with the settled block`)
  const { starting: problem } = healthOf(yield* state)
  yield* problem === undefined
    ? Effect.logInfo("`finalized` and `safe` now name blocks that L1 has settled")
    : Effect.logWarning(`${problem}. Meanwhile, only the calls at / without a tag work`)
  yield* tellServiceManager
  return yield* Effect.never
}, Effect.scoped)

export const rpc = Command.make("rpc", flags, (given) => withServerLog(given.json)(serve(given))).pipe(
  Command.withExamples([{
    command: "lignum rpc --join LINK --l1 https://l1.example --source http://127.0.0.1:9545",
    description: "Then point an exchange or an indexer at http://127.0.0.1:4545/settled"
  }])
)
