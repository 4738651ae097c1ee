/**
 * Lets anyone who may write to a database's folder get a backup, also while another process has locked the database.
 *
 * Only the holder of the lock can read the database. So the asker creates `ledger.db.backup-request`. The holder
 * deletes that file, makes the copy, and writes the outcome to `ledger.db.backup-reply`.
 */
import { Effect, Queue, Schema, type Scope } from "effect"
import { existsSync, statSync, unwatchFile, watchFile } from "node:fs"
import { readFile, rename, rm, writeFile } from "node:fs/promises"
import { basename, join } from "node:path"
import { DatabaseSync } from "node:sqlite"
import { pathToFileURL } from "node:url"
import { reasonOf } from "../../errors/SystemFault.ts"
import { type FileLock, isFileLocked, tryLockFile } from "../../files/FileLock.ts"
import { hasForeignLog } from "../Leftovers.ts"
import { BackupFailed, backupFolderOf } from "./Copies.ts"
import { copyDatabase } from "./Copying.ts"

const Reply = Schema.fromJsonString(
  Schema.Union([Schema.Struct({ copy: Schema.String }), Schema.Struct({ reason: Schema.String })])
)

const pollMillis = 250

/** The number of polls after which a lock holder that has not picked up the request counts as unresponsive. */
const maxPolls = 120

/** Returns the path of the file that asks a database's lock holder for a backup. */
const requestOf = (file: string): string => `${file}.backup-request`
/** Returns the path of the file in which the lock holder reports a backup's outcome. */
const replyOf = (file: string): string => `${file}.backup-reply`

/** Runs a step of a backup, and converts any error into `BackupFailed` for `file`. */
const attempt = <A>(file: string, work: () => A | Promise<A>): Effect.Effect<A, BackupFailed> =>
  Effect.tryPromise({ try: async () => work(), catch: (error) => new BackupFailed({ file, reason: reasonOf(error) }) })

/** Answers requests for backups of a locked database, until the scope closes. */
export const answerBackupRequests = Effect.fnUntraced(function*(
  database: DatabaseSync,
  file: string
): Effect.fn.Return<void, never, Scope.Scope> {
  const request = requestOf(file)
  const changes = yield* Queue.sliding<void>(1)
  const onChange = (): void => void Queue.offerUnsafe(changes, undefined)
  yield* Effect.acquireRelease(
    Effect.sync(() => watchFile(request, { interval: pollMillis, persistent: false }, onChange)),
    () => Effect.sync(() => unwatchFile(request, onChange))
  )

  const answer = Effect.gen(function*() {
    yield* attempt(file, () => rm(request))
    const reply = yield* Effect.match(copyDatabase(database, file), {
      onSuccess: (copy) => ({ copy: basename(copy) }),
      onFailure: ({ reason }) => ({ reason })
    })
    // The asker must not read half a reply.
    yield* attempt(file, () => writeFile(`${replyOf(file)}.tmp`, Schema.encodeSync(Reply)(reply)))
    yield* attempt(file, () => rename(`${replyOf(file)}.tmp`, replyOf(file)))
  })
  const answerIfAsked = Effect.suspend(() => existsSync(request) ? Effect.ignore(answer) : Effect.void)
  yield* Effect.forkScoped(Effect.forever(Effect.andThen(answerIfAsked, Queue.take(changes))))
})

/** Opens a database that no process has locked. Throws if the log beside it belongs to another copy. */
const openUnlocked = (file: string): DatabaseSync => {
  // SQLite would write that log into the file.
  if (hasForeignLog(file))
    throw new Error("the log beside it is left over from another copy of the file. Remove that log")
  return new DatabaseSync(file, { timeout: 5_000 })
}

/** Backs up an unlocked database in this process, and returns the copy's path. */
const copyHere = (file: string): Effect.Effect<string, BackupFailed> =>
  Effect.acquireUseRelease(
    attempt(file, () => openUnlocked(file)),
    (database) => copyDatabase(database, file),
    (database) => Effect.sync(() => database.close())
  )

/**
 * Requests a backup from the process that has locked the database, and returns the copy's path. Copies it here if that
 * process ends. Fails if the process has not picked up the request after `maxPolls` polls.
 */
const askHolder = Effect.fnUntraced(function*(file: string): Effect.fn.Return<string, BackupFailed> {
  yield* attempt(file, () => rm(replyOf(file), { force: true }))
  yield* attempt(file, () => writeFile(requestOf(file), ""))
  for (let polls = 0; !existsSync(replyOf(file)); polls++) {
    if (!isFileLocked(file)) return yield* copyHere(file)
    if (polls >= maxPolls && existsSync(requestOf(file))) {
      const reason = "the program that has locked it does not answer. Stop that program, and try again"
      return yield* new BackupFailed({ file, reason })
    }
    yield* Effect.sleep(pollMillis)
  }
  const reply = yield* attempt(file, async () => Schema.decodeSync(Reply)(await readFile(replyOf(file), "utf8")))
  return "copy" in reply ? join(backupFolderOf(file), reply.copy) : yield* new BackupFailed({ file, ...reply })
})

/** Waits until no other backup of the file is under way, and returns the lock that excludes others. */
const acquireBackupLock = Effect.fnUntraced(function*(file: string): Effect.fn.Return<FileLock, BackupFailed> {
  while (true) {
    const lock = yield* attempt(file, () => tryLockFile(`${file}.backup-lock`, file))
    if (lock !== undefined) return lock
    yield* Effect.sleep(pollMillis)
  }
})

const sqliteNotADatabase = 26

/** The size of SQLite's smallest page. */
const minDatabaseBytes = 512

/**
 * Whether a path is a file with SQLite's header. Takes no lock, and creates no file. SQLite reads the header, because
 * closing the file in any other way would release this process's locks on it.
 */
const isDatabase = (file: string): boolean => {
  const stats = statSync(file)
  // SQLite opens an empty file as a new database.
  if (!stats.isFile() || stats.size < minDatabaseBytes) return false
  try {
    using database = new DatabaseSync(new URL("?immutable=1", pathToFileURL(file)), { readOnly: true })
    database.exec("PRAGMA schema_version")
    return true
  } catch (error) {
    // Without a lock, a database can look damaged while its program writes.
    return (error as { readonly errcode?: number }).errcode !== sqliteNotADatabase
  }
}

/** Makes a checked copy of a database, whether or not a program uses it. Returns the copy's path. */
export const backUpDatabase = Effect.fnUntraced(
  function*(file: string): Effect.fn.Return<string, BackupFailed, Scope.Scope> {
    if (!existsSync(file))
      return yield* new BackupFailed({ file, reason: "it does not exist. Check its path, and the current folder" })
    if (!(yield* attempt(file, () => isDatabase(file))))
      return yield* new BackupFailed({ file, reason: "it is not a database. Name a database file, such as ledger.db" })
    yield* Effect.acquireRelease(acquireBackupLock(file), (lock) => Effect.sync(() => lock.close()), {
      interruptible: true
    })
    const messages = [requestOf(file), replyOf(file)]
    const removeMessages = attempt(file, () => Promise.all(messages.map((path) => rm(path, { force: true }))))
    yield* Effect.addFinalizer(() => Effect.ignore(removeMessages))
    return yield* isFileLocked(file) ? askHolder(file) : copyHere(file)
  },
  Effect.scoped
)
