/**
 * Keeps the faults of standard output and standard error from ending a program, and from going unnoticed.
 *
 * Node ends a process whose write fails, unless the write came from `console`, which hides the failure. Neither is
 * right. A node must keep running when its log's disk is full, and a command must not succeed when its result is lost.
 */
import { writeFileSync } from "node:fs"
import { Socket } from "node:net"
import type { Writable } from "node:stream"
import { hasCode, reasonOf } from "../errors/SystemFault.ts"

/** The maximum bytes that may wait for a stream's reader. Beyond it, lines are dropped. */
const longestBacklog = 2 ** 20

let isGuarded = false
let printsResult = true

/**
 * Makes a file stream report a partial write as a failure. Node treats it as complete, even if the disk had room for
 * only a part.
 */
const writeCompletely = (stream: Writable & { readonly fd: number }): void => {
  stream._write = (chunk: Buffer, _, done) => {
    try {
      writeFileSync(stream.fd, chunk)
    } catch (error) {
      return done(error as Error)
    }
    done()
  }
}

/**
 * Lets the process keep running when a write fails. Later writes are tried again. If the program's result was lost, the
 * process says so at its end, and exits with 2. A reader that has left, as `head` does, has all that it wants.
 */
export const guardStandardStreams = (program: string): void => {
  if (isGuarded) return
  isGuarded = true
  for (const stream of [process.stdout, process.stderr]) {
    stream.on("error", () => {})
    if (!((stream as Writable) instanceof Socket)) writeCompletely(stream)
  }
  process.stdout.once("error", (error) => {
    const tell = (ending: string) =>
      process.stderr.write(`${program}: cannot write to standard output${ending}: ${reasonOf(error)}\n`)
    if (!printsResult) return void tell(", and goes on without it")
    if (hasCode(error, "EPIPE")) return
    process.once("exit", (code) => {
      tell(", so the output is incomplete")
      if (code === 0) process.exitCode = 2
    })
  })
}

/** The part of a terminal's stream that Node does not document. */
interface TerminalHandle {
  readonly _handle?: { readonly fd?: number; readonly setBlocking?: (isBlocking: boolean) => void }
}

/**
 * Declares that the process prints only a log or a view, which it can do without. It then no longer waits for a
 * terminal that has stopped, as after Ctrl-S or in a frozen SSH session.
 */
export const printOnlyLog = (): void => {
  printsResult = false
  for (const stream of [process.stdout, process.stderr]) {
    const handle = (stream as TerminalHandle)._handle
    // Unless Node could open the terminal anew, the setting would also reach the shell.
    if (stream.isTTY && handle?.fd !== stream.fd) handle?.setBlocking?.(false)
  }
}

/** Whether a stream's reader has stopped reading, so that further lines would only fill the memory. */
export const isBackedUp = (stream: Writable): boolean => stream.writableLength > longestBacklog

/**
 * Makes a writer of a log's lines. It drops those that the stream does not take.
 *
 * @param gap the line that says how many were lost. It comes before the next line.
 */
export const logWriter = (stream: Writable, gap: (lost: number) => string): (line: string) => void => {
  let lost = 0
  return (line) => {
    if (isBackedUp(stream)) return void lost++
    const before = lost
    lost = 0
    stream.write(before === 0 ? `${line}\n` : `${gap(before)}\n${line}\n`, (error) => {
      if (error) lost += before + 1
    })
  }
}
