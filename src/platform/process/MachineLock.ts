/**
 * A lock that all of a user's processes on a machine share. Several prover operators on one machine use it, so that
 * large proofs do not run at the same time and use up the memory. It is a file in the temporary folder.
 */
import { Effect, Scope } from "effect"
import { createHash } from "node:crypto"
import { once } from "node:events"
import { existsSync, mkdirSync } from "node:fs"
import { createServer, type Server } from "node:net"
import { dirname } from "node:path"
import { hasCode } from "../errors/SystemFault.ts"
import { type FileLock, tryLockFile } from "../files/FileLock.ts"
import { type WriteFailed, writeFailed } from "../files/HashedFile.ts"
import { retryForever } from "../telemetry/Retry.ts"
import { usersTemporary } from "./Folders.ts"

/** Returns the lock, or undefined while another holder has it. */
export type TryLock = Effect.Effect<FileLock | undefined, WriteFailed>

/** Tries once to take the named file lock in the user's temporary folder. Undefined if another holder has it. */
const tryLock = (name: string): TryLock =>
  Effect.suspend(() => {
    const file = usersTemporary(`${name}.lock`)
    const lock = () => {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
      return tryLockFile(file)
    }
    return Effect.try({ try: lock, catch: writeFailed(file) })
  })

/** Tries a lock once, and holds it until the scope closes. Returns whether it got the lock. */
const untilScopeCloses = (lock: TryLock): Effect.Effect<boolean, WriteFailed, Scope.Scope> =>
  Effect.uninterruptible(Effect.flatMap(
    lock,
    (held) =>
      held === undefined
        ? Effect.succeed(false)
        : Effect.as(Effect.addFinalizer(() => Effect.sync(() => held.close())), true)
  ))

/** Waits for a lock, and keeps it until the scope closes. The wait can be interrupted. */
export const awaitLock = Effect.fnUntraced(
  function*(lock: TryLock, onBusy: Effect.Effect<void>): Effect.fn.Return<void, never, Scope.Scope> {
    while (
      !(yield* retryForever(untilScopeCloses(lock), {
        what: "take a lock in the temporary folder",
        pause: "1 second",
        reportAfter: 0
      }))
    ) {
      yield* Effect.andThen(onBusy, Effect.sleep("200 millis"))
    }
  }
)

/** Runs an effect while a lock is held. */
const holding =
  (lock: TryLock, onBusy: Effect.Effect<void>) => <A, E, R>(work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
    Effect.scopedWith((scope) => Effect.andThen(Scope.provide(awaitLock(lock, onBusy), scope), work))

/** Takes this machine's lock until the scope closes. Returns false if another holder has it. */
export const takeMachineLock = (name: string): Effect.Effect<boolean, WriteFailed, Scope.Scope> =>
  untilScopeCloses(tryLock(name))

/** Listens on an abstract Unix socket, which has no file. Returns undefined if another process has the name. */
const listenOnName = async (name: string): Promise<Server | undefined> => {
  const server = createServer((socket) => socket.destroy()).unref()
  try {
    await once(server.listen(`\0lignum-${createHash("sha256").update(name).digest("hex")}`), "listening")
    return server
  } catch (error) {
    if (hasCode(error, "EADDRINUSE")) return undefined
    throw error
  }
}

/**
 * Like {@link takeMachineLock}, but on Linux it also excludes other users, and processes with another temporary folder,
 * such as a service's.
 */
export const reserveName = (name: string): Effect.Effect<boolean, WriteFailed, Scope.Scope> =>
  untilScopeCloses(
    process.platform === "linux"
      ? Effect.tryPromise({ try: () => listenOnName(name), catch: writeFailed(`the lock ${name}`) })
      : tryLock(name)
  )

/**
 * Runs an effect while this machine's lock is held. While the temporary folder cannot be used, it says so and waits.
 *
 * @param urgent whether it goes before all work that is not urgent, except for the work that has begun
 * @param onBusy runs each time that another holder has the lock
 */
export const withMachineLock =
  (name: string, urgent = false, onBusy: Effect.Effect<void> = Effect.void) =>
  <A, E, R>(work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> => {
    const urgentLock = tryLock(`${name}-urgent`)
    if (urgent) return holding(urgentLock, onBusy)(holding(tryLock(name), onBusy)(work))
    const unlessUrgent = Effect.flatMap(urgentLock, (nothingUrgent) => {
      nothingUrgent?.close()
      return nothingUrgent === undefined ? Effect.undefined : tryLock(name)
    })
    return holding(unlessUrgent, onBusy)(work)
  }

/** Makes a file or folder unless it exists. If several processes need it, one makes it, and the others wait. */
export const onceOnMachine = <E, R>(
  file: string,
  lock: string,
  make: Effect.Effect<unknown, E, R>
): Effect.Effect<void, E, R> => {
  const makeMissing = Effect.suspend(() => existsSync(file) ? Effect.void : Effect.asVoid(make))
  return Effect.suspend(() => existsSync(file) ? Effect.void : withMachineLock(lock, true)(makeMissing))
}
