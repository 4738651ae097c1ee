/** Real workers and jobs with faults that hit only some of the work. The proofs are the model's. */
import { describe, expect } from "@effect/vitest"
import { Context, Effect, Layer, Logger, Scope, Exit, Stream } from "effect"
import { LedgerSource } from "../../../src/chains/ledger/LedgerSource.ts"
import { modelBlockProof } from "../../../src/laboratory/ModelProofs.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { ProofSystem, ProvingFailed } from "../../../src/proofs/ProofSystem.ts"
import { Jobs, LeaseTerms } from "../../../src/prover/jobs/Jobs.ts"
import { blockJob, mergeJob } from "../../../src/prover/jobs/ProofJobs.ts"
import { ProvingHost } from "../../../src/prover/jobs/ProvingWorker.ts"
import { provingWorker } from "../../../src/prover/node/ProverNode.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { account, firstRollup, headerOf, modelPorts, refOf } from "../roles/model.ts"

const terms = { heartbeat: 5_000, expiry: 30_000, isShared: true }

const test = (name, body) =>
  virtual(
    name,
    () =>
      Effect.scoped(Effect.gen(body)).pipe(
        Effect.provide(modelPorts),
        Effect.provideService(LeaseTerms, { sqlite: terms })
      )
  )

/**
 * A host with four workers. It fails after 20 seconds at the work that `fails` chooses: a block's number, or "merge".
 */
const startHost = Effect.fnUntraced(function*(name, fails = (_work) => false, byService = false) {
  const model = yield* ProofSystem
  const scope = yield* Scope.fork(yield* Effect.scope)
  const alarms = Context.get(yield* Layer.build(Layer.fresh(Alarms.layer)), Alarms)
  const restarts = []
  const log = []
  const failure = Effect.delay(
    new ProvingFailed({ subject: "it", reason: "no luck", retry: true, byService }),
    "20 seconds"
  )
  const system = {
    ...model,
    capacity: 4,
    proveBlock: (witness, ...rest) => fails(witness.header.number) ? failure : model.proveBlock(witness, ...rest),
    merge: (...inputs) => fails("merge") ? failure : model.merge(...inputs),
    restart: (part) => Effect.sync(() => restarts.push(part))
  }
  yield* provingWorker().start.pipe(
    Effect.provideService(ProofSystem, system),
    Effect.provideService(Alarms, alarms),
    Effect.provideService(ProvingHost, { name, sizes: ["small", "big"], cores: 2, memory: 4_096 }),
    Effect.provideService(Logger.CurrentLoggers, new Set([Logger.make(({ message }) => log.push(String(message)))])),
    Scope.provide(scope)
  )
  const messages = Effect.map(Stream.runHead(alarms.changes), ({ value }) => value.map(({ message }) => message).join())
  return { alarms: messages, log, restarts, stop: Scope.close(scope, Exit.void) }
})

const submit = (spec) => Effect.as(Jobs.use((jobs) => jobs.submit([spec])), spec.id)

/** Submits a block every 15 seconds. Returns the first job. */
const grow = Effect.fnUntraced(function*(first, last) {
  const ids = []
  for (let number = first; number <= last; number++) {
    yield* pass(10)
    ids.push(yield* submit(yield* blockJob(yield* ProofSystem, yield* (yield* LedgerSource).witness(number), account)))
    yield* pass(5)
  }
  return ids[0]
})

const submitMerge = Effect.gen(function*() {
  const parts = [1, 2].map((number) => modelBlockProof(refOf(number - 1), headerOf(firstRollup, number), account))
  return yield* submit(yield* mergeJob(yield* ProofSystem, parts, [], account))
})

const jobOf = (id) => Effect.map(Jobs.use((jobs) => jobs.get(id)), ({ value }) => value)
const quarantined = Effect.map(
  Jobs.use((jobs) => jobs.list({ states: ["quarantined"], most: 99 })),
  (all) => all.map(({ id }) => id)
)

describe("OC-8: a service", () => {
  test("that cannot prove one block has it named, and then quarantined", function*() {
    const host = yield* startHost("a", (work) => work === 1, true)
    const job = yield* grow(1, 7)
    expect(yield* host.alarms).toBe("the node cannot buy the proof of block 1: no luck")
    yield* pass(120)
    expect([yield* quarantined, host.restarts]).toEqual([[job], []])
  })

  test("has its alarm expire once peers have proven what it refused", function*() {
    const host = yield* startHost("a", () => true, true)
    const job = yield* Effect.tap(grow(1, 1), pass(90))
    expect(yield* host.alarms).toMatch(/cannot buy/)
    yield* Effect.andThen((yield* Jobs).cancel([job], "a peer has proven it"), pass("11 minutes"))
    expect(yield* host.alarms).toBe("")
  })

  test("that is down twice has nothing quarantined, and `retry` ends the back-off", function*() {
    let works = (work) => work === 1
    const host = yield* startHost("a", (work) => !works(work), true)
    yield* grow(1, 4)
    works = (work) => work === 2
    yield* pass(400)
    expect([yield* quarantined, yield* host.alarms]).toEqual([[], "the node cannot buy proofs: no luck"])
    works = () => true
    for (const seconds of [20, 5]) yield* Effect.andThen((yield* Jobs).endPauses, pass(seconds))
    expect(yield* host.alarms).toBe("")
  })
})

describe("ND-4: a host", () => {
  test("that fails only at merges raises its alarm, and restarts its prover", function*() {
    let isBroken = true
    const host = yield* startHost("a", (work) => isBroken && work === "merge")
    const job = yield* submitMerge
    yield* grow(1, 10)
    expect(yield* host.alarms).toMatch(/failed to prove \d times in a row/)
    isBroken = false
    yield* Effect.andThen((yield* Jobs).retryOnce(job), pass(30))
    expect([host.restarts, yield* host.alarms]).toEqual([["prover", "verifier"], ""])
    expect(host.log.filter((line) => /the prover of \S+ starts again/.test(line))).toHaveLength(1)
  })

  for (const byService of [false, true]) {
    test(`leaves a job to another host after two failures, ${byService ? "of its service" : "of its own"}`, function*() {
      yield* startHost("broken", () => true, byService)
      const job = yield* grow(1, 1)
      const sound = yield* (yield* Jobs).host({
        name: "sound",
        can: (yield* Stream.runHead((yield* Jobs).changes)).value.hosts[0].can
      })
      yield* pass(120)
      expect(yield* sound.take(1)).toMatchObject([{ job, attempt: 3 }])
    })
  }

  test("whose name another has taken says so, and resumes when that one leaves", function*() {
    const first = yield* startHost("a")
    const second = yield* startHost("a")
    yield* grow(1, 1)
    expect([yield* first.alarms, yield* second.alarms]).toEqual([expect.stringContaining("`--name`"), ""])
    yield* second.stop
    expect([(yield* jobOf(yield* grow(2, 2))).state, yield* first.alarms]).toEqual(["done", ""])
  })
})
