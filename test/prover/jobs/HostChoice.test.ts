import { describe, expect, it } from "vitest"
import { chooseJobs, freeWorkers, mustChoose } from "../../../src/prover/jobs/HostChoice.ts"
import { classOf, JobTimer } from "../../../src/prover/jobs/JobTimes.ts"
import { can, spec } from "./conformance.ts"

const block = classOf({ ...spec("any"), kind: "block" })
const host = (session, seconds, more = {}) => ({
  session,
  draining: false,
  running: [],
  can: { ...can, slots: 1, times: seconds === undefined ? {} : { [block]: 1_000 * seconds } },
  ...more
})
const rig = host("rig", 16)
const farm = host("farm", 128)
const cpu = host("cpu", 8_000)
const newcomer = host("new", undefined)

const ready = (id, more = {}) => ({ ...spec(id), kind: "block", holder: undefined, age: 0, troubles: 0, ...more })
const heldBy = ({ session }, seconds, more = {}) =>
  ready(`held by ${session}`, { holder: session, age: 1_000 * seconds, ...more })

const chosen = (me, others, jobs, idleFor = 0) =>
  chooseJobs({ can: me.can, free: 8, idleFor }, others, jobs).map(({ id }) => id)

describe("ND-4: a slow host", () => {
  it("leaves as many jobs to a faster one as that has free workers", () => {
    expect(chosen(farm, [rig], [ready("1"), ready("2")])).toEqual(["2"])
    expect(chosen(farm, [rig], [heldBy(rig, 1), ready("2")])).toEqual(["2"])
  })

  it("leaves what an update waits for, for as long as it would need for that kind of job", () => {
    const forL1 = ready("for L1", { kind: "submission", priority: 2, age: 200_000 })
    const timed = { ...rig, can: { ...rig.can, times: { ...rig.can.times, [classOf(forL1)]: 600_000 } } }
    expect(chosen(farm, [timed], [heldBy(rig, 1), forL1])).toEqual([])
  })

  it.each([
    ["stops", [{ ...rig, draining: true }], {}],
    ["cannot do it", [{ ...rig, can: { ...rig.can, sizes: ["small"] } }], { size: "big" }],
    ["has failed twice", [rig], { troubles: 2 }],
    ["has let it wait for too long", [rig], { age: 8_000_000 }],
    ["is gone", [], {}]
  ])("takes a job if the faster host %s", (_, others, more) => {
    expect(chosen(cpu, others, [ready("1", more)])).toEqual(["1"])
  })
})

describe("ND-4: a fast host", () => {
  it("takes a slow host's job over once no other job comes, unless it is nearly done", () => {
    expect(chosen(rig, [farm], [heldBy(farm, 10)])).toEqual([])
    expect(chosen(rig, [farm], [heldBy(farm, 10)], 4_000)).toEqual(["held by farm"])
    expect(chosen(rig, [farm], [heldBy(farm, 100)], 4_000)).toEqual([])
  })

  it("takes over before newer jobs from a host that would hold up the chain for long", () => {
    expect(chosen(rig, [cpu], [heldBy(cpu, 161), ready("2")])).toEqual(["held by cpu", "2"])
    expect(chosen(rig, [newcomer], [heldBy(newcomer, 161), ready("2")])).toEqual(["held by new", "2"])
  })

  it("takes no block from a newcomer because its own only job, an ancestry, was quick", () => {
    const quick = { can: { ...newcomer.can, times: { [classOf({ ...spec("any"), kind: "ancestry" })]: 1_000 } } }
    expect(chosen(quick, [newcomer], [heldBy(newcomer, 70)])).toEqual([])
  })

  it("takes over a kind of job that it has never done", () => {
    const merge = { kind: "merge", priority: 1 }
    expect(chosen(rig, [cpu], [heldBy(cpu, 1, merge)])).toEqual(["held by cpu"])
    expect([100, 161].map((age) => chosen(rig, [newcomer], [heldBy(newcomer, age, merge)]).length)).toEqual([0, 1])
  })

  it("keeps its slot for the final proof free of other jobs", () => {
    const can = { ...rig.can, slots: 2, forUpdates: 1 }
    const me = { can, free: freeWorkers(can, [spec("running")]), idleFor: 60_000 }
    expect(chooseJobs(me, [farm], [ready("for L1", { kind: "submission" }), heldBy(farm, 1), ready("3")]))
      .toMatchObject([{ id: "for L1" }])
  })

  it("gives an unknown host twice its own time", () => {
    expect(chosen(rig, [newcomer], [heldBy(newcomer, 30)], 60_000)).toEqual([])
    expect(chosen(rig, [newcomer], [heldBy(newcomer, 35)], 60_000)).toEqual(["held by new"])
  })

  it("leaves an equal its hard block, and a slow host the job that has failed elsewhere", () => {
    const equal = host("equal", 20)
    expect(chosen(rig, [equal], [heldBy(equal, 3_600)], 60_000)).toEqual([])
    expect(chosen(rig, [cpu], [heldBy(cpu, 60, { troubles: 2 })], 60_000)).toEqual([])
  })
})

it("ND-4: equal hosts do not look at each other's jobs", () => {
  expect(mustChoose(rig.can, [host("equal", 30), newcomer])).toBe(false)
  expect([farm, { ...newcomer, running: [{}] }].map((other) => mustChoose(rig.can, [other]))).toEqual([true, true])
})

describe("ND-4: a host's times", () => {
  it("outlast a hard block, and end when the host keeps failing", () => {
    const timer = new JobTimer()
    for (const time of [16_000, 700_000, 17_000]) timer.done(block, time)
    timer.failed()
    expect(timer.times).toEqual({ [block]: 17_000 })
    timer.failed()
    expect(timer.times).toEqual({})
  })

  it("are guessed from a job that was taken away late, and never from one that was cancelled early", () => {
    const timer = new JobTimer()
    timer.stopped(block, 1_000, [rig.can])
    expect(timer.times).toEqual({})
    timer.stopped(block, 40_000, [rig.can])
    expect(timer.times).toEqual({ [block]: 80_000 })
    timer.done(block, 16_000)
    expect(timer.times).toEqual({ [block]: 16_000 })
  })
})
