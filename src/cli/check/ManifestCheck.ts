/**
 * Finds figures in a manifest with which no proof gets made. The manifest's schema cannot refuse them, because a
 * deployed rollup may have them, and its nodes must still start.
 */
import { Duration, Effect } from "effect"
import type { CommandManifest } from "../../proofs/command/CommandManifest.ts"
import { type Check, Finding } from "./Findings.ts"

const requests = ["prove", "merge", "encode"] as const

/** 4 TiB. A larger figure probably counts bytes or KiB. */
const maxMebibytes = 4 * 2 ** 20

/** Returns an effect that fails with one `Finding` for all problems, or succeeds if there are none. */
const failFor = (problems: ReadonlyArray<string>, cure: string): Check["look"] => {
  return problems.length === 0 ? Effect.void : new Finding({ problem: problems.join("; "), advice: { cure } })
}

/** Returns a check that fails for a memory figure above 4 TiB, and warns of one above this machine's MiB. */
const memoryCheck = (memory: NonNullable<CommandManifest["memory"]>, machine: number): Check => {
  const above = (limit: number, what: string): ReadonlyArray<string> =>
    requests.filter((request) => (memory[request] ?? 0) > limit)
      .map((request) => `\`memory.${request}\` is ${memory[request]} MiB, which is more than ${what}`)
  const problem = above(machine, `this machine's ${machine} MiB`).join("; ")
  const cure = "Check the figure, and tell operators: a host of a cluster gets only jobs that fit into its memory."
  return {
    subject: "the manifest's memory",
    look: failFor(above(maxMebibytes, "4 TiB"), "State the memory in MiB: 20480 is 20 GiB."),
    caution: Effect.succeed(problem === "" ? undefined : { problem, cure })
  }
}

/** Returns a check that fails if a request's usual duration in the manifest is not below its timeout. */
const durationsCheck = ({ durations, timeouts }: CommandManifest): Check => {
  const problems = requests.flatMap((request) => {
    const usual = durations?.[request]
    const limit = timeouts[request]
    if (usual === undefined || Duration.isLessThan(usual, limit)) return []
    return `\`durations.${request}\` is ${Duration.format(usual)}, ` +
      `but \`timeouts.${request}\` ends a first attempt after ${Duration.format(limit)}`
  })
  return {
    subject: "the manifest's durations",
    look: failFor(problems, "Set each timeout well above the usual duration, so that slower machines finish, too.")
  }
}

/**
 * Returns the checks of a manifest's memory figures and durations.
 *
 * @param machine this machine's memory, in MiB
 */
export const manifestChecks = (manifest: CommandManifest, machine: number): ReadonlyArray<Check> => [
  ...manifest.memory === undefined ? [] : [memoryCheck(manifest.memory, machine)],
  ...manifest.durations === undefined ? [] : [durationsCheck(manifest)]
]
