/**
 * Fetches a link's index and its proving-key folders (LK-11).
 *
 * A folder grows as a draft under another name, and gets its own name only when every file has its hash. The draft is
 * all the state, so a download goes on after a kill, a broken line or a full disk.
 */
import { Effect, Option, Schema, Stream } from "effect"
import { HttpClient } from "effect/http"
import { constants, existsSync, lstatSync, readdirSync } from "node:fs"
import { chmod, copyFile, mkdir, open, rename, rm } from "node:fs/promises"
import { dirname, join, relative } from "node:path"
import { askText, clientOf, refusalOf } from "../../chains/ledger/RemoteLedger.ts"
import {
  digestOf,
  hashFile,
  type IndexedFile,
  type IndexedFolder,
  type KeyIndex,
  KeyIndexText,
  maxIndexBytes,
  sizeOf
} from "../../chains/link/KeyIndex.ts"
import { LinkHttp } from "../../chains/link/Requests.ts"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import { publishFolder } from "../../platform/files/DurableFile.ts"
import { expectFree, minFreeBytes } from "../../platform/files/FreeSpace.ts"
import { WriteFailed, writing } from "../../platform/files/HashedFile.ts"
import { makeFolderSync, passToOwner } from "../../platform/files/Ownership.ts"
import { unlessStalled } from "../../platform/time/ProgressLimit.ts"
import { keepTrying, Unavailable } from "../launch/keepTrying.ts"

/** The part of a link that leads to its folders. */
export interface KeyLink {
  readonly server: string
  readonly digest: string
}

/** A link's folders cannot be used, and waiting does not change that. */
export class KeysRefused extends Schema.TaggedError<KeysRefused>()("KeysRefused", { message: Schema.String }) {}

/** Runs requests with the client that obeys the dialling rule and follows no redirect. */
const withLinkHttp = <A, E>(requests: Effect.Effect<A, E, HttpClient.HttpClient>): Effect.Effect<A, E> =>
  Effect.flatMap(LinkHttp, (http) => Effect.provide(requests, http))

/** Decodes an index whose text has matched its digest. */
export const decodeIndex = (text: string): Effect.Effect<KeyIndex, KeysRefused> =>
  Effect.mapError(Schema.decodeEffect(KeyIndexText)(text), ({ message }) => {
    const cure = "Update lignum, or tell the rollup's team"
    return new KeysRefused({ message: `cannot use the link's list of proving keys: ${excerpt(message)}. ${cure}` })
  })

/** Fetches the text of a link's index, and fails unless it matches the digest. */
export const fetchIndex = Effect.fnUntraced(function*(
  { digest, server }: KeyLink
): Effect.fn.Return<string, KeysRefused | Unavailable> {
  const failure = "cannot fetch the link's list of proving keys"
  const text = yield* Effect.mapError(withLinkHttp(askText(server, `keys/${digest}`, maxIndexBytes)), (error) => {
    if (error.isTransient !== false) return new Unavailable({ reason: `${failure}: ${error.reason}` })
    const cure = "Check the link with the rollup's team, or get the folder from the team and name it with --keys"
    return new KeysRefused({ message: `${failure}: ${error.reason}. ${cure}` })
  })
  if (digestOf(text) === digest) return text
  return yield* new Unavailable({ reason: `${failure}: the server's answer does not match the link's digest` })
})

/** Returns the size of a plain file, or undefined if the path has none. */
const plainSize = (path: string): number | undefined => {
  const stats = existsSync(path) ? lstatSync(path) : undefined
  return stats?.isFile() ? stats.size : undefined
}

/** Whether a path has a plain file with the size and the hash of an index's entry. */
const hasContent = (path: string, { sha256, size }: IndexedFile): Effect.Effect<boolean> =>
  Effect.promise(async () => plainSize(path) === size && await hashFile(path).catch(() => undefined) === sha256)

/** Returns the paths of all entries in a folder that are neither a plain file of the index, nor a folder above one. */
const findStrays = (folder: string, { files }: IndexedFolder): ReadonlyArray<string> => {
  const names = new Set(files.map(({ name }) => name))
  return readdirSync(folder, { recursive: true, withFileTypes: true }).flatMap((entry) => {
    const path = join(entry.parentPath, entry.name)
    const name = relative(folder, path)
    const belongs = entry.isDirectory()
      ? files.some((file) => file.name.startsWith(`${name}/`))
      : entry.isFile() && names.has(name)
    return belongs ? [] : [path]
  })
}

/** Whether a folder has exactly the files of an index's entry, and can run those that are programs. */
export const isIntact = Effect.fnUntraced(function*(folder: string, entry: IndexedFolder): Effect.fn.Return<boolean> {
  if (!existsSync(join(folder, "/")) || findStrays(folder, entry).length > 0) return false
  for (const file of entry.files) {
    const path = join(folder, file.name)
    if (!(yield* hasContent(path, file))) return false
    if (file.isExecutable && (lstatSync(path).mode & 0o100) === 0) return false
  }
  return true
})

/** A server must send this many bytes within `stallLimit`. Otherwise the download goes on with a new request. */
const minProgressBytes = 64 * 1_024
const stallLimit = "30 seconds"

/** Requests the bytes that a file lacks, and appends them. It never lets the file grow beyond its size in the index. */
const appendRest = Effect.fnUntraced(
  function*(
    { digest, server }: KeyLink,
    { sha256, size }: IndexedFile,
    path: string,
    onSize: (size: number) => void
  ) {
    let written = plainSize(path) ?? 0
    const client = HttpClient.withScope(yield* clientOf(server))
    const headers = { "user-agent": "lignum", ...written > 0 && { range: `bytes=${written}-` } }
    const response = yield* client.get(`keys/${digest}/${sha256}`, { headers })
    const isRest = response.status === 206 && response.headers["content-range"]?.startsWith(`bytes ${written}-`)
    if (!isRest && response.status !== 200)
      return yield* Effect.mapError(refusalOf(response), ({ reason }) => new Unavailable({ reason }))
    const file = yield* Effect.acquireRelease(
      writing(path, () => open(path, constants.O_WRONLY | constants.O_APPEND | constants.O_NOFOLLOW)),
      (file) => Effect.ignore(writing(path, () => file.close()))
    )
    // A proxy may ignore the range, and send the whole file.
    if (!isRest) yield* writing(path, () => file.truncate(written = 0))
    yield* Stream.runForEachWhile(response.stream, (chunk) =>
      writing(path, async () => {
        const wanted = chunk.subarray(0, size - written)
        await file.appendFile(wanted)
        onSize(written += wanted.length)
        return written < size
      }))
  },
  Effect.scoped,
  withLinkHttp,
  Effect.mapError((error) => {
    const isExplained = error instanceof WriteFailed || error instanceof Unavailable
    return isExplained ? error : new Unavailable({ reason: excerpt(innermostReason(error)) })
  })
)

export interface Download {
  readonly link: KeyLink
  readonly entry: IndexedFolder
  /** The folder's final path. */
  readonly folder: string
  /** Its path while it is incomplete, on the same file system. */
  readonly draft: string
  /** Folders of this machine that may have some of the files already, as after a new measurement. */
  readonly similar: ReadonlyArray<string>
  /** Gets the number of bytes that the draft has. */
  readonly onProgress: (bytes: number) => void
}

/**
 * Makes one attempt to complete a file of the draft. Deletes a complete file that has another hash.
 *
 * @param before the bytes of the files before it in the index
 */
const completeFile = Effect.fnUntraced(function*(
  { draft, entry, link, onProgress, similar }: Download,
  file: IndexedFile,
  before: number
): Effect.fn.Return<void, Unavailable | WriteFailed> {
  const path = join(draft, file.name)
  if (yield* hasContent(path, file)) return
  yield* writing(path, async () => {
    if ((plainSize(path) ?? 0) >= file.size) await rm(path, { force: true })
    await mkdir(dirname(path), { recursive: true })
    await (await open(path, "a", 0o600)).close()
  })
  yield* expectFree(draft, sizeOf(entry.files) - before - (plainSize(path) ?? 0) + minFreeBytes)
  const twin = yield* Effect.findFirst(similar.map((each) => join(each, file.name)), (each) => hasContent(each, file))
  if (Option.isSome(twin)) yield* writing(path, () => copyFile(twin.value, path, constants.COPYFILE_FICLONE))
  else if (file.size > 0) {
    let counted = plainSize(path) ?? 0
    const receive = (progress: () => void): ReturnType<typeof appendRest> =>
      appendRest(link, file, path, (size) => {
        onProgress(before + size)
        if (Math.abs(size - counted) < minProgressBytes) return
        counted = size
        progress()
      })
    const orElse = (): Effect.Effect<never, Unavailable> => new Unavailable({ reason: "the server has stalled" })
    yield* unlessStalled(receive, { duration: stallLimit, orElse })
  }
  if (plainSize(path) !== file.size) return yield* new Unavailable({ reason: "the server has ended its answer early" })
  if (yield* hasContent(path, file)) return
  yield* writing(path, () => rm(path))
  return yield* new Unavailable({ reason: "the server's bytes do not match the link's digest, so they are deleted" })
})

/** Fetches a folder, or repairs a damaged one. It waits through every fault, and says for what. */
export const downloadFolder = Effect.fnUntraced(function*(download: Download): Effect.fn.Return<void, Error> {
  const { draft, entry, folder, onProgress } = download
  const onDisk = (write: () => Promise<unknown>): Effect.Effect<unknown, WriteFailed> =>
    keepTrying(Effect.uninterruptible(writing(folder, write)), { what: "store the proving keys" })
  yield* onDisk(async () => {
    makeFolderSync(draft)
    if (lstatSync(folder, { throwIfNoEntry: false })?.isDirectory()) {
      await rm(draft, { recursive: true })
      await rename(folder, draft)
    }
    for (const stray of [folder, ...findStrays(draft, entry)]) await rm(stray, { recursive: true, force: true })
  })
  let before = 0
  for (const file of entry.files) {
    const path = join(draft, file.name)
    const complete = Effect.andThen(
      completeFile(download, file, before),
      writing(path, () => chmod(path, file.isExecutable ? 0o755 : 0o644))
    )
    yield* keepTrying(complete, { what: `fetch ${file.name} of the proving keys` })
    passToOwner(path)
    onProgress(before += file.size)
  }
  yield* onDisk(() => publishFolder(draft, folder))
})
