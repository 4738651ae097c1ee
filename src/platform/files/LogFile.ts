/**
 * Appends to a log file of limited size. No fault of the file reaches the caller: the text is then lost.
 */
import { closeSync, constants, fstatSync, ftruncateSync, openSync, readSync, writeFileSync } from "node:fs"
import { dirname } from "node:path"
import { makeFolderSync, passToOwner } from "./Ownership.ts"

/** The maximum size of a log file, in bytes. The rotated `NAME.log.1` may be as large again. */
export const maxLogSize = 10 * 2 ** 20

/**
 * The flags with which a log is opened. Without `O_NONBLOCK`, a named pipe in the file's place would block the process
 * once it is full.
 */
const flags = constants.O_RDWR | constants.O_APPEND | constants.O_CREAT | constants.O_NONBLOCK

/** Moves the newest part of a log into `PATH.1`. It empties the log even if the disk has no room for that copy. */
const rotate = (path: string, descriptor: number, size: number, limit: number): void => {
  const newest = Buffer.alloc(Math.min(size, limit))
  readSync(descriptor, newest, { position: size - newest.length })
  ftruncateSync(descriptor)
  writeFileSync(`${path}.1`, newest)
  passToOwner(`${path}.1`)
}

/**
 * Appends a text to a log, and rotates the log at `limit` bytes. It opens the file each time, so an operator may delete
 * or move the file or its folder. It never throws.
 */
export const appendToLog = (path: string, text: string, limit: number = maxLogSize): void => {
  let descriptor: number | undefined
  try {
    makeFolderSync(dirname(path))
    descriptor = openSync(path, flags)
    const { size } = fstatSync(descriptor)
    if (size === 0) passToOwner(path)
    if (size + Buffer.byteLength(text) > limit) rotate(path, descriptor, size, limit)
    writeFileSync(descriptor, text)
  } catch {
    // The program matters more than its log.
  } finally {
    if (descriptor !== undefined) closeSync(descriptor)
  }
}
