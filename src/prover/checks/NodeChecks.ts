/**
 * The checks of a node, in the order in which to correct what they find.
 */
import { peerIdFromPrivateKey } from "@libp2p/peer-id"
import { Effect, FileSystem, Option, Result, Schema, type Scope, SubscriptionRef } from "effect"
import { join } from "node:path"
import type { NodeUnfit } from "../../domain/Condition.ts"
import { updateGasOf } from "../../domain/fees/MeasuredGas.ts"
import { type Address, zeroAddress } from "../../domain/Hash.ts"
import { type Deployment, readDeployment } from "../../chains/l1/contracts/Deployment.ts"
import { readSignerAddress } from "../../chains/l1/account/Signer.ts"
import { watchNeeds } from "../../chains/l1/providers/ProviderNeeds.ts"
import { identityFrom } from "../gossip/libp2p/Identity.ts"
import { type Addresses, addressesIn, type NodeAddresses } from "../node/NodeAddresses.ts"
import { keyFolders, type NodeConfig, readDatabaseUrl } from "../node/NodeConfig.ts"
import { isFileLocked } from "../../platform/files/FileLock.ts"
import { hasCommand } from "../node/KeyCommands.ts"
import { expectSafeProgram } from "../node/ProgramSafety.ts"
import { identityFile, RpcFile, rpcFile, storeFile } from "../node/NodeFiles.ts"
import type { Alarms } from "../../platform/telemetry/Alarms.ts"
import { addressChecks } from "./AddressCheck.ts"
import type { Check } from "./Check.ts"
import { costCheck } from "./CostCheck.ts"
import { databaseCheck } from "./DatabaseCheck.ts"
import { attemptCheck, diskCheck, fileChecks } from "./FileChecks.ts"
import { historyCheck } from "./HistoryCheck.ts"
import {
  accountCheck,
  clockCheck,
  contractsCheck,
  earningsCheck,
  gasCheck,
  registrationCheck,
  senderCheck
} from "./L1Checks.ts"
import { expectFree, expectFreePorts, ledgerCheck, peersCheck } from "./NetworkChecks.ts"
import { providersCheck } from "./ProvidersCheck.ts"
import { livenessCheck, refundChecks } from "./LivenessCheck.ts"
import { paceChecks } from "./PaceCheck.ts"
import { reachCheck } from "./ReachCheck.ts"
import { relayChecks } from "./RelayCheck.ts"
import { requestsCheck } from "./RequestsCheck.ts"
import { signerChecks } from "./SignerChecks.ts"
import { turnChecks } from "./TurnCheck.ts"
import { verifiersCheck } from "./VerifiersCheck.ts"
import { awaitSound, keepWatching } from "./BackgroundChecks.ts"
import { hasCode } from "../../platform/errors/SystemFault.ts"

type Files = FileSystem.FileSystem

/** The part of a configuration that says what is around the node. */
interface Surroundings extends Pick<NodeConfig, "gossip" | "ledger" | "rollup"> {
  readonly data?: string | undefined
  /** The key that the hosts of a cluster share. Default: the one in the data folder. */
  readonly peerKey?: Uint8Array | undefined
  readonly l1: Pick<NodeConfig["l1"], "url" | "prover" | "earnings">
}

/** Checks whether L1, the contracts and the ledger are those of the configuration. */
const identityChecks = (
  { l1, ledger, rollup }: Surroundings,
  deployment: Deployment
): readonly [providers: Check, contracts: Check, ledger: Check] => [
  providersCheck(l1.url, deployment),
  contractsCheck(l1.url, deployment, rollup.parameters),
  ledgerCheck(ledger.url, deployment)
]

/** Checks this machine. */
const machineChecks = ({ data, l1 }: Surroundings): ReadonlyArray<Check<Files>> => [
  clockCheck(l1.url),
  ...(data === undefined ? [] : [diskCheck(data)])
]

/** Checks what L1 knows of the prover's account. A thief of its key can change that, too. */
export const proverChecks = (
  { earnings, url }: Surroundings["l1"],
  deployment: Deployment,
  account: Address
): ReadonlyArray<Check> => [
  registrationCheck(url, deployment, account),
  earningsCheck(url, deployment, account, earnings ?? account)
]

/** Returns a check if runs are led, and the bond's key is not the node's. */
export const leadChecks = (
  { l1, rollup }: Surroundings,
  deployment: Deployment,
  key: Address
): ReadonlyArray<Check> => {
  const account = l1.prover?.account ?? key
  return account !== key && rollup.parameters.market?.leadTime ? [senderCheck(l1.url, deployment, account, key)] : []
}

const readIn = (data: string, file: string) =>
  Effect.flatMap(FileSystem.FileSystem, (fs) => fs.readFileString(join(data, file)))

/** The node's peer id, if it has a key yet. */
const peerIdOf = ({ data, peerKey }: Surroundings): Effect.Effect<string | undefined, never, Files> =>
  Effect.gen(function*() {
    const fs = yield* FileSystem.FileSystem
    const key = peerKey ?? (data === undefined ? undefined : yield* fs.readFile(join(data, identityFile)))
    return key && (yield* Effect.try(() => peerIdFromPrivateKey(identityFrom(key)).toString()))
  }).pipe(Effect.orElseSucceed(() => undefined))

/** Whether a process exists. Signal 0 sends nothing, and a process of another user refuses it. */
const exists = (pid: number): boolean =>
  Result.getOrElse(Result.try(() => process.kill(pid, 0)), (error) => hasCode(error, "EPERM"))

/** Whether the data folder's `rpc.json` has this port, and its process still exists. */
const isHostAt = (data: string, port: number) =>
  readIn(data, rpcFile).pipe(
    Effect.flatMap(Schema.decodeUnknownEffect(RpcFile)),
    Effect.map((host) => host.port === port && exists(host.pid)),
    Effect.orElseSucceed(() => false)
  )

/** Checks the ports, and the database of a cluster. A running node holds its ports itself. */
const hostChecks = Effect.fnUntraced(
  function*(config: NodeConfig): Effect.fn.Return<ReadonlyArray<Check>, never, Files> {
    const { cluster, data } = config
    if (cluster === undefined)
      return isFileLocked(join(data, storeFile)) ? [] : [attemptCheck("the ports", expectFreePorts(config))]
    const url = yield* Effect.result(readDatabaseUrl(cluster.database))
    return [
      // The other ports move between hosts with their roles, so another host on this machine may have them.
      ...((yield* isHostAt(data, cluster.listen.port))
        ? []
        : [attemptCheck("the ports", expectFree(cluster.listen, "cluster.listen.port"))]),
      Result.isSuccess(url) ? databaseCheck(url.success) : attemptCheck("the database", Effect.fromResult(url))
    ]
  }
)

/** Returns all checks of a node that may run or not. Without the contracts' addresses there are fewer. */
export const allChecks = Effect.fnUntraced(
  function*(config: NodeConfig): Effect.fn.Return<ReadonlyArray<Check<Files>>, never, Files> {
    const { l1, proving } = config
    const [sender, deployment] = yield* Effect.all([
      Effect.result(readSignerAddress(l1)),
      Effect.result(readDeployment(l1.addressesFile))
    ])
    const reading = [
      attemptCheck("the L1 account", Effect.fromResult(sender)),
      attemptCheck("the contracts' addresses", Effect.fromResult(deployment))
    ]
    if (Result.isFailure(deployment)) return reading
    const contracts = deployment.success
    const account = l1.prover?.account ?? Option.getOrUndefined(Result.getSuccess(sender))
    return [
      ...reading,
      ...signerChecks(config, contracts),
      ...fileChecks(config, contracts),
      ...(yield* hasCommand(keyFolders(proving)))
        ? [attemptCheck("the proving program's access", expectSafeProgram(config, contracts.chainId))]
        : [],
      ...yield* hostChecks(config),
      ...identityChecks(config, contracts),
      requestsCheck(l1.url, {
        deployment: contracts,
        account: account ?? zeroAddress,
        updateGas: updateGasOf(config.rollup.settlementGas, 1)
      }),
      ...relayChecks(l1, contracts.chainId),
      peersCheck(config.gossip, yield* peerIdOf(config)),
      ...addressChecks(config.gossip),
      ...machineChecks(config),
      yield* verifiersCheck(l1.url, contracts, proving),
      historyCheck({ deployment: contracts, url: [l1.url].flat().join(",") }),
      reachCheck(config),
      ...yield* paceChecks(config, contracts.chainId),
      ...yield* turnChecks(config),
      livenessCheck(config, contracts),
      ...refundChecks(config, contracts),
      costCheck(config, contracts.chainId),
      ...(Result.isSuccess(sender) ? [gasCheck(config, contracts, sender.success)] : []),
      ...(Result.isSuccess(sender) ? leadChecks(config, contracts, sender.success) : []),
      ...(account === undefined ? [] : proverChecks(l1, contracts, account))
    ]
  }
)

/**
 * Runs beside a node the checks that it does not make at its start, and raises their alarms. Fails with `NodeUnfit` on
 * a finding that waiting cannot fix.
 *
 * @param sender the account that sends the node's transactions
 * @param shared whether other hosts use the account, too
 */
export const watchNode = (
  config: Surroundings & { readonly addresses?: NodeAddresses },
  deployment: Deployment,
  sender: Address,
  shared = false
): Effect.Effect<never, NodeUnfit, Files | Alarms | Scope.Scope> => {
  const { addresses, gossip, l1 } = config
  const [providers, contracts] = identityChecks(config, deployment)
  /** Wraps a check so that each run uses the current addresses. */
  const following = (check: (present: Addresses) => Check): Check => {
    const present = addresses === undefined ? Effect.succeed(addressesIn(config)) : SubscriptionRef.get(addresses)
    return { ...check(addressesIn(config)), look: Effect.flatMap(present, (each) => check(each).look) }
  }
  const ledger = following((present) => ledgerCheck(present.ledger, deployment))
  const together = { concurrency: "unbounded", discard: true } as const
  const onL1 = Effect.gen(function*() {
    // One provider of the right chain is enough to continue. The others are checked when they answer.
    yield* awaitSound({
      ...providers,
      look: Effect.map(providers.look, (found) => found?._tag === "ProviderFailing" ? undefined : found)
    })
    const alone = shared ? Effect.void : awaitSound(accountCheck(l1.url, deployment.chainId, sender))
    const checks = proverChecks(l1, deployment, l1.prover?.account ?? sender)
    const prover = Effect.forEach([...checks, ...leadChecks(config, deployment, sender)], keepWatching, together)
    const updateGas = updateGasOf(config.rollup.settlementGas, 1)
    const needs = watchNeeds(l1.url, { deployment, account: sender, updateGas })
    yield* Effect.all([alone, needs, awaitSound(providers), Effect.andThen(awaitSound(contracts), prover)], together)
  })
  const watchPeers = Effect.flatMap(peerIdOf(config), (peerId) => {
    return keepWatching(following(({ bootstrap }) => peersCheck(gossip && { ...gossip, bootstrap }, peerId)))
  })
  const peers = gossip === undefined ? Effect.void : Effect.delay(watchPeers, gossip.startedWithin)
  return Effect.andThen(
    Effect.all([onL1, awaitSound(ledger), peers, ...machineChecks(config).map(keepWatching)], together),
    Effect.never
  )
}
