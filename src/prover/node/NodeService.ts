/**
 * RPC service for a node as a whole: the state of its roles, its alarms and its record.
 */
import { Clock, Context, Effect, type Layer, Option, Schema, Stream } from "effect"
import { Rpc, RpcGroup } from "effect/rpc"
import packageJson from "../../../package.json" with { type: "json" }
import { Alarm } from "../../domain/Alarm.ts"
import { BlockNumber, ProverPrice } from "../../domain/Amount.ts"
import { Address } from "../../domain/Hash.ts"
import { type Job, Jobs, JobState } from "../jobs/Jobs.ts"
import type { L1 } from "../../chains/l1/L1.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { ClusterHost } from "../api/NodeState.ts"
import { lacksOf } from "../cluster/Relief.ts"
import { connectRole, type RoleShape } from "../rpc/RoleService.ts"
import type { RoleTransport } from "../rpc/RoleTransport.ts"
import { Database } from "../store/Database.ts"
import { Earning, Store } from "../store/Store.ts"
import type { NodeConfig } from "./NodeConfig.ts"
import { ChildStatus, type Supervisor } from "../../platform/process/Supervisor.ts"

/** The parts of a node's status that come from where its roles run. */
export interface NodeParts extends Pick<Supervisor, "changes"> {
  /** Only in a cluster. */
  readonly hosts?: Stream.Stream<ReadonlyArray<ClusterHost>>
  /** What keeps this process from running roles now. */
  readonly waitsFor?: Effect.Effect<string | undefined>
}

export class NodeView extends Schema.Class<NodeView>("lignum/NodeView")({
  /** The L1 account that is registered and paid. */
  account: Address,
  chainId: Schema.Int,
  /** The version of lignum. */
  version: Schema.String,
  /** When the node was started, in milliseconds since 1970. */
  startedAt: Schema.Finite,
  /** The roles in the order in which they are started. */
  roles: Schema.Array(ChildStatus),
  /** The active alarms, oldest first. */
  alarms: Schema.Array(Alarm),
  /** Only in a cluster. */
  hosts: Schema.optionalKey(Schema.Array(ClusterHost))
}) {}

/** Totals of a node's work. */
export class NodeRecord extends Schema.Class<NodeRecord>("lignum/NodeRecord")({
  account: Address,
  /** Blocks that this node has proven since its store was created. */
  blocksProven: Schema.Int,
  /** Whether any known job was completed twice. True means a defect (ND-3). */
  provedTwice: Schema.Boolean
}) {}

export const NodeRpcs = RpcGroup.make(
  /** The current view, then every change. */
  Rpc.make("changes", { success: NodeView, stream: true }),
  Rpc.make("record", { success: NodeRecord }),
  /**
   * Sets the cost of the node's work. It becomes its reservation price, and the cost below which it flags, if it flags
   * (OC-3, FM-3).
   */
  Rpc.make("reprice", { payload: { price: ProverPrice } }),
  /** Restarts a role, or the proving workers of all hosts. */
  Rpc.make("restart", { payload: { role: Schema.String } }),
  /** What this node's transactions earned, newest first: at most `most`, and only below a nonce if one is given. */
  Rpc.make("earnings", {
    payload: { most: Schema.Int, belowNonce: Schema.optionalKey(Schema.Int) },
    success: Schema.Array(Earning)
  }),
  /** The audited update of this node that proved a block. */
  Rpc.make("updateOf", { payload: { block: BlockNumber }, success: Schema.OptionFromNullOr(Earning) })
)

const { version } = packageJson

/** The operator's current costs, in wei per prover gas. */
export interface Costs {
  reservationPrice: ProverPrice
  provingCost: bigint
}

/** Returns the costs that the operator's settings state. */
export const costsOf = ({ flagging, work }: Pick<NodeConfig, "work" | "flagging">): Costs => ({
  reservationPrice: work.reservationPrice,
  provingCost: flagging?.provingCost ?? 0n
})

/** Sets both costs to `price`. */
export type Reprice = (price: ProverPrice) => Effect.Effect<void>

export const setCosts = (costs: Costs) => (price: ProverPrice): Effect.Effect<void> =>
  Effect.sync(() => {
    costs.reservationPrice = costs.provingCost = price
  })

/** Adds to each host the dependencies that it cannot reach, according to the alarms. */
const withLacks = (hosts: ReadonlyArray<ClusterHost>, alarms: ReadonlyArray<Alarm>): ReadonlyArray<ClusterHost> =>
  hosts.map((host) => {
    const lacks = lacksOf(host.name, alarms)
    return lacks.length === 0 ? host : { ...host, lacks }
  })

/** Whether more than one of a job's attempts ended as `done`, which would be a defect. */
const doneTwice = ({ attempts }: Job): boolean => attempts.filter(({ outcome }) => outcome === "done").length > 1
/** The number of earnings to read at once. */
const page = 1_000

/** Exceeds the number of jobs that a node keeps. */
const noLimit = 100_000

export class NodeService extends Context.Service<NodeService, RoleShape<typeof NodeRpcs>>()("lignum/NodeService") {
  /** Client of a node in another process. */
  static readonly layerRemote: Layer.Layer<NodeService, never, RoleTransport> = connectRole(
    "node",
    NodeRpcs,
    NodeService
  )

  /** Implements the node's RPC service from its roles' states, alarms, jobs and store. Its start time is now. */
  static readonly make = (
    { account, chainId }: Pick<L1["Service"], "account" | "chainId">,
    { changes, hosts }: NodeParts,
    reprice: Reprice
  ): Effect.Effect<NodeService["Service"], never, Store | Jobs | Alarms | Database> =>
    Effect.map(
      Effect.all([Store, Jobs, Alarms, Database, Clock.currentTimeMillis]),
      ([store, jobs, alarms, { commit }, startedAt]) => ({
        changes: () =>
          Stream.map(
            Stream.zipLatest(Stream.zipLatest(changes, alarms.changes), hosts ?? Stream.succeed(undefined)),
            ([[roles, on], hosts]) =>
              new NodeView({
                account,
                chainId: Number(chainId),
                version,
                startedAt,
                roles,
                alarms: on,
                ...hosts && { hosts: withLacks(hosts, on) }
              })
          ),
        record: () =>
          Effect.gen(function*() {
            const all = yield* jobs.list({ states: JobState.literals, most: noLimit })
            return new NodeRecord({
              account,
              blocksProven: yield* store.blocksProven(account),
              provedTwice: all.some(doneTwice)
            })
          }),
        reprice: ({ price }) => reprice(price),
        restart: ({ role }) => Effect.orDie(commit(Effect.succeed({ result: undefined, news: [["restarts", role]] }))),
        earnings: ({ belowNonce, most }) => store.earnings(most, belowNonce),
        updateOf: ({ block }) =>
          Effect.gen(function*() {
            let belowNonce: number | undefined
            while (true) {
              const earnings = yield* store.earnings(page, belowNonce)
              const updates = earnings.filter(({ kind }) => kind === "update")
              const found = updates.find(({ firstBlock, lastBlock }) =>
                firstBlock !== null && lastBlock !== null && firstBlock <= block && block <= lastBlock
              )
              if (found !== undefined) return Option.some(found)
              if (earnings.length < page || updates.some(({ lastBlock }) => lastBlock !== null && lastBlock < block))
                return Option.none()
              belowNonce = earnings[earnings.length - 1]!.nonce
            }
          })
      })
    )
}
