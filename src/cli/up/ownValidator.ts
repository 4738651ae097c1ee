/**
 * The validator that `lignum up` runs: the one whose key is in the rollup's folder.
 */
import { Effect, Result } from "effect"
import { existsSync } from "node:fs"
import { askJoin } from "../../chains/link/Copy.ts"
import { withoutPassword } from "../../chains/link/Fields.ts"
import { fetchNearby } from "../../platform/net/OwnMachine.ts"
import { NamedWaits, waitingFor } from "../../platform/telemetry/NamedWaits.ts"
import type { DeployedRollup } from "../../rollup/config/DeployedRollup.ts"
import { readValidatorKey } from "../../rollup/ValidatorKeyFile.ts"
import { listenerFor, withPort } from "./listeners.ts"

interface Listener {
  readonly host: string
  readonly port: number
}

interface Published extends Listener {
  readonly url: string
}

type Chosen = { readonly [Name in keyof Listener]: Listener[Name] | undefined }

const isStranger = "no validator runs here, because join.json does not name that of validator.key"

/** Undefined if the validators run on other machines. */
export const ownValidator = Effect.fnUntraced(function*({ at, join }: DeployedRollup, chosen: Chosen) {
  if (!existsSync(at("validator.key"))) return undefined
  const { publicKey } = yield* readValidatorKey(at("validator.key"))
  const own = join.validators?.find((each) => each.publicKey === publicKey)
  if (own === undefined) return yield* Effect.as(Effect.logWarning(isStranger), undefined)
  const { hostname, port, protocol } = new URL(own.url)
  // An https:// URL is that of a proxy.
  const usualPort = protocol === "http:" && port !== "" ? Number(port) : 4_600
  return { url: own.url, host: chosen.host ?? listenerFor(hostname), port: chosen.port ?? usualPort }
})

/** Another program may have the port, so the answer must be of this rollup. */
const awaitListener = ({ host, port }: Listener, registry: string): Effect.Effect<unknown> => {
  const nearby = host.replace(/^0\.0\.0\.0$/, "127.0.0.1").replace(/^::$/, "::1")
  const url = new URL(`http://${withPort(nearby, port)}/join.json`)
  return Effect.tryPromise(async (signal) => (await fetchNearby(url, { signal })).text()).pipe(
    Effect.filterOrFail((text) => text.includes(registry)),
    Effect.timeout("5 seconds"),
    Effect.isSuccess,
    Effect.delay("500 millis"),
    Effect.repeat({ until: (serves) => serves }),
    waitingFor("the validator to start"),
    Effect.provideService(NamedWaits, new Set())
  )
}

const unreachable = ({ host, port, url }: Published, reason: string): string =>
  `the validator listens at ${withPort(host, port)}, but this machine does not reach it at ${withoutPassword(url)}: ` +
  `${reason}. The link, \`post\` and the prover need that URL, so make it lead there. If it is wrong, correct it in ` +
  "rollup.json, run `lignum deploy`, and start this command again. Waiting for it"

/** Ends once the validator answers at its published URL, which a proxy, a firewall or DNS may prevent. */
export const awaitValidator = Effect.fnUntraced(function*(validator: Published, registry: string) {
  yield* awaitListener(validator, registry)
  const foreign = () => ({ reason: "another rollup answers there" })
  const reach = Effect.filterOrFail(askJoin(validator.url), (join) => join.registry === registry, foreign)
  const first = yield* Effect.result(reach)
  if (Result.isSuccess(first)) return
  yield* Effect.logWarning(unreachable(validator, first.failure.reason))
  yield* Effect.repeat(Effect.delay(Effect.isSuccess(reach), "1 second"), { until: (answers) => answers })
})
