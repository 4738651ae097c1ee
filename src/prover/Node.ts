/**
 * Starts a configured prover node: its ports, its supervised roles and the RPC endpoints through which others call it.
 */
import { Context, Duration, Effect, Fiber, FileSystem, Layer, Schedule } from "effect"
import { hostname } from "node:os"
import { join } from "node:path"
import { watchNode } from "./checks/NodeChecks.ts"
import { toAddress } from "../domain/Hash.ts"
import { loadIdentity } from "./gossip/libp2p/Identity.ts"
import { readDeployment } from "../chains/l1/contracts/Deployment.ts"
import { L1 } from "../chains/l1/L1.ts"
import { openSigner, type Signer } from "../chains/l1/account/Signer.ts"
import * as RemoteLedger from "../chains/ledger/RemoteLedger.ts"
import { expectStoreOf, storeInFile } from "./node/EmbeddedStore.ts"
import type { NodeConfig } from "./node/NodeConfig.ts"
import { apiFile, identityFile, makeDataFolder, storeFile } from "./node/NodeFiles.ts"
import { type Costs, NodeService, setCosts } from "./node/NodeService.ts"
import { expectKeysOf, inRollupsOrder, l1Port, ownSystems, peersPort, provingSystems, roleOptions } from "./node/Ports.ts"
import { connectRoles, startRoles } from "./node/ProverNode.ts"
import { isDevelopmentChain } from "../proofs/keys/DevelopmentKeys.ts"
import type { ProofSystem } from "../proofs/ProofSystem.ts"
import { Alarms } from "../platform/telemetry/Alarms.ts"
import { announceIn } from "./rpc/Announcement.ts"
import * as MemoryTransport from "./rpc/MemoryTransport.ts"
import { layerSqlite } from "../platform/sql/Sqlite.ts"
import { logEvent } from "../platform/telemetry/Log.ts"
import { exportTraces } from "../platform/telemetry/TraceExport.ts"
import { fetchPatiently, witnessFilesFrom } from "./witnesses/LedgerFiles.ts"
import { openDoors, prepareDoors } from "./Doors.ts"
import { ProvingHost } from "./jobs/ProvingWorker.ts"

/** Reads the deployment's addresses. Waits for the file for up to `deployedWithin`. */
export const awaitDeployment = Effect.fnUntraced(function*({ addressesFile, deployedWithin }: NodeConfig["l1"]) {
  const fs = yield* FileSystem.FileSystem
  // If the file cannot even be looked for, reading it says why.
  const isThere = Effect.orElseSucceed(fs.exists(addressesFile), () => true)
  if (!Duration.isZero(deployedWithin) && !(yield* isThere)) {
    yield* Effect.logInfo(`waiting for the contracts: ${addressesFile} does not exist yet`)
    yield* isThere.pipe(
      Effect.repeat({ schedule: Schedule.spaced("200 millis"), until: (there) => there }),
      Effect.timeoutOption(deployedWithin)
    )
  }
  return yield* readDeployment(addressesFile)
})

export interface NodeOptions<E = never> {
  /** A proof system of the rollup's own, beside those of the configured keys. */
  readonly proofSystem?: Layer.Layer<ProofSystem, E>
}

/** Builds the node's ports. */
const portsOf = Effect.fnUntraced(function*<E>(
  config: NodeConfig,
  signer: Signer,
  deploying: ReturnType<typeof awaitDeployment>,
  { proofSystem }: NodeOptions<E>
) {
  const { gossip, l1, ledger, proving } = config
  // The workers load the keys while the node waits for the deployment.
  const awaited = Effect.tap(deploying, (deployment) => expectKeysOf(deployment, l1.addressesFile, proving))
  const [configured, deployment] = yield* Effect.all([provingSystems(proving), awaited], { concurrency: 2 })
  const own = yield* ownSystems(proofSystem, deployment, l1.addressesFile)
  const systems = yield* inRollupsOrder([...own, ...configured], deployment)
  if (proving.command === undefined && configured.some(({ id }) => id === "groth16") && !isDevelopmentChain(deployment.chainId)) {
    yield* Effect.logInfo("Groth16 proofs would take about half of the CPU time with rapidsnark: docs/node.md shows how to build it (proving.command)")
  }
  return Layer.mergeAll(
    l1Port(l1, deployment, signer.account),
    RemoteLedger.layer(ledger.url),
    gossip === undefined
      ? Layer.empty
      : yield* peersPort(gossip, yield* loadIdentity(join(config.data, identityFile)), deployment, { signer, prover: l1.prover }),
    storeInFile.pipe(
      Layer.tap((store) => Effect.provideContext(expectStoreOf(deployment, config.data), store)),
      Layer.provideMerge(Layer.succeedContext(systems))
    )
  )
})

const build = Effect.fnUntraced(function*<E>(
  config: NodeConfig,
  signer: Signer,
  deploying: ReturnType<typeof awaitDeployment>,
  options: NodeOptions<E>
) {
  const doors = yield* prepareDoors(config)
  const file = yield* Layer.build(layerSqlite(join(config.data, storeFile), { exclusive: true, busyTimeout: "1 second" }))
  // The lock on the store shows that no other node has its address in this folder.
  yield* announceIn(join(config.data, apiFile), doors.apiPort.url)
  const costs: Costs = { reservationPrice: config.work.reservationPrice, provingCost: config.flagging?.provingCost ?? 0n }
  const [ports, roles] = yield* Effect.all([
    Effect.flatMap(portsOf(config, signer, deploying, options), (ports) => Layer.build(Layer.provideMerge(ports, Layer.succeedContext(file)))),
    Layer.build(Layer.provideMerge(connectRoles, MemoryTransport.layer))
  ])
  const l1 = Context.get(ports, L1)
  const { account } = l1
  const decisions = yield* roleOptions(config, costs, Number(l1.chainId))
  const traces = yield* exportTraces({ url: config.telemetry?.otlp, operator: account, host: hostname() })
  const files = yield* witnessFilesFrom(config, fetchPatiently)
  const node = roles.pipe(Context.merge(files), Context.merge(ports), Context.merge(decisions), Context.merge(traces))
  const host = { ...yield* ProvingHost, timeLimit: config.proving.timeLimit }
  const supervisor = yield* Effect.provideContext(startRoles(), Context.add(node, ProvingHost, host))
  const service = yield* Effect.provideContext(NodeService.make(l1, supervisor, setCosts(costs)), node)
  yield* openDoors(config, doors, Context.add(node, NodeService, service))
  yield* logEvent("NodeRunning", `prover ${account} is running`)
  return { account, supervisor }
})

/**
 * Starts a node, which runs until the scope closes. `unfit` fails if a check finds later what waiting cannot cure, such as an L1 provider of
 * another chain that did not answer before.
 */
export const startNode = Effect.fnUntraced(function*<E = never>(config: NodeConfig, options: NodeOptions<E> = {}) {
  yield* makeDataFolder(config.data)
  const signer = yield* openSigner(config.l1)
  const alarms = yield* Layer.build(Alarms.layer)
  const deploying = yield* Effect.cached(awaitDeployment(config.l1))
  const watch = yield* Effect.forkScoped(
    Effect.provideContext(Effect.flatMap(deploying, (deployment) => watchNode(config, deployment, toAddress(signer.account.address))), alarms)
  )
  const unfit = Fiber.join(watch)
  return { ...yield* Effect.raceFirst(Effect.provideContext(build(config, signer, deploying, options), alarms), unfit), unfit }
})
