/**
 * Phase 1 of the Groth16 setup: powers of tau, which serve every circuit up to their size.
 */
import { Effect, Schema } from "effect"
import fs from "node:fs/promises"
import type { Logger, Source } from "snarkjs"
import { withSections } from "../circom/SectionedFile.ts"

/**
 * The given powers of tau cannot be used for these circuits. They must be over BN254, prepared for phase 2, and of at
 * least `powerNeeded`.
 */
export class PowersOfTauUnusable extends Schema.TaggedError<PowersOfTauUnusable>()("PowersOfTauUnusable", {
  path: Schema.String,
  reason: Schema.String,
  /** The minimum power that the circuits need. */
  powerNeeded: Schema.Int
}) {
  override get message() {
    return `the powers of tau in ${this.path} cannot be used: ${this.reason}. Give a file over BN254 that is prepared for phase 2 and has power ${this.powerNeeded} or higher.`
  }
}

/** A step of the setup failed. Nothing was written to the key directory; fix the cause and start again. */
export class KeySetupFailed extends Schema.TaggedError<KeySetupFailed>()("KeySetupFailed", {
  step: Schema.String,
  reason: Schema.String
}) {
  override get message() {
    return `the key setup failed at "${this.step}": ${this.reason}. Nothing was written to the key directory; fix the cause, then start again.`
  }
}

/** Runs one step of snarkjs, which reports some faults only to its logger and by answering `false` or -1. */
export const setupStep = <A>(
  step: string,
  run: (logger: Logger, snarkjs: typeof import("snarkjs")) => Promise<A>,
  onMessage?: (message: string) => void
): Effect.Effect<Exclude<A, false | -1>, KeySetupFailed> => {
  let fault: string | undefined
  const hear = (message: string) => onMessage?.(message)
  const logger: Logger = {
    debug: hear,
    info: hear,
    warn: hear,
    error: (message) => {
      fault = message
      hear(message)
    }
  }
  return Effect.tryPromise({
    // Most commands that read keys run no such step, and should not wait for snarkjs to load.
    try: async () => run(logger, await import("snarkjs")),
    catch: (error) => new KeySetupFailed({ step, reason: error instanceof Error ? error.message : String(error) })
  }).pipe(
    Effect.flatMap((result) =>
      result === false || result === -1
        ? Effect.fail(new KeySetupFailed({ step, reason: fault ?? "snarkjs refused without a reason" }))
        : Effect.succeed(result as Exclude<A, false | -1>)
    )
  )
}

/**
 * Stops snarkjs' threads after the effect, because they would keep the process alive. Threads that were running before
 * are left alone, because other code in this process uses them.
 */
export const releasingCurve = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.suspend(() => {
    const shared = globalThis as { curve_bn128?: { readonly terminate: () => Promise<void> } | null }
    if (shared.curve_bn128) return effect
    return Effect.ensuring(effect, Effect.promise(async () => shared.curve_bn128?.terminate()))
  })

const bn254Modulus = 21888242871839275222246405745257275088696311157297823662689037894645226208583n
const headerSection = 1
const lagrangeSection = 12

/** What the beginning of a powers of tau file and its table of sections say. */
const inspect = (path: string): Promise<{ power: number; prepared: boolean }> =>
  withSections(path, "ptau", async (file) => {
    const header = await file.read(file.at(headerSection) ?? Number.MAX_SAFE_INTEGER, 44)
    const modulus = BigInt(`0x${Buffer.from(header.subarray(4, 36)).reverse().toString("hex")}`)
    if (modulus !== bn254Modulus) throw new Error("it is over another curve than BN254")
    return { power: header.readUInt32LE(36), prepared: file.at(lagrangeSection) !== undefined }
  })

/** Checks that a file can serve circuits of the given power, and returns its own power. */
export const checkPowersOfTau = Effect.fn("checkPowersOfTau")(function*(
  file: string,
  powerNeeded: number
): Effect.fn.Return<number, PowersOfTauUnusable> {
  const unusable = (reason: string) => new PowersOfTauUnusable({ path: file, reason, powerNeeded })
  const { power, prepared } = yield* Effect.tryPromise({
    try: () => inspect(file),
    catch: (error) => unusable(error instanceof Error ? error.message : String(error))
  })
  if (!prepared) return yield* unusable("it is not prepared for phase 2")
  if (power < powerNeeded) return yield* unusable(`its power is ${power}`)
  return power
})

const inMemoryLimit = 2 ** 30

/**
 * A file as snarkjs should read it: in memory unless that takes more than 1 GiB, because snarkjs leaves some of the
 * files open that it opens itself.
 */
export const sourceOf = async (file: string): Promise<Source> =>
  (await fs.stat(file)).size <= inMemoryLimit ? fs.readFile(file) : file
