/**
 * Flags of a host that joins an operator. They replace a configuration file.
 */
import { Duration, Effect, Option, Record, Schema, Struct } from "effect"
import { Flag } from "effect/cli"
import { hostname } from "node:os"
import { resolve } from "node:path"
import { FiniteDuration } from "../../domain/FiniteDuration.ts"
import { HostUnfit, type HostSettings } from "../../prover/cluster/HostSettings.ts"
import { devnetKeysDirectory } from "../../proofs/keys/CircuitManifest.ts"
import { readDatabaseFile } from "../../prover/store/DatabaseUrl.ts"
import type { Address } from "../../platform/net/SecureSocket.ts"
import { type Allowed, allowFlags } from "./allowFlags.ts"
import * as Shared from "./sharedFlags.ts"

const count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))

const placePattern = /^(\[[0-9a-fA-F:]+\]|[^:]+):(\d{1,5})$/

const isPlace = Schema.makeFilter((text: string) =>
  Number(placePattern.exec(text)?.[2] ?? Number.POSITIVE_INFINITY) <= 65_535 ||
  "an address like 0.0.0.0:4600, where port 0 picks a free one"
)

/** Flags of a joining host, beside `--database-file` and `--data`. Beside a configuration, each sets its field. */
export const joining = {
  role: Flag.Literals("role", ["prover", "control"]).pipe(
    Flag.withDescription("Role of this host: prover or control; repeatable (default: prover)"),
    Flag.atLeast(0)
  ),
  name: Flag.String("name").pipe(
    Flag.withDescription("Unique name of this host (default: the machine's)"),
    Flag.optional
  ),
  keys: Shared.keys.pipe(
    Flag.withDescription("Folder of proving keys; repeatable (default: the devnet's)"),
    Flag.atLeast(0)
  ),
  acceptCommand: Flag.String("accept-command").pipe(
    Flag.withDescription("Run a proving-key folder's new command; the refusal names the code"),
    Flag.optional
  ),
  ...allowFlags,
  workers: Flag.Int("workers").pipe(
    Flag.withSchema(count),
    Flag.withDescription("Concurrent proofs (default 1)"),
    Flag.optional
  ),
  niceness: Flag.Int("niceness").pipe(
    Flag.withSchema(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 19 }))),
    Flag.withDescription("Niceness of the proving threads, 0 to 19 (default 0)"),
    Flag.optional
  ),
  listen: Flag.String("listen").pipe(
    Flag.withSchema(Schema.String.check(isPlace)),
    Flag.withDescription("Address to listen on for the other hosts (default: 127.0.0.1:0)"),
    Flag.optional
  ),
  advertise: Flag.String("advertise").pipe(
    Flag.withDescription("Host name that the other hosts connect to (default: that of --listen)"),
    Flag.optional
  ),
  l1Key: Shared.l1KeyFile.pipe(
    Flag.withDescription("File with the key of the L1 account; a proving host needs none"),
    Flag.optional
  ),
  l1Password: Shared.l1PasswordFile.pipe(
    Flag.withDescription("File with the password of that key, if it is encrypted (default: ask)"),
    Flag.optional
  ),
  drainWithin: Flag.String("drain-within").pipe(
    Flag.withSchema(FiniteDuration),
    Flag.withDescription("Time to finish running proofs when stopped (default: \"30 seconds\")"),
    Flag.optional
  )
}

/** The parsed flags. Those that were not given are `None`. */
export interface Joining extends Allowed {
  readonly joinFile: Option.Option<string>
  readonly role: ReadonlyArray<"prover" | "control">
  readonly name: Option.Option<string>
  /** Folder for rpc.json with this host's address. */
  readonly data: Option.Option<string>
  readonly keys: ReadonlyArray<string>
  readonly acceptCommand: Option.Option<string>
  readonly workers: Option.Option<number>
  readonly niceness: Option.Option<number>
  readonly listen: Option.Option<string>
  readonly advertise: Option.Option<string>
  readonly l1Key: Option.Option<string>
  readonly l1Password: Option.Option<string>
  readonly drainWithin: Option.Option<Duration.Duration>
}

/** Builds the `HostUnfit` error, which says why this host cannot start. */
const unfit = (reason: string) => new HostUnfit({ reason })

/** Parses an already validated `HOST:PORT`, and removes the brackets of an IPv6 address. */
const placeOf = (text: string): Address => {
  const [, host, port] = placePattern.exec(text)!
  return { host: host!.replace(/^\[|\]$/g, ""), port: Number(port) }
}

/** Whether any of the flags was given. */
export const isJoining = (flags: Omit<Joining, "data">): boolean =>
  Object.values(flags).some((flag) => Option.isOption(flag) ? Option.isSome<unknown>(flag) : flag.length > 0)

/** Converts the flags to fields of a node's configuration, as texts. */
export const asFields = (flags: Omit<Joining, "joinFile" | "data">): Readonly<Record<string, string>> => {
  const list = (entries: ReadonlyArray<string | number>) =>
    entries.length === 0 ? Option.none() : Option.some(JSON.stringify(entries))
  const listen = Option.map(flags.listen, placeOf)
  return Record.getSomes({
    "proving.keys": list(flags.keys),
    "proving.acceptCommand": flags.acceptCommand,
    "proving.allowRead": list(flags.allowRead),
    "proving.allowWrite": list(flags.allowWrite),
    "proving.allowVariables": list(flags.allowVariables),
    "proving.allowPorts": list(flags.allowPorts),
    "proving.workers": Option.map(flags.workers, String),
    "proving.niceness": Option.map(flags.niceness, String),
    "l1.keyFile": flags.l1Key,
    "l1.passwordFile": flags.l1Password,
    "cluster.roles": list(flags.role),
    "cluster.name": flags.name,
    "cluster.listen.host": Option.map(listen, ({ host }) => host),
    "cluster.listen.port": Option.map(listen, ({ port }) => String(port)),
    "cluster.advertise": flags.advertise,
    "cluster.drainWithin": Option.map(flags.drainWithin, Schema.encodeSync(FiniteDuration))
  })
}

/** Turns the flags into the host's settings. */
export const settingsOf = Effect.fnUntraced(function*(given: Joining) {
  const { joinFile } = given
  const database = Option.isSome(joinFile)
    ? yield* readDatabaseFile(resolve(joinFile.value))
    : yield* unfit("no database given: pass --database-file to join an operator, or --config to run a separate node")
  const [folder = devnetKeysDirectory, ...folders] = given.keys
  const [first = "prover", ...more] = new Set(given.role)
  return {
    database,
    data: Option.getOrUndefined(Option.map(given.data, (folder) => resolve(folder))),
    name: Option.getOrElse(given.name, hostname),
    roles: [first, ...more],
    listen: placeOf(Option.getOrElse(given.listen, () => "127.0.0.1:0")),
    advertise: Option.getOrUndefined(given.advertise),
    proving: {
      keys: [resolve(folder), ...folders.map((each) => resolve(each))],
      ...Option.isSome(given.acceptCommand) && { acceptCommand: given.acceptCommand.value },
      ...Struct.pick(given, ["allowRead", "allowWrite", "allowVariables", "allowPorts"]),
      workers: Option.getOrElse(given.workers, () => 1),
      niceness: Option.getOrElse(given.niceness, () => 0)
    },
    sizes: ["small", "big"],
    drainWithin: Option.getOrElse(given.drainWithin, () => Duration.seconds(30)),
    l1: Option.getOrUndefined(
      Option.map(given.l1Key, (keyFile) => ({ keyFile, passwordFile: Option.getOrUndefined(given.l1Password) }))
    )
  } satisfies HostSettings
})
