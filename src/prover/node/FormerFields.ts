/**
 * Translates the fields of a configuration that revision f19dd54 had into those of today.
 */
import { defaultParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { complete, isObject, valueAt } from "../../platform/config/ConfigurationFields.ts"
import { devnetParameters } from "../../proofs/circom/CircuitParameters.ts"

type Json = Readonly<Record<string, unknown>>

export interface Translated {
  readonly json: unknown
  /** What was translated, and what to write instead. */
  readonly notices: ReadonlyArray<string>
}

interface FormerFields {
  readonly section: string
  /** The section in today's form, and a notice. Undefined if the section lacks the former fields. */
  readonly translate: (section: Json) => readonly [section: unknown, notice: string] | undefined
}

const isWhole = (value: unknown): boolean => (typeof value === "number" || typeof value === "string") && /^\d{1,9}$/.test(String(value))

/** A node compares them with L1, and stops if a default does not fit its contracts. */
const { crossSystemRedundancy, submissionGas, successionDelay } = defaultParameters
const laterParameters = { crossSystemRedundancy, successionDelay, submissionGas }

const formerFields: ReadonlyArray<FormerFields> = [
  {
    section: "ledger",
    translate: ({ host, port, ...rest }) => {
      if (typeof host !== "string" || !isWhole(port) || "url" in rest) return undefined
      const url = `http://${host.includes(":") ? `[${host}]` : host}:${port}`
      return [{ ...rest, url }, "`ledger.host` and `ledger.port` are now `ledger.url`, as in \"http://HOST:PORT\""]
    }
  },
  {
    section: "ledger",
    translate: ({ secretFile, ...rest }) => {
      if (secretFile === undefined) return undefined
      return [rest, "`ledger.secretFile` is not used: the ledger at `ledger.url` is read over HTTP without a secret"]
    }
  },
  {
    section: "rollup",
    translate: ({ slots, ...rest }) => {
      if (!isWhole(slots) || "blockGas" in rest) return undefined
      const blockGas = String(Number(slots) * devnetParameters.block.transferGas)
      return [{ ...rest, blockGas }, `\`rollup.slots\` is now \`rollup.blockGas\`, which is taken to be ${blockGas}`]
    }
  }
]

const translateOne = ({ json, notices }: Translated, { section, translate }: FormerFields): Translated => {
  const former = valueAt(json, section)
  const found = isObject(former) ? translate(former) : undefined
  if (found === undefined || !isObject(json)) return { json, notices }
  return { json: { ...json, [section]: found[0] }, notices: [...notices, found[1]] }
}

/** Translates a configuration file. A former field beside its replacement stays, for the schema to refuse. */
export const translateFormerFields = (json: unknown): Translated => formerFields.reduce(translateOne, { json, notices: [] })

/** Adds the parameters that the first contracts lacked, if all sources together have none of them. */
export const withLaterParameters = (json: unknown): Translated => {
  const given = valueAt(json, "rollup.parameters")
  const names = Object.keys(laterParameters)
  if (!isObject(given) || names.some((name) => name in given)) return { json, notices: [] }
  return {
    json: complete(json, { rollup: { parameters: laterParameters } }),
    notices: [`\`rollup.parameters\` lacks ${names.join(", ")}, so their defaults are used: copy them from join.json`]
  }
}
