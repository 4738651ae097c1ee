/**
 * The record of a ceremony. The file that travels and the manifest of the finished keys share these fields.
 */
import { Schema } from "effect"
import { isDeepStrictEqual } from "node:util"
import { sha256 } from "../../circom/CircuitCompiler.ts"
import { type Beacon, Ceremony, Contribution, parametersOf, PowersOfTau, Sha256 } from "../CircuitManifest.ts"
import { type CircuitName, circuitNames, KeyParameters } from "../../circom/CircuitParameters.ts"
import { beaconName, type VerifiedContribution } from "../CircuitPhaseTwo.ts"

/** Builds the schema of one circuit's entry in the ceremony record, given the schema of its parameters. */
const circuit = <Parameters extends Schema.Top>(parameters: Parameters) =>
  Schema.Struct({
    parameters,
    /** Hash of the constraint system. Every contributor compiles the circuits and compares it. */
    r1csSha256: Sha256,
    contributions: Schema.Array(Contribution),
    /** The proving key so far. */
    provingKey: Schema.Struct({ bytes: Schema.Int.check(Schema.isGreaterThan(0)), sha256: Sha256 })
  })

export const CeremonyRecord = Schema.Struct({
  version: Schema.Literal(1),
  powersOfTau: PowersOfTau,
  ceremony: Ceremony,
  circuits: Schema.Struct({
    block: circuit(KeyParameters.fields.block),
    ancestry: circuit(KeyParameters.fields.ancestry)
  })
})
export type CeremonyRecord = typeof CeremonyRecord.Type

/** The part that record and manifest share. */
export interface Proceedings {
  readonly powersOfTau: PowersOfTau
  readonly ceremony: Ceremony
  readonly circuits: {
    readonly block: Pick<CeremonyRecord["circuits"]["block"], "parameters" | "r1csSha256" | "contributions">
    readonly ancestry: Pick<CeremonyRecord["circuits"]["ancestry"], "parameters" | "r1csSha256" | "contributions">
  }
}

const encodeParameters = Schema.encodeSync(Schema.toCodecJson(KeyParameters))

/**
 * The hash that a contributor keeps. It covers the contribution to each circuit, and with it all contributions before,
 * and the whole plan. So a changed beacon, circuit or list of names does not match it.
 */
export const contributionHash = ({ ceremony, circuits, powersOfTau }: Proceedings, index: number): string => {
  const { ancestry, block } = circuits
  const { name, statement = "" } = ceremony.contributors[index]!
  return sha256(Buffer.from(JSON.stringify([
    "lignum ceremony 1",
    encodeParameters(parametersOf({ circuits })),
    [block.r1csSha256, ancestry.r1csSha256, powersOfTau.sha256],
    ceremony.contributors.map((each) => each.name),
    ceremony.beacon.source,
    [name, statement, block.contributions[index]?.hash, ancestry.contributions[index]?.hash]
  ])))
}

/** Returns the name of the next contributor, or undefined if all have contributed. */
export const nextContributor = ({ contributors }: Ceremony): string | undefined =>
  contributors.find(({ hash }) => hash === undefined)?.name

/** The beacon's contribution that comes from a value. */
export const beaconFrom = (value: string): Beacon => ({ hash: value, iterationsExponent: 10 })

/**
 * Returns the first inconsistency in a ceremony's record, as the end of a sentence, or undefined. It does not check the
 * keys.
 */
export const proceedingsFault = (proceedings: Proceedings): string | undefined => {
  const { ceremony: { beacon, contributors }, circuits } = proceedings
  const done = contributors.filter(({ hash }) => hash !== undefined)
  const names = [...done.map(({ name }) => name), ...beacon.value === undefined ? [] : [beaconName]]
  if (done.some((each, index) => each !== contributors[index])) return "a contributor was left out"
  if (beacon.value !== undefined && done.length < contributors.length)
    return "the beacon was drawn before all had contributed"
  if (
    circuitNames.some((circuit) => !isDeepStrictEqual(circuits[circuit].contributions.map(({ name }) => name), names))
  ) {
    return `it does not list the contributions of ${names.join(", ") || "no one"} for both circuits`
  }
  const changed = done.find(({ hash }, index) => hash !== contributionHash(proceedings, index))
  return changed && `the plan or the contribution of ${changed.name} was changed after ${changed.name} contributed`
}

/** How the contributions in a circuit's key differ from the proceedings, as the end of a sentence. */
export const contributionsFault = (
  { ceremony, circuits }: Proceedings,
  circuit: CircuitName,
  found: ReadonlyArray<VerifiedContribution>
): string | undefined => {
  const { value } = ceremony.beacon
  const { contributions } = circuits[circuit]
  // Only the last contribution may come from a public value, because such a contribution has no secret.
  const due = contributions.map((each, index) =>
    value === undefined || index < contributions.length - 1 ? each : { ...each, beacon: beaconFrom(value) }
  )
  const index = due.findIndex((each, index) => !isDeepStrictEqual(each, found[index]))
  if (index >= 0) return `the ${circuit} key does not contain the contribution "${due[index]!.name}" that it lists`
  return found.length > due.length ? `the ${circuit} key contains more contributions than it lists` : undefined
}
