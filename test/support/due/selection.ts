/**
 * Chooses the slow, heavy and long test files of one CI run. It depends only on the commit, so a retry runs the same files.
 *
 * The commit's hash picks one shard, which runs whole. So each file has the same chance in every run, even if no one
 * updates the record. For example, with a budget of 100 s, required files of 20 s and others of 150 s, there are three
 * shards of 50 s. That leaves 30 s for new and changed files.
 */
export interface TestFile {
  readonly name: string
  /** The hash of the file, of the folders that it tests, and of their dependencies. */
  readonly hash: string
  /** The hash of the circuits and contracts among those. Their tests come first, because a deployment cannot be patched. */
  readonly onChain?: string
  readonly isRequired?: boolean
  /** It takes too long for CI, or its build does. */
  readonly isManual?: boolean
}

export interface Entry {
  /** Seconds of CPU in its last passing run, with its child processes. */
  readonly cpu?: number
  /** Its hashes in that run. */
  readonly hash?: string
  readonly onChain?: string
  /** It has failed since, so it is required until it passes. */
  readonly failed?: boolean
}

export interface TestRecord {
  readonly files: Readonly<Record<string, Entry>>
}

type Names = ReadonlyArray<string>

export interface Commit {
  readonly hash: string
  /** The files that must run: see `namesFile`. */
  readonly rerun: Names
}

export interface Selection {
  readonly required: Names
  readonly shard: Names
  readonly added: Names
  readonly changed: Names
  /** New or changed, but beyond the budget. */
  readonly postponed: Names
  /** New or changed, but not eligible for CI. */
  readonly manual: Names
}

/** Seconds of CPU, which two cores deliver in about 40 minutes. */
export const usualBudget = 4_200

/** The part of the budget that a shard leaves to new and changed files. */
const forChanges = 0.2

const isLong = (name: string): boolean => name.endsWith(".long.test.ts")

/** A file without a measurement counts as a typical one of its size. */
export const costIn = ({ files }: TestRecord, name: string): number => files[name]?.cpu ?? (name.includes(".heavy.") ? 80 : 20)

/** A trailer has whole parts from a path's end, and may omit `.test.ts`. Any text would let "test" require all files. */
export const namesFile = (part: string, path: string): boolean => [path, path.replace(/\.test\.ts$/, "")].some((name) => `/${name}`.endsWith(`/${part}`))

const totalIn = (record: TestRecord, names: Names): number => names.reduce((sum, name) => sum + costIn(record, name), 0)

const namesOf = (tests: ReadonlyArray<TestFile>): Names => tests.map(({ name }) => name).toSorted()

const isEligible = (record: TestRecord, { isManual, name }: TestFile): boolean => !isManual && (!isLong(name) || record.files[name]?.cpu !== undefined)

/** As few shards of equal cost as fit beside the required files. A file that fits none gets its own. */
export const shardsOf = (tests: ReadonlyArray<TestFile>, record: TestRecord, budget = usualBudget): Array<Names> => {
  const room = (1 - forChanges) * budget - totalIn(record, namesOf(tests.filter(({ isRequired }) => isRequired)))
  const names = namesOf(tests.filter((test) => isEligible(record, test) && !test.isRequired))
  const costliestFirst = names.toSorted((one, other) => costIn(record, other) - costIn(record, one))
  for (let count = 1;; count++) {
    const shards = Array.from({ length: count }, () => ({ files: [], cost: 0 }))
    for (const name of costliestFirst) {
      const lightest = shards.reduce((one, other) => other.cost < one.cost ? other : one)
      lightest.files.push(name)
      lightest.cost += Math.max(costIn(record, name), 1)
    }
    if (shards.every(({ cost, files }) => cost <= room || files.length <= 1)) return shards.map(({ files }) => files)
  }
}

export const select = (
  tests: ReadonlyArray<TestFile>,
  record: TestRecord,
  commit: Commit,
  budget = usualBudget
): Selection => {
  const cost = (name: string): number => costIn(record, name)
  const isDue = ({ hash, name }: TestFile) => record.files[name]?.hash !== hash
  const isNamed = ({ isManual, name }: TestFile) => !isManual && commit.rerun.some((part) => namesFile(part, name))
  const hasFailed = (test: TestFile) => isEligible(record, test) && record.files[test.name]?.failed
  const where = (holds: (test: TestFile) => unknown): Names => namesOf(tests.filter(holds))

  const taken = new Set<string>()
  let spent = 0
  const take = (names: Names, limit: number): Names =>
    names.filter((name) => {
      if (taken.has(name) || spent + cost(name) > limit) return false
      spent += cost(name)
      return taken.add(name)
    })

  const shards = shardsOf(tests, record, budget)
  const due = where((test) => isEligible(record, test) && isDue(test)).toSorted((one, other) => cost(one) - cost(other))
  const urgent = where(({ name, onChain }) => due.includes(name) && record.files[name]?.onChain !== onChain)
  return {
    required: take(where((test) => test.isRequired || isNamed(test) || hasFailed(test)), Infinity),
    shard: take(shards[Number.parseInt(commit.hash.slice(0, 8), 16) % shards.length], Infinity),
    added: take(due.filter((name) => record.files[name]?.hash === undefined), budget),
    changed: take([...urgent, ...due], budget),
    postponed: due.filter((name) => !taken.has(name)),
    manual: where((test) => !isEligible(record, test) && isDue(test) && !taken.has(test.name))
  }
}

/** `skipped`: the machine lacks the tools of all its tests. A file that did not finish has no result. */
export type Result = { readonly cpu: number } | "failed" | "skipped"

/** The record after a run. */
export const recordAfter = (
  tests: ReadonlyArray<TestFile>,
  record: TestRecord,
  results: ReadonlyMap<string, Result>
): TestRecord => {
  const entries = tests.flatMap(({ hash, name, onChain }) => {
    const result = results.get(name)
    const before = record.files[name]
    if (typeof result === "object") return [[name, { cpu: result.cpu, hash, onChain }]]
    if (result === "failed") return [[name, { cpu: before?.cpu, failed: true }]]
    return before === undefined ? [] : [[name, before]]
  })
  return { files: Object.fromEntries(entries) }
}
