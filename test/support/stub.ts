/**
 * Changes some members of a real service. No compiler reads the tests, so after a rename a spread would add a member
 * that nothing calls, and the test would still pass.
 */
import { readFileSync } from "node:fs"

const optionalIn = (path) => {
  const source = readFileSync(new URL(`../../src/${path}`, import.meta.url), "utf8")
  return Array.from(source.matchAll(/^ {2}readonly (\w+)\?/gm), ([, name]) => name)
}

/** A model may lack the members that its port declares as optional. Each port is known by a member of its own. */
const optional = { dryRunSigned: optionalIn("chains/l1/L1.ts"), verifyingKeys: optionalIn("proofs/ProofSystem.ts") }

export const stubOf = (real, changes) => {
  const allowed = Object.entries(optional).flatMap(([mark, names]) => mark in real ? names : [])
  const unknown = Object.keys(changes).filter((name) => !(name in real) && !allowed.includes(name))
  if (unknown.length > 0) throw new Error(`the service has no member ${unknown.join(", ")}`)
  return { ...real, ...changes }
}
