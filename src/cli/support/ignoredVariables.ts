/**
 * Warns of `LIGNUM_` variables that a program does not read. Only a prover's node has a variable for each setting, and
 * an operator who knows the node expects the same of the others. They must not begin to obey one: `LIGNUM_DATA` would
 * move a validator away from its signing record.
 */
import { Effect } from "effect"
import { ownVariables } from "../../platform/config/Variables.ts"

/** The variables with a server's URL. A shell often exports them for all commands. */
export const urlVariables: ReadonlyArray<string> = ["L1", "SOURCE", "LEDGER", "NODE", "RPC"].map((name) =>
  `LIGNUM_${name}_URL`
)

/** Whether a variable is internal, and no program's setting. */
const isNoSetting = (name: string): boolean => /^LIGNUM_(ANVIL$|PASSWORD_FD$|TEST_)/.test(name)

/** Returns the names of the `LIGNUM_` settings in the environment. An empty one counts as not set. */
export const setVariables = (): ReadonlyArray<string> => {
  const set = Object.entries(ownVariables()).filter(([name, value]) => name.startsWith("LIGNUM_") && value?.trim())
  return set.map(([name]) => name).filter((name) => !isNoSetting(name)).toSorted()
}

/** Returns the settings in the environment other than those in `read` and their `_FILE` forms. */
export const variablesBeside = (read: ReadonlyArray<string>): ReadonlyArray<string> => {
  return setVariables().filter((name) => !read.includes(name.replace(/_FILE$/, "")))
}

/**
 * Logs a warning that `program` ignores the variables, unless there are none.
 *
 * @param advice completes the warning
 */
export const warnOfIgnored = (program: string, names: ReadonlyArray<string>, advice: string): Effect.Effect<void> => {
  return names.length === 0 ? Effect.void : Effect.logWarning(`${program} ignores ${names.join(", ")}: ${advice}`)
}

/**
 * Warns of every set variable that the command does not read.
 *
 * @param read the variables that the command reads
 */
export const warnOfVariables = (command: string, read: ReadonlyArray<string>): Effect.Effect<void> =>
  Effect.suspend(() => {
    const advice = `\`lignum ${command} --help\` lists the flags to use instead`
    return warnOfIgnored(`\`lignum ${command}\``, variablesBeside(read), advice)
  })
