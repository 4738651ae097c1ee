/**
 * A whole rollup on this machine, for benches and heavy tests: anvil, the contracts, a synthetic ledger,
 * and real processes of `lignum node`. Everything listens on loopback, and ends with the scope.
 *
 * With the variable `RIG_KEEP` set, the rig's folder stays, with each node's configuration and log.
 *
 * @example
 * ```ts
 * const rig = yield* startRig({ prover: { proofBytes: 300_000, seconds: { prove: 1 } } })
 * const nodes = yield* rig.startNodes(3)
 * yield* rig.addBlocks(16)
 * yield* rig.settled(16)
 * ```
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { type Duration, Effect, FileSystem, Schedule, Scope } from "effect"
import { execFile } from "node:child_process"
import { join, resolve } from "node:path"
import { promisify } from "node:util"
import { createTestClient, http, parseEther } from "viem"
import { plainLine } from "../../src/cli/support/log.ts"
import * as Anvil from "../../src/devnet/anvil/Anvil.ts"
import { l1Account, operatorAccount } from "../../src/devnet/Chain.ts"
import { toHex32 } from "../../src/domain/Hash.ts"
import { provePossession, type ValidatorKeyPair, validatorKeyPairFrom } from "../../src/domain/QuorumCertificate.ts"
import { complete } from "../../src/platform/config/ConfigurationFields.ts"
import { writeJson } from "../../src/platform/config/ConfigurationFile.ts"
import { writePrivateFile } from "../../src/platform/config/PrivateFile.ts"
import { freePorts } from "../../src/platform/net/FreePorts.ts"
import { type DeployedRollup, deployRollup, readDeployedRollup } from "../../src/rollup/index.ts"
import { isDialable, type NodeOptions, prepareProver, type Prover, type RigNode, type Surroundings } from "./RigNode.ts"
import { readSettlements, type Settlements } from "./Settlements.ts"
import { type LoggedRequest, readRequests, type StandInOptions, writeStandIn } from "./StandIn.ts"
import { startLedger, type SyntheticLedger } from "./SyntheticLedger.ts"
import { mainOf } from "../../test/support/command.ts"
import * as Waiting from "../../test/support/until.ts"
import { withStatedMarket } from "./statedMarket.ts"

export interface RigOptions {
  /** The path of a proving-key folder, or the settings of the stand-in prover, which is the default. */
  readonly prover?: string | StandInOptions
  /** Fields of `rollup.json`. By default, a checkpoint and an update cover 8 blocks. */
  readonly rollup?: object
  /** False if the caller serves a ledger of its own at `rollup.ledger.url`, and posts its checkpoints. */
  readonly hasLedger?: boolean
  /** A running L1 in the place of anvil. */
  readonly l1?: RigL1
  /** Another checkout of lignum, which deploys the rollup. */
  readonly deployer?: string
}

export interface RigL1 {
  readonly url: string
  readonly chainId: number
  /** Gives an account ether. */
  readonly fund: (address: `0x${string}`) => Effect.Effect<void>
}

export interface Rig extends Surroundings, SyntheticLedger, Settlements {
  /** The deployed rollup. Its configuration is `rollup.json` in the rig's folder. */
  readonly rollup: DeployedRollup
  /** Registers and starts more nodes. Each connects to all earlier ones. Waits until they run. */
  readonly startNodes: (count: number, options?: NodeOptions) => Effect.Effect<ReadonlyArray<RigNode>>
  /** Registers a prover, and returns the effect that starts its node like `startNodes`. */
  readonly prepareNode: (options?: NodeOptions) => Effect.Effect<Effect.Effect<RigNode>>
  /** Starts a node again after its `stop`, with the same data. */
  readonly restart: (node: RigNode) => Effect.Effect<RigNode>
  /** Waits until a condition holds. Dies after `within` (default 5 minutes), with the nodes' last warnings. */
  readonly until: (what: string, holds: Effect.Effect<boolean>, within?: Duration.Input) => Effect.Effect<void>
  /** Waits until nodes are connected as far as NAT allows, and each has accepted as many hints as it has peers. */
  readonly acquainted: Effect.Effect<void>
  /** Waits like `until` for L1 to settle a block. */
  readonly settled: (block: number, within?: Duration.Input) => Effect.Effect<void>
  /** The log of the stand-in prover. */
  readonly requests: Effect.Effect<ReadonlyArray<LoggedRequest>>
}

/** The rollup's only validator. */
export const rigValidator = validatorKeyPairFrom("rig")

/** Returns the validator of a rollup with these options. The releases that deploy one take only BLS keys. */
const validatorFor = ({ deployer }: RigOptions): ValidatorKeyPair =>
  deployer === undefined ? rigValidator : rigValidator.deriveFor!("BLS12-381")

const makeFolder = Effect.gen(function*() {
  const fs = yield* FileSystem.FileSystem
  const isKept = process.env["RIG_KEEP"] !== undefined
  const folder = yield* (isKept ? fs.makeTempDirectory : fs.makeTempDirectoryScoped)({ prefix: "lignum-rig-" })
  if (isKept) process.stderr.write(`the rig's folder is ${folder}\n`)
  // Postgres may run as another user.
  yield* fs.chmod(folder, 0o711)
  return folder
})

const startAnvil = Effect.gen(function*() {
  const chainId = 31_337
  const { url } = yield* Anvil.start({ port: 0, chainId })
  const anvil = createTestClient({ mode: "anvil", transport: http(url, { timeout: 60_000 }) })
  // Each transaction gets a block at once. Empty blocks move L1's time on.
  yield* Effect.forkScoped(
    Effect.schedule(Effect.promise(() => anvil.mine({ blocks: 1 })), Schedule.spaced("12 seconds"))
  )
  const l1: RigL1 = {
    url,
    chainId,
    fund: (address) => Effect.promise(() => anvil.setBalance({ address, value: parseEther("10000") }))
  }
  return l1
})

const deployIn = Effect.fnUntraced(function*(folder: string, keys: string, l1: RigL1, options: RigOptions) {
  const { chainId, fund, url } = l1
  const { deployer, rollup: fields = {} } = options
  const validator = validatorFor(options)
  yield* fund(l1Account(0).account.address)
  const path = join(folder, "rollup.json")
  yield* writePrivateFile(join(folder, "rollup.key"), l1Account(0).privateKey)
  yield* writeJson(
    path,
    complete(withStatedMarket(fields), {
      l1: { url, chainId, keyFile: "rollup.key" },
      genesis: { stateRoot: toHex32(0n) },
      validators: [{ publicKey: validator.publicKey, possession: provePossession(validator) }],
      proofSystems: [{ keys }],
      // With led runs, the default is a week of fees for half-full blocks, which no prover of a rig can pay.
      parameters: { bond: "1 ETH" },
      blockGas: 60_000_000,
      blockTime: "12 seconds",
      checkpointInterval: 8,
      ledger: { url: `http://127.0.0.1:${(yield* freePorts(1))[0]}` }
    })
  )
  if (deployer === undefined) yield* deployRollup(path)
  else
    yield* Effect.promise(() => promisify(execFile)(process.execPath, [mainOf(deployer), "deploy", "--config", path]))
  return yield* readDeployedRollup(path)
})

const lastWarnings = ({ hasEnded, log, name }: RigNode): string =>
  [
    `${name} ${hasEnded() ? "has ended" : "runs"}`,
    ...log.filter(({ level }) => level !== "INFO").slice(-5).map((line) => `  ${plainLine(line).slice(0, 500)}`)
  ].join("\n")

const noLedger = () => Effect.die(new Error("this rig has no ledger of its own"))

/** Starts L1 and the ledger, and deploys the rollup. It has no blocks and no nodes yet. */
export const startRig: (options?: RigOptions) => Effect.Effect<Rig, never, Scope.Scope> = Effect.fnUntraced(
  function*(options: RigOptions = {}) {
    const { hasLedger = true, l1: given, prover = {} } = options
    const scope = yield* Effect.scope
    const folder = yield* makeFolder
    const keys = typeof prover === "string" ? resolve(prover) : join(folder, "keys")
    if (typeof prover !== "string") writeStandIn(keys, prover)
    const l1 = given ?? (yield* startAnvil)
    const rollup = yield* deployIn(folder, keys, l1, options)
    const ledger = hasLedger
      ? yield* startLedger(rollup, rigValidator)
      : { addBlock: noLedger, addBlocks: noLedger, signWith: noLedger }
    const surroundings: Surroundings = { folder, keys, url: l1.url, deployment: rollup.deployment }
    const settlements = readSettlements(rollup)
    const provers: Array<Prover> = []
    const nodes = new Map<string, RigNode>()

    const giveUp = (what: string, cause?: unknown) => {
      const lines = [what, ...[...nodes.values()].map(lastWarnings)]
      return Effect.die(new Error(lines.join("\n"), { cause }))
    }

    const until: Rig["until"] = (what, holds, within = "5 minutes") =>
      Waiting.until(what, holds, { every: "250 millis", within }).pipe(
        Effect.catchDefect((defect) => giveUp(String(defect), defect)),
        Effect.asVoid
      )

    const launch = Effect.fnUntraced(function*(prover: Prover) {
      const node = yield* Scope.provide(prover.launch, scope)
      nodes.set(node.name, node)
      const hasLogged = (line: RegExp) => node.log.some(({ message }) => line.test(message))
      const isWatchable = () => hasLogged(/^the node can be watched/) && hasLogged(/^(prover|host) \S+ is running/)
      yield* until(`${node.name} runs`, Effect.sync(() => isWatchable() || node.hasEnded()))
      return node.hasEnded() ? yield* giveUp(`${node.name} did not start`) : node
    })

    const addProver = Effect.fnUntraced(function*(options: NodeOptions) {
      yield* l1.fund(operatorAccount(provers.length).account.address)
      const bootstrap = provers.filter(isDialable).map(({ multiaddress }) => multiaddress)
      const prover = yield* Scope.provide(prepareProver(surroundings, provers.length, bootstrap, options), scope)
      provers.push(prover)
      return prover
    })

    const meetsAll = (node: RigNode) => {
      const others = [...nodes.values()].filter((other) => other !== node && [node, other].some(isDialable))
      const knowsAll = Effect.map(
        node.gossip,
        ({ counters, peers }) => Math.min(peers.length, counters.accepted) >= others.length
      )
      return until(`${node.name} knows all other nodes`, knowsAll)
    }

    const rig: Rig = {
      ...surroundings,
      ...ledger,
      ...settlements,
      rollup,
      startNodes: (count, options = {}) =>
        Effect.flatMap(
          Effect.replicateEffect(addProver(options), count),
          (added) => Effect.forEach(added, launch, { concurrency: "unbounded" })
        ),
      prepareNode: (options = {}) => Effect.map(addProver(options), launch),
      restart: (node) => launch(provers.find(({ multiaddress }) => multiaddress === node.multiaddress)!),
      until,
      acquainted: Effect.suspend(() => Effect.forEach(nodes.values(), meetsAll, { discard: true })),
      settled: (block, within) =>
        until(`L1 has block ${block}`, Effect.map(settlements.tip, (tip) => tip >= block), within),
      requests: Effect.sync(() => readRequests(keys))
    }
    return rig
  },
  Effect.provide(NodeServices.layer),
  Effect.orDie
)
