/** What CI runs after `npm test`, and what happens when its time is up. */
import { normalize } from "node:path"
import type { Outcome } from "../FileReporter.ts"
import { broken, withSecondTries } from "../outcomes.ts"

export interface Stage {
  readonly name: string
  readonly files: ReadonlyArray<string>
  /** The files among `files` that start first, and that fail the run if they do not finish in time. */
  readonly required: ReadonlyArray<string>
}

export const shards = 7

/** A commit always gets the same shard, so a retry runs the same files. */
export const shardOf = (commit: string): number => parseInt(commit.slice(0, 8), 16) % shards + 1

/** The paths in the values of `Rerun` trailers. */
export const rerunPaths = (trailers: string): ReadonlyArray<string> => (trailers.match(/[^\s,]+/g) ?? []).map(normalize)

/** A trailer has a file's path, or the end of that path, with or without `.test.ts`. */
export const namesFile = (path: string, file: string): boolean =>
  [path, `${path}.test.ts`].some((end) => `/${file}`.endsWith(`/${end}`))

/** Stored data opens, earlier releases work beside this version, and the manual's upgrade works. */
const isPromise = (file: string): boolean => /^test\/e2e\/(promises\/|guides\/Upgrade\.)/.test(file)

/**
 * No file runs twice. The required files share a stage with the slow tests, because some promises wait in real time for
 * a quarter of an hour, and would leave the machine idle.
 *
 * @param larger all test files that `npm test` leaves out
 */
export const stagesOf = (
  { larger, rerun, shard, slow }: Readonly<Record<"larger" | "rerun" | "shard" | "slow", ReadonlyArray<string>>>
): ReadonlyArray<Stage> => {
  const required = larger.filter((file) => isPromise(file) || rerun.some((path) => namesFile(path, file)))
  const others = (files: ReadonlyArray<string>) => files.filter((file) => !required.includes(file))
  return [
    { name: "the promises, the reruns and the slow tests", files: [...required, ...others(slow)], required },
    { name: "one shard of the heavy and long tests", files: others(shard), required: [] }
  ]
}

/** Runs a stage until `endsAt`. Returns the outcomes of both tries, and the files that have not finished. */
export const runStage = async ({ files, required }: Stage, endsAt: number, flags: ReadonlyArray<string> = []) => {
  const hasWork = files.length > 0 && Date.now() < endsAt
  const env = { LIGNUM_TEST_REQUIRED: required.join("\n") }
  const { first, second } = hasWork ? await withSecondTries(files, flags, endsAt, env) : { first: [], second: [] }
  const unfinished = files.filter((file) => !first.some(({ name }) => name === file))
  const late: ReadonlyArray<Outcome> = unfinished.filter((name) => required.includes(name))
    .map((name) => broken(name, "it is required, and did not finish in time"))
  return { first: [...first, ...late], second, unfinished }
}
