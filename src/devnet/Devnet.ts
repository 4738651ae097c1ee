/**
 * Runs a whole rollup on one machine: L1, consensus, and one or more prover nodes, each in its own process. Only
 * consensus is simulated. Blocks, contracts, proofs, certificates and payments are real.
 */
import { Context, Deferred, Effect, FileSystem, Layer, Stream } from "effect"
import { join } from "node:path"
import type { CertificateDomain } from "../domain/Checkpoint.ts"
import { hasFund, rulesOf } from "../domain/contracts/MarketRules.ts"
import { advanceFor } from "../domain/fees/MarketSizing.ts"
import type { ValidatorSet } from "../domain/QuorumCertificate.ts"
import { certificateDomainOf } from "../chains/l1/contracts/Deployment.ts"
import { type Rollup, RollupView } from "../chains/l1/RollupView.ts"
import { L1PollInterval } from "../chains/l1/view/Follower.ts"
import { DevnetLedger } from "./ledger/DevnetLedger.ts"
import { JoinFile, writeJoinFile } from "../chains/JoinFile.ts"
import { readSystem } from "../proofs/KeyFolder.ts"
import { supervise, type SupervisorOptions } from "../platform/process/Supervisor.ts"
import * as ExternalProver from "../proofs/groth16/ExternalProver.ts"
import { FeeController } from "../prover/roles/fees/FeeController.ts"
import { readValidators } from "../rollup/sequencer/Certification.ts"
import { connectToL1 } from "../rollup/sequencer/L1Connection.ts"
import { serveLedger } from "../rollup/ledger/LedgerServer.ts"
import { makePriceSignals } from "../rollup/sequencer/PriceSignals.ts"
import { fillReserve, fillSettlementFund } from "../chains/l1/account/Registration.ts"
import { registerProver, type RollupContracts } from "../chains/l1/account/Registration.ts"
import { type Progress, waitsForProvers } from "./BlockPace.ts"
import { l1Accounts, operatorAccount, putContracts, startL1 } from "./Chain.ts"
import { prepareProofs } from "./DevnetProofs.ts"
import { openDataFolder, requireHosts } from "./DataFolder.ts"
import { withDeployedParameters } from "./DeployedParameters.ts"
import type { DevnetConfig, OperatorPolicy, Pace } from "./DevnetConfig.ts"
import { openDatabase } from "./Hosts.ts"
import { commonSettings, joinFile } from "./Joining.ts"
import { keepPorts, readPorts } from "./KeptPorts.ts"
import { writeMockKeys } from "./MockKeys.ts"
import { configureOperator, connectOperator, isSpread, tracesOf } from "./Operator.ts"
import { announceRpcDoor, openRpcDoor } from "./RpcDoor.ts"

/** A running devnet. */
export type RunningDevnet = Effect.Success<ReturnType<typeof startDevnet>>

/**
 * Supervision of the operators' processes. Unlike roles, they are not restarted for ever, so that the user learns why
 * one fails. A new process may fail once or twice at first, while its predecessor still locks the store.
 */
const processSupervision: SupervisorOptions = {
  backoff: "500 millis",
  maxBackoff: "10 seconds",
  window: "2 minutes",
  restartLimit: 6
}

/** Nodes warn of an empty settlement fund, so the fund gets its advance before they learn its address. */
const payAdvance = (contracts: RollupContracts, { parameters }: DevnetConfig) =>
  hasFund(parameters)
    ? fillSettlementFund({ ...contracts, account: l1Accounts.treasury }, advanceFor(rulesOf(parameters)))
    : Effect.succeed(0n)

/** Holds blocks back while the provers are far behind, and says so the first time. */
const makeBrake = (pace: Pace) => {
  let onL1: Progress["onL1"]
  let hasExplained = false
  let isHeld = false
  const setHeld = (value: boolean) => Effect.sync(() => void (isHeld = value))
  const hear = ({ beyond, tip }: Rollup): void => {
    onL1 = { settled: tip.number, checkpointed: beyond.at(-1)?.checkpoint.number ?? tip.number }
  }
  const skipsSlot = Effect.fnUntraced(function*(newest: number): Effect.fn.Return<boolean> {
    const waits = waitsForProvers(pace, { newest, onL1 })
    if (waits && onL1 !== undefined && !hasExplained) {
      hasExplained = true
      yield* Effect.logInfo(`block ${newest + 1} waits until the provers catch up (see --fixed-pace)`)
    }
    return waits || isHeld
  })
  return { hear, skipsSlot, hold: Effect.acquireRelease(setHeld(true), () => setHeld(false)) }
}

/** Starts a devnet, which runs until the scope closes. */
export const startDevnet = Effect.fnUntraced(function*(asked: DevnetConfig) {
  const folder = yield* openDataFolder(asked.data)
  yield* requireHosts(folder, tracesOf(folder), asked.hosts)
  const domain = yield* Deferred.make<CertificateDomain>()
  const validators = yield* Deferred.make<ValidatorSet>()
  // Check first what the processes need, so that errors appear early.
  const { mockProofTime } = asked
  yield* Effect.logInfo(
    mockProofTime === undefined ? "loading the proving keys" : "the proofs are MOCKS, which prove nothing"
  )
  const keys = mockProofTime === undefined ? asked.keys : yield* writeMockKeys(join(folder, "mock-keys"), mockProofTime)
  const proofs = yield* prepareProofs({ ...asked, keys })
  if (asked.proverCommand !== undefined) yield* ExternalProver.find(asked.proverCommand)
  const database = isSpread(asked, 0) ? yield* openDatabase(asked, folder) : undefined
  const operators = yield* Effect.forEach(asked.operators, (_, index) => {
    return connectOperator({ ...asked, keys }, folder, index, index === 0 ? database?.url : undefined)
  })
  const door = asked.rpcPort === undefined
    ? undefined
    : yield* Effect.provideContext(openRpcDoor(asked.rpcPort), operators[0]!.node)
  // A stored devnet's parameters are known only once its L1 runs. Until then, no reader has read anything.
  let signals = makePriceSignals(asked.parameters)
  const brake = makeBrake(asked)

  const consensus = yield* Layer.build(DevnetLedger.layer(asked.ledger, {
    filename: join(folder, "ledger.db"),
    domain: Deferred.await(domain),
    validators: Deferred.await(validators),
    signals: { overdue: (time) => signals.overdue(time), multiplier: (time) => signals.multiplier(time) },
    isProvable: proofs.isProvable,
    skipsSlot: asked.gates?.skipsSlot ?? (asked.fixedPace ? undefined : brake.skipsSlot),
    beforeSigning: asked.gates?.beforeSigning,
    ...(asked.tamper === undefined ? {} : { tamper: asked.tamper })
  }))
  const ports = yield* readPorts(folder, asked)
  const l1 = yield* startL1(ports.l1, folder)
  const config = yield* withDeployedParameters({ ...asked, ledger: Context.get(consensus, DevnetLedger).config }, l1)
  signals = makePriceSignals(config.parameters)
  const ledger = {
    url: yield* Effect.provideContext(serveLedger({ at: { host: "127.0.0.1", port: ports.ledger } }), consensus)
  }
  yield* keepPorts(folder, ports)
  const surroundings = { l1, ledger, gossip: ports.gossip, api: ports.api, proofs }
  yield* Effect.forEach(config.operators, (_, index) => configureOperator(config, surroundings, index), {
    discard: true
  })
  yield* Effect.logInfo(`starting ${operators.map(({ name }) => name).join(", ")}`)
  // The processes start while the contracts are compiled and deployed. They send nothing before the first checkpoint.
  const processes = yield* supervise(
    operators.flatMap(({ hosts }) => hosts.map(({ child }) => child)),
    processSupervision
  )
  // Register before the first checkpoint, because its redundancy turn is drawn from the provers registered by then
  // (RW-4).
  const register = (contracts: RollupContracts) =>
    Effect.forEach(
      config.operators,
      (_, index) => registerProver({ ...contracts, account: operatorAccount(index).account }),
      { discard: true }
    )
  const prepare = (contracts: RollupContracts) => Effect.andThen(register(contracts), payAdvance(contracts, config))
  const contracts = yield* Effect.raceFirst(putContracts(l1, config, proofs, prepare), processes.run)
  const { deployment, url } = contracts
  yield* writeJoinFile(joinFile(folder), new JoinFile({ ...deployment, ...commonSettings(config, surroundings) }))

  yield* fillReserve({ ...contracts, account: l1Accounts.treasury }, config.endowment)
  yield* Deferred.succeed(validators, (yield* readValidators(contracts)).validators)
  yield* Deferred.succeed(domain, certificateDomainOf(deployment))
  const view = yield* connectToL1({
    ...contracts,
    account: l1Accounts.sequencer,
    parameters: config.parameters,
    advance: advanceFor(rulesOf(config.parameters)),
    signals,
    rebuild: Context.get(consensus, DevnetLedger).rebuild,
    // anvil has no reorganisations by itself.
    confirmations: 1
  }).pipe(Effect.provideContext(consensus), Effect.provideService(L1PollInterval, "250 millis"))
  const { changes } = Context.get(view, RollupView)
  yield* Effect.forkScoped(Stream.runForEach(changes, (rollup) => Effect.sync(() => brake.hear(rollup))))

  if (door !== undefined) {
    const answers = Stream.runHead(Context.get(operators[0]!.node, FeeController).changes())
    yield* Effect.forkScoped(Effect.andThen(answers, announceRpcDoor(door, folder)))
  }
  const fs = yield* FileSystem.FileSystem
  return {
    config,
    /** Whether the preferred proof system merges proofs. */
    merges: (yield* readSystem(proofs.proving.keys[0])).merges,
    url,
    ledger,
    /** The address of each operator's page. */
    pages: config.operators.map((_, index) => `http://127.0.0.1:${ports.api[index]}`),
    folder,
    deployment,
    /** The ledger, and the rollup's state on L1. */
    rollup: Context.merge(consensus, view),
    operators,
    /**
     * Makes no block until the scope closes, unless the pace is fixed. A redundant proof takes only an idle worker, and
     * a slow machine has none while blocks arrive.
     */
    holdLedger: brake.hold,
    /** Changes an operator's settings from the next start of its process on. */
    setPolicy: (index: number, policy: OperatorPolicy) =>
      configureOperator({ ...config, operators: config.operators.with(index, policy) }, surroundings, index).pipe(
        Effect.provideService(FileSystem.FileSystem, fs)
      ),
    /** The database server of the first operator's hosts, if this process runs it. */
    postgres: database?.server,
    /** The states of the operators' processes. */
    processes: processes.changes,
    /** Fails when an operator's process reaches its restart limit. Never succeeds. */
    run: processes.run
  }
})

/** Waits until L1 has had this many state updates since the devnet's first start. */
export const untilUpdates = (count: number) => ({ rollup }: RunningDevnet) =>
  Context.get(rollup, RollupView).changes.pipe(
    Stream.takeUntil(({ counts }) => counts.updates >= count),
    Stream.runDrain
  )
