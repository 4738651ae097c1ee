/**
 * The validator that `lignum up` runs: the one whose key is in the rollup's folder.
 */
import { Effect, Schema, type Scope } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { randomUUID } from "node:crypto"
import { existsSync } from "node:fs"
import { resolve } from "node:path"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { askServer } from "../../chains/link/Requests.ts"
import { withoutPassword } from "../../chains/link/Fields.ts"
import { bindAddressFor, withPort } from "../../domain/HostAndPort.ts"
import { listenHttp } from "../../platform/net/HttpListener.ts"
import { readValidatorKey } from "../../rollup/ValidatorKeyFile.ts"
import { Unavailable } from "../launch/keepTrying.ts"
import { type Flags, passOn } from "./flags.ts"

export interface OwnValidator {
  /** Where others reach it. */
  readonly url: string
  readonly host: string
  readonly port: number
}

type Listener = Pick<Flags, "host" | "port">

/**
 * Returns the address on which the validator listens: `--host` and `--port`, with defaults from its URL. An https://
 * URL belongs to a proxy on this machine, so the default is then loopback, port 4600.
 */
export const listenerOf = (url: string, chosen: Listener): OwnValidator => {
  const { hostname, port, protocol } = new URL(url)
  const isProxied = protocol === "https:"
  return {
    url,
    host: chosen.host ?? (isProxied ? "127.0.0.1" : bindAddressFor(hostname)),
    port: chosen.port ?? (isProxied || port === "" ? 4_600 : Number(port))
  }
}

/**
 * Finds the validator whose key is in the folder. Returns undefined if the validators run on other machines.
 *
 * @param validators the active ones first, and then those of a planned hand-over
 */
export const readOwnValidator = Effect.fnUntraced(function*(
  at: (name: string) => string,
  validators: ReadonlyArray<{ readonly publicKey: string; readonly url?: string }>,
  chosen: Listener
) {
  if (!existsSync(at("validator.key"))) return undefined
  const { publicKey } = yield* readValidatorKey(at("validator.key"))
  const own = validators.find((each) => each.publicKey === publicKey)
  return own?.url === undefined ? undefined : listenerOf(own.url, chosen)
})

/**
 * Returns the command-line arguments with which `lignum up` starts `lignum validator run`, including the recovery
 * flags.
 */
export const validatorArguments = (
  at: (name: string) => string,
  { host, port }: OwnValidator,
  given: Flags
): ReadonlyArray<string> => {
  const files = ["--join", at("join.json"), "--key-file", at("validator.key"), "--data", at("validator-data")]
  const recovery = [
    ...passOn("confirm-record", given.confirmRecord),
    ...passOn("import-from", given.importFrom && resolve(given.importFrom)),
    ...passOn("restart-at", given.restartAt && `${given.restartAt.batch}:${given.restartAt.height}`),
    ...given.unsafeWitnesses ? ["--unsafe-witnesses"] : []
  ]
  return ["validator", "run", ...files, "--host", host, "--port", `${port}`, ...recovery]
}

const WithRegistry = Schema.Struct({ registry: Schema.String })

/** Fetches `join.json` from a server, and fails unless it names this registry. */
const askForRegistry = (url: string, registry: string) =>
  Effect.filterOrFail(
    askServer(url, "join.json", WithRegistry),
    (join) => join.registry === registry,
    () => ({ reason: "another server answers there" })
  )

/** Fails unless one of the rollup's validators answers. It is for a machine without a validator. */
export const checkOtherValidators = (
  { registry, validators = [] }: Pick<JoinFile, "registry" | "validators">
): Effect.Effect<void, Unavailable> => {
  const urls = validators.map(({ url }) => url)
  const reason = `no validator runs on this machine, and none answers at ${urls.map(withoutPassword).join(", ")}. ` +
    "If one should run here, restore its key as validator.key, and start this command again. Otherwise start the validators"
  const asking = Effect.raceAll(urls.map((url) => askForRegistry(url, registry)))
  return Effect.mapError(Effect.asVoid(asking), () => new Unavailable({ reason }))
}

/** Fails unless the validator's URL leads to a server whose `join.json` has this registry. */
export const checkPublishedUrl = (
  { host, port, url }: OwnValidator,
  registry: string
): Effect.Effect<void, Unavailable> =>
  askForRegistry(url, registry).pipe(
    Effect.mapError(({ reason }) => {
      return new Unavailable({
        reason: `the validator listens at ${withPort(host, port)}, but this machine does not reach it at ` +
          `${
            withoutPassword(url)
          }: ${reason}. The link, \`post\` and the prover need that URL, so make it lead there. ` +
          "If it is wrong, correct it in rollup.json, and start this command again"
      })
    }),
    Effect.asVoid
  )

/** Listens in the validator's place until the scope closes, and checks that its URL leads there. */
export const tryOutUrl = Effect.fnUntraced(function*(
  validator: OwnValidator
): Effect.fn.Return<void, Unavailable, Scope.Scope> {
  const registry = randomUUID()
  const answer = HttpServerResponse.jsonUnsafe({ registry }, { headers: { "cache-control": "no-store" } })
  const { host, port } = validator
  yield* Effect.mapError(
    listenHttp(HttpRouter.add("GET", "/join.json", answer), { host, port }, { connections: 64 }),
    ({ message }) => new Unavailable({ reason: `for the validator, ${message}` })
  )
  yield* checkPublishedUrl(validator, registry)
})
