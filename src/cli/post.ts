/**
 * `lignum post`: registers a rollup's checkpoints on L1, and pays for their blocks.
 */
import { Effect, type FileSystem, Option, Stream } from "effect"
import { Command, Flag } from "effect/cli"
import { postRollup } from "../rollup/posting/PostRollup.ts"
import { headOf } from "../chains/l1/view/Head.ts"
import { Consent } from "../domain/contracts/Revival.ts"
import { Address } from "../domain/Hash.ts"
import { hostNamesFlag, serverFlags } from "./support/serverFlags.ts"
import { withServerLog } from "./support/log.ts"
import { rollupFile } from "./support/rollupFile.ts"
import * as Shared from "./support/sharedFlags.ts"
import { typedFlag } from "./support/typedFlag.ts"
import { variablesBeside, warnOfIgnored } from "./support/ignoredVariables.ts"
import { readDocument } from "../platform/config/ConfigurationFile.ts"
import { statesL1Url } from "../rollup/config/Stated.ts"
import { AskPassword } from "../platform/config/AskPassword.ts"
import { passwordFileVariable, readNewPassword } from "../platform/config/Password.ts"

/**
 * Warns of `LIGNUM_` variables that `post` ignores. It reads only `LIGNUM_L1_URL` and `LIGNUM_L1_PASSWORD_FILE`, and
 * only in the place of fields that the file lacks.
 */
const warnOfIgnoredVariables = Effect.fnUntraced(function*(config: string) {
  const document = yield* Effect.option(readDocument(config))
  const statesUrl = Option.exists(document, statesL1Url)
  const ignored = variablesBeside(["LIGNUM_L1_PASSWORD", ...statesUrl ? [] : ["LIGNUM_L1_URL"]])
  yield* warnOfIgnored("`lignum post`", ignored, `it takes its settings from ${config} and from its flags`)
})

/**
 * Returns a way to get the key's password: from the file in `LIGNUM_L1_PASSWORD_FILE`, or else by a prompt. It reads the
 * file only for a key that needs it, because the variable may be meant for a prover on the same machine.
 */
const askOrReadPassword = Effect.gen(function*() {
  const ask = yield* AskPassword
  const file = passwordFileVariable()
  if (file === undefined) return ask
  const read = Effect.provideContext(readNewPassword(file), yield* Effect.context<FileSystem.FileSystem>())
  return (keyFile: string) =>
    Effect.catch(Effect.asSome(read), ({ message }) => Effect.andThen(Effect.logWarning(message), ask(keyFile)))
})

/** The flags that let `post` install a successor contract. `lignum up` forwards them. */
export const installFlags = {
  install: typedFlag("install", Address).pipe(
    Flag.withDescription("Install this successor when its timelock has expired"),
    Flag.withDefault(undefined)
  ),
  switchOn: typedFlag("switch-on", Consent).pipe(
    Flag.withDescription("Let --install undo this switch-off, as SYSTEM@SUCCESSOR; repeatable"),
    Flag.atLeast(0)
  )
}

export const post = Command.make(
  "post",
  {
    config: rollupFile,
    registersOnly: Flag.Boolean("register-only").pipe(
      Flag.withDescription("Pay for no blocks, as a standby under another account must"),
      Flag.withDefault(false)
    ),
    data: Shared.data.pipe(
      Flag.withDescription("Keep the day's costs in this folder (default: that of rollup.json)"),
      Flag.optional,
      Flag.map(Option.getOrUndefined)
    ),
    ...installFlags,
    ...serverFlags(0),
    hostNames: hostNamesFlag
  },
  Effect.fn(function*({ config, host, json, port, ...options }) {
    yield* Effect.gen(function*() {
      yield* warnOfIgnoredVariables(config)
      const { hasSource, url, view } = yield* postRollup(config, { host, port }, options)
      yield* Effect.logInfo(`${hasSource ? "shows the rollup" : "answers the sequencer"} at ${url}`)
      yield* view.changes.pipe(
        Stream.map((rollup) =>
          `the newest checkpoint on L1 is of ${hasSource ? "batch" : "block"} ${headOf(rollup).number}`
        ),
        Stream.changes,
        Stream.runForEach((line) => Effect.logInfo(line))
      )
    }).pipe(Effect.provideServiceEffect(AskPassword, askOrReadPassword), Effect.scoped, withServerLog(json))
  })
).pipe(
  Command.withExamples([
    {
      command: "lignum post --config rollup.json --port 8081",
      description: "Run beside the validators or the sequencer; a restart posts nothing twice"
    }
  ])
)
