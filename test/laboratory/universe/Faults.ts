/**
 * Makes the faults of a plan happen. Those that last may overlap, so at each start and end the world
 * is set to what all active ones demand. Proving machines and providers read the plan themselves.
 */
import { Context, Duration, Effect, Ref, type Scope } from "effect"
import { Wei } from "../../../src/domain/Amount.ts"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { RewardAuditor } from "../../../src/prover/roles/auditor/RewardAuditor.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import { reorganise, upgradeKeys } from "../../../src/laboratory/ModelFaults.ts"
import { MemoryNetwork } from "../../../src/laboratory/MemoryGossip.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { sendAs } from "../../../src/laboratory/ModelConsensus.ts"
import { ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import type { Node, Run } from "./Node.ts"
import { parkUpdates } from "./ParkedUpdate.ts"
import { endOf, type Fault, type FaultOf, faultsOf, hits, isActive, suffers } from "./Plan.ts"
import { keysAfter } from "./Upgrade.ts"
import { usualGasPrice, usualTips, type World } from "./World.ts"

export const sleepUntil = ({ journal }: Run, second: number): Effect.Effect<void> =>
  Effect.suspend(() => Effect.sleep(Duration.seconds(Math.max(second - journal.now, 0))))

/** Does something at the start and at the end of each of these faults. */
const atEachEdge = <R>(run: Run, faults: ReadonlyArray<Fault>, adjust: Effect.Effect<unknown, never, R>) => {
  const edges = [...new Set(faults.flatMap((fault) => [fault.at, endOf(fault)]))].sort((a, b) => a - b)
  return Effect.forEach(edges, (second) => Effect.andThen(sleepUntil(run, second), adjust))
}

const adjustWorld = Effect.fnUntraced(function*({ journal, plan }: Run, nodes: ReadonlyArray<Node>) {
  const active = <Tag extends Fault["_tag"]>(tag: Tag) => {
    return faultsOf(plan, tag).filter((fault) => isActive(fault, journal.now))
  }
  const factor = Math.max(1, ...active("FeeSpike").map(({ factor }) => factor))
  yield* Ref.set((yield* ModelChain).gasPrice, usualGasPrice * BigInt(factor))
  const [spike] = active("TipSpike")
  const suggested = spike ? usualGasPrice * BigInt(spike.factor) : usualTips.suggested
  if (plan.economy)
    yield* Ref.set((yield* ModelChain).tips, { suggested, wanted: spike?.wanted ? suggested : usualTips.wanted })
  yield* Ref.set((yield* ModelLedger).sick, active("LedgerOutage").length > 0)
  const partitions = active("Partition")
  const sides = new Map(nodes.map(({ name, prover }) => [name, partitions.map((each) => hits(each, prover)).join()]))
  const sideOf = (name: string) => sides.get(name.split("/")[0]!) ?? ""
  yield* (yield* MemoryNetwork).connect((left, right) => sideOf(left) === sideOf(right))
})

const adjustDisk = Effect.fnUntraced(function*({ journal, plan }: Run, { operator, prover }: Node) {
  const { sql } = Context.get(operator.ports, Database)
  // SQLite raises a limit that is too low to the present size.
  const pages = suffers(plan, "DiskFull", prover, journal.now) ? 1 : 1_000_000
  yield* sql.unsafe(`PRAGMA max_page_count = ${pages}`)
}, Effect.orDie)

const adjustClock = ({ journal, plan }: Run, { prover, time }: Node) =>
  Effect.sync(() => {
    const active = faultsOf(plan, "ClockJump").filter((fault) => hits(fault, prover) && isActive(fault, journal.now))
    time.error = 1_000 * (active.at(-1)?.by ?? 0)
  })

const adjustProcess = Effect.fnUntraced(function*({ journal, plan }: Run, node: Node, host: number) {
  const isDown = suffers(plan, "Kill", node.prover, journal.now) ||
    faultsOf(plan, "HostDown").some((fault) =>
      fault.host === host && hits(fault, node.prover) && isActive(fault, journal.now)
    )
  yield* isDown ? node.stopHost(host) : node.startHost(host)
})

/** An operator stops its node, installs the new keys, and starts the node again. */
const installKeys = Effect.fnUntraced(function*(run: Run, node: Node, fault: FaultOf<"KeyUpgrade">) {
  yield* sleepUntil(run, endOf(fault) + seededRandom(run.plan.seed, "keys", node.prover).integer(1_000) / 1_000)
  yield* node.stop
  yield* Effect.forEach(node.hosts, (host) => adjustProcess(run, node, host))
})

const reorganiseByChance = ({ plan }: Run, { at, depth, keptPercent }: FaultOf<"Reorg">) => {
  const random = seededRandom(plan.seed, "reorg", at)
  return reorganise(depth, () => random.chance(keptPercent, 100))
}

const askForClaim = ({ operator }: Node): Effect.Effect<void> => {
  return Effect.ignore(Effect.timeout(Context.get(operator.roles, RewardAuditor).claim(), "10 seconds"))
}

/** What a fault does in the moment in which it starts. */
const strike = (run: Run, nodes: ReadonlyArray<Node>, fault: Fault): Effect.Effect<unknown, never, World> => {
  const hit = nodes.filter(({ prover }) => hits(fault, prover))
  switch (fault._tag) {
    case "Crash":
      return Effect.forEach(hit, (node) => node.crash(fault.role))
    case "KeyUpgrade":
      return Effect.andThen(
        upgradeKeys(simulatedAccount(1_000 + fault.at), keysAfter(fault)),
        Effect.forEach(hit, (node) => installKeys(run, node, fault), { concurrency: "unbounded" })
      )
    case "ParkedUpdate":
      return parkUpdates(run, fault)
    case "LedgerBreaks":
      return Effect.flatMap(ModelLedger, ({ breaks }) => Ref.set(breaks, 1))
    case "Reorg":
      return reorganiseByChance(run, fault)
    case "MempoolLost":
      return Effect.flatMap(ModelChain, ({ forget }) => forget)
    case "WalletSends":
      // A wallet offers ten times the price of gas, which a small account cannot pay.
      return Effect.forEach(
        hit.filter(({ prover }) => run.plan.provers[prover]!.funds === undefined),
        ({ operator }) => sendAs(operator.account, { kind: "fund", amount: Wei.make(1n) })
      )
    case "ClaimAsked":
      return Effect.forEach(hit, askForClaim, { concurrency: "unbounded" })
    default:
      return Effect.void
  }
}

const announce = (run: Run, nodes: ReadonlyArray<Node>, fault: Fault) =>
  Effect.gen(function*() {
    yield* sleepUntil(run, fault.at)
    run.journal.write("FAULT", JSON.stringify(fault))
    yield* strike(run, nodes, fault)
  })

/** Starts the nodes, and makes each fault happen at its time. */
export const injectFaults = Effect.fnUntraced(function*(
  run: Run,
  nodes: ReadonlyArray<Node>
): Effect.fn.Return<void, never, World | Scope.Scope> {
  const { journal, plan } = run
  const fork = <R>(effect: Effect.Effect<unknown, never, R>) =>
    Effect.forkScoped(
      Effect.catchDefect(effect, (defect) => Effect.sync(() => journal.violate("defect", String(defect))))
    )
  for (const fault of plan.faults) yield* fork(announce(run, nodes, fault))
  const shared = plan.faults.filter(({ _tag }) => ["FeeSpike", "TipSpike", "LedgerOutage", "Partition"].includes(_tag))
  yield* fork(atEachEdge(run, shared, adjustWorld(run, nodes)))
  for (const node of nodes) {
    const own = (tag: Fault["_tag"]) => faultsOf(plan, tag).filter((fault) => hits(fault, node.prover))
    for (const host of node.hosts) {
      const adjust = adjustProcess(run, node, host)
      // Processes do not start in step.
      const delay = Duration.millis(seededRandom(plan.seed, "start", node.prover + 100 * host).integer(2_000))
      const outages = [...own("Kill"), ...own("HostDown")]
      yield* fork(Effect.andThen(Effect.delay(adjust, delay), atEachEdge(run, outages, adjust)))
    }
    yield* fork(atEachEdge(run, own("ClockJump"), adjustClock(run, node)))
    yield* fork(atEachEdge(run, own("DiskFull"), adjustDisk(run, node)))
  }
})
