/** Mistakes of operators, and how `lignum node` must answer each. */
import { assert, it } from "@effect/vitest"
import type { Context } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { complete } from "../../src/platform/config/ConfigurationFields.ts"
import { lignumHere } from "./lignum.ts"
import { inFolder } from "./nodeProcess.ts"

export interface Mistake {
  /** Fields of `node.json` that differ from a working one. */
  readonly config?: object | (() => object)
  /** Makes the mistake in the node's folder. Returns how to end it. */
  readonly make?: (folder: string) => void | (() => void) | Promise<() => void>
  /** What the message must say: what is wrong, where, and the way out. */
  readonly says: ReadonlyArray<RegExp>
  /** What it must not say. */
  readonly hides?: string
  /** Whether the node must keep trying, because waiting may cure it. Otherwise it must end with `exitCode`. */
  readonly passes?: boolean
  /** 1 if its service manager should start the node again. Default: 2. */
  readonly exitCode?: number
  /** Whether this user can make the mistake. Default: true. */
  readonly possible?: boolean
  /** References that the node reads. */
  readonly settings?: Context.Context<never>
}

/**
 * The longest that an answer may take, in milliseconds. It takes less than five seconds where no other program needs
 * the machine.
 */
const patience = 60_000

/** Tests that a node answers each mistake with a short message. */
export const itAnswers = (mistakes: Readonly<Record<string, Mistake>>) => {
  for (
    const [name, { config = {}, exitCode = 2, hides, make, passes = false, possible = true, says, settings }] of Object
      .entries(mistakes)
  ) {
    it.runIf(possible)(name, { timeout: patience }, () =>
      inFolder(async (folder, file) => {
        const changes = typeof config === "function" ? config() as object : config
        writeFileSync(file, JSON.stringify(complete(changes, JSON.parse(readFileSync(file, "utf8")))))
        const end = await make?.(folder)
        /** The alarm that says it, if the node goes on, or else its last words. */
        const answerIn = (text: string) =>
          passes
            ? text.split("\n").find((line) => / (ERROR|WARN) \w+: /.test(line) && says.every((word) => word.test(line)))
            : text.slice(text.indexOf("lignum: "))
        const { code, stderr } = await lignumHere(["node", "--config", file], {
          settings,
          until: (text) => passes && answerIn(text) !== undefined
        })
        end?.()
        const answer = answerIn(stderr)
        assert(answer !== undefined, stderr)
        assert.strictEqual(code, passes ? 0 : exitCode, stderr)
        assert.isBelow(answer.length, 600, answer)
        assert.notMatch(answer, /\n\s+at /, "no stack")
        if (hides !== undefined) assert.notInclude(stderr, hides)
        for (const word of says) assert.match(answer, word)
      }))
  }
}
