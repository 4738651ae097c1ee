/**
 * Chooses the Node that runs the command: the machine's own, or the one that npm installed with lignum. This module
 * must run on old versions, so it imports no package.
 *
 * Each release of lignum bundles a Node with all known fixes. Only a later release of the same line is sure to have
 * them too, so the command prefers the bundled Node to any other.
 *
 * A missing security fix never stops the command, because a prover that is down loses money for certain.
 *
 * Example: the machine has 24.21.0. The command switches to a bundled 24.24.0. Without that, it stays, and warns.
 */

type Version = readonly [major: number, minor: number, patch: number]

/** The first release of each line with the fix of CVE-2026-111497, a remote code execution in the Brotli decoder. */
const firstPatched: ReadonlyArray<Version> = [[22, 23, 4], [24, 22, 1], [26, 12, 1]]

const parse = (version: string): Version => version.split(".").map((part) => parseInt(part)) as [number, number, number]

const isAtLeast = (version: Version, least: Version): boolean =>
  (version[0] - least[0] || version[1] - least[1] || version[2] - least[2]) >= 0

/** Whether lignum runs on a version of Node, like `22.19.0`. */
export const isRecentNode = (version: string): boolean => isAtLeast(parse(version), [22, 19, 0])

/** Lines 23 and 25 ended before the fix. Lines after the last one in the list began with it. */
export const isPatchedNode = (version: string): boolean => {
  const parsed = parse(version)
  return isAtLeast(parsed, firstPatched.find(([major]) => major === parsed[0]) ?? firstPatched.at(-1)!)
}

/** Says why a version of Node is unsafe, and what to install. Undefined for a version with the fix. */
export const unpatchedWarning = (version: string): string | undefined =>
  isPatchedNode(version) ? undefined : (
    `Node ${version} lacks the fix of CVE-2026-111497, so a hostile folder of Groth16 keys could run its own code ` +
    `in this process. Install Node ${firstPatched.map((each) => each.join(".")).join(", ")} or a later release of ` +
    "one of these lines from https://nodejs.org"
  )

/**
 * Returns the Node to run on, or undefined if neither can run lignum.
 *
 * @param bundled the bundled Node's version, if that Node is installed and starts
 */
export const chooseNode = (own: string, bundled: string | undefined): "own" | "bundled" | undefined => {
  if (bundled === undefined || !isRecentNode(bundled)) return isRecentNode(own) ? "own" : undefined
  const isAsNew = parse(own)[0] === parse(bundled)[0] && isAtLeast(parse(own), parse(bundled))
  // The bundled one may be another project's package of that name.
  return isAsNew || (isRecentNode(own) && !isPatchedNode(bundled)) ? "own" : "bundled"
}
