/**
 * Publishes an address in a file while a service is reachable.
 */
import { Effect, FileSystem, type PlatformError, type Scope } from "effect"

/** Writes a file atomically, and deletes it when the scope closes. After `kill -9` the file remains, and the next start replaces it. */
export const announceIn = Effect.fnUntraced(function*(
  file: string,
  text: string
): Effect.fn.Return<void, PlatformError.PlatformError, FileSystem.FileSystem | Scope.Scope> {
  const fs = yield* FileSystem.FileSystem
  const temporary = `${file}.tmp`
  yield* fs.writeFileString(temporary, text)
  yield* fs.rename(temporary, file)
  yield* Effect.addFinalizer(() => Effect.ignore(fs.remove(file)))
})
