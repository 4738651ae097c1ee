/**
 * A drill is one rare fault that one node meets alone, with the reaction that the product promises.
 */
import { Context, Effect } from "effect"
import type { Scope } from "effect"
import type { SqlClient } from "effect/sql"
import type { L1 } from "../../../src/chains/l1/L1.ts"
import type { ConditionCode } from "../../../src/domain/Condition.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import type { Mined, ModelChain } from "../../../src/laboratory/ModelChain.ts"
import type { Node, Run } from "../Node.ts"
import type { World } from "../World.ts"

export type Port = L1["Service"]

/** The members of the L1 port that a drill can replace. */
export type Quirks = Partial<Pick<Port, "send" | "sign" | "dryRun" | "dryRunSigned" | "balances" | "takesProofs">>

export interface Scene extends Run {
  readonly node: Node
  readonly chain: ModelChain["Service"]
  /** The second at which the drill begins. */
  readonly since: number
  /** L1's newest block at that time. */
  readonly sinceBlock: number
}

/** Says what is missing or wrong, if anything is. */
export type Finding = Effect.Effect<string | undefined, never, World>

export interface Drill {
  /** Starts the fault, before the node starts. Its finalizers end the fault. */
  readonly fault?: Effect.Effect<unknown, never, World | Scope.Scope>
  /** How L1 differs from the model while the fault lasts. */
  readonly quirks?: (model: Port) => Quirks
  /** The alarms that must all be on. */
  readonly alarms?: ReadonlyArray<ConditionCode>
  /** What else must happen. */
  readonly reaction?: Finding
  /** The time for both, in minutes. Then the fault ends. */
  readonly within: number
  /** Further alarms that the fault explains. */
  readonly mayRaise?: ReadonlyArray<ConditionCode>
  /** Whether its alarms outlast the run, as their cures say. */
  readonly alarmsStay?: boolean
  /** What must hold once all is settled again. */
  readonly afterwards?: Finding
}

/** The node's port to L1, with a drill's quirks for as long as they are on. */
export const withQuirks = (model: Port, quirks: Quirks, areOn: () => boolean): Port => {
  type Member = (...args: ReadonlyArray<unknown>) => unknown
  const switched = Object.entries(quirks).map(([name, quirk]) => [
    name,
    (...args: ReadonlyArray<unknown>) => ((areOn() ? quirk : model[name as keyof Quirks]) as Member)(...args)
  ])
  return { ...model, ...Object.fromEntries(switched) }
}

/** What L1 has included of the node's account since the drill began. */
export const minedSince = ({ chain, node, sinceBlock }: Scene): Effect.Effect<ReadonlyArray<Mined>> =>
  Effect.map(chain.blocks, (blocks) =>
    blocks.slice(sinceBlock + 1).flatMap(({ transactions }) => transactions)
      .filter(({ transaction }) => transaction.sender === node.operator.account))

/** Finds that the node has not settled anything since the drill began. */
export const noUpdate = (scene: Scene): Finding =>
  Effect.map(minedSince(scene), (mined) => {
    const hasSettled = mined.some(({ error, transaction }) => transaction.call.kind === "update" && error === undefined)
    return hasSettled ? undefined : "it has not settled"
  })

export const sqlOf = ({ node }: Scene): SqlClient.SqlClient => Context.get(node.operator.ports, Database).sql

/** Makes a change, and takes it back when the fault ends. */
export const lasting = <E, R>(
  begin: Effect.Effect<unknown, E, R>,
  end: Effect.Effect<unknown, E, R>
): Effect.Effect<unknown, never, R | Scope.Scope> => Effect.acquireRelease(Effect.orDie(begin), () => Effect.orDie(end))
