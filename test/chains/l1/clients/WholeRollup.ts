/**
 * A real validator, poster and node on the real contracts, in virtual time. Each has one provider with a profile.
 *
 * Stand-ins: the profile, the L2, the network between the programs, the proofs, and a verifier that accepts any proof.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Clock, Context, Duration, Effect, Exit, Layer, Logger, Schema, Scope, Stream, Struct } from "effect"
import { HttpClient } from "effect/http"
import { SqlClient } from "effect/sql"
import { toHex } from "viem"
import { freshWorld } from "../../../../bench/L1World.ts"
import { acceptsAnything, inVirtualTime, mine, slot } from "../../../../bench/requests/VirtualRollup.ts"
import { registerProver } from "../../../../src/chains/l1/account/Registration.ts"
import { l1Reader } from "../../../../src/chains/l1/L1Client.ts"
import { httpProvider, ProviderOf } from "../../../../src/chains/l1/providers/HttpProvider.ts"
import { AdaptiveRateLimiter } from "../../../../src/chains/l1/providers/AdaptiveRateLimiter.ts"
import { RollupMemory } from "../../../../src/chains/l1/RollupView.ts"
import { layerL1, layerView } from "../../../../src/chains/l1/view/ViewLayer.ts"
import { LedgerSource } from "../../../../src/chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../../../src/chains/ledger/RemoteLedger.ts"
import { l1Accounts, operatorAccount } from "../../../../src/devnet/Chain.ts"
import { DevnetLedgerConfig } from "../../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { devnetValidatorKeys } from "../../../../src/devnet/ledger/Validators.ts"
import { defaultParameters } from "../../../../src/domain/contracts/ProtocolParameters.ts"
import { PriceRule, usualRule } from "../../../../src/domain/fees/ProverPrice.ts"
import { settlementGasOf } from "../../../../src/domain/fees/Quote.ts"
import { toHex32 } from "../../../../src/domain/Hash.ts"
import { genesisBatch } from "../../../../src/domain/source/Batch.ts"
import { layer as layerProofs } from "../../../../src/laboratory/ModelProofs.ts"
import { layerSqlite } from "../../../../src/platform/sql/Sqlite.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { ProofSystem } from "../../../../src/proofs/ProofSystem.ts"
import { ProvingHost } from "../../../../src/prover/jobs/ProvingWorker.ts"
import { embeddedStore } from "../../../../src/prover/node/EmbeddedStore.ts"
import {
  FlaggingConfig,
  L1Config,
  ProvingConfig,
  SettlingConfig,
  WorkConfig
} from "../../../../src/prover/node/NodeConfig.ts"
import { l1Port } from "../../../../src/prover/node/Ports.ts"
import { connectRoles, startRoles } from "../../../../src/prover/node/ProverNode.ts"
import { roleSettings } from "../../../../src/prover/node/RoleSettings.ts"
import * as MemoryTransport from "../../../../src/prover/rpc/MemoryTransport.ts"
import { Purchases } from "../../../../src/prover/store/Purchases.ts"
import { layerGatherer } from "../../../../src/rollup/posting/Gatherer.ts"
import { postFrom } from "../../../../src/rollup/posting/PostCheckpoints.ts"
import { signalPort } from "../../../../src/rollup/validator/FinalSignal.ts"
import { Validator } from "../../../../src/rollup/validator/Validator.ts"
import { Network } from "../../../laboratory/universe/rollup/Network.ts"
import { memoryIn } from "../../../laboratory/universe/rollup/ValidatorParty.ts"
import { blockAt } from "../../../rollup/validator/model.ts"
import { behind } from "./behind.ts"
import type { Profile } from "./profiles.ts"

const minute = 60_000
const hour = 60 * minute

/** The L2 makes a block a minute, and each block is a batch. */
const blockTime = Duration.minutes(1)
const blockGas = 32_000n
const signalDelay = Duration.minutes(20)

/**
 * L1's blocks between the deployment and the programs' start. Clients that keep few states have pruned the first by
 * then.
 */
const ageFor = ({ states }: Profile): number => Math.max(states?.kept <= 512 ? states.kept : 0, 128) + 8

/** An L2 whose blocks are final at once. It makes none while it is halted. */
class Chain {
  isHalted = false
  readonly blocks

  constructor(start: number) {
    this.blocks = [{ ...blockAt(0), timestamp: BigInt(start / 1_000) }]
  }

  readonly run = Effect.gen({ self: this }, function*() {
    const timestamp = BigInt(Math.floor((yield* Clock.currentTimeMillis) / 1_000))
    if (!this.isHalted) this.blocks.push({ ...blockAt(this.blocks.length), gas: blockGas / 2n, timestamp })
  }).pipe(Effect.delay(blockTime), Effect.forever)

  readonly node = {
    finalHeight: Effect.sync(() => this.blocks.length - 1),
    block: (height) => Effect.sync(() => this.blocks[height])
  }
}

const makeRollup = Effect.fnUntraced(function*(seed: string, profile: Profile, parameters, outside, realScope) {
  const chain = new Chain(yield* Clock.currentTimeMillis)
  const pace = { blockTime: 60n, targetLag: BigInt(parameters.targetLag) }
  const price = new PriceRule({ ...usualRule(10n ** 12n, blockGas, pace, false), demand: false })
  const deploying = freshWorld("clients", genesisBatch(chain.blocks[0], price.floor).header, 1, undefined, parameters)
  const world = yield* Effect.orDie(
    outside(deploying.pipe(Scope.provide(realScope), Effect.provide([NodeServices.layer, Logger.layer([])])))
  )
  const { deployment } = world
  const { request } = httpProvider(world.url)
  const anvil = (body) => outside(request(body))
  const call = (method: string, ...params) => Effect.orDie(anvil({ method, params }))
  yield* call("anvil_setCode", deployment.proofSystems.groth16.verifier, acceptsAnything)

  let arrivals = new Map<number, number>()
  let mining = yield* Scope.fork(yield* Effect.scope)
  let newest = 0
  /** Makes so many blocks that end now, and then one in each slot. */
  const mineAfter = Effect.fnUntraced(function*(blocks: number) {
    yield* call(
      "evm_setNextBlockTimestamp",
      Math.floor(((yield* Clock.currentTimeMillis) - (blocks + 2) * slot) / 1_000)
    )
    yield* call("evm_mine")
    yield* call("anvil_mine", toHex(blocks), toHex(12))
    arrivals = new Map()
    mining = yield* Scope.fork(yield* Effect.scope)
    yield* Scope.provide(mine(call, arrivals), mining)
    newest = Number(yield* call("eth_blockNumber"))
  })
  yield* mineAfter(ageFor(profile))
  const head = () => ({ number: newest + arrivals.size, since: arrivals.get(newest + arrivals.size) ?? -Infinity })
  yield* Effect.forkScoped(chain.run)

  const [key] = devnetValidatorKeys(new DevnetLedgerConfig({ seed: "clients", validators: 1 }))
  const settlementGas = settlementGasOf("groth16", { blocksPerUpdate: 2, blocksPerCheckpoint: 2 })
  const join = {
    ...deployment,
    rollup: { parameters, price, blockGas, blockTime, checkpointInterval: 2, settlementGas },
    settling: { blocksPerUpdate: 2, maxBlocks: 16 },
    source: { kind: "command", start: chain.blocks[0], signalDelay },
    validators: [{ publicKey: key.publicKey, url: "http://validator" }]
  }
  const network = new Network(() => false)
  /** Each alarm that any program has had. */
  const alarms = new Set<string>()
  /** The transactions that have reached anvil, and the methods with their block tags. */
  const sent = []
  const asked = new Set<string>()
  const noting = (body) => {
    const { method, params = [] } = body
    if (method === "eth_sendRawTransaction") sent.push(params[0])
    asked.add([method, ...params.filter((each) => /^[a-z]+$/.test(each) && typeof each === "string")].join(" "))
    return anvil(body)
  }

  /** A program's own provider. Its host names the lock of the program's account, which other tests must not share. */
  const providerFor = (name: string, own = profile) => {
    const url = `http://${name}.${process.pid}.test`
    const provider = { name, request: behind(own, noting, head), pacer: new AdaptiveRateLimiter() }
    return { url, provider, use: Effect.provideService(ProviderOf, () => provider) }
  }

  /** Returns a function that starts the program. That returns an effect that stops it. */
  const program = (name: string, launch) => {
    const { url, use } = providerFor(name)
    const memory = memoryIn(new Map())
    return Effect.fnUntraced(function*(...options) {
      const scope = yield* Scope.fork(yield* Effect.scope)
      yield* Effect.gen(function*() {
        const own = Context.get(yield* Layer.build(Layer.fresh(Alarms.layer)), Alarms)
        const note = (active) =>
          Effect.sync(() => active.forEach(({ cause, message }) => alarms.add(`${name}: ${cause._tag}: ${message}`)))
        yield* Effect.forkScoped(Stream.runForEach(own.changes, note))
        const ledger = yield* RemoteLedger.make(join.validators[0].url)
        yield* Effect.provideContext(
          launch(url, memory, ...options),
          Context.add(Context.make(Alarms, own), LedgerSource, ledger)
        )
      }).pipe(
        use,
        Effect.provideService(HttpClient.HttpClient, network.clientOf(name)),
        Effect.annotateLogs({ name }),
        Scope.provide(scope)
      )
      return Scope.close(scope, Exit.void)
    })
  }
  const buildWith = (layer, memory) => Effect.provideService(Layer.build(Layer.fresh(layer)), RollupMemory, memory)

  const database = Effect.suspend(() =>
    Effect.map(Layer.build(layerSqlite(":memory:")), Context.get(SqlClient.SqlClient))
  )
  const files = { batches: yield* database, signing: { key, record: yield* database } }
  const startValidator = program(
    "validator",
    Effect.fnUntraced(function*(url, memory) {
      const validator = Effect.map(
        l1Reader,
        (client) => Validator.layer({ ...files, join, source: chain.node, signal: signalPort(client, join) })
      )
      const services = yield* buildWith(Layer.provide(Layer.unwrap(validator), layerL1({ deployment, url })), memory)
      yield* network.listen("validator", Context.get(services, Validator).routes)
    })
  )

  const startPoster = program(
    "post",
    Effect.fnUntraced(function*(url, memory, posting = {}) {
      const account = l1Accounts.sequencer
      const settings = {
        ...posting,
        ...join.rollup,
        deployment,
        url,
        account,
        validators: Effect.succeed(join.validators)
      }
      const view = yield* buildWith(layerView(settings, account), memory)
      yield* Effect.forkScoped(Effect.provideContext(postFrom(layerGatherer(settings), settings), view))
    })
  )

  const model = Context.get(yield* Layer.build(layerProofs({ seed })), ProofSystem)
  const proofs = Layer.succeed(ProofSystem, { ...model, verifyingKeys: toHex32(1n) })
  const makeProver = Effect.fnUntraced(function*(index: number) {
    const { account } = operatorAccount(index)
    const name = `node-${index}`
    const store = yield* Layer.build(Layer.fresh(Layer.provideMerge(embeddedStore(":memory:"), proofs)))
    const start = program(
      name,
      Effect.fnUntraced(function*(url, _, { provingCost, ...settling } = {}) {
        const decisions = {
          rollup: join.rollup,
          l1: Schema.Struct(Struct.pick(L1Config.fields, ["pollInterval", "confirmations"])).make({}),
          proving: ProvingConfig.make({}),
          work: WorkConfig.make({}),
          settling: SettlingConfig.make({ ...join.settling, ...settling }),
          flagging: provingCost && FlaggingConfig.make({ provingCost, flagAfter: Duration.zero })
        }
        const settings = roleSettings(
          decisions,
          { reservationPrice: 0n, provingCost: provingCost ?? 0n },
          Effect.succeedNone
        )
        const ports = Layer.provideMerge(
          Layer.merge(l1Port({ url }, deployment, account), connectRoles),
          MemoryTransport.layer
        )
        yield* startRoles().pipe(
          Effect.provide(Purchases.layerNone),
          Effect.provideContext(Context.mergeAll(yield* Layer.build(Layer.fresh(ports)), store, settings)),
          Effect.provideService(ProvingHost, { name, sizes: ["small", "big"], cores: 2, memory: 1_000_000 })
        )
      })
    )
    const { url, use } = providerFor(name)
    return { account, start, register: use(registerProver({ account, deployment, url })) }
  })

  const events = []
  let read = head().number
  /** Waits until L1 has such an event after the present block. */
  const awaitEvent = Effect.fnUntraced(function*(tag: string, fits = (_event) => true, minutes = 20) {
    const after = head().number
    for (let slots = 0; slots < 5 * minutes; slots++) {
      yield* Effect.sleep(slot)
      const { number } = head()
      const from = read + 1
      read = number
      if (from <= number) events.push(...yield* outside(world.l1.events(from, number)))
      const found = events.find((event) => event._tag === tag && event.at.block > after && fits(event))
      if (found !== undefined) return found
    }
    return yield* Effect.die(new Error(`no ${tag} in ${minutes} minutes. Alarms: ${[...alarms].join("; ")}`))
  })

  /**
   * Lets a day pass while all programs are stopped, and the L2 makes no block. anvil would take minutes for a day's
   * blocks, so most slots stay empty. The rest are more than any profile's states, and than Nethermind's range.
   */
  const skipDay = Effect.gen(function*() {
    yield* Scope.close(mining, Exit.void)
    chain.isHalted = true
    yield* Effect.sleep("1 day")
    yield* mineAfter(1_100)
    chain.isHalted = false
  })

  return {
    deployment,
    alarms,
    sent,
    asked,
    events,
    call,
    head,
    providerFor,
    startValidator,
    startPoster,
    makeProver,
    awaitEvent,
    skipDay
  }
})

/** `LIGNUM_TEST_LOG=1` prints the programs' logs. */
const logs = Logger.layer(process.env.LIGNUM_TEST_LOG ? [Logger.consoleLogFmt] : [])

export const withWholeRollup = (seed: string, profile: Profile, story, parameters = defaultParameters) => {
  // The first batch belongs to a new epoch of the price signal, so the validator must read L1's finalized state.
  const start = Math.ceil((Date.now() + 2 * hour) / hour) * hour + Duration.toMillis(signalDelay) - minute / 2
  const program = (outside, realScope) =>
    Effect.flatMap(
      makeRollup(seed, profile, parameters, outside, realScope),
      (rollup) => Effect.gen(() => story(rollup))
    )
  return inVirtualTime({ seed, start, logs }, program)
}
