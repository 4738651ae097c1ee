/**
 * Serves the published proving-key folders (LK-10): an index at `/keys/DIGEST`, and its files at `/keys/DIGEST/SHA256`.
 *
 * A request names no path, and a file is sent only while it has the published hash. So nothing that is put into a
 * folder later, or in a file's place, can leave the machine.
 */
import * as NodeStream from "@effect/platform-node/NodeStream"
import { Effect, Layer, Schema, Stream } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { createReadStream, readFileSync, statSync } from "node:fs"
import { dirname, resolve } from "node:path"
import { hashFile, isSha256, KeyIndexText } from "../../chains/link/KeyIndex.ts"
import { reasonOf } from "../../platform/errors/SystemFault.ts"
import { answerRange, refuse } from "../../platform/net/JsonAnswers.ts"
import { keyTurn, requestTurn } from "../../platform/net/UrgentFirst.ts"
import { Publication, publicationPath } from "./PublishedKeys.ts"

interface Served extends Pick<Publication, "kept"> {
  readonly index: Buffer
  /** The files by their hashes. */
  readonly files: ReadonlyMap<string, { readonly name: string; readonly path: string; readonly size: number }>
}

/** Returns a text that changes whenever a file is written or replaced. Throws if there is no file. */
const versionOf = (path: string): string => {
  const { ctimeNs, ino, size } = statSync(path, { bigint: true })
  return `${ino} ${size} ${ctimeNs} ${path}`
}

/** Reads a record of `published-keys`. */
const readServed = (joinPath: string, record: string): Served => {
  const { folders, index, kept } = Schema.decodeSync(Schema.fromJsonString(Publication))(readFileSync(record, "utf8"))
  const files = Schema.decodeSync(KeyIndexText)(index).folders.flatMap(({ files }, i) =>
    files.map(({ name, sha256, size }) => {
      return [sha256, { name, path: resolve(dirname(joinPath), folders[i]!, name), size }] as const
    })
  )
  return { index: Buffer.from(index), files: new Map(files), kept }
}

const unknownDigest = "this server has published no proving-key folder with the link's digest"

/** Returns the routes of the folders that are published beside a `join.json`. They follow new publications at once. */
export const keyRoutes = (joinPath: string): Layer.Layer<never, never, HttpRouter.HttpRouter> => {
  const records = new Map<string, Served>()
  const servedAt = (record: string): Served =>
    records.getOrInsertComputed(versionOf(record), () => readServed(joinPath, record))
  // All requests share one pass over a file, and it outlasts a client's timeout. A failed pass is not remembered.
  const hashing = new Map<string, Promise<string>>()
  const hashOf = (path: string): Promise<string> => {
    const version = versionOf(path)
    const hashed = hashing.getOrInsertComputed(version, () => hashFile(path))
    hashed.catch(() => hashing.delete(version))
    return hashed
  }

  const answerKeys = Effect.gen(function*() {
    const { digest = "", sha256 } = yield* HttpRouter.params
    yield* requestTurn
    const reading = Effect.try(() => isSha256(digest) ? servedAt(publicationPath(joinPath, digest)) : undefined)
    const served = yield* Effect.orElseSucceed(reading, () => undefined)
    if (served === undefined) return refuse(404, unknownDigest)
    if (sha256 === undefined) return HttpServerResponse.uint8Array(served.index, { contentType: "application/json" })
    const file = served.files.get(sha256)
    if (file === undefined) return refuse(404, "the index has no file with this hash")
    const { name, path, size } = file
    if (sha256 in served.kept) return HttpServerResponse.uint8Array(Buffer.from(served.kept[sha256]!, "base64"))
    const found = yield* Effect.orElseSucceed(Effect.tryPromise(() => hashOf(path)), () => undefined)
    if (found !== sha256) {
      return refuse(410, `the server's ${name} is missing, unreadable or changed. Ask the team for the current link`)
    }
    const onError = (error: unknown): { readonly reason: string } => ({ reason: `${path}: ${reasonOf(error)}` })
    const from = (start: number): Stream.Stream<Uint8Array, { readonly reason: string }> =>
      NodeStream.fromReadable<Uint8Array, { readonly reason: string }>({
        evaluate: () => createReadStream(path, { start, end: Math.max(size - 1, 0) }),
        onError
      }).pipe(Stream.tap(() => keyTurn))
    return yield* answerRange({ file: { sha256, size }, from })
  })
  return Layer.merge(
    HttpRouter.add("GET", "/keys/:digest", answerKeys),
    HttpRouter.add("GET", "/keys/:digest/:sha256", answerKeys)
  )
}
