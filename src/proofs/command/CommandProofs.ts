/**
 * A proof system that is a command, such as the prover of a zkVM. `docs/proof-systems.md` describes the requests and answers.
 */
import { Duration, Effect, Layer, Schema, Semaphore } from "effect"
import os from "node:os"
import { Header } from "../../domain/Block.ts"
import { Address, HexBytes } from "../../domain/Hash.ts"
import { explainEnd, findProgram, ProgramFailed, runProgram } from "../../platform/process/RunProgram.ts"
import { BlockClaim, bundledProofs, ProvenBlock } from "../BundledProofs.ts"
import type { KeyFileError } from "../keys/CircuitManifest.ts"
import { ProofInvalid, ProofSystem, ProvingFailed } from "../ProofSystem.ts"
import { readCommandManifest } from "./CommandManifest.ts"
import { LocalWitness, localWitness } from "./LocalWitness.ts"
import { residentProofs } from "./ResidentProofs.ts"

/** A key folder names no command, or one that is not installed. */
export class CommandMissing extends Schema.TaggedError<CommandMissing>()("CommandMissing", {
  system: Schema.String,
  program: Schema.UndefinedOr(Schema.String),
  keys: Schema.String
}) {
  override get message() {
    return this.program === undefined
      ? `${this.keys}/manifest.json names no \`command\` for the proof system ${this.system}: add it, or start the node with \`runNode\` and this proof system`
      : `the proof system ${this.system} needs the program ${this.program}, which is not there or not executable: install it, or correct \`command\` in ${this.keys}/manifest.json`
  }
}

export interface CommandOptions {
  /** The key folder. */
  readonly keys: string
  /** Number of blocks that are proven at once. */
  readonly workers: number
  /** Niceness of the command while it proves, 0 to 19. */
  readonly niceness?: number
}

/** How much of a wrong answer is shown, in characters. */
const shownOutput = 200

const Request = Schema.Union([
  Schema.Struct({ request: Schema.Literal("prove"), statement: BlockClaim, witness: LocalWitness }),
  Schema.Struct({ request: Schema.Literal("verify"), ...ProvenBlock.fields }),
  Schema.Struct({ request: Schema.Literal("encode"), submitter: Address, blocks: Schema.Array(ProvenBlock), ancestry: Schema.Array(Header) })
])
const encodeRequest = Schema.encodeSync(Schema.fromJsonString(Schema.toCodecJson(Request)))

/** The command's refusal: the block breaks a rule, or the proof is wrong. */
const Invalid = Schema.Struct({ invalid: Schema.String })
const Made = Schema.fromJsonString(Schema.Union([Schema.Struct({ proof: HexBytes }), Invalid]))
const Verdict = Schema.fromJsonString(Schema.Union([Schema.Struct({ valid: Schema.Literal(true) }), Invalid]))

const make = Effect.fn("CommandProofs.make")(function*({ keys, niceness = 0, workers }: CommandOptions) {
  const manifest = yield* readCommandManifest(keys)
  const { command, maxBlocks, maxHeaders, system: id, timeouts, verifyingKeys } = manifest
  if (command === undefined || (yield* findProgram(command[0], keys)) === undefined)
    return yield* new CommandMissing({ system: id, program: command?.[0], keys })
  if (manifest.protocol === 2) return yield* residentProofs(manifest, { command, keys, niceness, workers })
  const verifying = yield* Semaphore.make(os.availableParallelism())

  /** Runs the command for one request. Everything but a documented answer is a fault of this host. */
  const ask = Effect.fnUntraced(function*<A>(request: typeof Request.Type, answer: Schema.Codec<A, string>) {
    const { request: kind } = request
    const within = timeouts[kind]
    const result = yield* runProgram(command, {
      input: encodeRequest(request),
      folder: keys,
      niceness: kind === "prove" ? niceness : 0,
      onLine: (line) => Effect.logInfo(`${id}: ${line}`)
    }).pipe(
      Effect.timeoutOrElse({
        duration: within,
        orElse: () =>
          Effect.fail(
            new ProgramFailed({ reason: `it did not answer within ${Duration.format(within)}; \`timeouts.${kind}\` in ${keys}/manifest.json can allow more` })
          )
      })
    )
    if (result.exitCode !== 0) return yield* new ProgramFailed({ reason: explainEnd(result) })
    const { output } = result
    return yield* Effect.mapError(
      Schema.decodeEffect(answer)(output),
      () =>
        new ProgramFailed({
          reason: `its answer is not as docs/proof-systems.md describes: ${output === "" ? "nothing" : JSON.stringify(output.slice(0, shownOutput))}`
        })
    )
  }, (asking, { request }) => Effect.mapError(asking, ({ message }) => new ProgramFailed({ reason: `the command of ${id} failed to ${request}: ${message}` })))

  /** Asks for a proof. */
  const askForProof = (subject: string, request: typeof Request.Type) => {
    const failed = (retry: boolean, reason: string) => new ProvingFailed({ subject, reason, retry })
    return Effect.flatMap(
      Effect.mapError(ask(request, Made), ({ message }) => failed(true, message)),
      (answer) => "invalid" in answer ? Effect.fail(failed(false, answer.invalid)) : Effect.succeed(answer.proof)
    )
  }

  return yield* bundledProofs({
    id,
    verifyingKeys,
    workers,
    maxBlocks,
    maxHeaders,
    prove: (statement, witness) =>
      Effect.scoped(Effect.flatMap(
        localWitness(witness),
        (local) => askForProof(`block ${witness.header.number}`, { request: "prove", statement, witness: local })
      )),
    verify: Effect.fnUntraced(function*(block) {
      const verdict = yield* Effect.orDie(ask({ request: "verify", ...block }, Verdict))
      if ("invalid" in verdict) return yield* new ProofInvalid({ reason: verdict.invalid })
    }, verifying.withPermit),
    encode: (update) => askForProof(`the update of ${update.blocks.length} blocks`, { request: "encode", ...update })
  })
})

/** Proves and verifies with the command of a key folder. Fails if the folder cannot be used, or if the command is not installed. */
export const layer = (options: CommandOptions): Layer.Layer<ProofSystem, KeyFileError | CommandMissing> => Layer.effect(ProofSystem, make(options))
