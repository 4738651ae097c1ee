/**
 * Reads the binary files of the Groth16 toolchain without loading them: powers of tau and constraint systems. After a
 * magic word, a version and a count come sections, each with its type and length.
 */
import fs from "node:fs/promises"

/** A sectioned file that is open. */
export interface SectionedFile {
  /** Where the section's contents begin. Undefined if the file has no such section. */
  readonly at: (section: number) => number | undefined
  /** Reads exactly this many bytes. */
  readonly read: (at: number, length: number) => Promise<Buffer>
  /** Reads this many bytes, or fewer at the end of the file. */
  readonly readUpTo: (at: number, length: number) => Promise<Buffer>
}

/** Opens a file whose magic word is `kind`, such as `ptau`, for as long as `use` takes. */
export const withSections = async <A>(
  path: string,
  kind: string,
  use: (file: SectionedFile) => Promise<A>
): Promise<A> => {
  const handle = await fs.open(path)
  try {
    const readUpTo = async (at: number, length: number) => {
      const { buffer, bytesRead } = await handle.read(Buffer.alloc(length), 0, length, at)
      return buffer.subarray(0, bytesRead)
    }
    const read = async (at: number, length: number) => {
      const bytes = await readUpTo(at, length)
      if (bytes.length < length) throw new Error("the file is cut short")
      return bytes
    }
    if ((await read(0, 4)).toString("latin1") !== kind) throw new Error(`it is not a ${kind} file`)
    const found = new Map<number, number>()
    const sections = (await read(8, 4)).readUInt32LE()
    for (let i = 0, at = 12; i < sections; i++) {
      const entry = await read(at, 12)
      found.set(entry.readUInt32LE(), at + 12)
      at += 12 + Number(entry.readBigUInt64LE(4))
    }
    return await use({ at: (section) => found.get(section), read, readUpTo })
  } finally {
    await handle.close()
  }
}
