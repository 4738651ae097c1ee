/**
 * Plays a cluster's plan: the hosts of one operator settle a growing ledger, while their dependencies fail.
 */
import { Context, Duration, Effect, Option, Schedule, Stream } from "effect"
import { defaultParameters } from "../../../../src/domain/contracts/ProtocolParameters.ts"
import { ProverPrice } from "../../../../src/domain/Amount.ts"
import { ModelChain } from "../../../../src/laboratory/ModelChain.ts"
import { defaultModelLedger } from "../../../../src/laboratory/ModelLedger.ts"
import * as Simulation from "../../../../src/laboratory/Simulation.ts"
import { Jobs, LeaseTerms } from "../../../../src/prover/jobs/Jobs.ts"
import { roleNames } from "../../../../src/prover/rpc/RoleTransport.ts"
import { openPurchases } from "../../../../src/prover/store/Purchases.ts"
import { defaultRollup, joining } from "../DefaultRollup.ts"
import type { Journal } from "../Journal.ts"
import { Placement } from "../Placement.ts"
import { ampleBudget } from "../Service.ts"
import { StreamReader } from "../Streams.ts"
import { usualGasPrice } from "../World.ts"
import { Checks, Deeds } from "./Checks.ts"
import { proofsIn, startHost } from "./Host.ts"
import { type ClusterPlan, controls, lastFaultEnds } from "./Plan.ts"

/** Seconds between blocks. One worker alone does not keep up. */
const blockTime = 40

/** Rarer than on Postgres, because each heartbeat costs real CPU. */
const terms = { heartbeat: 10_000, expiry: 60_000, isShared: true }

/** After the last fault, all blocks until then settle and all alarms end within so many seconds. */
const recoversWithin = 1_800

const account = Simulation.simulatedAccount(1)

const resolved = () => defaultRollup({ blockTime, blockGas: 22_000, run: 4, floor: `${10n ** 10n}`, provingTime: 50 })

const worldOf = ({ isDefault, merges }: ClusterPlan) =>
  Simulation.layer({
    seed: "universe",
    parameters: defaultParameters,
    ...isDefault && { parameters: resolved().rollup.parameters, provers: [account] },
    funds: 10n ** 24n,
    ledger: {
      hashing: "keccak256",
      blockTime: Duration.seconds(blockTime),
      checkpointInterval: 4,
      price: isDefault
        ? resolved().rollup.price
        : { ...defaultModelLedger.price, floor: ProverPrice.make(10n ** 10n), demand: false, backlogStep: 0n }
    },
    chain: { gasPrice: usualGasPrice, proofSystems: [merges ? "ultrahonk" : "groth16"] }
  })

const present = (changes) => Effect.map(Stream.runHead(changes), Option.getOrThrow)

const live = Effect.fnUntraced(function*(plan: ClusterPlan, journal: Journal) {
  yield* journal.open
  const run = { plan, journal, deeds: new Deeds(journal) }
  const joined = plan.isDefault ? joining(resolved()) : {}
  const settling = { ...joined.settling, redundancy: false, blocksPerUpdate: 4 }
  const operator = yield* Simulation.makeOperator({
    ...joined,
    name: "cluster",
    account,
    proofs: proofsIn(plan),
    settling
  })
  const purchases = plan.buys
    ? yield* Effect.provideContext(openPurchases({ dailyBudget: ampleBudget }), operator.ports)
    : undefined
  const placement = yield* Placement.make(plan.seed, plan.hosts.filter(controls).length)
  const hosts = yield* Effect.forEach(
    plan.hosts,
    (_, place) => startHost(run, { operator, placement, purchases }, place)
  )
  const [{ alarms, leases }] = hosts
  const chain = yield* ModelChain
  const reader = new StreamReader(journal, operator)
  yield* Effect.forkScoped(reader.follow(false))
  const checks = new Checks(run, hosts)
  const written = new Map<string, string>()
  const write = (source: string, text: string) => {
    if (written.get(source) !== text) journal.write(source, text)
    written.set(source, text)
  }

  const look = Effect.gen(function*() {
    const holders = {}
    for (const role of roleNames) holders[role] = Option.getOrUndefined(yield* leases.holder(role))?.host
    const tip = (yield* chain.head).state.tip.number
    const active = yield* present(alarms.changes)
    write("L1", `tip ${tip}`)
    write("ROLES", Object.entries(holders).map(([role, host]) => `${role} on ${host}`).join(", "))
    write(
      "ALARMS",
      active.map(({ cause, hosts, severity }) => `${severity} ${cause._tag} of ${hosts}`).join("; ") || "none"
    )
    checks.look({ tip, holders, alarms: active, jobs: yield* present(Context.get(operator.ports, Jobs).changes) })
    const end = Math.max(lastFaultEnds(plan), 600)
    const isRecovered = tip * blockTime >= end && active.length === 0
    const blocks = yield* chain.blocks
    const unheard = isRecovered ? reader.differenceTo(blocks, blocks.length - 3) : undefined
    if (journal.now > end + recoversWithin) {
      const state = `after the faults, the tip is ${tip}, with ${active.length} alarms`
      journal.violate(unheard ? "stream" : "progress", unheard ?? state)
    }
    return isRecovered && unheard === undefined
  })
  yield* Effect.raceFirst(
    journal.violation,
    Effect.repeat(look, { schedule: Schedule.spaced("10 seconds"), until: (isOver) => isOver })
  )
  const failure = journal.lines.find((line) => line.includes("failed and will restart"))
  if (failure !== undefined) journal.violate("defect", failure)
}, Effect.scoped)

export const playCluster = (plan: ClusterPlan, journal: Journal) =>
  live(plan, journal).pipe(
    Effect.provide(worldOf(plan)),
    Effect.provideService(LeaseTerms, { sqlite: terms, postgres: terms })
  )
