/**
 * The flags that the ceremony's commands share, and their output: the ceremony's status and the next step.
 */
import { Console, Effect, Schema } from "effect"
import { Argument, Flag } from "effect/cli"
import { type Ceremony, type KeyManifest, parametersOf } from "../../proofs/keys/CircuitManifest.ts"
import { circuitOptions } from "../../proofs/circom/CircuitParameters.ts"
import { CeremonyRecord, nextContributor } from "../../proofs/keys/ceremony/CeremonyRecord.ts"
import { digitsFlag } from "../support/typedFlag.ts"
import { printLines } from "../support/output.ts"
import * as Shared from "../support/sharedFlags.ts"

export const file = Argument.String("file").pipe(Argument.withDescription("The latest file of the ceremony"))
export const output = Shared.out.pipe(Flag.withDescription("New file to write"))
export const ptau = Flag.String("ptau").pipe(Flag.withDescription("The ceremony's powers of tau"))
export const json = Shared.json()

/** A contribution's hash, as `lignum keys contribute` prints it. */
export const contribution = digitsFlag("contribution").pipe(
  Flag.withSchema(
    Schema.String.check(Schema.makeFilter((text: string) => /^[0-9a-f]{64}$/.test(text) || "64 hexadecimal digits"))
  ),
  Flag.withDescription("Fail unless the contribution with this hash is included"),
  Flag.optional
)

const command = "lignum keys"

/** Returns the flags with which every step compiles the circuits and checks the keys. */
export const sources = (
  { circuits: { block: { parameters } } }: Pick<KeyManifest, "circuits"> | CeremonyRecord
): string => `${"program" in parameters ? `--circuit ${parameters.program} ` : ""}--ptau PTAU`

/** Returns the instructions for a ceremony file's next step. */
const nextStep = (path: string, record: CeremonyRecord): ReadonlyArray<string> => {
  const { ceremony } = record
  const next = nextContributor(ceremony)
  if (next !== undefined)
    return [
      `Next: send ${path} to ${next}, who runs`,
      `  ${command} contribute ${path} --name "${next}" ${sources(record)} --out NEW`
    ]
  return ceremony.beacon.value === undefined
    ? [
      `Next: all have contributed. When ${ceremony.beacon.source} is public, run`,
      `  ${command} beacon ${path} --value VALUE ${sources(record)} --out NEW`
    ]
    : ["Next: write the keys with", `  ${command} finish ${path} ${sources(record)} --directory KEYS`]
}

/** Lists each contributor with the contribution's hash, and the beacon. */
export const proceedings = ({ beacon, contributors }: Ceremony): ReadonlyArray<string> => {
  const rows = [
    ...contributors.map(({ hash = "has not contributed yet", name }) => [name, hash] as const),
    ["beacon", `${beacon.value ?? "not drawn yet"} (${beacon.source})`] as const
  ]
  const width = Math.max(...rows.map(([name]) => name.length))
  return rows.map(([name, value]) => `  ${name.padEnd(width)}  ${value}`)
}

const encode = Schema.encodeSync(Schema.fromJsonString(Schema.toCodecJson(CeremonyRecord)))

/** Prints what a command did, where the ceremony stands, and the next step. With `asJson`, prints only the record. */
export const report = Effect.fnUntraced(
  function*(record: CeremonyRecord, path: string, asJson: boolean, did: ReadonlyArray<string>) {
    if (asJson) return yield* Console.log(encode(record))
    const { ceremony, powersOfTau } = record
    const facts = [
      `Circuits: ${circuitOptions(parametersOf(record))}`,
      `Powers of tau: ${
        powersOfTau.published ??
          `not of the public ceremony, so their maker must be trusted (SHA-256 ${powersOfTau.sha256})`
      }.`
    ]
    yield* printLines([...did, "", ...facts, ...proceedings(ceremony), "", ...nextStep(path, record)])
  }
)
