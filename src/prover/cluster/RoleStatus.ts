/**
 * Shows the state of an operator's control roles on all hosts. Each host publishes the state of its own roles.
 */
import { Context, Effect, Layer, Option, Schema, Stream } from "effect"
import { ChildStatus } from "../../platform/process/Supervisor.ts"
import { Database } from "../store/Database.ts"
import { migrateCluster } from "./ClusterTables.ts"

const Body = Schema.fromJsonString(ChildStatus)
const decode = Schema.decodeUnknownOption(Body)

export class RoleStatus extends Context.Service<RoleStatus, {
  /**
   * Publishes the state of a role on the host that took it in `epoch`. The state of a later epoch is not overwritten.
   */
  readonly show: (epoch: number, status: ChildStatus) => Effect.Effect<void>
  /** The states of all roles: the current ones, then every change. */
  readonly changes: Stream.Stream<ReadonlyArray<ChildStatus>>
}>()("lignum/RoleStatus") {
  /** Stores the roles' states in the `role_status` table, and rereads them at each notification. */
  static readonly layer: Layer.Layer<RoleStatus, never, Database> = Layer.effect(
    RoleStatus,
    Effect.gen(function*() {
      const { commit, news, read, sql } = yield* Database
      yield* migrateCluster
      const all = Effect.map(
        Effect.orDie(read(sql<{ body: string }>`SELECT body FROM role_status ORDER BY role`)),
        (rows) => rows.flatMap(({ body }) => Option.toArray(decode(body)))
      )
      return RoleStatus.of({
        show: Effect.fn("RoleStatus.show")(function*(epoch, status) {
          const body = yield* Schema.encodeEffect(Body)(status)
          yield* commit(Effect.as(
            sql`INSERT INTO role_status (role, epoch, body) VALUES (${status.name}, ${epoch}, ${body})
              ON CONFLICT (role) DO UPDATE SET epoch = excluded.epoch, body = excluded.body WHERE role_status.epoch <= excluded.epoch`,
            { result: undefined, news: [["role-status", status.name]] }
          ))
        }, Effect.orDie),
        changes: Stream.unwrap(Effect.map(news("role-status"), (heard) => Stream.mapEffect(heard, () => all)))
      })
    })
  )
}
