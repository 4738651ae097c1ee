/**
 * `lignum validator`: makes a validator's key, and signs checkpoints with it.
 */
import { Console, Effect, Option, Stdio, Stream } from "effect"
import { Command, Flag } from "effect/cli"
import { HttpUrl } from "../chains/JoinFile.ts"
import { provePossession } from "../domain/QuorumCertificate.ts"
import { checkpointSigner } from "../rollup/CheckpointSigner.ts"
import { provideValidatorKey } from "../rollup/ValidatorKeyFile.ts"
import { withPlainLog } from "./log.ts"
import { typedFlag } from "./typedFlag.ts"

const create = Command.make(
  "create",
  {
    keyFile: Flag.String("key-file").pipe(Flag.withDescription("File for the secret key; if it exists, its key is used")),
    url: typedFlag("url", HttpUrl).pipe(Flag.withDescription("Where others reach this validator's `lignum validator run`"), Flag.optional)
  },
  Effect.fn(function*({ keyFile, url }) {
    const pair = yield* provideValidatorKey(keyFile)
    yield* Console.log(JSON.stringify({ publicKey: pair.publicKey, possession: provePossession(pair), url: Option.getOrUndefined(url) }))
  })
).pipe(
  Command.withDescription("Make a validator's key, and print its entry for rollup.json"),
  Command.withExamples([{
    command: "lignum validator create --key-file validator.key > validator.json",
    description: "Keep validator.key secret; name validator.json in `validators` of rollup.json"
  }])
)

const certify = Command.make(
  "certify",
  {
    keyFile: Flag.String("key-file").pipe(Flag.withDescription("File with the validator's secret key")),
    config: Flag.String("config").pipe(Flag.withDescription("The deployed rollup.json, with addresses.json in its folder"))
  },
  Effect.fn(function*({ config, keyFile }) {
    const sign = yield* checkpointSigner(keyFile, config)
    const { stdin } = yield* Stdio.Stdio
    yield* stdin.pipe(
      Stream.decodeText,
      Stream.splitLines,
      Stream.filter((line) => line.trim() !== ""),
      Stream.runForEach((line) => Effect.flatMap(sign(line), Console.log))
    )
  }, withPlainLog)
).pipe(
  Command.withDescription("Sign each checkpoint on standard input, one JSON object a line"),
  Command.withExamples([{
    command: "lignum validator certify --key-file validator.key --config rollup.json < checkpoint.json",
    description: "Print it with the certificate; pass that to the next validator until a quorum has signed"
  }])
)

export const validator = Command.make("validator").pipe(
  Command.withDescription("Make a validator's key, and sign checkpoints with it"),
  Command.withSubcommands([create, certify])
)
