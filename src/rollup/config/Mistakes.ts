/**
 * Finds values in a `rollup.json` that are valid, and probably a mistake. `configure` and `deploy` both use it.
 */
import { Array, Effect, FileSystem, Redacted } from "effect"
import { privateKeyToAddress } from "viem/accounts"
import { hostsOf, urlsOf } from "../../chains/l1/Providers.ts"
import { isDevelopmentChain, isPublicTestnet } from "../../domain/DevelopmentChain.ts"
import { shortAmount } from "../../domain/Ether.ts"
import { readPrivateKey } from "../../platform/config/PrivateFile.ts"
import { readValidatorKey } from "../ValidatorKeyFile.ts"
import type { RollupFile } from "./RollupFile.ts"
import { findUnmeasured } from "./Unmeasured.ts"

/** What a proof can cost, from 100 gwei to half an ether. A price alone says nothing: each rollup has its own gas. */
const plausibleFees = { least: 10n ** 11n, most: 5n * 10n ** 17n } as const

/** Yields a warning if a full block's fees at the price floor are below 100 gwei or above half an ether. */
export function* priceWarnings(floor: bigint, blockGas: number, hasSource: boolean): Generator<string> {
  const fees = floor * BigInt(blockGas)
  const block = hasSource ? "batch" : "block"
  const pays = `at the \`price.floor\` of ${shortAmount(floor)} for each unit of gas, a full ${block} pays`
  if (fees < plausibleFees.least) yield `${pays} ${shortAmount(fees)}, which covers no proof: raise the price`
  if (fees > plausibleFees.most) yield `${pays} ${shortAmount(fees)} from the rollup's account: state a lower price`
}

/** Yields a warning for each host that `l1.url` names more than once. */
function* providerWarnings({ l1: { url } }: RollupFile): Generator<string> {
  for (const host of hostsOf(url)) {
    if (urlsOf(url).filter((each) => hostsOf(each).has(host)).length === 1) continue
    yield `\`l1.url\` names ${host} more than once. A provider cannot check or replace itself: name an independent one`
  }
}

/** Yields a warning if `source.witnesses` is false on a chain that accepts no mock proofs. */
function* witnessWarnings({ developmentKeys, l1: { chainId }, source }: RollupFile): Generator<string> {
  const takesMocks = isDevelopmentChain(chainId) || (developmentKeys && isPublicTestnet(chainId))
  if (source?.witnesses !== false || takesMocks) return
  yield "`source.witnesses` is false, so provers get nothing to execute. Set it to true, unless your proofs are mocks"
}

/**
 * Whether a key file holds a validator's key: as the validator's own file, or as the bare number of its address.
 */
const isValidatorKey = Effect.fnUntraced(function*(path: string, { validators }: RollupFile) {
  // A pipe gives its key only once.
  if ((yield* (yield* FileSystem.FileSystem).stat(path)).type !== "File") return false
  const keys = yield* Effect.all([
    Effect.option(Effect.map(readValidatorKey(path), ({ publicKey }): string => publicKey)),
    Effect.option(Effect.map(readPrivateKey(path), (key) => privateKeyToAddress(Redacted.value(key)).toLowerCase()))
  ])
  return validators.some(({ publicKey }) => Array.getSomes(keys).includes(publicKey))
}, Effect.orElseSucceed(() => false))

const sharedKey = "`l1.keyFile` is a validator's key, so that validator could spend the rollup's ether, and the " +
  "poster could sign in its name: give the paying account a key of its own"

export interface Mistakes {
  readonly all: ReadonlyArray<string>
  /** Those that lose money or stop settlement. */
  readonly grave: ReadonlyArray<string>
}

/**
 * Returns the likely mistakes in a file.
 *
 * @param at returns the path of a file beside the configuration
 */
export const likelyMistakes = Effect.fnUntraced(function*(
  file: RollupFile,
  at: (name: string) => string,
  hasMock: boolean = false
): Effect.fn.Return<Mistakes, never, FileSystem.FileSystem> {
  const isShared = file.l1.keyFile !== undefined && (yield* isValidatorKey(at(file.l1.keyFile), file))
  const grave = [
    ...priceWarnings(file.price.floor, file.blockGas, file.source !== undefined),
    ...hasMock ? [] : witnessWarnings(file),
    ...isShared ? [sharedKey] : [],
    ...yield* findUnmeasured(file, at)
  ]
  return { all: [...grave, ...providerWarnings(file)], grave }
})
