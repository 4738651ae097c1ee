/**
 * Changes some members of a real service. No compiler reads the tests, so after a rename a spread would add a member
 * that nothing calls, and the test would still pass.
 */
import { readFileSync } from "node:fs"

/** The model's L1 lacks some of the members that the port declares as optional. */
const port = readFileSync(new URL("../../src/chains/l1/L1.ts", import.meta.url), "utf8")
const declaration = /^export class L1 extends[^]*?^}/m.exec(port)[0]
const optionalInL1 = Array.from(declaration.matchAll(/^ {2}readonly (\w+)\?/gm), ([, name]) => name)

export const stubOf = (real, changes) => {
  const isKnown = (name) => name in real || ("dryRunSigned" in real && optionalInL1.includes(name))
  const unknown = Object.keys(changes).filter((name) => !isKnown(name))
  if (unknown.length > 0) throw new Error(`the service has no member ${unknown.join(", ")}`)
  return { ...real, ...changes }
}
