/**
 * What `deploy.ts` and `propose.ts` share: the files `games.json` and `join.json`, and an account on L1.
 */
import { Duration, Effect, Schema } from "effect"
import { Address } from "lignum/domain"
import { FiniteDuration, HttpUrl, readConfigurationFile } from "lignum/rollup"
import { readFile } from "node:fs/promises"
import { BaseError, ContractFunctionRevertedError, createWalletClient, type Hex, http, publicActions } from "viem"
import { privateKeyToAccount } from "viem/accounts"

const GamesFile = Schema.Struct({
  l1: HttpUrl,
  /** The chain's execution node. */
  l2: HttpUrl,
  keyFile: Schema.String,
  portal: Address,
  /** Optimism numbers its own types from 0, and portals and wallets treat some of them differently. */
  gameType: Schema.Int.check(Schema.isBetween({ minimum: 256, maximum: 2 ** 32 - 1 })),
  /** The pause after a game. */
  every: FiniteDuration.check(
    Schema.makeFilter((pause) => Duration.toSeconds(pause) >= 1 || "at least a second")
  )
})

const JoinFile = Schema.Struct({
  registry: Address,
  source: Schema.Struct({ inbox: Schema.optionalKey(Schema.Boolean) }),
  validators: Schema.Array(Schema.Struct({ url: HttpUrl }))
})

/** viem's full message has the provider's URL, which often contains a secret. */
const describe = (error: unknown): string => {
  if (!(error instanceof BaseError)) return error instanceof Error ? error.message : String(error)
  const revert = error.cause instanceof ContractFunctionRevertedError ? error.cause.data : undefined
  return revert ? `L1 answers ${revert.errorName}(${revert.args ?? ""})` : error.shortMessage
}

export const attempt = <A>(what: string, action: () => Promise<A>): Effect.Effect<A, Error> =>
  Effect.tryPromise({ try: action, catch: (error) => new Error(`cannot ${what}: ${describe(error)}`) })

const readAs = <A>(path: string, parse: (text: string) => A): Effect.Effect<A, Error> =>
  attempt(`use ${path}`, async () => parse((await readFile(path, "utf8")).trim()))

const parseKey = (text: string): Hex => {
  if (!/^(0x)?[\da-f]{64}$/i.test(text)) throw new Error("expected a private key of 64 hexadecimal digits")
  return `0x${text.slice(-64)}`
}

export const readSetup = Effect.gen(function*() {
  const games = yield* readConfigurationFile(GamesFile, "games.json")
  const join = yield* readAs("join.json", Schema.decodeSync(Schema.fromJsonString(JoinFile)))
  if (!join.source.inbox) {
    return yield* Effect.fail(new Error("this rollup's headers name no L1 block. Deploy one with `source.inbox`"))
  }
  const account = yield* readAs(games.keyFile, (text) => privateKeyToAccount(parseKey(text)))
  const l1 = createWalletClient({ account, transport: http(games.l1) }).extend(publicActions)
  return { ...games, ...join, l1 }
})
export type Setup = Effect.Success<typeof readSetup>
