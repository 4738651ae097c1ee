/**
 * The real contracts on anvil, and a node's real roles and L1 code, in virtual time. Time stands
 * still while anvil answers, so an hour takes seconds.
 *
 * Stand-ins: the ledger and the proofs are the laboratory's models, and the verifier on L1 accepts
 * any proof. The node's providers are functions in front of anvil.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Cause, Clock, Context, Duration, Effect, Exit, Layer, Logger, Random, Schema, Scope, Struct } from "effect"
import { encodeFunctionData, type Hex, toHex } from "viem"
import { checkpointRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../../src/chains/l1/contracts/abi.ts"
import { httpProvider, ProviderOf } from "../../src/chains/l1/providers/HttpProvider.ts"
import type { Provider, ProviderError, RpcRequest } from "../../src/chains/l1/providers/Provider.ts"
import { l1Accounts, operatorAccount } from "../../src/devnet/Chain.ts"
import { ProverGas } from "../../src/domain/Amount.ts"
import { encodeCheckpoint, genesisCheckpoint, nextCheckpoint } from "../../src/domain/Checkpoint.ts"
import { defaultParameters } from "../../src/domain/contracts/ProtocolParameters.ts"
import { settlementGasOf } from "../../src/domain/fees/Quote.ts"
import { type Address, toHex32 } from "../../src/domain/Hash.ts"
import { defaultModelLedger, layer as ledgerLayer, ModelLedger } from "../../src/laboratory/ModelLedger.ts"
import { layer as proofsLayer } from "../../src/laboratory/ModelProofs.ts"
import { runVirtual } from "../../src/laboratory/VirtualTime.ts"
import { Alarms } from "../../src/platform/telemetry/Alarms.ts"
import { ProofSystem } from "../../src/proofs/ProofSystem.ts"
import { ProvingHost } from "../../src/prover/jobs/ProvingWorker.ts"
import { embeddedStore } from "../../src/prover/node/EmbeddedStore.ts"
import { L1Config, ProvingConfig, SettlingConfig, WorkConfig } from "../../src/prover/node/NodeConfig.ts"
import { l1Port } from "../../src/prover/node/Ports.ts"
import { connectRoles, startRoles } from "../../src/prover/node/ProverNode.ts"
import { roleSettings } from "../../src/prover/node/RoleSettings.ts"
import * as MemoryTransport from "../../src/prover/rpc/MemoryTransport.ts"
import { Purchases } from "../../src/prover/store/Purchases.ts"
import { certify, freshWorld, type World } from "../L1World.ts"

export const slot = 12_000

/** The real work that virtual time waits for. */
class Outside {
  readonly #running = new Set<Promise<unknown>>()

  readonly run = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<A, E> =>
    Effect.flatten(Effect.promise(() => {
      const work = Effect.runPromiseExit(effect).finally(() => this.#running.delete(work))
      this.#running.add(work)
      return work
    }))

  /** Resolves when the work, and all promises that follow from it, are done. */
  readonly done = async (): Promise<void> => {
    do {
      await Promise.all(this.#running)
      await new Promise((resolve) => setImmediate(resolve))
    } while (this.#running.size > 0)
  }
}

export interface RollupOptions {
  readonly seed: string
  /** The time from one block of the ledger to the next. */
  readonly blockTime: Duration.Duration
  readonly checkpointInterval: number
  readonly blocksPerUpdate: number
}

export interface VirtualRollup {
  readonly world: World
  /** A sound provider. */
  readonly anvil: Provider["request"]
  /** When the providers got each L1 block, by its number. */
  readonly arrivals: ReadonlyMap<number, number>
  /** Waits for the ledger's next checkpoint, pays for it and registers it. Returns its block. */
  readonly postCheckpoint: Effect.Effect<number>
  /** The last block that is proven on L1. */
  readonly tip: Effect.Effect<number>
  /** Starts a node, which stops with the scope. It keeps the store of the last one, unless it is `fresh`. */
  readonly startNode: (
    providers: ReadonlyArray<Provider["request"]>,
    fresh?: boolean,
    relay?: Provider["request"]
  ) => Effect.Effect<Alarms["Service"], never, Scope.Scope>
}

/** Code that answers every call with 1: "true" for a proof, and the hash of its verifying keys. */
export const acceptsAnything = "0x600160005260206000f3"

/** Makes a block in each slot. Providers get it one to four seconds later, as on Ethereum. */
export const mine = Effect.fnUntraced(
  function*(
    call: (method: string, ...params: Array<unknown>) => Effect.Effect<unknown>,
    arrivals: Map<number, number>
  ) {
    const first = Math.ceil((yield* Clock.currentTimeMillis) / slot) * slot
    yield* call("evm_setAutomine", false)
    yield* call("evm_setNextBlockTimestamp", first / 1_000 - 12)
    yield* call("evm_mine")
    yield* call("anvil_setBlockTimestampInterval", 12)
    let number = Number(yield* call("eth_blockNumber"))
    yield* Effect.forkScoped(Effect.gen(function*() {
      for (let begins = first;; begins += slot) {
        const arrives = begins + (yield* Random.nextIntBetween(1_000, 4_000))
        yield* Effect.sleep(arrives - (yield* Clock.currentTimeMillis))
        yield* call("evm_mine")
        arrivals.set(++number, arrives)
      }
    }))
  }
)

const settingsOf = (
  { blocksPerUpdate, blockTime, checkpointInterval }: RollupOptions,
  { price }: ModelLedger["Service"]["options"]
) => {
  const settlementGas = settlementGasOf("groth16", { blocksPerUpdate, blocksPerCheckpoint: checkpointInterval })
  const blockGas = ProverGas.make(2n * price.target)
  const work = WorkConfig.make({})
  const decisions = {
    rollup: { parameters: defaultParameters, price, blockGas, blockTime, checkpointInterval, settlementGas },
    l1: Schema.Struct(Struct.pick(L1Config.fields, ["pollInterval", "confirmations"])).make({}),
    proving: ProvingConfig.make({}),
    work,
    settling: SettlingConfig.make({
      blocksPerUpdate,
      maxBlocks: 16,
      // The model's blocks pay little, and anvil suggests a high tip.
      profitableOnly: false,
      maxLoss: 10n ** 20n,
      dailyBudget: 10n ** 19n
    })
  }
  return roleSettings(decisions, { reservationPrice: work.reservationPrice, provingCost: 0n }, Effect.succeedNone)
}

const makeRollup = Effect.fnUntraced(
  function*(options: RollupOptions, outside: Outside["run"], realScope: Scope.Scope) {
    const { blockTime, checkpointInterval, seed } = options
    // At this demand, the price of proving stays as it is.
    const demand = () => defaultModelLedger.price.target
    const ledgerContext = yield* Layer.build(ledgerLayer({ seed, blockTime, checkpointInterval, demand }))
    const ledger = Context.get(ledgerContext, ModelLedger)
    const genesis = (yield* ledger.rollup).blocks[0]!.header
    const deploying = freshWorld(seed, genesis, 1).pipe(
      Scope.provide(realScope),
      Effect.provide([NodeServices.layer, Logger.layer([])])
    )
    const world = yield* Effect.orDie(outside(deploying))
    const { deployment } = world
    const { request } = httpProvider(world.url)
    const anvil = (body: RpcRequest): Effect.Effect<unknown, ProviderError> => outside(request(body))
    const call = (method: string, ...params: Array<unknown>) => Effect.orDie(anvil({ method, params }))
    const from = l1Accounts.sequencer.address
    const send = (to: Address, data: Hex, value = 0n) => {
      return call("eth_sendTransaction", { from, to, data, value: toHex(value), gas: "0x100000" })
    }
    yield* call("anvil_setCode", deployment.proofSystems["groth16"]!.verifier, acceptsAnything)
    yield* call("anvil_impersonateAccount", from)
    const arrivals = new Map<number, number>()
    yield* mine(call, arrivals)

    let head = genesisCheckpoint(genesis.ref, genesis.stateRoot)
    const postCheckpoint = Effect.gen(function*() {
      const number = head.number + checkpointInterval
      while ((yield* ledger.rollup).blocks.length <= number) yield* Effect.sleep("1 second")
      const { header, totals } = (yield* ledger.rollup).blocks[number]!
      const next = nextCheckpoint(head.id, header, totals)
      const { signature, signers } = certify(world, next)
      const fees = next.totalProverFees - head.totalProverFees
      yield* send(deployment.vault, encodeFunctionData({ abi: rewardVaultAbi, functionName: "fund" }), fees)
      const args = [encodeCheckpoint(next), signers, signature] as const
      yield* send(
        deployment.registry,
        encodeFunctionData({ abi: checkpointRegistryAbi, functionName: "register", args })
      )
      head = next
      return number
    })

    const tipCall = {
      to: deployment.stateUpdate,
      data: encodeFunctionData({ abi: stateUpdateAbi, functionName: "tip" })
    }
    const tip = Effect.map(call("eth_call", tipCall, "latest"), (words) => Number(`0x${String(words).slice(66)}`))

    const model = Context.get(yield* Layer.build(proofsLayer({ seed })), ProofSystem)
    const proofs = Layer.succeed(ProofSystem, { ...model, verifyingKeys: toHex32(1n) })
    const newStore = Effect.orDie(Layer.build(Layer.provideMerge(embeddedStore(":memory:"), proofs)))
    const kept = yield* newStore

    const startNode: VirtualRollup["startNode"] = Effect.fnUntraced(function*(providers, fresh = false, relay) {
      const url = providers.map((_, i) => `http://provider-${i + 1}`) as [string, ...Array<string>]
      const providerOf = (each: string): Provider => {
        return ({ name: new URL(each).host, request: providers[url.indexOf(each)] ?? relay! })
      }
      const ports = yield* Layer.mergeAll(
        l1Port({ url, ...(relay && { sendUrl: "http://relay" }) }, deployment, operatorAccount(fresh ? 1 : 0).account),
        connectRoles
      ).pipe(
        Layer.provideMerge(Layer.mergeAll(Alarms.layer, MemoryTransport.layer, Layer.succeed(ProviderOf, providerOf))),
        Layer.fresh,
        Layer.build
      )
      yield* startRoles().pipe(
        Effect.provide(Purchases.layerNone),
        Effect.provideContext(
          Context.mergeAll(ports, fresh ? yield* newStore : kept, ledgerContext, settingsOf(options, ledger.options))
        ),
        Effect.provideService(ProvingHost, { name: "bench", sizes: ["small", "big"], cores: 2, memory: 1_000_000 })
      )
      return Context.get(ports, Alarms)
    })

    return { world, anvil, arrivals, postCheckpoint, tip, startNode } satisfies VirtualRollup
  }
)

interface Run {
  readonly seed: string
  /** The virtual time at the start. The deployment's blocks have the real time, and later blocks must not be older. */
  readonly start: number
  readonly logs: Layer.Layer<never>
}

/** `outside` runs an effect in real time, while virtual time stands still. `realScope` is for its resources. */
export const inVirtualTime = async <A>(
  { logs, seed, start }: Run,
  program: (outside: Outside["run"], realScope: Scope.Scope) => Effect.Effect<A, unknown, Scope.Scope>
): Promise<A> => {
  const outside = new Outside()
  const realScope = Scope.makeUnsafe()
  try {
    const whole = Effect.provide(Effect.scoped(program(outside.run, realScope)), logs)
    const exit = await runVirtual(whole, { seed, start, outside: outside.done })
    if (Exit.isFailure(exit)) throw Cause.squash(exit.cause)
    return exit.value
  } finally {
    await Effect.runPromise(Scope.close(realScope, Exit.void))
  }
}

/** Runs a program on a fresh rollup. */
export const withVirtualRollup = <A>(
  options: RollupOptions,
  program: (rollup: VirtualRollup, outside: Outside["run"]) => Effect.Effect<A, unknown, Scope.Scope>,
  logs: Layer.Layer<never> = Logger.layer([])
): Promise<A> =>
  inVirtualTime({ seed: options.seed, start: Date.now() + Duration.toMillis("1 hour"), logs }, (outside, realScope) => {
    return Effect.flatMap(makeRollup(options, outside, realScope), (rollup) => program(rollup, outside))
  })
