/**
 * One operator of a devnet: a prover node with its own key, store and proof workers, in one process (`lignum node`) or
 * several. This process uses its roles as clients over a socket.
 */
import { Context, Duration, Effect, FileSystem, Layer, Schema } from "effect"
import { availableParallelism } from "node:os"
import { join } from "node:path"
import type { ProverPrice } from "../domain/Amount.ts"
import { toAddress } from "../domain/Hash.ts"
import { makeDataFolder, RpcFile, rpcFile } from "../prover/node/NodeFiles.ts"
import { ClusterConfig, NodeConfig, NodeConfigJson } from "../prover/node/NodeConfig.ts"
import { testBudget } from "../prover/node/NodeLimits.ts"
import { NodeService } from "../prover/node/NodeService.ts"
import { connectNode } from "../prover/node/ProverNode.ts"
import { writePrivateFile } from "../platform/config/PrivateFile.ts"
import { RoleTransport } from "../prover/rpc/RoleTransport.ts"
import { provideSecret } from "../platform/net/SecureSocket.ts"
import * as SocketTransport from "../prover/rpc/SocketTransport.ts"
import { addressesFile, operatorAccount } from "./Chain.ts"
import type { DevnetConfig } from "./DevnetConfig.ts"
import { clusterOf, hostFolder, hostNiceness, makeHosts, reachHosts, type SharedDatabase } from "./Hosts.ts"
import { commonSettings, gossipAddress, type Surroundings } from "./Joining.ts"
import { makeHostProcess } from "./OperatorProcess.ts"
import { hasCode, reasonOf } from "../platform/errors/SystemFault.ts"

/** Name of an operator for display. */
export const operatorName = (index: number): string => `prover-${index + 1}`

const operatorAddress = (index: number) => toAddress(operatorAccount(index).account.address)

/** An operator of a running devnet. */
export type Operator = Effect.Success<ReturnType<typeof connectOperator>>

const files = (folder: string, index: number) => {
  const data = join(folder, operatorName(index))
  return {
    data,
    config: join(data, "node.json"),
    key: join(data, "l1.key"),
    secret: join(data, "rpc.secret"),
    rpc: join(data, rpcFile)
  }
}

/** Files that show whether the first operator ran on one host or on several. */
export const tracesOf = (folder: string) => {
  const { data } = files(folder, 0)
  return { lone: join(data, "node.db"), shared: hostFolder(data, 1) }
}

/** Connects to an operator with a single host. Its process may start later, and restart. Calls wait meanwhile. */
const reachLoneHost = Effect.fnUntraced(function*(folder: string, index: number) {
  const fs = yield* FileSystem.FileSystem
  const { rpc, secret: secretFile } = files(folder, index)
  // If an earlier run was killed, its address file still exists.
  yield* fs.remove(rpc, { force: true })
  const secret = yield* provideSecret(secretFile)
  const locate = fs.readFileString(rpc).pipe(
    Effect.mapError((error) => ({
      message: hasCode(error, "ENOENT") ? `${operatorName(index)} has not started yet` : `${rpc}: ${reasonOf(error)}`
    })),
    Effect.flatMap(Schema.decodeEffect(RpcFile))
  )
  return SocketTransport.connecting({ secret, locate })
})

/** Whether an operator has several hosts. */
export const isSpread = ({ hosts }: DevnetConfig, index: number): boolean => index === 0 && hosts > 1

/** Number of concurrent proofs per host. */
const workersOf = ({ hosts, operators, workers }: DevnetConfig): number =>
  workers ?? Math.max(1, Math.floor(availableParallelism() / (operators.length - 1 + hosts)))

/**
 * Connects to an operator.
 *
 * @param database the hosts' shared database. Undefined for a single host.
 */
export const connectOperator = Effect.fnUntraced(
  function*(config: DevnetConfig, folder: string, index: number, database: SharedDatabase | undefined) {
    const own = files(folder, index)
    const name = operatorName(index)
    yield* makeDataFolder(own.data)
    const shared = database === undefined ? undefined : yield* reachHosts(database)
    const transport = shared?.transport ?? (yield* reachLoneHost(folder, index))
    const node = yield* Layer.build(connectNode).pipe(Effect.provideService(RoleTransport, transport))
    return {
      name,
      account: operatorAddress(index),
      /** The operator's processes. */
      hosts: database === undefined || shared === undefined
        ? [yield* makeHostProcess(name, Effect.succeed(["--config", own.config]))]
        : yield* makeHosts(config, database, shared, { ...own, name, workers: workersOf(config) }),
      /** Access to the hosts' shared services. Undefined for a single host. */
      shared,
      /** Clients of its roles and of the node service. */
      node,
      /**
       * Sets the operator's cost of work. It becomes its reservation price, and the cost below which it flags, if it
       * flags.
       */
      reprice: (price: ProverPrice) => Context.get(node, NodeService).reprice({ price })
    }
  }
)

/** The operators to expect as peers before the first contact. */
const peersOf = ({ operators }: DevnetConfig, index: number) =>
  operators[index]!.exchangesProofs
    ? operators.flatMap(({ exchangesProofs }, i) =>
      exchangesProofs && i !== index ? [{ prover: operatorAddress(i), capacity: 1 }] : []
    )
    : []

/**
 * Niceness of an operator's proving threads above that of the previous one. So later operators are slower if cores are
 * scarce.
 */
const nicenessStep = 2

/** The configuration of an operator's node. */
const nodeConfig = (config: DevnetConfig, surroundings: Surroundings, index: number) => {
  const policy = config.operators[index]!
  const { folder } = surroundings.l1
  const { data, key, secret } = files(folder, index)
  const { bootstrap, l1, ledger, proving, rollup, settling } = commonSettings(config, surroundings)
  const own = gossipAddress(surroundings.gossip[index]!)
  const gossip = {
    listen: [own] as const,
    bootstrap: bootstrap.filter((address) => address !== own),
    startedWithin: Duration.minutes(5),
    mdns: false
  }
  return new NodeConfig({
    data,
    rollup,
    l1: {
      ...l1,
      addressesFile: addressesFile(folder),
      // Longer than any machine needs to compile the contracts. If that fails, the devnet stops earlier.
      deployedWithin: Duration.minutes(30),
      keyFile: key
    },
    ledger,
    api: { host: "127.0.0.1", port: surroundings.api[index]!, hostNames: [] },
    proving: {
      ...proving,
      workers: workersOf(config),
      niceness: isSpread(config, index) ? hostNiceness : Math.min(19, nicenessStep * index),
      ...(config.proverCommand === undefined ? {} : { command: config.proverCommand })
    },
    work: {
      reservationPrice: policy.reservationPrice,
      unblockAtLoss: false,
      strategy: "rendezvous",
      peers: peersOf(config, index)
    },
    ...(policy.exchangesProofs ? { gossip } : {}),
    settling: {
      ...settling,
      when: policy.settling,
      maxFeePerGas: 500_000_000_000n,
      maxPriorityFeePerGas: policy.highestTip,
      // One hundredth of an anvil account's initial balance.
      dailyBudget: testBudget,
      maxLoss: testBudget,
      replaceAfter: Duration.seconds(30),
      redundancy: policy.redundancy,
      revertUnproven: true
    },
    ...(policy.provingCost === undefined
      ? {}
      : { flagging: { provingCost: policy.provingCost, minMargin: policy.minMargin, flagAfter: policy.flagAfter } }),
    ...(isSpread(config, index)
      ? { cluster: ClusterConfig.make(clusterOf(data)) }
      : { rpc: { host: "127.0.0.1", port: 0, secretFile: secret } })
  })
}

/** Writes the files that an operator's process reads at its start: its configuration, and the key of its L1 account. */
export const configureOperator = Effect.fnUntraced(
  function*(config: DevnetConfig, surroundings: Surroundings, index: number) {
    const fs = yield* FileSystem.FileSystem
    const { config: file, key } = files(surroundings.l1.folder, index)
    yield* writePrivateFile(key, operatorAccount(index).privateKey)
    const text = yield* Effect.orDie(Schema.encodeEffect(NodeConfigJson)(nodeConfig(config, surroundings, index)))
    yield* fs.writeFileString(file, `${JSON.stringify(JSON.parse(text), undefined, 2)}\n`)
  }
)
