/**
 * Opens a prover's folder for `lignum join`, or drafts a new one. Missing files are restored from the link or from this
 * installation.
 */
import { Effect, Exit, Record } from "effect"
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { relative, resolve } from "node:path"
import { HttpUrls, readJoinFile } from "../../chains/JoinFile.ts"
import { readSignerAddress } from "../../chains/l1/account/Signer.ts"
import { urlsOf } from "../../chains/l1/Providers.ts"
import { joinPathOf, ensureJoinFileFromLink } from "../../chains/link/Copy.ts"
import { filesOfCopy, isLink } from "../../chains/link/Origin.ts"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import { toAddress } from "../../domain/Hash.ts"
import { readTexts, valueAt } from "../../platform/config/ConfigurationFields.ts"
import { decodeConfiguration } from "../../platform/config/ConfigurationFile.ts"
import { isFileLocked } from "../../platform/files/FileLock.ts"
import { flagNameOf } from "../../prover/node/ConfigFlags.ts"
import {
  keyFolders,
  merged,
  type NodeConfig,
  nodeFields,
  readNodeConfig,
  readOwnFile,
  readOwnSources
} from "../../prover/node/NodeConfig.ts"
import { storeFile } from "../../prover/node/NodeFiles.ts"
import { draftProver, type ProverDraft } from "../init.ts"
import { provideMock } from "../init/keyConsent.ts"
import { InitStopped, type ScopedStep, type Step } from "../init/questions.ts"
import { plainKeyWarning } from "../init/summary.ts"
import type { Prover } from "../launch/bond.ts"
import { openBondFile } from "../launch/BondFile.ts"
import { lockFile } from "../launch/daemon.ts"
import { usualFile as config } from "../support/configuration.ts"
import { printLines } from "../support/output.ts"
import { configOverridesFromFlags, type Flags } from "./flags.ts"
import { fetchForNewProver, followKeys, keyLinkOf } from "./keys.ts"

export interface JoiningProver extends Prover {
  /** What the operator should know about a new key. */
  readonly remarks: ReadonlyArray<string>
  /** Writes a new prover's files. */
  readonly write: ProverDraft["write"]
}

/** Returns the fields from the flags, the variables and `prover.json`. It needs no `join.json`. */
const readOwnFields = (given: Flags) =>
  Effect.map(readOwnSources(existsSync(config) ? config : undefined, configOverridesFromFlags(given)), merged)

/**
 * Returns the configured L1 URLs. Undefined if they must come from a prompt, or from a development chain's `join.json`.
 */
const readProviders = Effect.fnUntraced(function*(given: Flags): Step<string | undefined> {
  const url = valueAt(yield* readOwnFields(given), "l1.url")
  return url === undefined ? undefined : yield* decodeConfiguration(HttpUrls, "`l1.url`")(url)
})

/**
 * Drafts a new prover's configuration and key from the link and the flags, with a warning if a new key is unencrypted
 * outside a development chain. The result's `write` saves them.
 */
const draftNewProver = Effect.fnUntraced(
  function*(typed: Flags): ScopedStep<Omit<JoiningProver, "bondFile">> {
    const { fields, link, ...given } = typed
    const texts = Record.getSomes(fields)
    const own = yield* readTexts(nodeFields, ({ name }) => texts[name], flagNameOf)
    const unset = { highestBaseFee: undefined, grossDailyBudget: undefined, provingCost: undefined }
    const keyFile = texts["l1.keyFile"] ?? "l1.key"
    const keyLink = keyLinkOf(typed)
    const fetched = keyLink && (yield* fetchForNewProver(typed, keyLink))
    const { address, key, ...draft } = yield* draftProver(
      { ...given, ...unset, config, join: link, keyFile, ...fetched },
      own as object
    )
    const isSafe = key === undefined || key.isEncrypted || isDevelopmentChain(draft.rollup.chainId)
    return { ...draft, address: toAddress(address), remarks: isSafe ? [] : [plainKeyWarning] }
  }
)

/** Restores the files' current content if the scope fails. A link of another rollup must leave the folder as it was. */
const restoreOnFailure = (paths: ReadonlyArray<string>) => {
  const before = paths.map((path) => ({ path, bytes: existsSync(path) ? readFileSync(path) : undefined }))
  const restore = (): void => {
    for (const { bytes, path } of before) {
      if (bytes === undefined) rmSync(path, { force: true })
      else writeFileSync(path, bytes)
    }
  }
  return Effect.addFinalizer((exit) => Exit.isSuccess(exit) ? Effect.void : Effect.ignore(Effect.try(restore)))
}

/** Ensures that the configured copy of `join.json` exists, and fetches it again if it is lost or damaged. */
const provideKnownCopy = Effect.fnUntraced(function*(given: Flags): ScopedStep<void> {
  const node = yield* Effect.orElseSucceed(readNodeConfig(config, configOverridesFromFlags(given)), () => undefined)
  if (node !== undefined) return yield* ensureJoinFileFromLink(given.link, node.l1.addressesFile, node.l1.url)
  const path = valueAt(yield* readOwnFields(given), "join")
  const l1 = yield* readProviders(given)
  // Reading the whole configuration will report the mistake.
  if (typeof path !== "string" || l1 === undefined) return
  if (isLink(path)) return yield* Effect.asVoid(joinPathOf(path, l1))
  yield* restoreOnFailure(filesOfCopy(path))
  yield* ensureJoinFileFromLink(given.link, path, l1)
})

/** Warns if `--l1` differs from `l1.url` in the file, which other commands still use. */
const warnOfStaleProviders = Effect.fnUntraced(function*({ l1 }: Flags): Step<void> {
  const stated = valueAt((yield* readOwnFile(config)).json, "l1.url")
  if (l1 === undefined || stated === undefined || urlsOf([stated].flat().join()).join() === urlsOf(l1).join()) return
  yield* Effect.logWarning(`the node uses --l1, but other commands use the different \`l1.url\` in ${config}`)
})

/** Reads the folder's `prover.json`, after restoring a missing `join.json` or mock proving-key folder. */
const restoreNode = Effect.fnUntraced(function*(given: Flags): ScopedStep<NodeConfig> {
  yield* provideKnownCopy(given)
  const node = yield* readNodeConfig(config, configOverridesFromFlags(given))
  yield* provideMock(keyFolders(node.proving).map((folder) => relative(".", folder)))
  return node
})

/** Loads the prover from the folder's `prover.json`. */
const loadExistingProver = Effect.fnUntraced(function*(given: Flags): ScopedStep<Omit<JoiningProver, "bondFile">> {
  const node = yield* restoreNode(given)
  yield* warnOfStaleProviders(given)
  const address = node.l1.prover?.account ?? (yield* readSignerAddress(node.l1))
  return { node, address, rollup: yield* readJoinFile(node.l1.addressesFile), remarks: [], write: Effect.void }
})

/**
 * Opens or drafts the prover in the working directory. If the scope closes with a failure, it removes what it has
 * fetched.
 */
export const openProverFolder = Effect.fnUntraced(function*(given: Flags): ScopedStep<JoiningProver> {
  const bondFile = yield* openBondFile(".")
  if (!existsSync(config)) return { ...yield* draftNewProver(given), bondFile }
  const prover = yield* loadExistingProver(given)
  if (bondFile.value !== undefined && bondFile.value.provers !== prover.rollup.provers) {
    const reason = `the prover in ${
      resolve(".")
    } belongs to another rollup, with its data and its bond. Use another folder`
    return yield* new InitStopped({ reason })
  }
  yield* followKeys(given, prover.node)
  return { ...prover, node: yield* readNodeConfig(config, configOverridesFromFlags(given)), bondFile }
})

/**
 * Gives the link's new folders to a prover that already runs here. Returns false if none runs, or if the link brings
 * nothing new. The node goes on proving meanwhile.
 */
export const updateRunningProver = Effect.fnUntraced(function*(given: Flags): ScopedStep<boolean> {
  if (keyLinkOf(given) === undefined || !existsSync(config)) return false
  const data = valueAt(yield* readOwnFields(given), "data")
  const isJoinRunning = isFileLocked(lockFile)
  if (!isJoinRunning && !(typeof data === "string" && isFileLocked(resolve(data, storeFile)))) return false
  if (!(yield* followKeys(given, yield* restoreNode(given)))) return false
  yield* printLines([
    isJoinRunning
      ? "The `lignum join` that runs in this folder now restarts its node with them, unless it has --keys."
      : "Restart the node that runs in this folder, so that it uses them."
  ])
  return true
}, Effect.scoped)
