/**
 * A program of its own: `node LandlockLauncher.ts RULES COMMAND…` gives up all access that the rules do not grant, and
 * then becomes the command. Without a command, it prints Landlock's version. Landlock needs no privilege and no
 * namespace, so it also works in a container and under systemd.
 *
 * It runs at each start of a proving program, so it imports next to nothing. The numbers are those of Linux's
 * `landlock.h`, and are the same on x64 and arm64.
 */
import { dlopen, getInt32, getRawPointer } from "node:ffi"
import { closeSync, fstatSync, openSync, writeSync } from "node:fs"
import { addedIn } from "./LandlockVersions.ts"
import { compileFilter, type Sockets } from "./NetworkFilter.ts"
import type { Access, PathRules } from "./PathRules.ts"

export interface Rules {
  readonly paths: Partial<PathRules>
  /** The TCP ports to which the program may connect, and at which it may listen. */
  readonly ports: ReadonlyArray<number>
  /** Whether the program may make Unix sockets, even if the kernel then lets it reach all of its user's. */
  readonly needsSockets: boolean
  /** The command's PATH. It can have folders from which the launcher's own shell must not come. */
  readonly searchPath?: string | undefined
  /** The highest version of Landlock to use. */
  readonly maxVersion: number
}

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
const laterRights = [
  [addedIn.moves, right.move],
  [addedIn.truncation, right.truncate],
  [addedIn.deviceControl, right.controlDevice],
  [addedIn.sockets, right.connectSocket]
] as const

const portRight = { bind: 1 << 0, connect: 1 << 1 }
const allPortRights = portRight.bind | portRight.connect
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
const ruleType = { path: 1n, port: 2n }
const openPathOnly = 0o10000000
const noNewPrivileges = 38
const setSeccomp = 22
const filterMode = 2n
const capabilitiesVersion = 0x20080522
const overrideModes = 1 << 1
const signalsThatNodeIgnores = { SIGPIPE: 13, SIGXFSZ: 25 }

const { functions: libc } = dlopen(null, {
  syscall: { arguments: ["i64", "pointer", "pointer", "pointer", "i64"], return: "i64" },
  prctl: { arguments: ["i32", "i64", "pointer", "i64", "i64"], return: "i32" },
  capget: { arguments: ["pointer", "pointer"], return: "i32" },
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

const installFilter = (sockets: Sockets): void => {
  const filter = compileFilter(sockets)
  const program = struct(filter.length, Number(getRawPointer(filter)))
  expectSuccess("its filter for sockets", libc.prctl(setSeccomp, filterMode, program, 0n, 0n))
}

/**
 * Drops the capabilities with which root could load a kernel module, or read any process. Root still ignores files'
 * modes, within Landlock's rules, because its scratch folder belongs to the data folder's owner.
 */
const dropCapabilities = (): void => {
  // The effective, permitted and inheritable sets, each in two halves.
  const sets = new Uint32Array(6)
  expectSuccess("capget", libc.capget(struct(capabilitiesVersion), sets))
  const kept = process.geteuid!() === 0 ? sets[0]! & overrideModes : 0
  expectSuccess("capset", libc.capset(struct(capabilitiesVersion), Uint32Array.of(kept, kept, 0, 0, 0, 0)))
}

/** Confines this thread to the rules' paths and ports. Exits if a system call fails. */
const restrictTo = ({ needsSockets, paths, ports }: Rules, version: number): void => {
  const known = laterRights.reduce((rights, [since, added]) => version >= since ? rights | added : rights, firstRights)
  const knowsPorts = version >= addedIn.ports
  const handled = struct(known, knowsPorts ? allPortRights : 0, version >= addedIn.scopes ? allScopes : 0)
  const size = BigInt(handled.byteLength)
  const ruleset = expectSuccess("landlock_create_ruleset", libc.syscall(call.createRuleset, handled, size, 0n, 0n))
  const addRule = (type: bigint, rights: number, object: number): void =>
    void expectSuccess("landlock_add_rule", libc.syscall(call.addRule, ruleset, type, struct(rights, object), 0n))

  for (const [access, allowed] of Object.entries(paths)) {
    for (const path of allowed) {
      const file = openPath(path)
      if (file === undefined) continue
      addRule(ruleType.path, rightsFor[access as Access] & known & (fstatSync(file).isDirectory() ? -1 : ofFiles), file)
      closeSync(file)
    }
  }
  if (knowsPorts) {
    for (const port of ports) addRule(ruleType.port, allPortRights, port)
    // Some clients bind to port 0 before they connect.
    addRule(ruleType.port, portRight.bind, 0)
  }
  dropCapabilities()
  expectSuccess("prctl", libc.prctl(noNewPrivileges, 1n, 0n, 0n, 0n))
  expectSuccess("landlock_restrict_self", libc.syscall(call.restrictSelf, ruleset, 0n, 0n, 0n))
  // Where Landlock cannot tell ports or sockets apart, a program gets either all of them or none.
  installFilter({ hasTcp: ports.length > 0, hasUnix: needsSockets || version >= addedIn.sockets })
}

const [text, ...command] = process.argv.slice(2)
const rules: Rules = JSON.parse(text!)
const newest = expectSuccess("its first call", libc.syscall(call.createRuleset, null, 0n, askVersion, 0n), 125)
const version = Math.min(Number(newest), rules.maxVersion)
restrictTo(rules, version)
if (command.length === 0) {
  writeSync(1, String(version))
  process.exit(0)
}
// The command would ignore these signals, too.
for (const signal of Object.values(signalsThatNodeIgnores)) libc.signal(signal, null)
if (rules.searchPath !== undefined) process.env["PATH"] = rules.searchPath
// Landlock binds only this thread, and `execve` ends all others. The shell searches PATH, and explains a failure.
process.execve!("/bin/sh", ["sh", "-c", `exec "$@"`, "sh", ...command], process.env)
