/**
 * Scenarios about jobs: a node goes on with those that it needs, and ends all others at once (OC-4, ND-4).
 */
import { Context, Effect, Ref } from "effect"
import { BlockNumber } from "../../../../src/domain/Amount.ts"
import { BlockRef } from "../../../../src/domain/Block.ts"
import { BlockHash, HexBytes, toHex32 } from "../../../../src/domain/Hash.ts"
import { AncestryProof, Proof } from "../../../../src/domain/Proof.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { ProofSystem } from "../../../../src/proofs/ProofSystem.ts"
import { type JobId, JobSpec } from "../../../../src/prover/jobs/Jobs.ts"
import { blockJob, blockJobId, mergeJob } from "../../../../src/prover/jobs/ProofJobs.ts"
import { ProverPool } from "../../../../src/prover/roles/pool/ProverPool.ts"
import { makeWitnessReader } from "../../../../src/prover/witnesses/WitnessReader.ts"
import { simulatedAccount } from "../../../../src/laboratory/Simulation.ts"
import { planOf } from "./Observe.ts"
import { foreignProof, joinAs } from "./Peer.ts"
import { type Scenario, type Stage, wait } from "./Stage.ts"
import { slowDown } from "./StallScenarios.ts"

const systemOf = ({ node }: Stage): ProofSystem["Service"] => Context.get(node.operator.ports, ProofSystem)

/** The jobs that run or wait. */
const openJobs = ({ node }: Stage): Effect.Effect<ReadonlyArray<JobId>> => {
  const open = node.operator.jobs.list({ states: ["ready", "running"], most: 100 })
  return Effect.map(open, (all) => all.map(({ id }) => id))
}

/** @param jobs the kind and the last block of each open job */
const worksOn = (stage: Stage, seconds: number, jobs: string): Effect.Effect<void> => {
  const found = Effect.map(openJobs(stage), (ids) => ids.map((id) => id.split(":", 2).join(" ")).sort().join())
  return stage.within(seconds, `its jobs are "${jobs}"`, Effect.map(found, (each) => each === jobs))
}

const isOpen = (stage: Stage, id: JobId) => Effect.map(openJobs(stage), (ids) => ids.includes(id))

const ownJob = Effect.fnUntraced(function*(stage: Stage, block: number) {
  const { account, alarms, ports } = stage.node.operator
  const witness = Effect.flatMap(makeWitnessReader, (read) => read(BlockNumber.make(block)))
  const services = Context.add(ports, Alarms, alarms)
  return yield* blockJob(systemOf(stage), yield* Effect.provideContext(witness, services), account)
})

/** A job that no host takes, so that it stays until it is cancelled. */
const waiting = (job: JobSpec, id: JobId = job.id): JobSpec => {
  return new JobSpec({ ...job, id, requires: { ...job.requires, memory: 10 ** 9 } })
}

/** The planner fails during a long proof. The next one adopts the proof, though another block comes first. */
const plannerCrash: Scenario = Effect.fnUntraced(function*(stage) {
  const { node } = stage
  yield* stage.makeBlocks(3)
  yield* slowDown(stage, 100)
  yield* node.operator.jobs.submit([yield* ownJob(stage, 2)])
  yield* node.start
  const proves = (blocks: string) => {
    return Effect.map(planOf(stage), ({ running }) => running.map(({ to }) => to).join() === blocks)
  }
  yield* stage.within(10, "it adopts the proof of block 2", proves("2"))
  stage.allow("RoleFailing")
  yield* node.operator.crash("tree-planner")
  yield* wait(15)
  yield* stage.during(30, "it goes on with that proof", proves("2"))
  yield* stage.within(120, "it proves block 1 next", proves("1"))
  stage.same("the proofs that it has begun", node.records.proofsBegun.map(({ block }) => block), [2, 1])
  stage.same("the interrupted proofs", yield* Ref.get(node.operator.prover.interrupted), [])
})

/** An earlier process has left jobs that are of no use. */
const leftOverJobs: Scenario = Effect.fnUntraced(function*(stage) {
  const { node } = stage
  const { account, jobs } = node.operator
  yield* node.start
  yield* stage.makeBlocks(2)
  yield* stage.settles(2)
  yield* node.stop
  yield* stage.makeBlocks(1)
  const system = systemOf(stage)
  const job = yield* ownJob(stage, 3)
  const ofBlock = (number: number, prover = account) => {
    const block = new BlockRef({ number: BlockNumber.make(number), hash: BlockHash.make(toHex32(7n)) })
    return waiting(job, blockJobId(block, prover, system.id))
  }
  const parts = [yield* foreignProof(stage, 1), yield* foreignProof(stage, 2)] as const
  const useless = {
    "of a replaced block": ofBlock(3),
    "of another prover": ofBlock(9, simulatedAccount(1)),
    "with other keys": new JobSpec({ ...ofBlock(8), requires: { ...job.requires, proofSystem: "another" } }),
    "that merges settled blocks": waiting(yield* mergeJob(system, parts, [], account))
  }
  const ofTurn = ofBlock(1)
  const ofFuture = ofBlock(7)
  yield* jobs.submit([...Object.values(useless), ofTurn, ofFuture])
  stage.allow("JobsStuck")
  yield* node.start
  yield* wait(10)
  for (const [what, { id }] of Object.entries(useless)) stage.same(`a job ${what}`, yield* isOpen(stage, id), false)
  yield* stage.during(40, "a redundancy turn may still need a settled block", isOpen(stage, ofTurn.id))
  yield* wait(30)
  stage.same("a job of a settled block", yield* isOpen(stage, ofTurn.id), false)
  stage.same("a job of a block that the ledger has not given", yield* isOpen(stage, ofFuture.id), true)
})

/** A peer sends what the node works on: a block's proof, and then a merge. */
const overtakenWork: Scenario = Effect.fnUntraced(function*(stage) {
  const { node } = stage
  const peer = yield* joinAs("peer")
  yield* slowDown(stage, 200)
  yield* node.start
  yield* stage.makeBlocks(2)
  yield* worksOn(stage, 5, "block 1")
  const first = yield* foreignProof(stage, 1)
  const second = yield* foreignProof(stage, 2)
  const merged = yield* systemOf(stage).merge(first, second, simulatedAccount(1), () => Effect.void)
  yield* peer.send(first)
  yield* worksOn(stage, 2, "block 2")
  yield* peer.send(second)
  yield* worksOn(stage, 2, "merge 2")
  yield* peer.send(merged)
  yield* worksOn(stage, 2, "")
  yield* wait(10)
  stage.same("the interrupted proofs", yield* Ref.get(node.operator.prover.interrupted), [1, 2])
})

/** A caller asks the pool for wrong things, and for the same twice. */
const wrongRequests: Scenario = Effect.fnUntraced(function*(stage) {
  const { jobs, store } = stage.node.operator
  yield* stage.makeBlocks(4)
  yield* stage.node.start
  yield* wait(180)
  const pool = stage.role(ProverPool)
  const [first, ...others] = yield* Effect.forEach([1, 2, 3, 4] as const, (block) => foreignProof(stage, block))
  const bytes = HexBytes.make(toHex32(1n))
  const { hash } = yield* stage.header(1)
  const ancestry = new AncestryProof({ system: first.system, end: hash, via: [], checkpointBlock: hash, bytes })
  const forged = new Proof({ statement: first.statement, system: first.system, bytes })
  const requests: Readonly<Record<string, Effect.Effect<unknown, { readonly message: string }>>> = {
    "its statement$": pool.proveForL1({ proof: forged }),
    "its chain$": pool.proveForL1({ proof: first, ancestry }),
    "does not start": pool.merge({ parts: [first, others[1]!] })
  }
  for (const [words, request] of Object.entries(requests)) {
    const answer = yield* Effect.match(request, { onFailure: ({ message }) => message, onSuccess: () => "a proof" })
    stage.says("the answer", answer, new RegExp(words))
  }

  const count = Effect.map(jobs.list({ states: ["done"], most: 100 }), ({ length }) => length)
  const before = yield* count
  const { id } = yield* pool.merge({ parts: [first, ...others] })
  stage.same("the jobs that add three blocks to a proof", (yield* count) - before, 1)
  const stored = yield* store.proofsBeyond(BlockNumber.make(0))
  stage.same("the stored merge", stored.some((proof) => proof.id === id), true)
})

export const provingScenarios = { plannerCrash, leftOverJobs, overtakenWork, wrongRequests }
