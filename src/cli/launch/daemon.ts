/**
 * Runs `lignum up` and `lignum join` as daemons, at most one in each folder.
 */
import { Effect, type Scope } from "effect"
import { existsSync, rmSync } from "node:fs"
import { resolve } from "node:path"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { tryLockFile } from "../../platform/files/FileLock.ts"
import { writeFailed } from "../../platform/files/HashedFile.ts"
import { lasting } from "../../platform/process/Lasting.ts"
import { tellServiceManager } from "../../platform/process/ServiceManager.ts"
import { NamedWaits } from "../../platform/telemetry/NamedWaits.ts"
import { usualFile } from "../support/configuration.ts"
import { withPlainLog, withUntimedLog } from "../support/log.ts"
import { isPermanent, keepTrying } from "./keepTrying.ts"
import { withPasswordCache, type Passwords } from "./passwords.ts"

/** The file that a running `lignum up` or `lignum join` keeps locked. */
export const lockFile = "lignum.lock"

/**
 * Locks the folder until the scope closes. The lock file is in the folder, because a service and a shell may have
 * different temporary folders.
 */
const lockFolder = Effect.fnUntraced(function*(folder: string): Effect.fn.Return<void, Error, Scope.Scope> {
  const file = resolve(folder, lockFile)
  const lock = yield* Effect.try({ try: () => tryLockFile(file), catch: writeFailed(file) })
  if (lock === undefined) {
    const reason = "`lignum up` or `lignum join` already runs in this folder. Stop that command first"
    return yield* new ConfigurationUnusable({ path: resolve(folder), reason })
  }
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      // A command that has refused to begin leaves no file.
      if (!existsSync(resolve(folder, usualFile))) rmSync(file, { force: true })
      lock.close()
    })
  )
}, Effect.uninterruptible)

/**
 * Runs a command in a folder until it is stopped. It ignores SIGHUP, so a closed terminal ends only a prompt. It
 * notifies systemd at once, because a wait for ether may take days.
 */
export const runAsDaemon = <E, R>(folder: string, command: (passwords: Passwords) => Effect.Effect<never, E, R>) => {
  const passwords: Passwords = new Map()
  return Effect.gen(function*() {
    yield* tellServiceManager
    yield* keepTrying(lockFolder(folder), { what: "lock the folder", isFinal: isPermanent })
    return yield* command(passwords).pipe(withUntimedLog, Effect.provideService(NamedWaits, new Set()))
  }).pipe(withPasswordCache(passwords), lasting, withPlainLog)
}

/** Switches to the log of running programs: lines have timestamps, and alarms report waits. */
export const withRunningLog = <A, E, R>(running: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  withPlainLog(Effect.provideService(running, NamedWaits, undefined))
