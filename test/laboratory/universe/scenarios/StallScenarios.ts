/**
 * Scenarios in which settling stands still. One alarm says why, at the right time, and ends with its cause (ND-5).
 */
import { Duration, Effect, Ref, Stream } from "effect"
import { CallRefused, SignatureMissing } from "../../../../src/chains/l1/L1.ts"
import { ProvingFailed } from "../../../../src/proofs/ProofSystem.ts"
import { JobId } from "../../../../src/prover/jobs/Jobs.ts"
import { Settler } from "../../../../src/prover/roles/settler/Settler.ts"
import { record, steps } from "./Observe.ts"
import { type Scenario, type Stage, wait } from "./Stage.ts"

/** Lets all block proofs that begin from now on take so long. */
export const slowDown = ({ node }: Stage, seconds: number): Effect.Effect<void> =>
  Ref.update(node.operator.prover.blockTime, (usual) => (witness) => {
    usual(witness)
    return Duration.seconds(seconds)
  })

/** Proofs have taken seconds, and now they hang. */
const hangingProof: Scenario = Effect.fnUntraced(function*(stage) {
  yield* stage.node.start
  yield* stage.makeBlocks(2)
  yield* stage.settles(2)
  stage.allow("ProverFailing", "JobQuarantined")
  yield* slowDown(stage, 86_400)
  yield* stage.makeBlocks(2)
  yield* stage.raises("SettlingStalled", 9 * 60, 14 * 60)
  stage.says("the alarm", stage.alarm("SettlingStalled")?.reason, /block job for block 3 makes no progress/)
})

/** L1 refuses updates for an unknown reason, and later the signer is silent, which has an alarm of its own. */
const lastingRefusal: Scenario = Effect.fnUntraced(function*(stage) {
  const { node } = stage
  const refusal = () => ({ dryRun: () => Effect.fail(new CallRefused({ error: "Unknown()" })) })
  const isStalled = () => stage.alarm("SettlingStalled") !== undefined
  stage.quirks = refusal
  yield* node.start
  yield* stage.makeBlocks(2)
  yield* stage.raises("SettlingStalled", 290, 900)
  stage.says("the alarm", stage.alarm("SettlingStalled")?.reason, /Unknown\(\)/)
  yield* stage.during(30, "it has this alarm and no other", () => isStalled() && node.alarms.length === 1)
  stage.allow("RoleFailing")
  yield* node.operator.crash("settler")
  yield* wait(10)
  yield* stage.during(30, "the alarm outlives the settler", isStalled)

  stage.quirks = () => ({ sign: () => Effect.fail(new SignatureMissing({ reason: "it is silent", answered: false })) })
  yield* stage.raises("SignatureMissing", 55, 90)
  yield* stage.ends("SettlingStalled", 30)
  yield* stage.during(16 * 60, "one cause has one alarm", () => !isStalled())
  stage.quirks = () => ({})
  yield* stage.settles(2)
  yield* stage.ends("SignatureMissing", 150)

  // The time starts again at a new tip.
  stage.quirks = refusal
  yield* stage.makeBlocks(2)
  yield* stage.during(280, "it has no alarm yet", () => !isStalled())
})

/** A block's proof fails until it is quarantined, and then the final proofs are cancelled. */
const failingJobs: Scenario = Effect.fnUntraced(function*(stage) {
  const { jobs, prover } = stage.node.operator
  const usual = yield* Ref.get(prover.failure)
  let failures = 0
  yield* Ref.set(prover.failure, (number) => {
    if (number !== 1) return usual(number)
    return new ProvingFailed({ subject: "block 1", reason: `crash ${++failures}`, retry: failures < 2 })
  })
  stage.allow("ProverFailing")
  yield* stage.node.start
  yield* stage.makeBlocks(2)
  yield* stage.raises("JobQuarantined", 0, 240)
  const { failure, job } = stage.alarm("JobQuarantined")!
  stage.says("the alarm", failure, new RegExp(`crash ${failures}`))
  yield* stage.logs(/Error: the job is quarantined.*jobs show block:1:/)

  let cancelled = 0
  yield* Effect.forkScoped(Stream.runForEach(jobs.changes, ({ hosts }) => {
    const ids = hosts.flatMap(({ running }) => running.map(({ job }) => job))
      .filter((id) => id.startsWith("submission"))
    return ids.length > 0 && cancelled++ < 8 ? Effect.delay(jobs.cancel(ids, "by hand"), "1 second") : Effect.void
  }))
  yield* Ref.set(prover.failure, usual)
  yield* jobs.retry(JobId.make(job))
  yield* stage.ends("JobQuarantined", 30)
  yield* stage.settles(2, 240)
  yield* stage.logs(/Warn: .*it was cancelled: by hand/)
})

/** No node can prove the first block. The node announces the revert, and then carries it out (CP-4). */
const revertedBlock: Scenario = Effect.fnUntraced(function*(stage) {
  stage.allow("JobQuarantined", "ProverFailing")
  yield* stage.node.start
  const statuses = yield* record(stage.role(Settler).changes())
  yield* stage.makeBlocks(2)
  yield* stage.within(600, "it announces the revert", () => stage.signed("announce").length > 0)
  yield* stage.logs(/Warn: .*announcing the revert/)
  yield* stage.within(600, "it reverts", () => stage.signed("revert").length > 0)
  yield* wait(60)
  const subjects = steps(statuses.flatMap(({ inFlight }) => inFlight?.subject.split(" of ")[0] ?? []))
  stage.same("its transactions", subjects, ["the announcement", "the revert"])
  yield* stage.makeBlocks(2)
  yield* stage.settles(2, 240)
  yield* stage.ends("JobQuarantined", 30)
})

export const stallScenarios = { hangingProof, lastingRefusal, failingJobs, revertedBlock }
