/**
 * The settings that all hosts of an operator share, in their database. The host that is started with `--config` writes
 * them, and joining hosts read them. They do not include the key of the L1 account: each control host has it in a file.
 *
 * Anyone who can read the database can read the secrets in it. That adds little risk, because anyone who can write to
 * the database already controls what the hosts do.
 */
import { Effect, Equal, Option, Redacted, Runtime, Schema, Stream, Struct, SubscriptionRef } from "effect"
import { randomBytes } from "node:crypto"
import type { ProverPrice } from "../../domain/Amount.ts"
import { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { type FollowedValues, followedValuesIn, type NodeAddresses } from "../node/NodeAddresses.ts"
import { NodeLimits } from "../node/NodeLimits.ts"
import { type Costs, costsOf } from "../node/NodeService.ts"
import { OperatorSettings } from "../node/OperatorSettings.ts"
import { confineAll, Confinements, confinements } from "../../platform/net/Confined.ts"
import type { Secret } from "../../platform/net/SecureSocket.ts"
import { Database } from "../store/Database.ts"
import { lacksTable } from "../store/postgres/Failures.ts"
import { Require } from "../store/PostgresDatabase.ts"
import { migrateCluster } from "./ClusterTables.ts"

export class SharedConfig extends Schema.Class<SharedConfig>("lignum/SharedConfig")({
  ...OperatorSettings.fields,
  deployment: Deployment,
  /** The secret with which hosts authenticate each other. */
  secret: Schema.Uint8ArrayFromHex,
  /** How often the first host has published its settings. */
  publications: Schema.Int,
  /** The limits that apply where the operator states none. They outlast the first host's data folder. */
  limits: Schema.optionalKey(NodeLimits),
  /** The address zones to which the first host confines the names that it has from a link's server. */
  confined: Schema.optionalKey(Confinements)
}) {
  get clusterSecret(): Secret {
    return Redacted.make(this.secret)
  }
}

/** No host has published a configuration yet, or this version cannot read it. */
export class ConfigMissing extends Schema.TaggedError<ConfigMissing>()("ConfigMissing", {}) {
  // The first host may be starting at the same time, so a service manager should restart this one.
  override readonly [Runtime.errorExitCode] = 1

  override get message() {
    return "the database has no configuration for an operator: start the operator's first host with " +
      "`lignum node --config FILE`, where `cluster.database` is this database"
  }
}

const Body = Schema.fromJsonString(Schema.toCodecJson(SharedConfig))

/**
 * Reads the shared configuration, without creating a table. Fails with `ConfigMissing` if there is none, or if this
 * version cannot decode it.
 */
export const read: Effect.Effect<SharedConfig, ConfigMissing, Database> = Effect.gen(function*() {
  const { read, sql } = yield* Database
  const made = yield* Effect.orDie(read(sql`SELECT 1 WHERE to_regclass('operator_config') IS NOT NULL`))
  const [row] = made.length === 0
    ? []
    : yield* Effect.orDie(read(sql<{ body: string }>`SELECT body FROM operator_config`))
  return yield* Effect.mapError(Schema.decodeUnknownEffect(Body)(row?.body), () => new ConfigMissing())
})

const decodeOwner = Schema.decodeUnknownOption(Schema.fromJsonString(Schema.Struct({
  deployment: Schema.Struct({ chainId: Deployment.fields.chainId, registry: Deployment.fields.registry }),
  secret: Schema.Uint8ArrayFromHex
})))

/**
 * Says why a database with the configuration `body` is not the one that this host started with. Returns undefined if it
 * is, or if `body` is damaged.
 */
const whyForeign = ({ deployment, secret }: SharedConfig, body: unknown): string | undefined => {
  if (body === undefined) return "it has no operator's configuration"
  const found = Option.getOrUndefined(decodeOwner(body))
  if (found === undefined) return undefined
  const { chainId, registry } = found.deployment
  if (chainId !== deployment.chainId || registry !== deployment.registry)
    return "it has a prover's data of another rollup"
  return Equal.equals([...found.secret], [...secret]) ? undefined : "it has the data of another cluster"
}

/** Refuses all later connections to another database than the one that has this configuration, or a copy of it. */
export const stayWith = (config: SharedConfig): Effect.Effect<void, never, Require> =>
  Require.useSync((add) =>
    add(Effect.fnUntraced(function*(session) {
      const rows = yield* session.queryValues("SELECT body FROM operator_config", [], false).pipe(
        Effect.catchIf(lacksTable, () => Effect.succeed([]))
      )
      const why = whyForeign(config, rows[0]?.[0])
      if (why === undefined) return undefined
      const cure = "let its address lead to this host's database again, or restart all hosts if the change is meant"
      return { reason: `${why}; ${cure}`, isTransient: false }
    }))
  )

/** Stores the configuration that `next` returns. Concurrent changes run one after the other, so `next` may `read`. */
const change = Effect.fnUntraced(function*(next: Effect.Effect<SharedConfig, ConfigMissing, Database>) {
  const { commit, sql } = yield* Database
  return yield* commit(Effect.gen(function*() {
    yield* sql`LOCK TABLE operator_config IN EXCLUSIVE MODE`
    const config = yield* next
    const body = yield* Schema.encodeEffect(Body)(config)
    yield* sql`INSERT INTO operator_config (one, body) VALUES (TRUE, ${body})
      ON CONFLICT (one) DO UPDATE SET body = excluded.body`
    return { result: config, news: [["operator", ""]] }
  }))
}, Effect.orDie)

/**
 * Publishes the operator's settings. The identity among peers and the cluster's secret do not change. Other hosts use
 * the new settings after a restart.
 */
export const publish = Effect.fnUntraced(
  function*(decided: OperatorSettings & Pick<SharedConfig, "deployment" | "limits">) {
    yield* migrateCluster
    return yield* change(Effect.gen(function*() {
      const first = { peerKey: decided.peerKey, secret: new Uint8Array(randomBytes(32)), publications: 0 }
      const { peerKey, publications, secret } = yield* Effect.orElseSucceed(read, () => first)
      return new SharedConfig({ ...decided, confined: confinements(), peerKey, secret, publications: publications + 1 })
    }))
  }
)

/**
 * Sets the reservation price, and the cost of proving if the operator flags, to `price`. Control hosts apply both at
 * once.
 */
export const reprice = (price: ProverPrice): Effect.Effect<void, never, Database> =>
  Effect.asVoid(change(Effect.map(read, (config) =>
    new SharedConfig({
      ...config,
      work: { ...config.work, reservationPrice: price },
      ...(config.flagging === undefined ? {} : { flagging: { ...config.flagging, provingCost: price } })
    }))))

/** Changes the values that follow `join.json`. All hosts apply them at once. */
export const readdress = (
  { bootstrap, leaderProofTime, ledger: url }: FollowedValues
): Effect.Effect<void, never, Database> =>
  Effect.asVoid(change(Effect.map(read, ({ gossip, ledger, ...rest }) => {
    const peers = gossip && { gossip: { ...gossip, bootstrap } }
    const rollup = { ...Struct.omit(rest.rollup, ["leaderProofTime"]), ...leaderProofTime && { leaderProofTime } }
    return new SharedConfig({ ...rest, confined: confinements(), ledger: { ...ledger, url }, rollup, ...peers })
  })))

/** Returns the followed values in a shared configuration, and confines the names from a link as the first host does. */
export const takeAddresses = (config: SharedConfig): FollowedValues => {
  confineAll(config.confined ?? {})
  return followedValuesIn(config)
}

/** Keeps a host's addresses equal to those in the database. */
export const followAddresses = Effect.fnUntraced(function*(addresses: NodeAddresses) {
  const heard = yield* (yield* Database).news("operator")
  const take = Effect.flatMap(read, (config) => SubscriptionRef.set(addresses, takeAddresses(config)))
  yield* Stream.runForEach(heard, () => take)
})

/** Keeps a host's costs equal to those in the database, which `reprice` changes from any host. */
export const followCosts = Effect.fnUntraced(function*(costs: Costs) {
  const heard = yield* (yield* Database).news("operator")
  yield* Stream.runForEach(heard, () => Effect.map(read, (config) => Object.assign(costs, costsOf(config))))
})
