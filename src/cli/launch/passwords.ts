/**
 * The passwords of a folder's keys. `lignum up` and `lignum join` ask for each once, because their programs restart
 * without a person.
 */
import { Effect, type FileSystem, Option, type Redacted } from "effect"
import { readAccountKey } from "../../chains/l1/account/AccountKey.ts"
import { AskPassword } from "../../platform/config/AskPassword.ts"

/** Passwords by the path of the key's file. */
export type Passwords = Map<string, Redacted.Redacted<string>>

/** Caches typed passwords. A key that an earlier password opens needs no prompt. */
export const withPasswordCache = (passwords: Passwords) =>
  Effect.provideServiceEffect(
    AskPassword,
    Effect.gen(function*() {
      const ask = yield* AskPassword
      const files = yield* Effect.context<FileSystem.FileSystem>()
      const opens = (keyFile: string) => (password: Redacted.Redacted<string>) =>
        readAccountKey({ keyFile }).pipe(
          Effect.provideService(AskPassword, () => Effect.succeedSome(password)),
          Effect.provideContext(files),
          Effect.isSuccess
        )
      return Effect.fnUntraced(function*(file: string) {
        if (passwords.has(file)) return Option.some(passwords.get(file)!)
        const known = yield* Effect.findFirst(passwords.values(), opens(file))
        const password = Option.isSome(known) ? known : yield* ask(file)
        if (Option.isSome(password)) passwords.set(file, password.value)
        return password
      })
    })
  )
