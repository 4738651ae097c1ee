/**
 * Runs a further host of an operator in a program that embeds it.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Schema, Struct } from "effect"
import { hostname } from "node:os"
import { resolve } from "node:path"
import type { HostFields } from "../../schemas/options.js"
import { defaulting } from "../domain/Defaulting.ts"
import { field } from "../platform/config/ConfigurationFields.ts"
import { decodeConfiguration } from "../platform/config/ConfigurationFile.ts"
import { nameSecrets } from "../platform/config/GivenSecrets.ts"
import { joinOperator } from "./cluster/OperatorHost.ts"
import type { NodeOptions } from "./node/buildNode.ts"
import { ClusterConfig, HostRole, keyFolders, L1Config, ProvingConfig, readDatabaseUrl } from "./node/NodeConfig.ts"
import { expectStrategy } from "./roles/planner/CheckedStrategy.ts"

const keyFile = field("Send transactions with the private key in this file of mode 600", Schema.String)
export const JoiningHost = Schema.Struct({
  ...ClusterConfig.fields,
  listen: defaulting(ClusterConfig.fields.listen, { host: "127.0.0.1", port: 0 }),
  roles: defaulting(Schema.NonEmptyArray(HostRole), ["prover"]),
  data: field("Keep this host's files in this folder", Schema.optionalKey(Schema.String)),
  proving: defaulting(ProvingConfig, ProvingConfig.make({})),
  l1: Schema.optionalKey(Schema.Struct({ keyFile, ...Struct.pick(L1Config.fields, ["passwordFile"]) }))
})

/**
 * The fields of a configuration's `cluster` section, of which only `database` is required. Beside them,
 * a host may have `data` and `proving`. One with the role `control` needs `l1.keyFile`.
 */
export type JoiningHost = HostFields

/**
 * Runs a host that joins an operator, as `lignum node --database-file` does, until it is interrupted. It takes
 * the operator's configuration from the database.
 *
 * @example
 * ```ts
 * runMain(runHost({ database: "database.url", proving: { workers: 2 } }, { proofSystem }))
 * ```
 */
export const runHost = Effect.fn("runHost")(
  function*<E = never>(host: JoiningHost, options: NodeOptions<E> = {}) {
    yield* expectStrategy(options, "`runHost`")
    const { named, secrets } = nameSecrets(host)
    const given = yield* decodeConfiguration(JoiningHost, "the settings of `runHost`")(named)
    const { failure } = yield* joinOperator({
      ...given,
      name: given.name ?? hostname(),
      database: yield* readDatabaseUrl(given.database),
      data: given.data === undefined ? undefined : resolve(given.data),
      proving: { ...given.proving, keys: keyFolders(given.proving).map((folder) => resolve(folder)) }
    }, options).pipe(Effect.provideContext(secrets))
    return yield* failure
  },
  Effect.scoped,
  Effect.provide(NodeServices.layer)
)
