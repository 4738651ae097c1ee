/**
 * Chooses the Node that runs the command: the machine's own, or the one that npm installed with lignum. This module
 * also words the refusal of an old Node, so it imports no package and uses no new feature.
 *
 * Each release of lignum bundles a Node with all known fixes. Only a later release of the same line is sure to have
 * them too, so the command prefers the bundled Node to any other.
 *
 * Example: the machine has 26.11.0. The command switches to a bundled 26.15.1. Without that, it refuses to start.
 */

type Version = readonly [major: number, minor: number, patch: number]

/**
 * The oldest Node that runs lignum. It is the first with the fix of CVE-2026-111497, a remote code execution in the
 * Brotli decoder. It also has `node:ffi`, with which a proving program is confined.
 */
export const minimumNode = "26.12.1"

/** Splits a version into its major, minor and patch numbers. */
const parse = (version: string): Version => version.split(".").map((part) => parseInt(part)) as [number, number, number]

const isAtLeast = (version: string, least: string): boolean => {
  const has = parse(version)
  const needs = parse(least)
  return (has[0] - needs[0] || has[1] - needs[1] || has[2] - needs[2]) >= 0
}

/**
 * Returns the message that lignum does not run on a version of Node, and what to install. Returns undefined for a
 * supported version.
 */
export const oldNodeRefusal = (version: string): string | undefined =>
  isAtLeast(version, minimumNode) ? undefined : (
    `lignum needs Node ${minimumNode} or newer, and this is Node ${version}. Install it from https://nodejs.org`
  )

/**
 * Returns the Node to run on. A Node of an earlier line stays, to be refused, because it may be unable to switch.
 *
 * @param bundled the bundled Node's version, if that Node is installed and starts
 */
export const chooseNode = (own: string, bundled: string | undefined): "own" | "bundled" => {
  // The bundled one may be another project's package of that name.
  if (bundled === undefined || !isAtLeast(bundled, minimumNode) || parse(own)[0] < parse(minimumNode)[0]) return "own"
  return parse(own)[0] === parse(bundled)[0] && isAtLeast(own, bundled) ? "own" : "bundled"
}
