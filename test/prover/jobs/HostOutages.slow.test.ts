/**
 * Real workers and job tables on several hosts, of which some cannot get what their jobs need. The proofs are the
 * model's.
 */
import { describe, expect } from "@effect/vitest"
import { Context, Effect, Layer, Stream } from "effect"
import { Workers } from "../../../bench/cluster/Workers.ts"
import { LedgerSource, LedgerUnavailable } from "../../../src/chains/ledger/LedgerSource.ts"
import { modelBlockProof } from "../../../src/laboratory/ModelProofs.ts"
import { WriteFailed } from "../../../src/platform/files/HashedFile.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { ProofSystem, ProvingFailed } from "../../../src/proofs/ProofSystem.ts"
import { witnessFile, WitnessFiles } from "../../../src/proofs/WitnessFile.ts"
import { workingHosts } from "../../../src/prover/jobs/HostChoice.ts"
import { Jobs, LeaseTerms } from "../../../src/prover/jobs/Jobs.ts"
import { blockJob, submissionJob } from "../../../src/prover/jobs/ProofJobs.ts"
import { ProvingHost } from "../../../src/prover/jobs/ProvingWorker.ts"
import { provingWorker } from "../../../src/prover/node/ProverNode.ts"
import { despiteOutages } from "../../../src/prover/witnesses/LedgerFiles.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { account, firstRollup, headerOf, modelPorts, refOf } from "../roles/model.ts"

const terms = { heartbeat: 10_000, expiry: 60_000, isShared: true }

const test = (name, body) =>
  virtual(
    name,
    () =>
      Effect.scoped(Effect.gen(body)).pipe(
        Effect.provide(modelPorts),
        Effect.provideService(LeaseTerms, { sqlite: terms })
      )
  )

const outages = {
  "the ledger": { code: "LedgerUnavailable", error: new LedgerUnavailable({ number: 1, reason: "silence" }) },
  "its disk": { code: "DiskUnusable", error: new WriteFailed({ path: "data", reason: "it is full" }) },
  "the proving service": {
    code: "ProofServiceFailing",
    error: new ProvingFailed({ subject: "it", reason: "silence", retry: true, byService: true })
  }
}

/** A host with one worker, and a slot for the final proof. Each proof takes a minute. */
const startHost = Effect.fnUntraced(function*(name, lacks?) {
  const model = yield* ProofSystem
  const alarms = Context.get(yield* Layer.build(Layer.fresh(Alarms.layer)), Alarms)
  const workers = new Workers(1)
  const codes = Effect.map(Stream.runHead(alarms.changes), ({ value }) => value.map(({ cause }) => cause._tag))
  const host = { lacks, download: 0, files: 0, proven: [], workers, codes, fails: () => false }
  const needing = (...dependencies) =>
    Effect.suspend(() => dependencies.includes(host.lacks) ? outages[host.lacks].error : Effect.void)
  const keepFile = Effect.acquireRelease(Effect.sync(() => host.files++), () => Effect.sync(() => host.files--))
  const fetch = () =>
    needing("the ledger", "its disk").pipe(
      despiteOutages("file"),
      Effect.andThen(keepFile),
      Effect.andThen(Effect.sleep(host.download))
    )
  const proveBlock = Effect.fnUntraced(function*({ header }) {
    yield* Effect.andThen(witnessFile({ header, file: {} }), needing("the proving service"))
    if (host.fails(header.number)) return yield* Effect.delay(host.failure, "5 seconds")
    yield* Effect.sleep("1 minute")
    host.proven.push(header.number)
    return proofOf(header.number)
  }, Effect.scoped)
  const proveForL1 = (...inputs) => Effect.delay(model.proveForL1(...inputs), "1 minute")
  yield* provingWorker().start.pipe(
    Effect.provideService(
      ProofSystem,
      workers.around({ ...model, capacity: 2, updateWork: true, proveBlock, proveForL1 })
    ),
    Effect.provideService(WitnessFiles, fetch),
    Effect.provideService(Alarms, alarms),
    Effect.provideService(ProvingHost, { name, sizes: ["small", "big"], cores: 2, memory: 4_096 })
  )
  return host
})

const proofOf = (number) => modelBlockProof(refOf(number - 1), headerOf(firstRollup, number), account)

const submit = Effect.fnUntraced(function*(...numbers) {
  const system = yield* ProofSystem
  const ledger = yield* LedgerSource
  const specs = yield* Effect.forEach(
    numbers,
    (number) => Effect.flatMap(ledger.witness(number), (witness) => blockJob(system, witness, account))
  )
  yield* (yield* Jobs).submit(specs)
  return specs.map(({ id }) => id)
})

const view = Effect.map(Jobs.use(({ changes }) => Stream.runHead(changes)), ({ value }) => value)
const attemptsAt = (id) =>
  Effect.map(
    Jobs.use((jobs) => jobs.get(id)),
    ({ value }) => value.attempts.map(({ host, outcome }) => `${host} ${outcome}`)
  )

for (const [dependency, { code }] of Object.entries(outages)) {
  describe(`ND-4: without ${dependency}`, () => {
    test("one host leaves its jobs to the other, keeps its alarm, and comes back by itself", function*() {
      yield* pass(60)
      const faulty = yield* startHost("a", dependency)
      yield* submit(1)
      yield* pass(15)
      const sound = yield* startHost("b")
      yield* pass(15)
      yield* submit(2, 3)
      yield* pass(200)
      expect([sound.proven.toSorted(), yield* faulty.codes]).toEqual([[1, 2, 3], [code]])
      expect(workingHosts((yield* view).hosts).map(({ name }) => name)).toEqual(["b"])
      faulty.lacks = undefined
      yield* pass(240)
      yield* submit(4, 5)
      yield* pass(61)
      expect([faulty.proven.length, sound.proven.length, faulty.files, yield* faulty.codes]).toEqual([1, 4, 0, []])
    })

    test("an outage of all hosts quarantines nothing, and the first that is back proves", function*() {
      const hosts = [yield* startHost("a", dependency), yield* startHost("b", dependency)]
      yield* pass(60)
      const [job] = yield* submit(1)
      yield* pass(1_800)
      expect((yield* view).counts.quarantined).toBe(0)
      // A job must go back to the queue to ask a service again.
      if (dependency !== "the proving service") expect(yield* attemptsAt(job)).toEqual(["a returned", "b running"])
      hosts[0].lacks = undefined
      yield* pass(300)
      expect(hosts[0].proven).toEqual([1])
    })
  })
}

test("ND-4: a job waits for its host's disk if the only other prover is broken", function*() {
  const hosts = [yield* startHost("a", "its disk"), yield* startHost("b")]
  Object.assign(hosts[1], {
    fails: () => true,
    failure: new ProvingFailed({ subject: "it", reason: "it crashed", retry: true })
  })
  yield* pass(60)
  const [job] = yield* submit(1)
  yield* pass(900)
  expect(yield* attemptsAt(job)).toEqual(["a returned", "b failed", "b failed", "a running"])
  expect((yield* view).hosts[0].can.isStuck).toBe(true)
})

test("ND-4: no host stands aside because the service refuses one block", function*() {
  const hosts = [yield* startHost("a"), yield* startHost("b")]
  for (const host of hosts)
    Object.assign(host, { fails: (block) => block === 1, failure: outages["the proving service"].error })
  yield* pass(60)
  yield* submit(1)
  yield* pass(180)
  expect((yield* view).hosts.map(({ can }) => can.lacks)).toEqual([undefined, undefined])
})

test("ND-4: the wait for an outage makes no host seem slow", function*() {
  const host = yield* startHost("a", "its disk")
  yield* pass(60)
  const [job] = yield* submit(1)
  yield* pass(900)
  host.lacks = undefined
  yield* pass(120)
  const [{ endedAt, startedAt }] = (yield* (yield* Jobs).get(job)).value.attempts
  expect([endedAt - startedAt, ...Object.values((yield* view).hosts[0].can.times)]).toEqual([60_000, 60_000])
})

test("ND-4: a slow download keeps its job, and a cancelled job deletes its file", function*() {
  const hosts = [yield* startHost("a"), yield* startHost("b")]
  hosts[0].download = 600_000
  yield* pass(60)
  const [job] = yield* submit(1)
  yield* pass(500)
  expect([yield* attemptsAt(job), hosts[0].files]).toEqual([["a running"], 1])
  yield* (yield* Jobs).cancel([job], "a peer has proven it")
  yield* pass(1)
  expect(hosts[0].files).toBe(0)
})

test("ND-4: no block and no final proof waits on a busy host while an equal one is free", function*() {
  const hosts = yield* Effect.forEach(["a", "b", "c"], (name) => startHost(name))
  const queues = () => hosts.map(({ workers: { forL1, proving } }) => [proving.length, forL1.length])
  yield* pass(60)
  yield* submit(1, 2, 3, 4)
  for (const number of [1, 2, 3]) {
    yield* (yield* Jobs).submit([
      yield* submissionJob(yield* ProofSystem, { submitter: account, proof: proofOf(number), ancestry: undefined })
    ])
  }
  yield* pass(1)
  expect(queues()).toEqual([[1, 1], [1, 1], [1, 1]])
  yield* pass(120)
  expect(hosts.flatMap(({ proven }) => proven).toSorted()).toEqual([1, 2, 3, 4])
})
