/** A cluster meets the outage of each dependency, and a few seeds. Each run checks all invariants. */
import { afterAll, assert, test } from "@effect/vitest"
import { Schema } from "effect"
import { Runner } from "../Runner.ts"
import { ClusterPlan, clusterPlanOf } from "./Plan.ts"

const runner = new Runner()
afterAll(() => runner.stop())

/** With this seed, host 0 gets the settler, and host 1 the other roles and the first jobs. */
const usual = { side: "cluster", seed: "1", hosts: ["both", "both"], workers: 2, merges: false, buys: false }

const play = async (plan) => {
  const { log, violation } = await runner.run(Schema.decodeSync(ClusterPlan)({ ...usual, ...plan }))
  assert.isUndefined(violation, violation?.detail)
  return log
}

const outage = (dependency, hosts, how = "cut", lasts = 700) => ({ at: 60, lasts, dependency, hosts, how })
const secondsOf = (log, pattern) => log.filter((line) => pattern.test(line)).map((line) => Number.parseFloat(line))

test.each([
  ["L1", 0, "L1Unavailable", /host-1 .*taking the settler over/],
  ["the ledger", 1, "LedgerUnavailable", /host-0 .*taking the tree-planner over/],
  ["the signer", 0, "SignatureMissing", /host-1 .*taking the settler over/],
  ["its peers", 1, "PeersUnreachable", /host-0 .*taking the proof-exchange over/],
  ["its disk", 1, "DiskUnusable", /host-1 .*leaving the proof of block \d+ to another host/],
  ["the proving service", 1, "ProofServiceFailing", /ALARMS +warning ProofServiceFailing of host-1/]
])(
  "ND-4, ND-5: one host loses %s, its work moves, and its alarm is a warning",
  async (dependency, host, code, move) => {
    const log = await play({ buys: dependency === "the proving service", faults: [outage(dependency, [host])] })
    const [alarmed] = secondsOf(log, new RegExp(`ALARMS.*${code} of host-${host}`))
    assert.isAtMost(secondsOf(log, move)[0], alarmed + 60)
    assert.match(
      log.findLast((line) => line.includes("ALARMS") && Number.parseFloat(line) < 760),
      new RegExp(`ALARMS +warning ${code} of host-${host}$`)
    )
    assert.isNotEmpty(secondsOf(log, /BlocksSettled/).filter((second) => second > alarmed && second < 780))
  }
)

test.each(["L1", "the ledger", "the signer"])(
  "ND-4: all hosts lose %s, no role moves meanwhile, and the alarm is blocking",
  async (dependency) => {
    const log = await play({ faults: [outage(dependency, [0, 1])] })
    assert.isEmpty(secondsOf(log, /taking the .* over/).filter((second) => second < 760))
    assert.match(log.findLast((line) => line.includes("ALARMS") && Number.parseFloat(line) < 760), /blocking/)
  }
)

test("ND-4: a provider refuses the transactions of all hosts, and each host tries the settler once in half an hour", async () => {
  const log = await play({ faults: [outage("L1", [0, 1], "hidden", 1_800)] })
  assert.lengthOf(secondsOf(log, /taking the settler over/).filter((second) => second < 1_860), 2)
})

test("ND-4: a host that doubts its probes still relieves one that is plainly cut off", async () => {
  const log = await play({
    faults: [outage("L1", [0, 1], "hidden", 1_000), { ...outage("L1", [0], "cut", 700), at: 1_100 }]
  })
  assert.isNotEmpty(secondsOf(log, /BlocksSettled/).filter((second) => second > 1_200 && second < 1_600))
})

test("ND-5: two provers that lack different things are no cover for each other", async () => {
  const log = await play({ hosts: ["both", "prover"], faults: [outage("its disk", [0]), outage("the ledger", [1])] })
  assert.notMatch(log.findLast((line) => line.includes("ALARMS") && Number.parseFloat(line) < 760), /warning/)
})

// The last one plays the default rollup.
test.each([9717, 9733, 700_007])("ND-3, ND-4: seed %i violates no invariant", (seed) => play(clusterPlanOf(seed)))
