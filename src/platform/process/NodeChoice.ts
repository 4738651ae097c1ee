/**
 * Chooses the Node that runs the command: the machine's own, or the one that npm installed with lignum. This module
 * also words the refusal of an old Node, so it imports no package and uses no new feature.
 *
 * Each release of lignum bundles a Node with all known fixes. Only a later release of the same line is sure to have
 * them too, so the command prefers the bundled Node to any other.
 *
 * A missing security fix never stops the command, because a prover that is down loses money for certain.
 *
 * Example: the machine has 26.11.0. The command switches to a bundled 26.15.1. Without that, it stays, and warns.
 */

type Version = readonly [major: number, minor: number, patch: number]

const minimumLine = 26

/** The first release with the fix of CVE-2026-111497, a remote code execution in the Brotli decoder. */
const firstPatched: Version = [26, 12, 1]

/** Splits a version such as "26.12.1" into its major, minor and patch numbers. */
const parse = (version: string): Version => version.split(".").map((part) => parseInt(part)) as [number, number, number]

const isAtLeast = (version: Version, least: Version): boolean =>
  (version[0] - least[0] || version[1] - least[1] || version[2] - least[2]) >= 0

/**
 * Returns the message that lignum does not run on a version of Node, and what to install. Returns undefined for a
 * supported version.
 */
export const oldNodeRefusal = (version: string): string | undefined =>
  parse(version)[0] >= minimumLine ? undefined : (
    `lignum needs Node ${minimumLine} or newer, and this is Node ${version}. Install it from https://nodejs.org`
  )

/** Whether a version of Node is at least `firstPatched`, and so has the fix of the Brotli decoder. */
export const isPatchedNode = (version: string): boolean => isAtLeast(parse(version), firstPatched)

/** Says why a version of Node is unsafe, and what to install. Undefined for a version with the fix. */
export const unpatchedWarning = (version: string): string | undefined =>
  isPatchedNode(version) ? undefined : (
    `Node ${version} lacks the fix of CVE-2026-111497, so a hostile folder of Groth16 keys could run its own code ` +
    `in this process. Install Node ${firstPatched.join(".")} or newer from https://nodejs.org`
  )

/**
 * Returns the Node to run on.
 *
 * @param bundled the bundled Node's version, if that Node is installed and starts
 */
export const chooseNode = (own: string, bundled: string | undefined): "own" | "bundled" => {
  // The bundled one may be another project's package of that name.
  if (bundled === undefined || !isPatchedNode(bundled)) return "own"
  const isAsNew = parse(own)[0] === parse(bundled)[0] && isAtLeast(parse(own), parse(bundled))
  return isAsNew ? "own" : "bundled"
}
