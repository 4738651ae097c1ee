/**
 * Signs checkpoints for a validator, so that a rollup in any language can collect certificates (CP-2).
 */
import { Effect, Schema, type Scope } from "effect"
import { realpathSync } from "node:fs"
import { CertifiedCheckpoint, Checkpoint, checkpointDigest, QuorumCertificate } from "../../domain/Checkpoint.ts"
import { CheckpointId } from "../../domain/Hash.ts"
import { addSignature, certifyDigest } from "../../domain/QuorumCertificate.ts"
import { readRollupFile } from "../config/readRollupFile.ts"
import { readCertification } from "./Certification.ts"
import { readValidatorKey } from "../ValidatorKeyFile.ts"
import { openSigningRecord, type SigningRecord } from "../validator/SigningRecord.ts"
import { retry } from "../../platform/telemetry/Retry.ts"
import { openCommandClient, L1Client } from "../../chains/l1/L1Client.ts"

/** The validator cannot sign this checkpoint, for example because its key is not in the current validator set. */
export class CheckpointUnsigned
  extends Schema.TaggedError<CheckpointUnsigned>()("CheckpointUnsigned", { reason: Schema.String })
{
  override get message() {
    return `the checkpoint was not signed: ${this.reason}`
  }
}

/** A checkpoint, with the certificate of the validators that have signed it already. */
const Request = Schema.fromJsonString(
  Schema.Struct({ checkpoint: Checkpoint, certificate: Schema.optionalKey(QuorumCertificate) })
)

/** A certified checkpoint, with the id that the next checkpoint has as its parent. */
const Answer = Schema.fromJsonString(Schema.Struct({ id: CheckpointId, ...CertifiedCheckpoint.fields }))

/**
 * Opens the signing record beside a key file. It resolves symbolic links, so that every path to the key finds the same
 * record.
 */
export const recordBeside = (
  keyFile: string,
  confirmation?: string
): Effect.Effect<SigningRecord, CheckpointUnsigned, Scope.Scope> =>
  Effect.mapError(
    Effect.suspend(() => openSigningRecord(`${realpathSync(keyFile)}.signed.db`, confirmation)),
    ({ message }) => {
      return new CheckpointUnsigned({
        reason: `${message} To keep the record of signatures elsewhere, pass --record FILE`
      })
    }
  )

/**
 * Returns a function that adds a validator's signature to a checkpoint, from JSON to JSON.
 *
 * It signs one block for each number, until L1 reverts: a sequencer may then replace blocks (CP-4).
 *
 * @param config the deployed rollup's configuration
 * @param given remembers what the key has signed. Default: the file `KEY_FILE.signed.db`, until the scope closes.
 */
export const checkpointSigner = Effect.fn("checkpointSigner")(
  function*(keyFile: string, config: string, given?: SigningRecord) {
    const { publicKey, secretKey } = yield* readValidatorKey(keyFile)
    const record = given ?? (yield* recordBeside(keyFile))
    const connect = Effect.flatMap(readRollupFile(config), ({ l1 }) => openCommandClient(l1))
    let client: L1Client["Service"] | undefined

    return (line: string) =>
      Effect.gen(function*() {
        // Read each time, because a hand-over may come at any time (CP-3).
        const { domain, generation, revertedTo, validators } = yield* readCertification(config).pipe(
          Effect.provideService(L1Client, client ??= yield* connect),
          retry({
            what: "read the validators",
            pause: "5 seconds",
            reportAfter: 0,
            while: ({ _tag }) => _tag === "L1StepFailed"
          })
        )
        const index = validators.publicKeys.indexOf(publicKey)
        if (index < 0)
          return yield* Effect.fail(new Error(`the key in ${keyFile} is not in L1's current validator set`))
        const { certificate, checkpoint } = yield* Schema.decodeEffect(Request)(line)
        const digest = checkpointDigest(domain, checkpoint.id)
        const signed = certificate === undefined
          ? certifyDigest(digest, new Map([[index, secretKey]]))
          : yield* Effect.fromResult(addSignature(validators, digest, certificate, index, secretKey))
        // A sequencer learns of a revert later than L1 shows it. Until then it extends the old blocks, which it may
        // soon replace.
        const signatory = { ...domain, publicKey, generation }
        const hasFollowed = revertedTo === undefined || checkpoint.parent === revertedTo ||
          (yield* record.highest(signatory)) > 0
        yield* record.note(hasFollowed ? signatory : { ...signatory, generation: generation - 1 }, checkpoint)
        return yield* Schema.encodeEffect(Answer)({ id: checkpoint.id, checkpoint, certificate: signed })
      }).pipe(Effect.mapError(({ message }) => new CheckpointUnsigned({ reason: message })))
  }
)
