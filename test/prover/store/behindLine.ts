/** A host that reaches its database over a slow line. */
import { Context, Effect, Layer, ManagedRuntime, Redacted } from "effect"
import { randomBytes } from "node:crypto"
import { afterAll } from "vitest"
import { ProofFiles } from "../../../src/proofs/ProofFiles.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import { maxConnections } from "../../../src/prover/store/postgres/SessionPool.ts"
import * as ProofFileTable from "../../../src/prover/store/ProofFileTable.ts"
import { makeStoreTables } from "../../../src/prover/store/StoreTables.ts"
import { range } from "../../domain/builders.ts"
import { type HostOptions, openInternet } from "../../support/internet/Internet.ts"
import { openJobs } from "../jobs/conformance.ts"
import { freshDatabase, Postgres } from "../../support/postgres.ts"
import { connectionsTo } from "./connections.ts"

/** Starts a Postgres for this file. Returns a function that opens a new database behind a line. */
export const usePostgres = () => {
  const postgres = ManagedRuntime.make(Postgres.layer)
  afterAll(() => postgres.dispose())
  return (line: HostOptions) => openBehind(postgres, line)
}

/** A new database. `near` is a host beside it, and the other fields belong to a host behind the line. */
const openBehind = Effect.fnUntraced(function*(postgres, line: HostOptions) {
  const url = new URL(Redacted.value(yield* Effect.promise(() => postgres.runPromise(Effect.scoped(freshDatabase)))))
  yield* Effect.provide(makeStoreTables, connectionsTo(url.href))
  const near = yield* openJobs(connectionsTo(url.href))
  const { addHost } = yield* openInternet
  const server = yield* addHost()
  const home = yield* addHost({ kind: "behind NAT", delay: 10, ...line })
  yield* server.serve(Number(url.port))
  url.port = String(yield* home.reach(Number(url.port), server.address))
  const services = yield* Layer.build(Layer.provideMerge(ProofFileTable.layer, connectionsTo(url.href)))
  const jobs = yield* openJobs(Layer.succeedContext(services))
  return { near, home, jobs, database: Context.get(services, Database), files: Context.get(services, ProofFiles) }
})

/** Stores as many proofs at once as a host has connections. */
export const putMany = (files: ProofFiles, size: number): Effect.Effect<void> => {
  const puts = Array.from({ length: maxConnections }, (_, i) => files.put(range(i, i + 1), randomBytes(size)))
  return Effect.all(puts, { concurrency: "unbounded", discard: true })
}
