/**
 * A node whose prover and ledger can be wrong for a while. The prover is a stand-in for a command that stays running:
 * it keeps the build with which it was started, and its verifier remembers what it has accepted.
 */
import { assert } from "@effect/vitest"
import { Context, Duration, Effect, Exit, Layer, Ref, Scope, Stream } from "effect"
import { failover } from "../../../src/chains/ledger/Failover.ts"
import { LedgerSource } from "../../../src/chains/ledger/LedgerSource.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { Proof } from "../../../src/domain/Proof.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import * as ModelProofs from "../../../src/laboratory/ModelProofs.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { ProofSystem, ProvingFailed } from "../../../src/proofs/ProofSystem.ts"
import { openTables } from "../../../src/prover/node/EmbeddedStore.ts"
import { connectRoles, startRoles } from "../../../src/prover/node/ProverNode.ts"
import { PlannerOptions } from "../../../src/prover/roles/planner/PlannerOptions.ts"
import * as MemoryTransport from "../../../src/prover/rpc/MemoryTransport.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { portsWithoutTables } from "./model.ts"
import { stubOf } from "../../support/stub.ts"

/** L1 takes the proofs of build 0. Every other build makes other bytes, and accepts only its own. */
export const inBuild = (build, proof) => {
  const first = (Number(proof.bytes.slice(0, 4)) ^ build).toString(16).padStart(2, "0")
  return new Proof({ ...proof, bytes: `0x${first}${proof.bytes.slice(4)}` })
}

export const failed = (reason, retry) => Effect.fail(new ProvingFailed({ subject: "a request", reason, retry }))

const proofSystem = (model, node) => {
  const running = { prover: node.build, verifier: node.build }
  const accepted = new Set()
  const request = (kind, subject, work) =>
    Effect.suspend(() => {
      node.requests.push({ kind, ...subject })
      return node.answer({ kind, ...subject }, work) ?? work
    })
  const made = (work) => Effect.suspend(() => Effect.map(work, inBuild.bind(undefined, running.prover)))
  const check = (proof) => Effect.suspend(() => model.verify(inBuild(running.verifier, proof)))
  const verify = Effect.fnUntraced(function*(proof) {
    if (!accepted.has(proof.id)) yield* request("verify", { block: proof.statement.to.number }, check(proof))
    if (node.remembers) accepted.add(proof.id)
  })
  const verifyParts = (parts) => Effect.catch(Effect.forEach(parts, verify), ({ message }) => failed(message, false))
  return stubOf(model, {
    verifyingKeys: toHex32(BigInt(node.keys)),
    capacity: node.workers + 1,
    updateWork: true,
    proveBlock: (witness, prover, onProgress) =>
      request("prove", { block: witness.header.number, witness }, made(model.proveBlock(witness, prover, onProgress))),
    merge: Effect.fnUntraced(function*(left, right, merger, onProgress) {
      yield* verifyParts([left, right])
      const [first, second] = [left, right].map((part) => inBuild(running.verifier, part))
      const merge = model.merge(first, second, merger, onProgress)
      if (!model.mergeWork) return inBuild(running.verifier, yield* merge)
      return yield* request("merge", { block: right.statement.to.number }, made(merge))
    }),
    verify,
    proveForL1: (update, onProgress) => request("encode", {}, model.proveForL1(update, onProgress)),
    verifyForL1: () => Effect.void,
    restart: (part) =>
      Effect.sync(() => {
        running[part] = node.build
        node.restarts.push(part)
        if (part === "verifier") accepted.clear()
      })
  })
}

/** A test sets the first seven fields. `keys` counts from the node's next start, and `build` from the prover's. */
class FaultyNode {
  workers = 1
  keys = 0
  build = 0
  /** Replaces the prover's answer to a request. */
  answer: (request, usual) => Effect.Effect<any, any> | undefined = () => undefined
  /** Changes what the ledger serves. */
  witness = (witness) => witness
  hasRightLedgerToo = false
  /** Without its memory, the verifier is asked by the host and again by the pool, as on two hosts. */
  remembers = true
  readonly requests: Array<{ kind: string; block: number }> = []
  readonly restarts: Array<string> = []
  /** The services of the running node. */
  services: Context.Context<any> = Context.empty() as never
  readonly #model
  readonly #scope
  #running: Scope.Closeable | undefined

  constructor(model, scope) {
    this.#model = model
    this.#scope = scope
  }

  readonly stop = Effect.suspend(() => this.#running ? Scope.close(this.#running, Exit.void) : Effect.void)

  /** Starts the node, or starts it again with the same database. */
  readonly start = Effect.gen({ self: this }, function*() {
    yield* this.stop
    const scope = this.#running = yield* Scope.fork(this.#scope)
    const ledger = yield* LedgerSource
    const witness = (number) => Effect.map(ledger.witness(number), (right) => this.witness(right))
    const first = { ...ledger, witness }
    const ports = Layer.mergeAll(Layer.effectContext(openTables), Alarms.layer, connectRoles).pipe(
      Layer.provideMerge([MemoryTransport.layer, Layer.succeed(ProofSystem, proofSystem(this.#model, this))]),
      Layer.merge(Layer.succeed(LedgerSource, this.hasRightLedgerToo ? failover([first, ledger]) : first))
    )
    const fresh = Effect.provideService(Layer.CurrentMemoMap, Layer.makeMemoMapUnsafe())
    const services = yield* Layer.build(ports).pipe(Scope.provide(scope), fresh)
    this.services = services
    yield* startRoles().pipe(Effect.provideContext(services), Scope.provide(scope), fresh)
  })

  /** The alarms that are on, each as its code and message. */
  readonly alarms = Effect.suspend(() => Stream.runHead(Context.get(this.services, Alarms).changes)).pipe(
    Effect.flatMap(Effect.fromOption),
    Effect.map((all) => all.map(({ cause, message }) => `${cause._tag}: ${message}`).join("\n"))
  )

  count(kind, block?) {
    return this.requests.filter((each) => each.kind === kind && (block ?? each.block) === each.block).length
  }
}

export const tip = Effect.flatMap(ModelChain, ({ head }) => Effect.map(head, ({ state }) => state.tip.number))

/** Fails unless L1's tip reaches a block within so many minutes. */
export const settles = Effect.fnUntraced(function*(block, minutes) {
  for (let seconds = 0; seconds < 60 * minutes && (yield* tip) < block; seconds += 5) yield* pass(5)
  assert.isAtLeast(yield* tip, block, `the tip after ${minutes} minutes`)
})

/**
 * A test with a node that has not started yet. With `merges`, merging proofs is work for its prover.
 * With `grows`, a block follows every 18 seconds.
 */
export const withNode = (
  name,
  { grows = false, merges = false, workers = 1 },
  test: (node: FaultyNode) => Generator<any, void, any>
) =>
  virtual(name, () =>
    Effect.gen(function*() {
      const model = yield* Layer.build(
        ModelProofs.layer({ capacity: workers + 1, ...merges && { mergeTime: Duration.seconds(1) } })
      )
      const node = new FaultyNode(Context.get(model, ProofSystem), yield* Effect.scope)
      node.workers = workers
      // Otherwise the ledger ends at block 8, so that no later block can help the node out. L1 goes on.
      const { halted } = yield* ModelLedger
      const haltAfter = (seconds, isHalted) => Effect.delay(Ref.set(halted, isHalted), Duration.seconds(seconds))
      const trickle = Effect.forever(Effect.andThen(haltAfter(12, false), haltAfter(6, true)))
      yield* Effect.forkScoped(Effect.andThen(haltAfter(50, true), grows ? trickle : Effect.void))
      yield* Effect.forkScoped(Effect.forever(Effect.delay((yield* ModelChain).mine, "1 minute")))
      const planning = { ...yield* PlannerOptions, blocksPerUpdate: merges ? 4 : 0 }
      yield* Effect.provideService(Effect.ensuring(Effect.gen(() => test(node)), node.stop), PlannerOptions, planning)
    }).pipe(Effect.provide(portsWithoutTables)) as Effect.Effect<void, unknown, Scope.Scope>)
