/**
 * Phase 2 of the Groth16 setup of one circuit, step by step: the initial key, contributions, a beacon, and the check of
 * the whole.
 *
 * Each contribution multiplies the key by a secret that is forgotten. One honest contributor is enough: no one else can
 * then forge proofs.
 */
import { Effect } from "effect"
import { randomBytes } from "node:crypto"
import type { Beacon, Contribution } from "./CircuitManifest.ts"
import { type KeySetupFailed, setupStep, sourceOf } from "./CircuitPowersOfTau.ts"

/** What every step is given: its name for errors, and a listener for snarkjs' messages. */
export interface StepOptions {
  readonly step: string
  readonly onMessage?: ((message: string) => void) | undefined
}

/** Makes the key that the first contribution starts from. Anyone can forge proofs for it. */
export const makeInitialKey = (
  { onMessage, step, ...files }: StepOptions & { readonly r1cs: string; readonly ptau: string; readonly to: string }
): Effect.Effect<void, KeySetupFailed> =>
  Effect.asVoid(
    setupStep(
      step,
      async (logger, { zKey }) =>
        zKey.newZKey(await sourceOf(files.r1cs), await sourceOf(files.ptau), files.to, logger),
      onMessage
    )
  )

/** Adds a contribution with a fresh secret, and returns its hash. */
export const contribute = (
  { entropy = "", from, name, onMessage, step, to }: StepOptions & {
    readonly from: string
    readonly to: string
    readonly name: string
    /** Mixed with the system's own randomness. */
    readonly entropy?: string | undefined
  }
): Effect.Effect<string, KeySetupFailed> =>
  Effect.map(
    setupStep(
      step,
      (logger, { zKey }) => zKey.contribute(from, to, name, `${entropy}${randomBytes(64).toHex()}`, logger),
      onMessage
    ),
    (hash) => hash.toHex()
  )

/** Name of the beacon among the contributions. */
export const beaconName = "beacon"

/** Adds the beacon as the last contribution, and returns its hash. */
export const applyBeacon = (
  { beacon, from, onMessage, step, to }: StepOptions & {
    readonly from: string
    readonly to: string
    readonly beacon: Beacon
  }
): Effect.Effect<string, KeySetupFailed> =>
  Effect.map(
    setupStep(
      step,
      (logger, { zKey }) => zKey.beacon(from, to, beaconName, beacon.hash, beacon.iterationsExponent, logger),
      onMessage
    ),
    (hash) => hash.toHex()
  )

/** A contribution that a key contains. */
export interface VerifiedContribution extends Contribution {
  /** The value that a beacon's contribution was made from. */
  readonly beacon?: Beacon
}

/** Collects the contributions, oldest first. snarkjs lists them at the end of a check, latest first. */
const listener = () => {
  const contributions: Array<VerifiedContribution> = []
  const amend = (beacon: Partial<Beacon>) => {
    const [latest] = contributions
    if (latest !== undefined)
      contributions[0] = { ...latest, beacon: { hash: "", iterationsExponent: 0, ...latest.beacon, ...beacon } }
  }
  const hear = (message: string) => {
    const [, name, hash] = /^contribution #\d+ (.*):\n([\s0-9a-f]+)$/.exec(message) ?? []
    const [, value] = /^Beacon generator: ([0-9a-f]+)$/.exec(message) ?? []
    const [, exponent] = /^Beacon iterations Exp: (\d+)$/.exec(message) ?? []
    if (hash !== undefined) contributions.unshift({ name: name!, hash: hash.replace(/\s/g, "") })
    if (value !== undefined) amend({ hash: value })
    if (exponent !== undefined) amend({ iterationsExponent: Number(exponent) })
  }
  return { contributions, hear }
}

/**
 * Checks that a key was made from this constraint system, or from its initial key, and these powers of tau by
 * contributions alone, each on top of the one before. Returns the contributions in their order.
 */
export const verifyPhaseTwo = Effect.fnUntraced(function*(
  { onMessage, ptau, provingKey, start, step }: StepOptions & {
    readonly start: { readonly r1cs: string } | { readonly initial: string }
    readonly ptau: string
    readonly provingKey: string | Uint8Array
  }
): Effect.fn.Return<ReadonlyArray<VerifiedContribution>, KeySetupFailed> {
  const { contributions, hear } = listener()
  yield* setupStep(step, async (logger, { zKey }) => {
    const tau = await sourceOf(ptau)
    const key = typeof provingKey === "string" ? await sourceOf(provingKey) : provingKey
    const listening = { ...logger, info: (message: string) => (hear(message), logger.info(message)) }
    return "initial" in start
      ? zKey.verifyFromInit(await sourceOf(start.initial), tau, key, listening)
      : zKey.verifyFromR1cs(await sourceOf(start.r1cs), tau, key, listening)
  }, onMessage)
  return contributions
})
