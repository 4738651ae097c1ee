/**
 * A small JSON file in which `lignum up` or `lignum join` stores a consent. The folder's lock makes the command its
 * only writer.
 */
import { Effect, type FileSystem, Schema, SchemaGetter, Semaphore } from "effect"
import { existsSync } from "node:fs"
import { AmountWithUnit, exactEther } from "../../domain/Ether.ts"
import { readConfigurationFile, writeJson } from "../../platform/config/ConfigurationFile.ts"

/** An amount of wei that the file shows in ether. */
export const Ether = AmountWithUnit.pipe(
  Schema.encodeTo(Schema.String, {
    decode: SchemaGetter.passthrough(),
    encode: SchemaGetter.transform((text) => exactEther(Schema.decodeSync(AmountWithUnit)(text)))
  })
)

export interface StoredFile<A> {
  /** Undefined while there is no file. */
  readonly value: A | undefined
  /**
   * Changes the value, and writes it unless the file has it already. After a failure the value stays changed, so a
   * typed answer is not lost: call {@link flush} before you rely on the file.
   */
  readonly set: (value: A) => Effect.Effect<void, Error, FileSystem.FileSystem>
  readonly flush: Effect.Effect<void, Error, FileSystem.FileSystem>
}

/** Reads a JSON file by `schema` if it exists, and returns a handle that holds the value and writes changes back. */
export const openStoredFile = Effect.fnUntraced(function*<A, I>(
  schema: Schema.Codec<A, I>,
  path: string
): Effect.fn.Return<StoredFile<A>, Error, FileSystem.FileSystem> {
  const encode = Schema.encodeSync(schema)
  let value = existsSync(path) ? yield* readConfigurationFile(schema, path) : undefined
  let written = value && JSON.stringify(encode(value))
  const writing = yield* Semaphore.make(1)
  const flush = writing.withPermit(Effect.gen(function*() {
    const json = value && encode(value)
    if (JSON.stringify(json) === written) return
    yield* writeJson(path, json)
    written = JSON.stringify(json)
  }))
  const set = (next: A) => Effect.andThen(Effect.sync(() => value = next), flush)
  return {
    flush,
    set,
    get value() {
      return value
    }
  }
})
