/** A line that passed for the end of the URL before it would send one provider's key to another. */
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { afterEach, assert, it, vi } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { readUrlVariable } from "../../../src/platform/config/UrlVariables.ts"
import { ownVariables } from "../../../src/platform/config/Variables.ts"

afterEach(() => void vi.unstubAllEnvs())

const test = (name, body) =>
  it.effect(name, () => Effect.provide(Effect.scoped(Effect.gen(body)), NodeFileSystem.layer))

const fromFile = Effect.fnUntraced(function*(text) {
  const fs = yield* FileSystem.FileSystem
  const path = `${yield* fs.makeTempDirectoryScoped()}/urls`
  yield* fs.writeFileString(path, text, { mode: 0o600 })
  vi.stubEnv("LIGNUM_TEST_URL_FILE", path)
  return yield* readUrlVariable("LIGNUM_TEST_URL")
})

const both = "https://one.example/a,https://two.example/b"

test("a variable may have its URLs in lines, or with spaces between them", function*() {
  for (const separator of ["\n", ",\r\n", " "]) {
    vi.stubEnv("LIGNUM_TEST_URL", both.replace(",", separator))
    assert.strictEqual(yield* readUrlVariable("LIGNUM_TEST_URL"), both)
  }
})

test("a remark after a URL is no part of it, and a command stays as it is", function*() {
  assert.strictEqual(yield* fromFile("https://one.example/a  # ours\nhttps://two.example/b\n"), both)
  const command = "command:./source 'a #b' https://one.example"
  assert.strictEqual(yield* fromFile(`${command}\n`), command)
})

test("a further line that is no URL is refused by its number", function*() {
  for (const line of ["wss://two.example/SECRET", "two.example/SECRET"]) {
    const { message } = yield* Effect.flip(fromFile(`# L1\r\nhttps://one.example/a\r\n\r\n${line}`))
    assert.include(message, "line 4")
    assert.notInclude(message, "SECRET")
  }
})

test("quotes around a value, which Docker's --env-file keeps, are no part of it", function*() {
  for (const quote of ["\"", "'"]) {
    vi.stubEnv("LIGNUM_TEST_URL", `${quote}${both}${quote}\r`)
    vi.stubEnv("LIGNUM_TEST_URL_FILE", quote + quote)
    assert.strictEqual(yield* readUrlVariable("LIGNUM_TEST_URL"), both)
    assert.strictEqual(ownVariables()["LIGNUM_TEST_URL"], both)
  }
  vi.stubEnv("LIGNUM_TEST_URL", `"./a b" "c"`)
  assert.strictEqual(ownVariables()["LIGNUM_TEST_URL"], `"./a b" "c"`)
})
