/**
 * The checks of a node, in the order in which to correct what they find.
 */
import { Effect, FileSystem, Option, Result, Schema, type Scope } from "effect"
import { existsSync } from "node:fs"
import { isIPv6 } from "node:net"
import { join } from "node:path"
import { starting } from "../api/Probes.ts"
import type { NodeUnfit } from "../domain/Condition.ts"
import type { Address } from "../domain/Hash.ts"
import { type Deployment, readDeployment } from "../l1/Deployment.ts"
import { accountOf } from "../l1/Signer.ts"
import { type NodeConfig, readDatabaseUrl } from "../node/NodeConfig.ts"
import { apiFile, RpcFile, rpcFile } from "../node/NodeFiles.ts"
import type { Alarms } from "../roles/Alarms.ts"
import { answerWithin, type Check } from "./Check.ts"
import { databaseCheck } from "./DatabaseCheck.ts"
import { attemptCheck, diskCheck, fileChecks } from "./FileChecks.ts"
import { accountCheck, clockCheck, contractsCheck, earningsCheck, gasCheck, providersCheck, registrationCheck, verifiersCheck } from "./L1Checks.ts"
import { expectFree, expectFreePorts, ledgerCheck, peersCheck } from "./NetworkChecks.ts"
import { signerChecks } from "./SignerChecks.ts"
import { awaitSound, keepWatching } from "./Watch.ts"

type Files = FileSystem.FileSystem

/** The part of a configuration that says what is around the node. */
interface Surroundings extends Pick<NodeConfig, "gossip" | "ledger" | "rollup"> {
  readonly data?: string | undefined
  readonly l1: Pick<NodeConfig["l1"], "url" | "prover" | "earnings">
}

/** Checks whether L1, the contracts and the ledger are those of the configuration. */
const identityChecks = ({ l1, ledger, rollup }: Surroundings, deployment: Deployment): readonly [providers: Check, contracts: Check, ledger: Check] => [
  providersCheck(l1.url, deployment),
  contractsCheck(l1.url, deployment, rollup.parameters),
  ledgerCheck(ledger.url, deployment)
]

/** Checks this machine. */
const machineChecks = ({ data, l1 }: Surroundings): ReadonlyArray<Check<Files>> => [clockCheck(l1.url), ...(data === undefined ? [] : [diskCheck(data)])]

/** Checks what L1 knows of the prover's account. A thief of its key can change that, too. */
export const proverChecks = ({ earnings, url }: Surroundings["l1"], deployment: Deployment, account: Address): ReadonlyArray<Check> => [
  registrationCheck(url, deployment, account),
  earningsCheck(url, deployment, account, earnings ?? account)
]

/** Whether the answer at an address begins with a text. Undefined if a program accepts the connection, but does not answer in time. */
const answers = (url: string, text: string) =>
  Effect.tryPromise(async (signal) => (await (await fetch(url, { signal })).text()).startsWith(text)).pipe(
    Effect.timeoutOrElse({ duration: answerWithin, orElse: () => Effect.undefined }),
    Effect.orElseSucceed(() => false)
  )

const readIn = (data: string, file: string) => Effect.option(Effect.flatMap(FileSystem.FileSystem, (fs) => fs.readFileString(join(data, file))))

/** Whether the node runs or starts. A running node has its address in its data folder, but the file outlives a crash. */
const isUp = Effect.fnUntraced(function*({ api, data }: NodeConfig) {
  const url = yield* readIn(data, apiFile)
  // A busy node answers late.
  if (Option.isSome(url) && (yield* answers(`${url.value}/livez`, "alive\n")) !== false) return true
  return (yield* answers(`http://${isIPv6(api.host) ? `[${api.host}]` : api.host}:${api.port}/readyz`, starting.message)) === true
})

/** Whether the process exists that the data folder names as its host. */
const isHostUp = Effect.fnUntraced(function*(data: string) {
  const host = Option.flatMap(yield* readIn(data, rpcFile), Schema.decodeUnknownOption(RpcFile))
  return Option.isSome(host) && existsSync(`/proc/${host.value.pid}`)
})

/** Checks the ports, and the database of a cluster. A running node holds its ports itself. */
const hostChecks = Effect.fnUntraced(function*(config: NodeConfig): Effect.fn.Return<ReadonlyArray<Check>, never, Files> {
  const { cluster, data } = config
  if (cluster === undefined) return (yield* isUp(config)) ? [] : [attemptCheck("the ports", expectFreePorts(config))]
  const url = yield* Effect.result(readDatabaseUrl(cluster.database))
  return [
    // The other ports move between hosts with their roles, so another host on this machine may have them.
    ...((yield* isHostUp(data)) ? [] : [attemptCheck("the ports", expectFree(cluster.listen, "cluster.listen.port"))]),
    Result.isSuccess(url) ? databaseCheck(url.success) : attemptCheck("the database", Effect.fromResult(url))
  ]
})

/** Returns all checks of a node that may run or not. Without the contracts' addresses there are fewer. */
export const allChecks = Effect.fnUntraced(function*(config: NodeConfig): Effect.fn.Return<ReadonlyArray<Check<Files>>, never, Files> {
  const { l1, proving } = config
  const [sender, deployment] = yield* Effect.all([Effect.result(accountOf(l1)), Effect.result(readDeployment(l1.addressesFile))])
  const reading = [attemptCheck("the L1 account", Effect.fromResult(sender)), attemptCheck("the contracts' addresses", Effect.fromResult(deployment))]
  if (Result.isFailure(deployment)) return reading
  const contracts = deployment.success
  const account = l1.prover?.account ?? Option.getOrUndefined(Result.getSuccess(sender))
  return [
    ...reading,
    ...signerChecks(config, contracts),
    ...fileChecks(config, contracts),
    ...yield* hostChecks(config),
    ...identityChecks(config, contracts),
    peersCheck(config.gossip?.bootstrap ?? []),
    ...machineChecks(config),
    verifiersCheck(l1.url, contracts, proving),
    ...(Result.isSuccess(sender) ? [gasCheck(config, sender.success)] : []),
    ...(account === undefined ? [] : proverChecks(l1, contracts, account))
  ]
})

/**
 * Makes the checks that a starting node does not make by itself, beside it. Fails if waiting cannot cure what they find.
 *
 * @param sender the account that sends the node's transactions
 * @param shared whether other hosts use the account, too
 */
export const watchNode = (
  config: Surroundings,
  deployment: Deployment,
  sender: Address,
  shared = false
): Effect.Effect<never, NodeUnfit, Files | Alarms | Scope.Scope> => {
  const { gossip, l1 } = config
  const [providers, contracts, ledger] = identityChecks(config, deployment)
  const together = { concurrency: "unbounded", discard: true } as const
  const onL1 = Effect.gen(function*() {
    // One provider of the right chain is enough to go on. The others are checked when they answer.
    yield* awaitSound({ ...providers, look: Effect.map(providers.look, (found) => found?._tag === "ProviderFailing" ? undefined : found) })
    if (!shared) yield* awaitSound(accountCheck(l1.url, sender))
    const prover = Effect.forEach(proverChecks(l1, deployment, l1.prover?.account ?? sender), keepWatching, together)
    yield* Effect.all([awaitSound(providers), Effect.andThen(awaitSound(contracts), prover)], together)
  })
  const peers = gossip === undefined ? Effect.void : Effect.delay(keepWatching(peersCheck(gossip.bootstrap)), gossip.startedWithin)
  return Effect.andThen(Effect.all([onL1, awaitSound(ledger), peers, ...machineChecks(config).map(keepWatching)], together), Effect.never)
}
