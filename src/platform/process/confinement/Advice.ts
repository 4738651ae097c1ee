/**
 * Tells the operator which setting may cure a confined program's failure. Most failures have nothing to do with the
 * confinement, and get no advice.
 */
import { isWithin } from "../../files/ResolveInside.ts"

/** How C, Go, Node, Python and Rust word the error with which Landlock and the filter refuse a call. */
const denial = /permission denied|EACCES|os error 13\b/i

const aboutNetwork = /\b(connect(ion)?|socket|dial|tcp|listen|bind|urlopen|service)\b|create_connection/i

const allowing = (what: string, fields: string): string =>
  `The program is confined. If it needs ${what}, add that to ${fields} in prover.json: docs/prover/confinement.md`

export interface Withheld {
  /** The names of this process's variables that the program does not get. */
  readonly variables: ReadonlyArray<string>
  /** The absolute paths that no setting opens. */
  readonly secrets: ReadonlyArray<string>
}

/** Returns the advice for a failure with this reason, or undefined if no setting can help. */
export const adviceFor = (reason: string, { secrets, variables }: Withheld): string | undefined => {
  if (!denial.test(reason)) {
    const name = reason.match(/\b[A-Z][A-Z\d]*_[A-Z\d_]+\b/g)?.find((word) => variables.includes(word))
    return name && allowing(`the variable ${name}`, "`proving.allowVariables`")
  }
  const paths = reason.match(/\/[^\s'"`:,()]+/g) ?? []
  const secret = paths.find((path) => secrets.some((each) => isWithin(path, each)))
  if (secret !== undefined) return `The program is confined, and no setting opens ${secret}`
  const forPorts = allowing("a TCP port", "`proving.allowPorts`")
  if (aboutNetwork.test(reason.replace(/\/\S+/g, ""))) {
    return /unix|\.sock\b/i.test(reason) ? allowing("a Unix socket", "`proving.allowWrite`") : forPorts
  }
  return allowing("a path or a TCP port", "`proving.allowRead`, `proving.allowWrite` or `proving.allowPorts`")
}
