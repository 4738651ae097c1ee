/** Keys of L1 accounts: the files of other programs, and what is wrong with a file. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Redacted } from "effect"
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, vi } from "vitest"
import { readAccountKey } from "../../../../src/chains/l1/account/AccountKey.ts"
import { AskPassword } from "../../../../src/platform/config/AskPassword.ts"
import { examples, key, password, textOf } from "../keystores.ts"

const folder = mkdtempSync(join(tmpdir(), "lignum-key-"))
afterAll(() => rmSync(folder, { recursive: true }))
const write = (name: string, text: string) => {
  const path = join(folder, name)
  writeFileSync(path, text, { mode: 0o600 })
  return path
}
const passwordFile = write("password", `${password}\n`)

const read = (text: string, passwordFile?: string) =>
  readAccountKey({ keyFile: write("l1.key", text), passwordFile }).pipe(
    Effect.map(Redacted.value),
    Effect.provide(NodeServices.layer)
  )
const refused = (...args: Parameters<typeof read>) => Effect.map(Effect.flip(read(...args)), ({ message }) => message)

describe("the key of an L1 account", () => {
  it.effect("asks for the password while the systemd unit that has it is stopped", () =>
    Effect.gen(function*() {
      const message = yield* refused(textOf(Object.values(examples)[0]), "/run/credentials/stopped.service/l1-password")
      assert.include(message, "in a terminal")
    }))

  it.effect("can be in a file as geth, Foundry and others write it", () =>
    Effect.gen(function*() {
      for (const example of Object.values(examples)) assert.strictEqual(yield* read(textOf(example), passwordFile), key)
      assert.strictEqual(yield* read(key), key)
    }))

  it.effect("asks in the terminal for a password that no file has", () =>
    Effect.gen(function*() {
      const asked = Effect.provideService(
        read(textOf(examples.pbkdf2)),
        AskPassword,
        () => Effect.succeed(Option.some(Redacted.make(password)))
      )
      assert.strictEqual(yield* asked, key)
    }))

  it.effect("says what is wrong, and shows nothing of the file", () =>
    Effect.gen(function*() {
      const text = textOf(examples.pbkdf2)
      assert.match(
        yield* refused(text),
        /l1\.key: it is encrypted: set `l1.passwordFile`/
      )
      assert.match(
        yield* refused(text, write("wrong", "other")),
        /the password is wrong, or the file is damaged; the password is that of .*wrong/
      )
      const damaged = `{"key": "${key}"}`
      assert.match(yield* refused(damaged, passwordFile), /it is damaged, or no encrypted key of version 3/)
      assert.notInclude(yield* refused(damaged, passwordFile), key.slice(2, 10))
      assert.match(
        yield* refused(text, join(folder, "none")),
        /^cannot use the file with the password: it does not exist/
      )
      const open = write("open", password)
      chmodSync(open, 0o640)
      assert.match(yield* refused(text, open), /open: other users may read or write it \(mode 640\)\. Run `chmod 600/)
    }))

  it.effect("is not shown if it is given in place of its file's name", () =>
    Effect.gen(function*() {
      for (const keyFile of [key, join(folder, key.slice(2))]) {
        const { message } = yield* Effect.flip(readAccountKey({ keyFile }))
        assert.match(message, /write the key into a file of mode 600, and name that file/)
        assert.notInclude(message, key.slice(2, 10))
      }
    }).pipe(Effect.provide(NodeServices.layer)))

  it.effect("takes a password that systemd gives to the service, with the mode that its access list shows", () =>
    Effect.gen(function*() {
      const credential = write("credential", password)
      chmodSync(credential, 0o440)
      vi.stubEnv("CREDENTIALS_DIRECTORY", folder)
      assert.strictEqual(yield* read(textOf(examples.pbkdf2), credential), key)
      chmodSync(credential, 0o444)
      assert.match(yield* refused(textOf(examples.pbkdf2), credential), /mode 444/)
    }).pipe(Effect.ensuring(Effect.sync(() => vi.unstubAllEnvs()))))
})
