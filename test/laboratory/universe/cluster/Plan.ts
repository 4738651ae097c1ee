/**
 * The plan of a run with one operator's cluster: its hosts, and the faults of their dependencies. Times are in seconds.
 *
 * The signer, peers, disk and proving service are mocks that only answer or fail. A fault cuts, slows or flaps one
 * dependency of some hosts, or hits only requests that no probe makes.
 */
import { Schema } from "effect"
import { seededRandom } from "../../../../src/devnet/ledger/SeededRandom.ts"
import { Dependency } from "../../../../src/domain/conditions/Dependencies.ts"
import { between, endOf, lasting } from "../Plan.ts"
import { playsDefault } from "../RandomPlan.ts"

/**
 * - `cut`: each request fails at once.
 * - `hangs`: each request fails after 20 seconds.
 * - `slow`: each request succeeds, 3 seconds late.
 * - `flaps`: it is cut during every other `period`.
 * - `hidden`: only requests that no probe makes fail: transactions for L1, signatures, and witness files.
 */
const ways = ["cut", "hangs", "slow", "flaps", "hidden"] as const

const Fault = Schema.Struct({
  ...lasting,
  dependency: Dependency,
  hosts: Schema.Array(between(0, 7)),
  how: Schema.Literals(ways),
  period: Schema.optionalKey(between(1, 600))
})

export const ClusterPlan = Schema.Struct({
  side: Schema.Literal("cluster"),
  seed: Schema.String,
  hosts: Schema.NonEmptyArray(Schema.Literals(["control", "prover", "both"])),
  /** Of each host that proves. */
  workers: between(1, 4),
  /** Whether merges and the final proof are work. */
  merges: Schema.Boolean,
  /** Whether proofs come from a service. */
  buys: Schema.Boolean,
  /** Whether the rules are those of `../DefaultRollup.ts`. Otherwise the rollup has an open race without a fund. */
  isDefault: Schema.optionalKey(Schema.Boolean),
  faults: Schema.Array(Fault)
})
export type ClusterPlan = typeof ClusterPlan.Type

export const controls = (kind): boolean => kind !== "prover"
export const proves = (kind): boolean => kind !== "control"

export const lastFaultEnds = ({ faults }: ClusterPlan): number => Math.max(0, ...faults.map(endOf))

const shapes = [
  ["both", "both"],
  ["both", "both", "prover"],
  ["both", "both", "both"],
  ["control", "control", "prover", "prover"]
] as const

export const clusterPlanOf = (seed: number): ClusterPlan => {
  const random = seededRandom(seed, "cluster")
  const pick = (choices) => choices[random.integer(choices.length)]
  const hosts = pick(shapes)
  const buys = random.chance(1, 3)
  const faults = Array.from({ length: 1 + random.integer(4) }, () => {
    const dependency = pick(Dependency.literals.filter((each) => buys || each !== "the proving service"))
    const how = pick(["cut", ...ways])
    const hit = random.choose(pick([1, 1, 1, 2, hosts.length]), hosts.length)
    const period = how === "flaps" ? { period: pick([10, 45, 100, 200]) } : {}
    return { at: 120 + random.integer(600), lasts: pick([90, 400, 900, 1_200]), dependency, hosts: hit, how, ...period }
  })
  const machines = { hosts, workers: 1 + random.integer(2), merges: random.chance(2, 3), buys }
  return { side: "cluster", seed: String(seed), ...machines, isDefault: playsDefault(seed), faults }
}
