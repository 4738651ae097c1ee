/**
 * The link's part of a validator, a mirror, a node and `watch`, as their commands start it, with real files. L1 is the
 * committee's model, and the network is `hostileNetwork.ts`.
 */
import { Context, Duration, Effect, Exit, Layer, Option, Schema, Scope, Stream } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { writeFileSync } from "node:fs"
import { JoinFile, readJoinFile } from "../../../src/chains/JoinFile.ts"
import { RunningJoin } from "../../../src/chains/RunningJoin.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { followJoinOf } from "../../../src/prover/node/NodeAddresses.ts"
import { decodeNodeConfig } from "../../../src/prover/node/NodeConfig.ts"
import { servedJoin } from "../../../src/rollup/link/Link.ts"
import { startRelay } from "../../../src/rollup/link/Relay.ts"
import { KnownTerms } from "../../../src/rollup/terms/KnownTerms.ts"
import { Watcher } from "../../../src/rollup/watch/Watcher.ts"
import { database } from "../validator/committee.ts"
import { config, readingOf, start } from "../watch/readings.ts"

export const l1Url = "http://l1.example"

/** Resolves once no file is being read or written, so that virtual time stands still until then. */
export const filesAreIdle = async (): Promise<void> => {
  do await new Promise(setImmediate)
  while (process.getActiveResourcesInfo().some((name) => /^(FSReq|CloseReq|FileHandleCloseReq)/.test(name)))
}

export const writeJoin = (path, json): void => {
  writeFileSync(path, JSON.stringify(Schema.encodeSync(JoinFile)(Schema.decodeSync(JoinFile)(json))))
}

const every = (seconds, work) => Effect.forkScoped(Effect.forever(Effect.andThen(work, Effect.sleep(1_000 * seconds))))

/** A program that can be stopped and started again. Each start has new alarms, and keeps nothing but its files. */
class Program {
  constructor(stage, path) {
    Object.assign(this, stage, { path })
  }

  *start() {
    yield* this.stop()
    this.scope = yield* Scope.fork(yield* Effect.scope)
    this.alarms = Context.get(yield* Layer.buildWithScope(Layer.fresh(Alarms.layer), this.scope), Alarms)
    yield* Effect.gen({ self: this }, this.run).pipe(
      Effect.provideService(Alarms, this.alarms),
      Scope.provide(this.scope)
    )
  }

  *stop() {
    if (this.scope !== undefined) yield* Scope.close(this.scope, Exit.void)
  }

  *codes() {
    return Option.getOrThrow(yield* Stream.runHead(this.alarms.changes)).map(({ cause }) => cause._tag)
  }

  *follow(key) {
    const unused = ["bootstrap", "payer", "settleWithin"]
    this.running = yield* RunningJoin.follow(this.path, yield* readJoinFile(this.path), { unused })
    return yield* startRelay({ path: this.path, running: this.running, l1: l1Url, key })
  }

  get addresses() {
    const { join, stated } = this.running
    return { ledger: join.ledger.url, validators: join.validators, payer: stated.payer }
  }
}

/** A validator, or a mirror if its member has no key. */
export class Server extends Program {
  constructor(stage, path, member, port) {
    super(stage, path)
    Object.assign(this, { member, port })
  }

  /** The databases outlast a restart, as files do. */
  *start() {
    this.member.batches ??= yield* database
    this.member.record ??= yield* database
    yield* super.start()
  }

  *run() {
    const { member, network, port } = this
    const relayRoutes = yield* this.follow(member.key)
    yield* every(12, Effect.suspend(() => this.running.seat(this.seated())))
    yield* member.start({ running: this.running, client: network.client })
    const served = Effect.sync(() => HttpServerResponse.text(servedJoin(this.running.stated)))
    const routes = Layer.mergeAll(member.routes, relayRoutes, HttpRouter.add("GET", "/join.json", served))
    network.servers.set(port, yield* HttpRouter.toHttpEffect(routes))
    yield* Effect.addFinalizer(() => Effect.sync(() => network.servers.delete(port)))
  }

  get terms() {
    return this.member.terms.changes
  }
}

export class Node extends Program {
  *run() {
    const given = { join: this.path, data: `${this.path}.data`, l1: { url: l1Url } }
    const onMove = (moved) => Effect.sync(() => this.moved = moved)
    yield* followJoinOf(yield* decodeNodeConfig(given, "the test's options"), onMove)
  }
}

/** Its reading of L1 is made up, except for the validators' keys. */
export class Watch extends Program {
  *run() {
    yield* this.follow(undefined)
    const { alarms, network, running } = this
    const terms = this.known = yield* KnownTerms.follow(config, Effect.succeed([]), { mayLag: true })
    const onL1 = { tip: 0, head: { number: 0, registeredAt: start }, idleSince: 0, shown: [], validatorCount: 4 }
    const reader = { read: Effect.sync(() => ({ ...readingOf(onL1), validatorKeys: this.seated() })) }
    const options = { program: "watch", join: running.join, url: "", settleWithin: Duration.hours(1), running, terms }
    const watcher = new Watcher(options, { reader, alarms, http: network.client })
    yield* every(12, watcher.refresh)
    yield* every(30, watcher.askValidators)
  }

  get terms() {
    return this.known.changes
  }
}
