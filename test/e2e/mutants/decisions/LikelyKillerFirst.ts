/**
 * Orders the test files of a mutant's run, which ends at the first failure, from the quickest to the slowest.
 * Neighbouring mutants run in turn, so the file that killed the previous one counts as ten times quicker.
 */
import { BaseSequencer, type Reporter, type TestSpecification } from "vitest/node"

/** The longest run of each file so far. Vitest's own cache has no durations of runs that select tests by name. */
const longestMillis = new Map<string, number>()
let lastKiller: string | undefined

export const runRecorder: Reporter = {
  onTestModuleEnd: (file) => {
    const { collectDuration, duration } = file.diagnostic()
    longestMillis.set(file.moduleId, Math.max(longestMillis.get(file.moduleId) ?? 0, collectDuration + duration))
    if (file.state() === "failed") lastKiller = file.moduleId
  }
}

const costOf = ({ moduleId }: TestSpecification): number =>
  (longestMillis.get(moduleId) ?? 0) / (moduleId === lastKiller ? 10 : 1)

export class LikelyKillerFirst extends BaseSequencer {
  override async sort(files: Array<TestSpecification>): Promise<Array<TestSpecification>> {
    return files.toSorted((one, other) => costOf(one) - costOf(other))
  }
}
