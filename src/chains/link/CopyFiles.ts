/**
 * Reads and writes the files of a link's copy: `join.json`, and `join.announcements` with the announcements that its
 * reader has received.
 *
 * Invariant: no `join.json` is written that a program would refuse to read.
 */
import { Effect, FileSystem, Schema } from "effect"
import { resolve } from "node:path"
import { keccak256, toHex } from "viem/utils"
import {
  ConfigurationUnusable,
  decodeDocument,
  parseDocument,
  writeJson
} from "../../platform/config/ConfigurationFile.ts"
import { describeError } from "../../platform/errors/InnermostReason.ts"
import { withMachineLock } from "../../platform/process/MachineLock.ts"
import { JoinFile } from "../JoinFile.ts"
import { WithBootstrap } from "../Multiaddress.ts"
import { SignedAnnouncements } from "./Announcement.ts"
import { announcementsPath } from "./Origin.ts"
import { transienceOf } from "../../platform/errors/Transient.ts"

type Step<A> = Effect.fn.Return<A, ConfigurationUnusable, FileSystem.FileSystem>

/** The content of `join.announcements`. It is stored, so that no replayed or unsigned answer counts after a restart. */
const Heard = Schema.Struct({
  announcements: SignedAnnouncements,
  /** The link's server, once it has passed on a signed listing with addresses. */
  signingServer: Schema.optional(Schema.String),
  /**
   * The confirmations that the file had before it followed the link, or 0. If absent, they are the file's current ones.
   */
  ownConfirmations: Schema.optional(Schema.Int),
  /** The scheme of L1's validators, if the reader cannot verify it. The copy's keys are former ones then (CP-8). */
  unknownScheme: Schema.optional(Schema.String)
})
export type Heard = typeof Heard.Type

/** Runs an effect under a machine-wide lock on a copy, because several programs may share it. */
export const withCopyLock = (path: string): ReturnType<typeof withMachineLock> =>
  withMachineLock(`link-${keccak256(toHex(resolve(path))).slice(2, 18)}`, true)

/** Writes JSON to one of a copy's files, with an optional file mode. Fails with `ConfigurationUnusable`. */
export const writeCopyFile = (path: string, json: unknown, mode?: number): Effect.Effect<
  void,
  ConfigurationUnusable,
  FileSystem.FileSystem
> =>
  Effect.mapError(
    writeJson(path, json, mode),
    (error) => new ConfigurationUnusable({ path, reason: describeError(error), ...transienceOf(error) })
  )

/** Encodes a copy, and checks the result as the programs that read it do. */
export const encodeCopy = Effect.fnUntraced(function*(path: string, copy: JoinFile): Step<unknown> {
  const json = Schema.encodeSync(JoinFile)(copy)
  const document = yield* parseDocument(`the next ${path}`, Buffer.from(JSON.stringify(json)))
  yield* decodeDocument(JoinFile, document)
  yield* decodeDocument(WithBootstrap, document, "ignore")
  return json
})

/**
 * Reads `join.announcements`. A missing or damaged file counts as empty, because the servers pass its content on again.
 */
export const readHeard = (joinPath: string): Effect.Effect<Heard, never, FileSystem.FileSystem> =>
  FileSystem.FileSystem.use((fs) => fs.readFileString(announcementsPath(joinPath))).pipe(
    Effect.flatMap(Schema.decodeEffect(Schema.fromJsonString(Heard))),
    Effect.orElseSucceed((): Heard => ({ announcements: [] }))
  )

/** Returns the content as text, in which an undefined field equals an absent one. */
const heardText = (heard: Heard): string => JSON.stringify(Schema.encodeSync(Heard)(heard))

/** Writes `join.announcements`, unless it has this content already. */
export const storeHeard = Effect.fnUntraced(function*(joinPath: string, heard: Heard): Step<void> {
  if (heardText(yield* readHeard(joinPath)) === heardText(heard)) return
  yield* writeCopyFile(announcementsPath(joinPath), Schema.encodeSync(Heard)(heard), 0o600)
})
