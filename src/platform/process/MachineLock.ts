/**
 * A lock that all processes of a machine share. Several prover operators on one machine use it, so that large proofs do not run at the same
 * time and use up the memory.
 *
 * It is SQLite's lock on an empty database. The system releases it when its process ends, even if the process is killed.
 */
import { Effect, type Scope } from "effect"
import { existsSync } from "node:fs"
import { tmpdir, userInfo } from "node:os"
import { join } from "node:path"
import { DatabaseSync } from "node:sqlite"

/** Returns the locked database, or undefined while another holder has the lock. */
const tryLock = (name: string): DatabaseSync | undefined => {
  const database = new DatabaseSync(join(tmpdir(), `lignum-${userInfo().uid}-${name}.lock`), { timeout: 0 })
  try {
    database.exec("BEGIN EXCLUSIVE")
    return database
  } catch {
    database.close()
    return undefined
  }
}

/** Runs an effect while a lock is held. Tries again until it has the lock, and can be interrupted meanwhile. */
const holding = (lock: () => DatabaseSync | undefined) => <A, E, R>(work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> => {
  const acquire: Effect.Effect<DatabaseSync> = Effect.suspend(() => {
    const database = lock()
    return database === undefined ? Effect.andThen(Effect.interruptible(Effect.sleep("200 millis")), acquire) : Effect.succeed(database)
  })
  return Effect.acquireUseRelease(acquire, () => work, (database) => Effect.sync(() => database.close()))
}

/** Takes this machine's lock until the scope closes. Returns false if another holder has it. */
export const takeMachineLock = (name: string): Effect.Effect<boolean, never, Scope.Scope> =>
  Effect.map(
    Effect.acquireRelease(Effect.sync(() => tryLock(name)), (database) => Effect.sync(() => database?.close())),
    (database) => database !== undefined
  )

/**
 * Runs an effect while this machine's lock is held.
 *
 * @param urgent whether it goes before all work that is not urgent, except for the work that has begun
 */
export const withMachineLock = (name: string, urgent = false) => <A, E, R>(work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> => {
  const urgentName = `${name}-urgent`
  if (urgent) return holding(() => tryLock(urgentName))(holding(() => tryLock(name))(work))
  return holding(() => {
    const nothingUrgent = tryLock(urgentName)
    nothingUrgent?.close()
    return nothingUrgent && tryLock(name)
  })(work)
}

/** Makes a file or folder unless it exists. If several processes need it, one makes it, and the others wait. */
export const onceOnMachine = <E, R>(file: string, lock: string, make: Effect.Effect<unknown, E, R>): Effect.Effect<void, E, R> => {
  const makeMissing = Effect.suspend(() => existsSync(file) ? Effect.void : Effect.asVoid(make))
  return Effect.suspend(() => existsSync(file) ? Effect.void : withMachineLock(lock, true)(makeMissing))
}
