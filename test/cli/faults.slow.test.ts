// @module-tag realtime
/**
 * Faults that a node meets when it starts and that its operator can mend: exit code 2, and one sentence with the file
 * and the way out.
 */
import { assert, describe, it } from "@effect/vitest"
import { execFileSync } from "node:child_process"
import {
  chownSync,
  closeSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
  writeSync
} from "node:fs"
import { join } from "node:path"
import { lignum, lignumHere } from "./lignum.ts"
import { inFolder, running } from "./nodeProcess.ts"

const isRoot = process.getuid?.() === 0
const nobody = 65_534

const refused = async (config: string, said: ReadonlyArray<RegExp>, uid?: number) => {
  const words = ["node", "--config", config]
  const { code, stderr } = await (uid === undefined ? lignumHere(words) : lignum(words, {}, uid).ended)
  const lines = stderr.trim().split("\n").filter((line) => line.startsWith("lignum: "))
  assert.deepStrictEqual([code, lines.length], [2, 1], stderr)
  assert.notMatch(stderr, /\n\s+at /, "no stack")
  for (const word of said) assert.match(lines[0]!, word, stderr)
}

describe("a node that starts", () => {
  it("with a database that is damaged, or was cut off, names the file", () =>
    inFolder(async (folder, config) => {
      const first = await running(config)
      first.child.kill("SIGTERM")
      await first.ended
      const file = join(folder, "data", "node.db")
      const whole = readFileSync(file)
      const page = openSync(file, "r+")
      writeSync(page, Buffer.alloc(4_096, 0xa5), 0, 4_096, 4 * 4_096)
      closeSync(page)
      await refused(config, [/node\.db/, /damaged/, /Restore it from a copy/])
      writeFileSync(file, whole)
      truncateSync(file, 6_000)
      await refused(config, [/node\.db/, /damaged/, /Restore it from a copy/])
    }))

  // Only root can run a process as somebody else, and mount disks.
  it.runIf(isRoot)(
    "as a user who may not use its key or its data says whose matter that is",
    () =>
      inFolder(async (folder, config) => {
        chownSync(folder, nobody, nobody)
        await refused(config, [/l1\.key/, /permission denied for this user/, /owner/], nobody)
        for (const name of ["l1.key", "rpc.secret"]) chownSync(join(folder, name), nobody, nobody)
        rmSync(join(folder, "data"), { recursive: true })
        mkdirSync(join(folder, "data"), { mode: 0o700 })
        await refused(config, [/data/, /permission denied for this user|may read and write/], nobody)
      })
  )

  it.runIf(isRoot)("on a disk that can only be read names the file", () =>
    inFolder(async (folder, config) => {
      const data = join(folder, "data")
      mkdirSync(data)
      execFileSync("mount", ["-t", "tmpfs", "-o", "size=400k", "none", data])
      try {
        execFileSync("mount", ["-o", "remount,ro", data])
        await refused(config, [/data\//, /its file system is read-only; mount it for writing/])
      } finally {
        execFileSync("umount", ["-l", data])
      }
    }))
})
