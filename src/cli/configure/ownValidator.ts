/**
 * The one validator that `lignum configure --url` makes for a test chain.
 */
import { Effect, type FileSystem, Schema } from "effect"
import { Flag } from "effect/cli"
import { existsSync } from "node:fs"
import { dirname, resolve } from "node:path"
import { HttpUrl } from "../../chains/JoinFile.ts"
import { hasRealMoney } from "../../domain/DevelopmentChain.ts"
import { newValidatorKeyPair, provePossession } from "../../domain/QuorumCertificate.ts"
import { readValidatorKey, writeValidatorKey } from "../../rollup/ValidatorKeyFile.ts"
import { InitStopped, type Step } from "../init/questions.ts"
import { typedFlag } from "../support/typedFlag.ts"

/**
 * Whether others could connect to a URL. It needs a port, at which the validator listens, unless it is that of an HTTPS
 * proxy.
 */
const isReachable = (text: string): boolean => {
  const url = URL.parse(text)
  if (url === null) return true
  const hasPort = url.protocol === "https:" || Number(url.port) > 0
  return hasPort && !["0.0.0.0", "[::]"].includes(url.hostname) && url.username + url.password === ""
}

/** The schema of a URL that others can reach: HTTPS or with a port, without a wildcard host or credentials. */
const PublicUrl = HttpUrl.check(Schema.makeFilter((text: string) => {
  return isReachable(text) || "a URL that others can reach, with a port and no password, like http://team.example:4600"
}))

export const urlFlag: Flag.Flag<string | undefined> = typedFlag("url", PublicUrl).pipe(
  Flag.withDescription("This machine's public URL for `lignum up`, like http://team.example:4600"),
  Flag.withDefault(undefined)
)

const nameThem = "name the file that each validator's `lignum validator create` has printed"

export const withoutValidators: string = `the rollup has no validator: ${nameThem}. On a test chain, --url makes one`

export interface OwnValidator {
  /** For the list `validators` of rollup.json. */
  readonly entry: object
  /** Writes its key, unless the folder had one. */
  readonly save: Effect.Effect<void, Error, FileSystem.FileSystem>
}

/**
 * Returns the entry of this machine's validator, with a new key if the folder has none. Fails on a chain with real
 * money.
 */
export const findLocalValidator = Effect.fnUntraced(function*(
  config: string,
  url: string,
  chainId: number
): Step<OwnValidator> {
  if (hasRealMoney(chainId)) {
    const reason = `chain ${chainId} has real money, and one online key would control the rollup. So ${nameThem}`
    return yield* new InitStopped({ reason })
  }
  const keyFile = resolve(dirname(config), "validator.key")
  const isNew = !existsSync(keyFile)
  const pair = isNew ? newValidatorKeyPair() : yield* readValidatorKey(keyFile)
  const entry = { publicKey: pair.publicKey, possession: provePossession(pair), url }
  return { entry, save: isNew ? writeValidatorKey(keyFile, pair) : Effect.void }
})
