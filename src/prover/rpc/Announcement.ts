/**
 * Publishes an address in a file while a service is reachable.
 */
import { Effect, FileSystem, type Scope } from "effect"
import { reasonOf } from "../../platform/errors/SystemFault.ts"
import { writeDurably } from "../../platform/files/DurableFile.ts"

/**
 * Writes a file atomically, and deletes it when the scope closes. After `kill -9` the file remains, and the next start
 * replaces it. Only commands read it, so the service continues if it cannot be written.
 */
export const announceIn = Effect.fnUntraced(function*(
  file: string,
  text: string
): Effect.fn.Return<void, never, FileSystem.FileSystem | Scope.Scope> {
  const fs = yield* FileSystem.FileSystem
  yield* writeDurably(file, text).pipe(
    Effect.catch((error) =>
      Effect.logWarning(`commands may not find this node, because it cannot write ${file}: ${reasonOf(error)}`)
    )
  )
  yield* Effect.addFinalizer(() => Effect.ignore(fs.remove(file)))
})
