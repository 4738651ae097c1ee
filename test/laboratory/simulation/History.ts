/**
 * The event log of a simulation: every event on L1 and every change of every role's status, in order, each as one line
 * of JSON with its virtual time. Equal seeds give equal logs, byte for byte.
 */
import { Clock, Context, Effect, Schema, type Scope, Stream } from "effect"
import { PlannerView } from "../../../src/domain/planning/PlannerView.ts"
import { L1Event } from "../../../src/chains/l1/logs/Events.ts"
import { CheckpointWatcher } from "../../../src/prover/roles/watcher/CheckpointWatcher.ts"
import { L1View } from "../../../src/prover/roles/watcher/L1View.ts"
import { FeeController } from "../../../src/prover/roles/fees/FeeController.ts"
import { PriceView } from "../../../src/prover/roles/fees/PriceFollower.ts"
import { ProverPool } from "../../../src/prover/roles/pool/ProverPool.ts"
import { PoolStatus } from "../../../src/prover/roles/pool/PoolStatus.ts"
import { RewardAuditor } from "../../../src/prover/roles/auditor/RewardAuditor.ts"
import { AuditReport } from "../../../src/prover/roles/auditor/AuditReport.ts"
import { Settler } from "../../../src/prover/roles/settler/Settler.ts"
import { SettlerStatus } from "../../../src/prover/roles/settler/SettlerStatus.ts"
import { TreePlanner } from "../../../src/prover/roles/planner/TreePlanner.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import type { Operator } from "../../../src/laboratory/Simulation.ts"

/** What a simulation did so far. */
export interface History {
  /** One line for each event, oldest first. */
  readonly lines: Effect.Effect<ReadonlyArray<string>>
}

/** Writes down what happens from here on, until the scope closes. */
export const record = Effect.fnUntraced(
  function*(operators: ReadonlyArray<Operator>): Effect.fn.Return<History, never, ModelChain | Scope.Scope> {
    const chain = yield* ModelChain
    const lines: Array<string> = []
    const write = (entry: Record<string, unknown>) =>
      Effect.map(Clock.currentTimeMillis, (at) => {
        lines.push(JSON.stringify({ at, ...entry }))
      })

    const encodeEvent = Schema.encodeSync(Schema.toCodecJson(L1Event))
    /** Hashes of the blocks that were written down, by number: a reorganisation has others in their place. */
    const known: Array<string> = []
    yield* Effect.forkScoped(Stream.runForEach(chain.changes, () =>
      Effect.gen(function*() {
        for (const { events, hash, number, timestamp, transactions } of yield* chain.blocks) {
          if (known[number] === hash) continue
          known.length = number
          known[number] = hash
          yield* write({
            l1Block: number,
            hash,
            timestamp: `${timestamp}`,
            failed: transactions.flatMap(({ error }) => error ?? [])
          })
          for (const event of events) yield* write({ l1Block: number, event: encodeEvent(event) })
        }
      })))

    for (const { name, roles } of operators) {
      const follow = <S extends Schema.Codec<unknown, unknown>>(
        role: string,
        schema: S,
        changes: Stream.Stream<S["Type"], unknown>
      ) => {
        const encode = Schema.encodeUnknownSync(Schema.toCodecJson(schema))
        return Effect.forkScoped(
          Stream.runForEach(changes, (status) => write({ operator: name, role, status: encode(status) }))
        )
      }
      yield* follow("checkpoint-watcher", L1View, Context.get(roles, CheckpointWatcher).changes())
      yield* follow("tree-planner", PlannerView, Context.get(roles, TreePlanner).changes())
      yield* follow("prover-pool", PoolStatus, Context.get(roles, ProverPool).changes())
      yield* follow("fee-controller", PriceView, Context.get(roles, FeeController).changes())
      yield* follow("settler", SettlerStatus, Context.get(roles, Settler).changes())
      yield* follow("reward-auditor", AuditReport, Context.get(roles, RewardAuditor).changes())
    }
    return { lines: Effect.sync(() => lines) }
  }
)
