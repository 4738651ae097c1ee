/**
 * What must happen once the faults are over: settling catches up, and then all nodes come to rest.
 */
import { Duration, Effect, Ref } from "effect"
import { replaceable } from "../../../src/chains/l1/view/Follower.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import { atRest } from "./Agreement.ts"
import { refusedOrders, refutedLogs, spareRefusal } from "./AlarmChecks.ts"
import { calm } from "./Calm.ts"
import type { Invariant } from "./Journal.ts"
import { mergeTime, provingTime } from "./Machines.ts"
import type { Node, Run } from "./Node.ts"
import { endOf, faultsOf } from "./Plan.ts"
import { reports } from "./Reports.ts"
import { strandedByBudget } from "./Stranded.ts"
import { differencesOf, type Part } from "./Truth.ts"
import { blockTime, parameters, type World } from "./World.ts"

const minute = 60

/** The ledger makes blocks for at least so long, so that a plan without faults has some updates. */
const shortestRun = 4 * minute

/** After so long, the ledger makes no blocks until the faults are over. */
const longestBusyRun = 8 * minute

/** The time to settle what the faults have left, without the time of proving. No operator helps. */
const catchUpTime = 15 * minute

/** The time for one revert: the deadline, the announcement's turn, and the nodes' patience (CP-4). */
const revertTime = parameters.proofDeadline + parameters.turnLength + 4 * minute

/** The time for the last confirmations, redundancy turns and alarms to end. */
const restTime = 8 * minute

/** Waits until nothing is amiss. What still is after some seconds violates an invariant. */
export const expectWithin = Effect.fnUntraced(function*(
  { journal }: Run,
  seconds: number,
  invariant: Invariant,
  amiss: Effect.Effect<string | undefined, never, World>
) {
  const deadline = journal.now + seconds
  for (let found = yield* amiss; found !== undefined; found = yield* amiss) {
    if (journal.now >= deadline) return journal.violate(invariant, `after ${seconds} s, ${found}`)
    // Looks drift against L1's slots. One right after a block would always find nodes behind.
    yield* Effect.sleep("11 seconds")
  }
})

const awaitEndOfFaults = Effect.fnUntraced(function*({ journal, plan, unprovable }: Run) {
  const end = Math.max(0, ...plan.faults.map(endOf))
  // Further blocks would add nothing to a long fault, but much work to its end.
  const ledgerPauses = Math.max(plan.backlog ? end : longestBusyRun, ...faultsOf(plan, "LedgerOutage").map(endOf))
  yield* Effect.sleep(Duration.seconds(Math.min(end, ledgerPauses)))
  yield* Ref.set((yield* ModelLedger).halted, end > ledgerPauses && unprovable.size === 0)
  yield* Effect.sleep(Duration.seconds(Math.max(end - ledgerPauses, 0)))
  journal.write("RUN", "the faults are over")
})

/** Lets the ledger go on until a new checkpoint has shown that the nodes follow it, and halts it. */
const finishLedger = Effect.fnUntraced(function*({ journal, plan }: Run) {
  const { halted } = yield* ModelLedger
  yield* Ref.set(halted, false)
  const oneCheckpoint = (plan.checkpointInterval + 0.5) * blockTime
  yield* Effect.sleep(Duration.seconds(Math.max(oneCheckpoint, shortestRun - journal.now)))
  yield* Ref.set(halted, true)
  journal.write("RUN", "the ledger halts")
})

const unsettled = Effect.gen(function*() {
  const ledger = yield* ModelLedger
  const newest = (yield* ledger.rollup).blocks.length - 1
  const goal = newest - newest % ledger.options.checkpointInterval
  const { tip } = (yield* (yield* ModelChain).head).state
  return tip.number >= goal ? undefined : `the tip is at block ${tip.number} of ${goal}`
})

/** The least time in which all workers together can prove the unsettled blocks. */
const backlogTime = Effect.fnUntraced(function*({ plan }: Run) {
  const newest = (yield* (yield* ModelLedger).rollup).blocks.length - 1
  const { tip } = (yield* (yield* ModelChain).head).state
  const workers = plan.provers.reduce((sum, prover) => sum + prover.workers / (prover.slowness ?? 1), 0)
  const perBlock = Duration.toSeconds(provingTime) + (plan.proofs === "joined" ? 0 : Duration.toSeconds(mergeTime))
  return Math.ceil((newest - tip.number) * perBlock / workers)
})

const unreplaced = Effect.fnUntraced(function*({ unprovable }: Run) {
  const { length } = (yield* (yield* ModelLedger).rollup).blocks
  const block = [...unprovable].find((number) => number < length)
  return block === undefined ? undefined : `block ${block} cannot be proven, and is not reverted`
})

/** The first node in which some parts differ from the truth, and how. */
const differing = Effect.fnUntraced(
  function*(run: Run, nodes: ReadonlyArray<Node>, parts: Readonly<Record<string, Part>>) {
    for (const node of nodes) {
      const found = yield* differencesOf(run, nodes, node, parts)
      if (found.length > 0) return found.join("; ")
    }
    return undefined
  }
)

/** Checks that nodes settle all checkpoints of a halted ledger, and then come to rest. */
const expectRest = Effect.fnUntraced(function*(
  run: Run,
  nodes: ReadonlyArray<Node>
): Effect.fn.Return<void, never, World> {
  yield* expectWithin(run, catchUpTime + (yield* backlogTime(run)), "progress", unsettled)
  run.journal.write("RUN", "all checkpoints are settled")
  const mayLinger = faultsOf(run.plan, "Provider").some(({ how }) =>
    [...spareRefusal.by, ...refutedLogs.by].includes(how)
  )
  const limit = mayLinger
    ? spareRefusal.lingers
    : run.plan.provers.some(({ buys }) => buys)
    ? refusedOrders.lingers
    : restTime
  yield* expectWithin(run, limit, "agreement", differing(run, nodes, atRest))
  run.journal.write("RUN", "all nodes are at rest")
})

/** Waits for the end of the faults, and checks the recovery. */
export const expectRecovery = Effect.fnUntraced(function*(
  run: Run,
  nodes: ReadonlyArray<Node>
): Effect.fn.Return<void, never, World> {
  yield* awaitEndOfFaults(run)
  // The revert may come just before the ledger halts. A node learns of the dropped blocks only from new ones.
  const awaitsRevert = run.unprovable.size > 0
  yield* finishLedger(run)
  if (awaitsRevert) {
    yield* expectWithin(run, catchUpTime + revertTime, "progress", unreplaced(run))
    yield* finishLedger(run)
  }
  yield* expectRest(run, nodes)
  // A flag may still be on its way.
  yield* expectWithin(run, 2 * minute, "reports", differing(run, nodes, reports))
  yield* expectWithin(run, 0, "calm", differing(run, nodes, calm))
})

/** Takes the place of the recovery if the only prover's budget cannot pay for it. */
export const expectBudgetUsed = Effect.fnUntraced(
  function*(run: Run, node: Node): Effect.fn.Return<void, never, World> {
    yield* Effect.andThen(awaitEndOfFaults(run), finishLedger(run))
    yield* Effect.sleep(Duration.seconds(catchUpTime))
    yield* expectWithin(run, yield* backlogTime(run), "stranded money", strandedByBudget(run, node))
  }
)

/**
 * Takes the place of the recovery if no prover need bear a plan's losses. Then all settles, or each node says why not.
 */
export const expectSettledOrAlarmed = Effect.fnUntraced(function*(run: Run, nodes: ReadonlyArray<Node>) {
  yield* Effect.andThen(awaitEndOfFaults(run), finishLedger(run))
  const earliest = run.journal.now + 6 * minute
  const isExplained = () => run.journal.now > earliest && nodes.every(({ alarms }) => alarms.length > 0)
  const silent = Effect.map(unsettled, (found) => isExplained() ? undefined : found)
  yield* expectWithin(run, catchUpTime + revertTime + (yield* backlogTime(run)), "progress", silent)
})

/** Checks that one node, whose process may have been restarted, comes to rest while all others are stopped. */
export const expectRestAlone = (run: Run, node: Node): Effect.Effect<void, never, World> =>
  Effect.suspend(() => {
    const { journal, plan } = run
    const stop = { _tag: "Kill", at: journal.now, lasts: Infinity, provers: plan.provers.map((_, at) => at) } as const
    return expectRest({ ...run, plan: { ...plan, faults: [...plan.faults, stop] } }, [node])
  })

/**
 * Stops all nodes until L1's blocks are final, and starts the first again. Only then can a run show
 * that a node audits its transactions and deletes what it no longer needs.
 */
export const expectRestart = Effect.fnUntraced(function*(
  run: Run,
  nodes: ReadonlyArray<Node>
): Effect.fn.Return<void, never, World> {
  yield* Effect.forEach(nodes, ({ stop }) => stop)
  yield* Effect.sleep(Duration.seconds(12 * (replaceable + 4)))
  const node = nodes[0]!
  // The checks of a calm run do not hold for a node whose peers are gone.
  node.script = { since: run.journal.now, explains: [], leaves: [], overlay: (port) => port }
  yield* node.start
  yield* finishLedger(run)
  yield* expectRestAlone(run, node)
})
