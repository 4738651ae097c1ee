/**
 * Finds a log that does not belong to the database file beside it. SQLite would write its pages into that file,
 * so a restored copy would silently mix with the state of a killed process.
 *
 * The offsets are those of https://www.sqlite.org/fileformat.html.
 */
import { closeSync, existsSync, openSync, readSync, statSync } from "node:fs"
import { hasLog } from "../formats/SqliteFormat.ts"

/** Reads `length` bytes of a file. Bytes beyond its end are zeros. */
const readBytesAt = (file: string, position: number, length: number): Buffer => {
  const bytes = Buffer.alloc(length)
  const descriptor = openSync(file, "r")
  try {
    readSync(descriptor, bytes, 0, length, position)
    return bytes
  } finally {
    closeSync(descriptor)
  }
}

/** Reads the big-endian unsigned 32-bit integer at a byte offset of a file. */
const numberAt = (file: string, position: number): number => readBytesAt(file, position, 4).readUInt32BE()

const inDatabase = { writeVersion: 18, changeCounter: 24 }
const inJournal = { records: 8, pagesBefore: 16, sectorSize: 20, pageSize: 24 }
const journalMagic = "d9d505f920a163d7"

/**
 * Whether a rollback journal belongs to this database file, judged by the size and the change counter that it recorded
 * before its transaction.
 */
const fitsJournal = (file: string, journal: string): boolean => {
  const pageSize = numberAt(journal, inJournal.pageSize)
  if (statSync(file).size < numberAt(journal, inJournal.pagesBefore) * pageSize) return false
  const first = numberAt(journal, inJournal.sectorSize)
  const end = Math.min(first + numberAt(journal, inJournal.records) * (pageSize + 8), statSync(journal).size)
  for (let record = first; record < end; record += pageSize + 8) {
    if (numberAt(journal, record) !== 1) continue
    const before = numberAt(journal, record + 4 + inDatabase.changeCounter)
    return [before, before + 1].includes(numberAt(file, inDatabase.changeCounter))
  }
  return true
}

/**
 * Whether the write-ahead log or journal beside a database file belongs to another copy of it. Call it only for a file
 * that is not open: closing a file releases all of the process's locks on it.
 */
export const hasForeignLog = (file: string): boolean => {
  if (!existsSync(file) || statSync(file).size === 0) return false
  // lignum leaves the mode of write-ahead logs when it closes a file, so such a file has no log of its own.
  if (hasLog(file)) return readBytesAt(file, inDatabase.writeVersion, 1)[0] === 1
  const journal = `${file}-journal`
  const isHot = existsSync(journal) && readBytesAt(journal, 0, 8).toString("hex") === journalMagic
  return isHot && !fitsJournal(file, journal)
}
