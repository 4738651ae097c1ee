/**
 * Gives a prover the proving-key folders of a link, with the operator's consent (LK-11, LK-12).
 *
 * A fetched folder is named after its content, such as `keys-3f9a1c0b…`, so a new one never overwrites one that a
 * node uses. `link-keys` has the drafts, and the index of each link that the prover has followed. A restart with such a
 * link needs no server, and undoes nothing that a later link has brought.
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import { Array, Effect, FileSystem, Option } from "effect"
import { applyEdits, modify } from "jsonc-parser"
import { existsSync, globSync } from "node:fs"
import { basename, join, relative, resolve } from "node:path"
import { readJoinFile } from "../../chains/JoinFile.ts"
import type { ProviderUrls } from "../../chains/l1/Providers.ts"
import { digestOf, type IndexedFolder, type KeyIndex, sizeOf } from "../../chains/link/KeyIndex.ts"
import { confineAddress, hostOf, parseLink, zonesOfLink } from "../../chains/link/Origin.ts"
import { valueAt } from "../../platform/config/ConfigurationFields.ts"
import { transienceOf } from "../../platform/errors/Transient.ts"
import { writeDurably } from "../../platform/files/DurableFile.ts"
import { tryLockFile } from "../../platform/files/FileLock.ts"
import { writeFailed } from "../../platform/files/HashedFile.ts"
import { makeFolder } from "../../platform/files/Ownership.ts"
import { isWithin } from "../../platform/files/ResolveInside.ts"
import { isConfined } from "../../platform/net/Confined.ts"
import { readKeyFolder } from "../../proofs/KeyFolder.ts"
import { acceptCommands, describeFetchedCommands } from "../../prover/node/KeyCommands.ts"
import { type KeyFolder, keysOnL1 } from "../../prover/node/KeysOnL1.ts"
import { keyFolders, merged, type NodeConfig, readNodeConfig, readOwnSources } from "../../prover/node/NodeConfig.ts"
import { refuseExposedMoney } from "../../prover/node/ProgramSafety.ts"
import { fetchBeside, type Linked } from "../init/fromLink.ts"
import type { ScopedStep, Step } from "../init/questions.ts"
import { obstacles } from "../init/summary.ts"
import { Unavailable } from "../launch/keepTrying.ts"
import { usualFile as config } from "../support/configuration.ts"
import { requireConfirmation } from "../support/confirmation.ts"
import { printLines } from "../support/output.ts"
import { decodeIndex, downloadFolder, fetchIndex, isIntact, type KeyLink, KeysRefused } from "./download.ts"
import { configOverridesFromFlags, type Flags } from "./flags.ts"
import { showProgress, sizeText } from "./progress.ts"

const stateFolder = "link-keys"

/** Returns the server and the digest of the link. Undefined without a digest, or if the operator names its own folders. */
export const keyLinkOf = ({ link, provingKeys }: Flags): KeyLink | undefined => {
  const { digest, server = "" } = parseLink(link) ?? {}
  const hasOwn = provingKeys.length > 0 || Boolean(process.env["LIGNUM_PROVING_KEYS"]?.trim())
  return digest === undefined || hasOwn ? undefined : { digest, server }
}

/** Returns the absolute path of an index's folder. The consent goes by this name, so it must resist a collision. */
const pathOf = (entry: IndexedFolder): string => resolve(`keys-${digestOf(JSON.stringify(entry)).slice(0, 40)}`)

/** Whether a folder has the name of a fetched one. The operator has brought all others. */
const isFetched = (folder: string): boolean => /^keys-[\da-f]{40}$/.test(relative(".", folder))

type Keys = Pick<KeyFolder, "system" | "verifyingKeys">

const hasSameKeys = (one: Keys, other: Keys): boolean =>
  one.system === other.system && one.verifyingKeys === other.verifyingKeys

/** Reads the systems and the keys of those folders that can be read. */
const readFolders = (folders: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<KeyFolder>> =>
  Effect.map(
    Effect.forEach(folders, (folder) => Effect.option(Effect.map(readKeyFolder(folder), (it) => ({ ...it, folder })))),
    Array.getSomes
  )

/** Returns the link's index: the stored one if the prover has followed this link before, and else the server's. */
const obtainIndex = Effect.fnUntraced(function*(link: KeyLink) {
  const fs = yield* FileSystem.FileSystem
  if (!isConfined(hostOf(link.server))) {
    confineAddress(link.server, { link: link.server, zones: yield* zonesOfLink(link.server), isConfirmed: false })
  }
  const path = join(stateFolder, `${link.digest}.json`)
  const stored = yield* Effect.orElseSucceed(fs.readFileString(path), () => "")
  const isFollowed = digestOf(stored) === link.digest
  const text = isFollowed ? stored : yield* fetchIndex(link)
  const markFollowed = isFollowed ? Effect.void : Effect.andThen(makeFolder(stateFolder), writeDurably(path, text))
  return { ...yield* decodeIndex(text), isFollowed, markFollowed }
})

/** A folder of an index, with the link under which the server has it. */
interface Offered extends KeyFolder {
  readonly entry: IndexedFolder
  readonly link: KeyLink
}

/** Returns an index's folders. Of two with the same keys, the later one is a successor's, and has the newer program. */
const foldersIn = ({ folders }: KeyIndex, link: KeyLink): ReadonlyArray<Offered> =>
  Array.dedupeWith(folders.toReversed(), hasSameKeys).toReversed().map((entry) => {
    return { ...entry, entry, link, folder: pathOf(entry) }
  })

/** Reads the folders of all links that the prover has followed. */
const readFollowed = Effect.fnUntraced(function*({ server }: KeyLink): Step<ReadonlyArray<Offered>> {
  const fs = yield* FileSystem.FileSystem
  const read = Effect.fnUntraced(function*(path: string) {
    const text = yield* fs.readFileString(path)
    const digest = digestOf(text)
    return basename(path, ".json") === digest ? foldersIn(yield* decodeIndex(text), { digest, server }) : []
  })
  return (yield* Effect.forEach(globSync(join(stateFolder, "*.json")), read)).flat()
})

/** Lets one command at a time fetch folders and edit `proving.keys`, until the scope closes. */
const lockDownloads = Effect.fnUntraced(function*(): ScopedStep<void> {
  yield* makeFolder(stateFolder)
  const file = join(stateFolder, "lock")
  const lock = yield* Effect.try({ try: () => tryLockFile(file), catch: writeFailed(file) })
  if (lock === undefined)
    return yield* new Unavailable({ reason: "another `lignum join` is fetching proving keys here" })
  yield* Effect.addFinalizer(() => Effect.sync(() => lock.close()))
})

/** Makes sure that an index's folder is on the disk, and that its manifest has the keys that L1 was asked about. */
const provideFolder = Effect.fnUntraced(function*(
  { entry, folder, link }: Offered,
  similar: ReadonlyArray<string>
): Step<void> {
  const name = basename(folder)
  if (!(yield* isIntact(folder, entry))) {
    const size = sizeOf(entry.files)
    if (existsSync(folder)) yield* Effect.logWarning(`${name} differs from the link's digest, so it is restored`)
    yield* printLines([`Fetching the proving-key folder ${name} (${sizeText(size)}).`])
    const draft = resolve(stateFolder, `${name}.partial`)
    yield* downloadFolder({ link, entry, folder, draft, similar, onProgress: showProgress(size) })
  }
  if (hasSameKeys(yield* readKeyFolder(folder), entry)) return
  const message = `the manifest in ${name} has other verifying keys than the link states. Tell the rollup's team`
  return yield* new KeysRefused({ message })
})

/** Fails unless the operator allows the programs of these new folders: by typing yes, or by their code. */
const askForPrograms = Effect.fnUntraced(function*(
  given: Flags,
  { digest }: KeyLink,
  folders: ReadonlyArray<string>
): Step<void> {
  const { code, lines } = yield* describeFetchedCommands(folders.map((folder) => basename(folder)), digest)
  if (lines.length === 0) return
  yield* printLines([...lines, `It comes from the link with the digest ${digest}.`])
  const own = merged(yield* readOwnSources(existsSync(config) ? config : undefined, configOverridesFromFlags(given)))
  const question = { text: "Do you trust it, and may the node run it?", otherwise: "the program was not run" }
  const yes = valueAt(own, "proving.acceptCommand") === code
  yield* requireConfirmation({ ...question, flag: `--accept-command ${code}` }, { yes })
})

const refusedByL1 =
  "L1 does not accept the link's newest proving keys, now or after a pending upgrade. Either the link " +
  "is from before an upgrade: get the current one from the rollup's team. Or its upgrade is not decided yet: run " +
  "this command again once it is"

interface Prover {
  /** The path of its `join.json`. */
  readonly join: string
  readonly l1: ProviderUrls
  /** The absolute paths of its proving-key folders. */
  readonly folders: ReadonlyArray<string>
}

interface Fetched {
  /** The folders that the prover should have from now on. */
  readonly folders: ReadonlyArray<string>
  /** Why the link has not brought all that it names. */
  readonly problem?: string | undefined
  /** Whether L1 accepts none of those folders at present. */
  readonly lacksActive?: boolean
  /** Records that the prover has followed the link. It comes last, so that a kill before it repeats the whole step. */
  readonly markFollowed: Effect.Effect<void, Error, FileSystem.FileSystem>
}

/**
 * Fetches the link's folders that the prover lacks and L1 accepts, and restores damaged ones. Changes no configuration.
 * A new folder replaces a fetched one with the same keys, but never one that the operator has brought.
 */
const fetchFolders = Effect.fnUntraced(function*(link: KeyLink, prover: Prover): ScopedStep<Fetched> {
  const index = yield* Effect.catchTag(obtainIndex(link), "KeysRefused", Effect.succeed)
  if (index instanceof KeysRefused)
    return { folders: prover.folders, problem: index.message, markFollowed: Effect.void }
  const { isFollowed, markFollowed } = index
  const offered = foldersIn(index, link)
  const present = yield* readFolders(prover.folders)
  const isListed = ({ folder }: Offered): boolean => prover.folders.includes(folder)
  const listed = Array.dedupeWith(
    [...offered, ...yield* readFollowed(link)].filter(isListed),
    (one, other) => one.folder === other.folder
  )
  const hasEquivalent = (keys: Keys): boolean =>
    [...present, ...listed].some((each) => hasSameKeys(each, keys) && (isFollowed || !isFetched(each.folder)))
  const lacking = offered.filter((each) => !isListed(each) && !hasEquivalent(each))
  const damaged = yield* Effect.filter(listed, ({ entry, folder }) => Effect.map(isIntact(folder, entry), (is) => !is))
  const needed = Array.dedupeWith([...lacking, ...damaged], hasSameKeys)
  if (needed.length === 0) return { folders: prover.folders, markFollowed }

  const { next, now } = yield* Effect.mapError(
    keysOnL1(prover.l1, yield* readJoinFile(prover.join), [...needed, ...present]),
    (error) => Object.assign(new Error(`cannot ask L1 which keys it accepts: ${error.reason}`), transienceOf(error))
  )
  const isAccepted = (keys: Keys): boolean => [...now, ...next?.taken ?? []].some((each) => hasSameKeys(each, keys))
  const wanted = needed.filter(isAccepted)
  if (wanted.length > 0) yield* lockDownloads()
  for (const each of wanted) yield* provideFolder(each, prover.folders)

  const isKept = (folder: string): boolean => {
    // Without a new folder, only a damaged one of no use goes.
    if (wanted.length === 0) return !needed.some((each) => each.folder === folder) || now.length === 0
    if (!isFetched(folder)) return existsSync(folder)
    const keys = present.find((each) => each.folder === folder)
    return keys !== undefined && isAccepted(keys) && !wanted.some((each) => hasSameKeys(each, keys))
  }
  const folders = Array.dedupe([...prover.folders.filter(isKept), ...wanted.map(({ folder }) => folder)])
  const problem = offered.slice(-1).every(isAccepted) ? undefined : refusedByL1
  return { folders, problem, lacksActive: now.length === 0, markFollowed }
})

/**
 * Returns the flags of a new prover with the link's `join.json` and folders, after it has fetched them and asked for
 * consent. A folder `keys` that the operator has brought stays in use.
 */
export const fetchForNewProver = Effect.fnUntraced(function*(given: Flags, link: KeyLink): ScopedStep<Linked> {
  const copy = yield* fetchBeside({ ...given, config, join: given.link })
  const own = existsSync("keys") ? [resolve("keys")] : []
  const { folders, lacksActive, markFollowed, problem } = yield* fetchFolders(link, { ...copy, folders: own })
  const fetched = folders.filter(isFetched)
  // `copy` names the mock if the rollup has a system of that name.
  const mock = fetched.length === 0 || lacksActive ? copy.provingKeys : []
  if (problem !== undefined && folders.length + mock.length === 0) return yield* new KeysRefused({ message: problem })
  if (problem !== undefined) yield* Effect.logWarning(problem)
  if (fetched.length === 0) return yield* Effect.as(markFollowed, copy)
  // Listing a folder in `proving.keys` trusts its program, so the question covers the operator's own, too.
  yield* askForPrograms(given, link, folders)
  return yield* Effect.as(markFollowed, { ...copy, provingKeys: [...mock, ...folders] })
})

/** Replaces `proving.keys` in `prover.json`. All other fields, and the operator's comments, stay as they are. */
const writeKeysField = Effect.fnUntraced(function*(names: ReadonlyArray<string>): Step<void> {
  const fs = yield* FileSystem.FileSystem
  const path = yield* fs.realPath(config)
  const text = legacyHookDecode(yield* fs.readFile(path))
  const edits = modify(text, ["proving", "keys"], names, { formattingOptions: { insertSpaces: true, tabSize: 2 } })
  yield* writeDurably(path, applyEdits(text, edits), (yield* fs.stat(path)).mode)
})

/**
 * Brings an existing prover's `proving.keys` in line with the link, and returns whether that field has changed. It
 * changes nothing unless the operator consents, and the node could start with the new folders.
 */
export const followKeys = Effect.fnUntraced(function*(given: Flags, node: NodeConfig): ScopedStep<boolean> {
  const link = keyLinkOf(given)
  if (link === undefined) return false
  const before = keyFolders(node.proving)
  const prover = { join: node.l1.addressesFile, l1: node.l1.url, folders: before }
  const { folders, markFollowed, problem } = yield* fetchFolders(link, prover)
  if (problem !== undefined) yield* Effect.logWarning(problem)
  const added = folders.filter((folder) => !before.includes(folder))
  if (added.length === 0 && folders.length === before.length)
    return yield* Effect.as(Effect.ignore(markFollowed), false)

  const fields = { ...configOverridesFromFlags(given), "proving.keys": JSON.stringify(folders) }
  const planned = { node: yield* readNodeConfig(config, fields), rollup: yield* readJoinFile(prover.join) }
  const faults = yield* obstacles(planned)
  if (faults.length > 0) return yield* new KeysRefused({ message: [...faults, `${config} is unchanged.`].join("\n") })
  yield* refuseExposedMoney(planned.node, planned.rollup.chainId)
  yield* askForPrograms(given, link, added)
  yield* acceptCommands(node.data, added)
  const names = folders.map((folder) => isWithin(folder, resolve(".")) ? relative(".", folder) : folder)
  yield* writeKeysField(names)
  yield* markFollowed
  const unused = before.filter((folder) => isFetched(folder) && existsSync(folder) && !folders.includes(folder))
  yield* printLines([
    `✓ \`proving.keys\` in ${config} now lists ${names.join(" and ")}.`,
    ...unused.map((folder) => `Once the node has restarted, you can delete ${basename(folder)}.`)
  ])
  return true
}, Effect.scoped)

/** Waits until another `lignum join` has added a fetched folder to `prover.json`, and returns the new configuration. */
export const awaitNewKeys = Effect.fnUntraced(function*(given: Flags, node: NodeConfig): Step<NodeConfig> {
  const fs = yield* FileSystem.FileSystem
  const isNew = (folder: string): boolean => isFetched(folder) && !keyFolders(node.proving).includes(folder)
  for (let checked = "";;) {
    yield* Effect.sleep("2 seconds")
    const text = yield* Effect.orElseSucceed(fs.readFileString(config), () => checked)
    if (text === checked) continue
    const next = yield* Effect.option(readNodeConfig(config, configOverridesFromFlags(given)))
    if (Option.isNone(next)) continue
    if (keyFolders(next.value.proving).some(isNew)) return next.value
    checked = text
  }
})
