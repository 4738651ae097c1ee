/**
 * The file that travels from one contributor to the next: a tar archive with `ceremony.json` and the proving key of
 * each circuit so far. `tar xf` unpacks it, so anyone can also check it with snarkjs alone.
 */
import { Effect, Schema } from "effect"
import { createHash } from "node:crypto"
import { createReadStream, createWriteStream } from "node:fs"
import fs from "node:fs/promises"
import path from "node:path"
import { pipeline } from "node:stream/promises"
import { circuitNames } from "../../circom/CircuitParameters.ts"
import { CeremonyRecord } from "./CeremonyRecord.ts"

/** The file is damaged, or does not continue this ceremony. */
export class CeremonyFileRefused extends Schema.TaggedError<CeremonyFileRefused>()("CeremonyFileRefused", {
  path: Schema.String,
  reason: Schema.String,
  remedy: Schema.String
}) {
  override get message() {
    return `${this.path} cannot be used: ${this.reason}. ${this.remedy}`
  }
}

/** The first file in the archive. */
export const recordName = "ceremony.json"
const keyName = (circuit: string) => `${circuit}.zkey`
const largestRecord = 2 ** 20
const blockBytes = 512
/** Rounds a size in bytes up to whole tar blocks of 512 bytes. */
const padded = (bytes: number) => Math.ceil(bytes / blockBytes) * blockBytes

/** The header of an archived file. The same contents always give the same archive. */
export const tarHeader = (name: string, bytes: number): Buffer => {
  const header = Buffer.alloc(blockBytes)
  const octal = (value: number, digits: number) => value.toString(8).padStart(digits, "0")
  header.write(name, 0)
  header.write(`${octal(0o644, 7)}\0${octal(0, 7)}\0${octal(0, 7)}\0${octal(bytes, 11)}\0${octal(0, 11)}\0`, 100)
  header.write("        0", 148)
  header.write("ustar\0" + "00", 257)
  header.write(`${octal(header.reduce((sum, byte) => sum + byte), 6)}\0 `, 148)
  return header
}

const RecordText = Schema.fromJsonString(Schema.toCodecJson(CeremonyRecord))

/** Writes a ceremony file. `keys` is the folder with the proving keys, named like `block.zkey`. */
export const packCeremony = async (file: string, record: CeremonyRecord, keys: string): Promise<void> => {
  const text = Buffer.from(`${JSON.stringify(JSON.parse(Schema.encodeSync(RecordText)(record)), undefined, 2)}\n`)
  const contents = async function*() {
    yield tarHeader(recordName, text.length)
    yield text
    yield Buffer.alloc(padded(text.length) - text.length)
    for (const name of circuitNames) {
      const { bytes } = record.circuits[name].provingKey
      yield tarHeader(keyName(name), bytes)
      yield* createReadStream(path.join(keys, keyName(name)))
      yield Buffer.alloc(padded(bytes) - bytes)
    }
    yield Buffer.alloc(2 * blockBytes)
  }
  await pipeline(contents, createWriteStream(file, { flags: "wx" }))
}

/**
 * Reads the header at `at`, which must be the one that lignum writes for this name. Returns the size of the contents.
 */
const readHeader = async (handle: fs.FileHandle, at: number, name: string): Promise<number> => {
  const header = Buffer.alloc(blockBytes)
  const { bytesRead } = await handle.read(header, 0, blockBytes, at)
  const bytes = Number.parseInt(header.toString("latin1", 124, 135), 8)
  if (bytesRead === blockBytes && tarHeader(name, bytes).equals(header)) return bytes
  throw new Error(at === 0 ? "it is no ceremony file" : bytesRead < blockBytes ? "it is cut short" : "it is damaged")
}

/** Reads `ceremony.json` from the archive, and returns it with the next entry's offset. Throws if it is damaged. */
const readRecord = async (handle: fs.FileHandle) => {
  const bytes = await readHeader(handle, 0, recordName)
  if (bytes > largestRecord) throw new Error(`its ${recordName} is too long`)
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(bytes), 0, bytes, blockBytes)
  if (bytesRead < bytes) throw new Error("it is cut short")
  try {
    return { record: Schema.decodeUnknownSync(RecordText)(buffer.toString("utf8")), end: blockBytes + padded(bytes) }
  } catch (error) {
    throw new Error(`its ${recordName} cannot be read (${(error as Error).message.replace(/\s*\n\s*/g, " ")})`)
  }
}

/** Unpacks the proving keys into `folder`, if there is one, and returns the record. */
const unpack = async (file: string, folder: string | undefined): Promise<CeremonyRecord> => {
  const handle = await fs.open(file)
  try {
    const { end, record } = await readRecord(handle)
    if (folder === undefined) return record
    const { size } = await handle.stat()
    let at = end
    for (const name of circuitNames) {
      const { provingKey } = record.circuits[name]
      const bytes = await readHeader(handle, at, keyName(name))
      at += blockBytes
      if (size < at + bytes) throw new Error("it is cut short")
      const hash = createHash("sha256")
      const hashed = async function*(source: AsyncIterable<Buffer>) {
        for await (const chunk of source) {
          hash.update(chunk)
          yield chunk
        }
      }
      await pipeline(
        createReadStream(file, { start: at, end: at + bytes - 1 }),
        hashed,
        createWriteStream(path.join(folder, keyName(name)))
      )
      if (bytes !== provingKey.bytes || hash.digest("hex") !== provingKey.sha256)
        throw new Error(`its ${keyName(name)} is damaged`)
      at += padded(bytes)
    }
    return record
  } finally {
    await handle.close()
  }
}

/** Reads a ceremony file, and unpacks its proving keys into `folder` if there is one. */
export const unpackCeremony = (file: string, folder?: string): Effect.Effect<CeremonyRecord, CeremonyFileRefused> =>
  Effect.tryPromise({
    try: () => unpack(file, folder),
    catch: (error) =>
      new CeremonyFileRefused({
        path: file,
        reason: error instanceof Error ? error.message : String(error),
        remedy: "Copy it again from the person who sent it, as `lignum keys` wrote it."
      })
  })
