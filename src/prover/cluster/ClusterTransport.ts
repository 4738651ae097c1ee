/**
 * Connects to roles that move between an operator's hosts. The lease on a role (`prover/store/RoleLeases.ts`)
 * identifies the host that serves it. When a role moves, its connections are closed, and new ones go to the new host.
 */
import { Context, Effect, Layer, Option, Semaphore, Stream, SubscriptionRef } from "effect"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { RoleTransport, type ServiceName, serviceNames } from "../rpc/RoleTransport.ts"
import type { Address, Located, Secret } from "../../platform/net/SecureSocket.ts"
import * as SocketTransport from "../rpc/SocketTransport.ts"
import { Database } from "../store/Database.ts"
import { type Holder, RoleLeases } from "../store/RoleLeases.ts"

/** The current holder of each role, as far as this process knows. */
export class RoleHolders extends Context.Service<RoleHolders, {
  /** Returns a role's address. Waits while no host has the role. */
  readonly locate: (service: ServiceName) => Effect.Effect<Located>
  /**
   * Completes when a lease has ended, and returns the role's holder, if it has one. To wait for the next holder would
   * not do: another host may take the role and release it between two queries, and then no host would run the role.
   */
  readonly lost: (service: ServiceName, epoch: number) => Effect.Effect<Holder | undefined>
}>()("lignum/RoleHolders") {
  /** Tracks the role leases in the database, and reloads a role's holder when notified of a change. */
  static readonly layer: Layer.Layer<RoleHolders, never, Database | RoleLeases> = Layer.effect(
    RoleHolders,
    Effect.gen(function*() {
      const { news } = yield* Database
      const leases = yield* RoleLeases
      const holders = yield* SubscriptionRef.make<ReadonlyMap<string, Holder>>(new Map())

      // Answers can overtake each other. The older one would then stay, because no further news corrects it.
      const inTurn = yield* Semaphore.make(1)
      const reloadHolder = Effect.fnUntraced(function*(service: string) {
        const holder = yield* leases.holder(service)
        yield* SubscriptionRef.update(holders, (known) => {
          const now = new Map(known)
          if (Option.isSome(holder)) now.set(service, holder.value)
          else now.delete(service)
          return now
        })
      }, (looking) => inTurn.withPermit(looking))

      const heard = yield* news("roles")
      const lookAt = (service: string | undefined) =>
        Effect.forEach(service === undefined ? serviceNames : [service], reloadHolder)
      yield* superviseLoops({ "listener for moved roles": Stream.runForEach(heard, lookAt) })

      const next = (service: string, differs: (holder: Holder | undefined) => boolean) =>
        SubscriptionRef.changes(holders).pipe(
          Stream.map((all) => all.get(service)),
          Stream.filter(differs),
          Stream.runHead,
          Effect.map(Option.getOrUndefined)
        )

      const after = (service: ServiceName, epoch: number) => next(service, (present) => present?.epoch !== epoch)

      return RoleHolders.of({
        locate: Effect.fnUntraced(function*(service) {
          yield* reloadHolder(service)
          const { address, epoch } = (yield* next(service, (present) => present !== undefined))!
          return { ...address, left: Effect.asVoid(after(service, epoch)) }
        }),
        lost: (service, epoch) => Effect.andThen(reloadHolder(service), after(service, epoch))
      })
    })
  )
}

/** A transport that connects to the roles of a cluster, on whichever hosts they are. It cannot serve any. */
export const connecting = (secret: Secret): Effect.Effect<RoleTransport["Service"], never, RoleHolders> =>
  Effect.map(RoleHolders, ({ locate }) => {
    const to = (service: ServiceName) => SocketTransport.connecting({ secret, locate: locate(service) })
    return { serve: to("node").serve, connect: (service) => to(service).connect(service) }
  })

/** A host's transport. It serves on the host's own port, and connects to roles on whichever hosts they are. */
export const listening = Effect.fnUntraced(function*(options: { readonly secret: Secret; readonly at: Address }) {
  const { address, transport } = yield* SocketTransport.listening(options)
  const { connect } = yield* connecting(options.secret)
  return { address, transport: RoleTransport.of({ serve: transport.serve, connect }) }
})
