/**
 * Lets a user's processes take turns when their work does not fit into the machine's memory together.
 *
 * Asking the system for free memory fails: a proof that has just begun has hardly used any yet. So each piece of work
 * locks a file whose name has its MiB. A lock ends with its process, even after a kill.
 */
import { Effect, type Scope } from "effect"
import { existsSync, mkdirSync, readdirSync, rmSync } from "node:fs"
import { totalmem } from "node:os"
import { join } from "node:path"
import { type FileLock, isFileLocked, tryLockFile } from "../files/FileLock.ts"
import { writeFailed } from "../files/HashedFile.ts"
import { usersTemporary } from "./Folders.ts"
import { awaitLock, type TryLock, withMachineLock } from "./MachineLock.ts"

export interface MemoryNeed {
  readonly mebibytes: number
  /** Whether it goes before other work that waits. */
  readonly urgent: boolean
  /** Runs again and again while the work waits. */
  readonly onBusy: Effect.Effect<void>
}

/** Returns the memory of the machine, or of its container if that is less, in MiB. */
export const machineMebibytes = (): number =>
  Math.floor(Math.min(totalmem(), process.constrainedMemory() || Infinity) / 2 ** 20)

/** Whether a process still locks a reservation file. Deletes the file if none does. */
const isHeld = (file: string): boolean => {
  const lock = tryLockFile(file)
  if (lock === undefined) return true
  lock.close()
  rmSync(file, { force: true })
  return false
}

/** Adds up the MiB in the names of reservation files. */
const sumOf = (names: ReadonlyArray<string>): number => names.reduce((sum, name) => sum + Number.parseInt(name), 0)

/** The folder of the reservations by {@link keepMemory}. Its files are locked without a turn, so none is deleted. */
const keptFolder = (): string => usersTemporary("kept-memory")

const keptMebibytes = (folder = keptFolder()): number =>
  existsSync(folder) ? sumOf(readdirSync(folder).filter((name) => isFileLocked(join(folder, name)))) : 0

/**
 * Reserves `mebibytes` by locking a file, or returns undefined if they do not fit beside the other reservations. Work
 * that could never fit runs alone.
 */
const reserve = (folder: string, mebibytes: number): FileLock | undefined => {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const held = readdirSync(folder).filter((name) => isHeld(join(folder, name)))
  const reserved = sumOf(held)
  if (reserved > 0 && keptMebibytes() + reserved + mebibytes > machineMebibytes()) return undefined
  let number = 0
  while (held.includes(`${mebibytes}-${number}`)) number++
  return tryLockFile(join(folder, `${mebibytes}-${number}`))
}

/** Waits until `mebibytes` of the machine's memory are unreserved, and reserves them until the scope closes. */
export const reserveMemory = Effect.fnUntraced(function*(
  { mebibytes, onBusy, urgent }: MemoryNeed
): Effect.fn.Return<void, never, Scope.Scope> {
  const folder = usersTemporary("memory")
  const attempt: TryLock = Effect.try({ try: () => reserve(folder, mebibytes), catch: writeFailed(folder) })
  // The first in line keeps this lock while it waits, so that small work cannot starve large work.
  yield* withMachineLock("memory", urgent, onBusy)(awaitLock(attempt, onBusy))
})

/** Counts memory that a running program keeps between its pieces of work, until the scope closes. It takes no turn. */
export const keepMemory = (mebibytes: number): Effect.Effect<void, never, Scope.Scope> => {
  const folder = keptFolder()
  const lockAny = (): FileLock => {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    for (let number = 0;; number++) {
      const lock = tryLockFile(join(folder, `${mebibytes}-${number}`))
      if (lock !== undefined) return lock
    }
  }
  return mebibytes === 0
    ? Effect.void
    : awaitLock(Effect.try({ try: lockAny, catch: writeFailed(folder) }), Effect.void)
}
