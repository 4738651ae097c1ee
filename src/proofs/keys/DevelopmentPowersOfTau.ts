/**
 * Makes powers of tau for development, in seconds.
 *
 * A ceremony computes with points, because no one may know tau. Here one machine draws tau, so it computes with numbers
 * and multiplies the generators once by each result.
 */
import { Effect } from "effect"
import { createHash, randomBytes } from "node:crypto"
import fs from "node:fs/promises"
import { type Curve, curves, type FieldElement } from "snarkjs"
import { type KeySetupFailed, setupStep } from "./CircuitPowersOfTau.ts"
import { fixedBaseTable } from "./FixedBaseTable.ts"

const scalarSize = 32
/** Points that are made in one step. */
const chunk = 1_024

/** Encodes a number as 4 little-endian bytes. */
const uint32 = (value: number): Buffer => {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32LE(value)
  return bytes
}

/** Encodes a number as 8 little-endian bytes. */
const uint64 = (value: number): Buffer => {
  const bytes = Buffer.alloc(8)
  bytes.writeBigUInt64LE(BigInt(value))
  return bytes
}

/** Draws a secret that only this process knows. */
const drawSecret = ({ Fr, r }: Curve, entropy: string): FieldElement => {
  const digest = createHash("sha512").update(randomBytes(64)).update(entropy).digest("hex")
  return Fr.fromObject(BigInt(`0x${digest}`) % r)
}

/** Computes 1, tau, tau², … The number of powers is a power of two. */
const powersOf = async ({ Fr }: Curve, tau: FieldElement, count: number): Promise<Uint8Array> => {
  const powers = new Uint8Array(count * scalarSize)
  powers.set(Fr.one)
  let factor = tau
  for (let known = scalarSize; known < powers.length; known *= 2) {
    powers.set(await Fr.batchApplyKey(powers.subarray(0, known), factor, Fr.one), known)
    factor = Fr.mul(factor, factor)
  }
  return powers
}

/** A section of the file: the generator of `group` times each scalar times `factor`. */
interface Section {
  readonly type: number
  readonly group: "G1" | "G2"
  readonly factor: FieldElement
  readonly scalars: ReadonlyArray<Uint8Array>
}

/** Computes the sections of points. Their numbers and contents are those of snarkjs' `powersoftau prepare phase2`. */
const drawSections = async (curve: Curve, power: number, entropy: string): Promise<ReadonlyArray<Section>> => {
  const { Fr } = curve
  const tau = drawSecret(curve, entropy)
  const alpha = drawSecret(curve, entropy)
  const beta = drawSecret(curve, entropy)
  const size = 2 ** power * scalarSize
  const allPowers = await powersOf(curve, tau, 2 ** (power + 1))
  // Quotients of polynomials of this power have one coefficient less than twice its domain.
  allPowers.fill(0, 2 * size - scalarSize)
  const powers = [allPowers.subarray(0, size)]

  /** The Lagrange polynomials at tau, of each domain up to this power. */
  const lagrange: Array<Uint8Array> = []
  for (let i = 0; i <= power; i++) lagrange.push(await Fr.ifft(allPowers.subarray(0, 2 ** i * scalarSize)))
  return [
    { type: 2, group: "G1", factor: Fr.one, scalars: [allPowers.subarray(0, 2 * size - scalarSize)] },
    { type: 3, group: "G2", factor: Fr.one, scalars: powers },
    { type: 4, group: "G1", factor: alpha, scalars: powers },
    { type: 5, group: "G1", factor: beta, scalars: powers },
    { type: 6, group: "G2", factor: beta, scalars: [Fr.one] },
    { type: 12, group: "G1", factor: Fr.one, scalars: [...lagrange, await Fr.ifft(allPowers)] },
    { type: 13, group: "G2", factor: Fr.one, scalars: lagrange },
    { type: 14, group: "G1", factor: alpha, scalars: lagrange },
    { type: 15, group: "G1", factor: beta, scalars: lagrange }
  ]
}

/** Draws the secrets, and writes powers of tau for phase 2 to `to` in snarkjs' format. Fails if `to` exists. */
const writeFile = async (
  power: number,
  to: string,
  entropy: string,
  onMessage: (message: string) => void
): Promise<void> => {
  const curve = await curves.getCurveFromName("bn128", { singleThread: true })
  const multiply = { G1: await fixedBaseTable(curve, "G1"), G2: await fixedBaseTable(curve, "G2") }
  const sections = await drawSections(curve, power, entropy)
  const file = await fs.open(to, "wx")
  try {
    const begin = (type: number, length: number) => file.appendFile(Buffer.concat([uint32(type), uint64(length)]))
    const modulus = Buffer.from(curve.q.toString(16).padStart(64, "0"), "hex").reverse()
    const header = Buffer.concat([uint32(modulus.length), modulus, uint32(power), uint32(power)])
    const noContributions = uint32(0)

    await file.appendFile(Buffer.concat([Buffer.from("ptau"), uint32(1), uint32(sections.length + 2)]))
    await begin(1, header.length)
    await file.appendFile(header)
    await begin(7, noContributions.length)
    await file.appendFile(noContributions)
    for (const { factor, group, scalars, type } of sections) {
      const total = scalars.reduce((sum, { length }) => sum + length, 0) / scalarSize
      await begin(type, total * curve[group].zero.length * 2 / 3)
      let made = 0
      for (const part of scalars) {
        for (let at = 0; at < part.length; at += chunk * scalarSize) {
          const products = await curve.Fr.batchApplyKey(
            part.subarray(at, at + chunk * scalarSize),
            factor,
            curve.Fr.one
          )
          await file.appendFile(await multiply[group](await curve.Fr.batchFromMontgomery(products)))
          made += products.length / scalarSize
          onMessage(`section ${type}: ${made} of ${total} points`)
        }
      }
    }
  } finally {
    await file.close()
  }
}

/**
 * Writes a new file of powers of tau that is prepared for phase 2. Takes 2 s at 2^11, and twice that for every further
 * power. The machine that runs this could keep tau and forge proofs, so the file has no contributions, and
 * `snarkjs powersoftau verify` refuses it for that reason.
 */
export const makePowersOfTau = (options: {
  readonly power: number
  /** Path of the new file. */
  readonly file: string
  /** Mixed with the system's own randomness. */
  readonly entropy?: string
  readonly onMessage?: (message: string) => void
}): Effect.Effect<void, KeySetupFailed> =>
  setupStep(
    "powers of tau",
    () => writeFile(options.power, options.file, options.entropy ?? "", options.onMessage ?? (() => undefined))
  )
