/** A folder with the files of a prover and of a rollup, for tests of what people type. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { afterEach, beforeEach, vi } from "vitest"

/** Gives each test of a file an empty folder. Its folder `home` is the user's. */
export const useFolder = () => {
  let folder = ""
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "lignum-typed-"))
    vi.stubEnv("HOME", join(folder, "home"))
  })
  afterEach(() => {
    vi.unstubAllEnvs()
    rmSync(folder, { recursive: true })
  })
  const at = (name) => join(folder, name)
  const write = (name, content) => {
    mkdirSync(dirname(at(name)), { recursive: true })
    const isText = typeof content === "string" || content instanceof Uint8Array
    writeFileSync(at(name), isText ? content : JSON.stringify(content, null, 2), { mode: 0o600 })
    return at(name)
  }
  return { at, write }
}

export const run = (effect) => Effect.runPromise(Effect.provide(effect, NodeServices.layer))

/** The message with which a reader fails. */
export const refusal = (effect) => run(Effect.map(Effect.flip(effect), ({ message }) => message))

/** A text as editors and shells save it. */
export const encodings = {
  "UTF-8 with its mark": (text) => Buffer.from(`\ufeff${text}`),
  "Windows line ends": (text) => Buffer.from(text.replaceAll("\n", "\r\n")),
  "UTF-16 of PowerShell": (text) => Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}`, "utf16le"),
  "big-endian UTF-16": (text) => Buffer.from(`\ufeff${text}`, "utf16le").swap16()
}
