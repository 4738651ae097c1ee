/**
 * A program of its own: `node LandlockLauncher.ts RULES COMMAND…` gives up all access that the rules do not grant, and
 * then becomes the command. Landlock needs no privilege and no namespace, so it also works in a container and under
 * systemd.
 *
 * It runs at each start of a proving program, so it imports next to nothing. The numbers are those of Linux's
 * `landlock.h`, and are the same on x64 and arm64.
 */
import { dlopen, getInt32, getRawPointer } from "node:ffi"
import { closeSync, fstatSync, openSync, writeSync } from "node:fs"
import type { Access, PathRules } from "./PathRules.ts"
import { socketFilter } from "./SocketFilter.ts"

const right = {
  execute: 1 << 0,
  writeFile: 1 << 1,
  readFile: 1 << 2,
  readFolder: 1 << 3,
  removeFile: 1 << 5,
  makeFile: 1 << 8,
  makeSocket: 1 << 9,
  move: 1 << 13,
  truncate: 1 << 14,
  controlDevice: 1 << 15,
  connectSocket: 1 << 16
}

/** The rights that Landlock's first version knows, and the version that added each further one. */
const firstRights = (1 << 13) - 1
const addedIn = [[2, right.move], [3, right.truncate], [5, right.controlDevice], [9, right.connectSocket]] as const

/** From this version on, Landlock also closes abstract Unix sockets and signals to other processes. */
const scopesSince = 6
const allScopes = 0b11

const reading = right.execute | right.readFile | right.readFolder
const overwriting = reading | right.writeFile | right.truncate
const rightsFor: Readonly<Record<Access, number>> = {
  read: reading,
  overwrite: overwriting,
  makeFiles: overwriting | right.makeFile | right.removeFile | right.move,
  makeSockets: right.makeSocket | right.removeFile,
  write: -1
}

/** The rights that a rule about a single file may have. */
const ofFiles = overwriting & ~right.readFolder | right.controlDevice | right.connectSocket

const call = { createRuleset: 444n, addRule: 445n, restrictSelf: 446n }
const askVersion = 1n
const pathBeneath = 1n
const openPathOnly = 0o10000000
const noNewPrivileges = 38
const setSeccomp = 22
const filterMode = 2n
const capabilitiesVersion = 0x20080522
const signalsThatNodeIgnores = { SIGPIPE: 13, SIGXFSZ: 25 }

const { functions: libc } = dlopen(null, {
  syscall: { arguments: ["i64", "pointer", "pointer", "pointer", "i64"], return: "i64" },
  prctl: { arguments: ["i32", "i64", "pointer", "i64", "i64"], return: "i32" },
  capset: { arguments: ["pointer", "pointer"], return: "i32" },
  signal: { arguments: ["i32", "pointer"], return: "pointer" },
  __errno_location: { return: "pointer" }
})
const errno = libc.__errno_location()

/** Returns a system call's result, or ends with the exit code that `Confinement.ts` expects of this step. */
const expectSuccess = (name: string, result: number | bigint, exitCode = 126): bigint => {
  if (result >= 0) return BigInt(result)
  writeSync(2, `Landlock is not available: ${name} failed with error ${getInt32(errno)}\n`)
  return process.exit(exitCode)
}

/** A C struct of 64-bit fields. */
const struct = (...fields: ReadonlyArray<number>): BigUint64Array => BigUint64Array.from(fields, BigInt)

/** Opens a path without any right to its content. Returns undefined if it is missing or out of this user's reach. */
const openPath = (path: string): number | undefined => {
  try {
    return openSync(path, openPathOnly)
  } catch {
    return undefined
  }
}

/** Refuses all Unix sockets, for a Landlock that cannot tell the program's own from tmux's. */
const closeSockets = (): void => {
  const program = struct(socketFilter.length, Number(getRawPointer(socketFilter)))
  expectSuccess("its filter for sockets", libc.prctl(setSeccomp, filterMode, program, 0n, 0n))
}

/**
 * Confines this thread to the rules' paths, and drops all capabilities. If this Landlock cannot restrict Unix sockets,
 * it also forbids them, unless `needsSockets` is set. Exits if a system call fails.
 */
const restrictTo = ({ needsSockets, ...rules }: PathRules): void => {
  const version = expectSuccess("its first call", libc.syscall(call.createRuleset, null, 0n, askVersion, 0n), 125)
  const known = addedIn.reduce((rights, [since, added]) => version >= since ? rights | added : rights, firstRights)
  const handled = struct(known, 0, version >= scopesSince ? allScopes : 0)
  const size = BigInt(handled.byteLength)
  const ruleset = expectSuccess("landlock_create_ruleset", libc.syscall(call.createRuleset, handled, size, 0n, 0n))
  for (const [access, paths] of Object.entries(rules)) {
    for (const file of paths.map(openPath).filter((each) => each !== undefined)) {
      const rights = rightsFor[access as Access] & known & (fstatSync(file).isDirectory() ? -1 : ofFiles)
      expectSuccess("landlock_add_rule", libc.syscall(call.addRule, ruleset, pathBeneath, struct(rights, file), 0n))
      closeSync(file)
    }
  }
  // With its capabilities, root could load a kernel module, or read any process.
  expectSuccess("capset", libc.capset(struct(capabilitiesVersion), struct(0, 0, 0)))
  expectSuccess("prctl", libc.prctl(noNewPrivileges, 1n, 0n, 0n, 0n))
  expectSuccess("landlock_restrict_self", libc.syscall(call.restrictSelf, ruleset, 0n, 0n, 0n))
  if (!needsSockets && (known & right.connectSocket) === 0) closeSockets()
}

const [rules, ...command] = process.argv.slice(2)
restrictTo(JSON.parse(rules!))
// The command would ignore these signals, too.
for (const signal of Object.values(signalsThatNodeIgnores)) libc.signal(signal, null)
// Landlock binds only this thread, and `execve` ends all others. The shell searches PATH, and explains a failure.
process.execve!("/bin/sh", ["sh", "-c", `exec "$@"`, "sh", ...command], process.env)
