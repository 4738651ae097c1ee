/** A host of a real cluster on a real Postgres, with the caller's proof system and models of L1 and the ledger. */
import { Context, Effect, Layer, type Redacted } from "effect"
import type { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import {
  type ControlPorts,
  type HostOptions,
  openHostDatabase,
  startHost
} from "../../../src/prover/cluster/startHost.ts"
import { ProvingHost } from "../../../src/prover/jobs/ProvingWorker.ts"
import { openTables } from "../../../src/prover/node/EmbeddedStore.ts"
import { connectRoles } from "../../../src/prover/node/ProverNode.ts"
import type { Database } from "../../../src/prover/store/Database.ts"
import { Purchases } from "../../../src/prover/store/Purchases.ts"

export interface ModelHost<E = never> extends Omit<HostOptions, "control" | "proves"> {
  readonly name: string
  readonly database: Redacted.Redacted<string>
  /** Present if the host can run control roles. */
  readonly control?: { readonly ports: Layer.Layer<ControlPorts, E, Database | Alarms> }
  /** Present if the host proves. */
  readonly proving?: Omit<ProvingHost, "name">
}

export const startModelHost = Effect.fnUntraced(
  function*<E = never>({ control, name, proving, ...host }: ModelHost<E>) {
    const database = yield* openHostDatabase(host.database, name)
    const context = Context.merge(database, yield* Effect.provideContext(openTables, database))
    const ports = control && (yield* Effect.provideContext(Layer.build(control.ports), context))
    const options = { ...host, control: ports && { ports }, proves: proving !== undefined }
    const { address, cluster } = yield* startHost(options).pipe(
      Effect.provide(Purchases.layerNone),
      Effect.provideContext(Context.add(context, ProvingHost, { ...yield* ProvingHost, ...proving, name }))
    )
    return { address, roles: yield* Effect.provideContext(Layer.build(connectRoles), cluster) }
  }
)
