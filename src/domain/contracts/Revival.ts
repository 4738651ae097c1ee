/**
 * A successor's verifier with the keys of one that is switched off. Installing that successor undoes the switch-off
 * (ST-11). The alarm, the reviews, `decide` and `post` all say so in these words.
 */
import { Schema } from "effect"
import type { Address } from "../Hash.ts"
import { shellCommand } from "../ShellCommand.ts"

/** `system` is the name of the proof system that is switched off, and `id` is its number in the successor. */
export const Revival = Schema.Struct({ system: Schema.String, id: Schema.Int })
export type Revival = typeof Revival.Type

/** Returns the names of the switched-off proof systems that a successor would switch on again, without duplicates. */
export const revivedSystems = (revivals: ReadonlyArray<Revival>): ReadonlyArray<string> => {
  return [...new Set(revivals.map(({ system }) => system))]
}

/** Says which switch-offs a successor undoes, in words that follow the successor's name. */
export const explainRevivals = (revivals: ReadonlyArray<Revival>): string =>
  `has a verifier with the same keys as ${revivedSystems(revivals).join(" and ")}, ` +
  "so its installation undoes the switch-off"

/** Says how to keep the verifiers off. */
export const revivalCure = (revivals: ReadonlyArray<Revival>): string => {
  const commands = revivedSystems(revivals).map((name) =>
    shellCommand("lignum", "propose", "switch-off", name, "--in-successor", "--out", `${name}-in-successor.json`)
  )
  return "If those keys accept false proofs, withdraw the successor with `lignum propose upgrade --withdraw`, " +
    `or switch its verifier off with ${
      commands.join(" and ")
    }. Do that before it is due, because any account can install it.`
}

/**
 * Returns the `--switch-on` value with which a team confirms that keys are sound.
 * It has the successor's address, so that a forgotten flag confirms no later one.
 */
export const consentTo = (system: string, successor: Address): string => `${system}@${successor}`

export const Consent = Schema.String.check(
  Schema.isPattern(/^[^@\s]+@0x[0-9a-fA-F]{40}$/, {
    expected: "a proof system's name, then @ and the successor's address, as `lignum decide` prints them"
  })
)

/** Formats a `--switch-on SYSTEM@SUCCESSOR` flag for each proof system that the successor would switch on again. */
export const switchOnFlags = (revivals: ReadonlyArray<Revival>, successor: Address): string => {
  return revivedSystems(revivals).map((system) => `--switch-on ${consentTo(system, successor)}`).join(" ")
}

/** Words that follow the name of a successor whose own verifiers a decision has switched off. */
export const lacksVerifier = "has no verifier that is on, so nothing can settle after its installation"
