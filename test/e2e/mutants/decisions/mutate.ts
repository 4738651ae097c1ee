/** Mutates a group of `groups.ts` with Stryker, and reports the mutants that its tests do not notice. */
import { Stryker } from "@stryker-mutator/core"
import { readFileSync } from "node:fs"
import { relative } from "node:path"
import type { Group } from "./groups.ts"

/** The share of a group's mutants that its tests must kill, in percent. */
export const requiredScore = 90

const describe = ({ fileName, location: { end, start }, replacement, status }): string => {
  const lines = readFileSync(fileName, "utf8").split("\n").slice(start.line - 1, end.line)
  const original = lines.join("\n").slice(start.column - 1, end.column - 1 - lines.at(-1).length || undefined)
  const [from, to] = [original, replacement].map((code) => code.replace(/\s+/g, " ").slice(0, 70))
  return `${relative(".", fileName)}:${start.line} ${from}  =>  ${to}${status === "NoCoverage" ? "  (never runs)" : ""}`
}

/**
 * Returns the number of mutants, and the descriptions of those that survive. A mutant with which a test file cannot
 * even load counts as killed.
 */
export const mutateGroup = async ({ sources, tests }: Group) => {
  process.env.LIGNUM_TEST_FILES = JSON.stringify(tests)
  const results = await new Stryker({
    mutate: [...sources],
    testRunner: "vitest",
    vitest: { configFile: relative(".", `${import.meta.dirname}/vitest.config.ts`), related: false },
    ignorePatterns: ["/*", "!/src", "!/test", "!/circuits", "!/contracts", "!/examples", "!/package.json"],
    tempDirName: "build/stryker",
    cleanTempDir: "always",
    disableTypeChecks: false,
    // A thread keeps some memory of each run.
    maxTestRunnerReuse: 200,
    // A time-out counts as a kill, so a busy machine must not cause one.
    timeoutMS: 30_000,
    reporters: ["progress"],
    logLevel: "error"
  }).runMutationTest()
  const survivors = results.filter(({ status }) => status === "Survived" || status === "NoCoverage").map(describe)
  return { mutants: results.length, survivors: survivors.toSorted(new Intl.Collator("en", { numeric: true }).compare) }
}
