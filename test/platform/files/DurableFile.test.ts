/**
 * What a power cut would leave of the files that lignum writes. A spy notes each flush and rename of the real file
 * system.
 */
import { Effect, FileSystem, Logger, Redacted } from "effect"
import { existsSync, promises, readFileSync, statSync } from "node:fs"
import { syncBuiltinESMExports } from "node:module"
import { basename } from "node:path"
import { beforeEach, describe, expect, it } from "vitest"
import { writeJson } from "../../../src/platform/config/ConfigurationFile.ts"
import { readPrivateKey, writePrivateFile } from "../../../src/platform/config/PrivateFile.ts"
import { publishFile, publishFolder } from "../../../src/platform/files/DurableFile.ts"
import { provideSecret, readSecret } from "../../../src/platform/net/SecureSocket.ts"
import { provideValidatorKey } from "../../../src/rollup/ValidatorKeyFile.ts"
import { refusal, run, useFolder } from "../../support/files.ts"

const { at, write } = useFolder()
const steps: Array<string> = []

beforeEach(() => {
  steps.length = 0
  const { open, rename } = promises
  promises.rename = (from, to) => rename(from, to).then(() => void steps.push(`rename ${basename(to)}`))
  promises.open = async (path, ...more) => {
    const handle = await open(path, ...more)
    const sync = handle.sync.bind(handle)
    return Object.assign(handle, { sync: () => sync().then(() => void steps.push(`flush ${basename(path)}`)) })
  }
  syncBuiltinESMExports()
  return () => {
    Object.assign(promises, { open, rename })
    syncBuiltinESMExports()
  }
})

const spied = (writing) =>
  FileSystem.FileSystem.use((fs) =>
    Effect.provideService(writing, FileSystem.FileSystem, {
      ...fs,
      open: (path, options) =>
        Effect.map(
          fs.open(path, options),
          (file) =>
            Object.create(file, {
              sync: { value: Effect.map(file.sync, () => void steps.push(`flush ${basename(path)}`)) }
            })
        ),
      rename: (from, to) => Effect.map(fs.rename(from, to), () => void steps.push(`rename ${basename(to)}`))
    })
  )

describe("before a command reports a file", () => {
  it.each([
    ["an L1 key", (path) => writePrivateFile(path, Redacted.make("secret"))],
    ["a validator's key", provideValidatorKey],
    ["a token", provideSecret],
    ["a configuration", (path) => writeJson(path, {}, 0o600)]
  ])("%s is flushed, then renamed, and then its folder is flushed", async (_, writing) => {
    write("data/file.tmp", "left by a crash")
    await run(spied(writing(at("data/file"))))
    expect(steps).toEqual(["flush file.tmp", "rename file", "flush data"])
    expect([statSync(at("data/file")).mode & 0o777, existsSync(at("data/file.tmp"))]).toEqual([0o600, false])
  })

  it("a ceremony's archive is flushed", async () => {
    await publishFile(write("all/packed", "archive"), at("all/start.tar"))
    expect(steps).toEqual(["flush packed", "rename start.tar", "flush all"])
  })

  it("a folder of proving keys is flushed with all of its files", async () => {
    write("all/new/block/proving.key", "key")
    await publishFolder(at("all/new"), at("all/keys"))
    expect(steps).toEqual(["flush block", "flush proving.key", "flush new", "rename keys", "flush all"])
  })
})

describe("a file that a power cut has damaged", () => {
  it("is made again, with a warning, if it is an empty token", async () => {
    const said = []
    const logger = Logger.layer([Logger.make(({ message }) => said.push(`${message}`))])
    const token = await run(Effect.provide(provideSecret(write("api.token", "")), logger))
    expect(readFileSync(at("api.token"), "utf8").trim()).toBe(Buffer.from(Redacted.value(token)).toString("hex"))
    expect(said).toEqual([expect.stringMatching(/api\.token was empty, and has a new secret/)])
  })

  it("is otherwise kept, and gets a remedy that fits its origin", async () => {
    expect(await refusal(provideSecret(write("api.token", "c0de")))).toMatch(
      /Delete the file, and the next start makes a new one/
    )
    expect(await refusal(readSecret(write("rpc.secret", "")))).toMatch(
      /it is empty\. Copy the file again .* `openssl rand -hex 32`/
    )
    expect(await refusal(readPrivateKey(write("l1.key", "")))).toMatch(/it is empty\. Restore the key from a backup/)
    expect(await refusal(provideValidatorKey(at("l1.key")))).toMatch(/If it was never used, delete the file/)
    expect(readFileSync(at("l1.key"), "utf8")).toBe("")
  })
})
