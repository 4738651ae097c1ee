/** What `--help` says. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { onTestFinished } from "vitest"
import { helpLines } from "../../src/cli/support/helpLines.ts"
import { plainText } from "../../src/platform/errors/PlainText.ts"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { helpOf } from "./help.ts"
import { lignumHere } from "./lignum.ts"

describe("lignum --help", () => {
  it.effect("describes each command and flag in at most 80 characters", () =>
    Effect.gen(function*() {
      const all = yield* helpOf([])
      assert.isAbove(all.length, 30)
      const texts = all.flatMap(([path, { description, flags }]) => [
        [path, description] as const,
        ...flags.map((flag) => [`${path} --${flag.name}`, Option.getOrElse(flag.description, () => "")] as const)
      ])
      // A list of choices has a line for each, after its name, and the names of all at the end.
      const lines = texts.flatMap(([name, text]) =>
        text.replace(/ \(choices: .*\)$/, "").split("\n").map((line) =>
          [name, line.trim().replace(/^[a-z-]+: /, "")] as const
        )
      )
      assert.deepStrictEqual(
        lines.filter(([, line]) => line.length === 0 || line.length > 80 || line.endsWith(".")),
        []
      )
    }).pipe(Effect.provide(NodeServices.layer)))

  it("groups the commands by reader, and starts each group with the command to start with", async () => {
    const { stdout } = await lignumHere(["--help"])
    const groups = stdout.split("SUBCOMMANDS\n")[1]!.split("GLOBAL FLAGS")[0]!.trim().split("\n\n")
    const starts = groups.map((group) => /^to .*, start with `lignum (\w+).*\n {2}\1 /.exec(group)?.[1])
    assert.deepStrictEqual(starts, ["devnet", "join", "configure", "validator"])
  })

  it.effect("fits 80 columns, loses no word to that, and shows an example or the commands before any flag", () =>
    Effect.gen(function*() {
      const wordsOf = (lines) => lines.join(" ").split(/[\s\\#]+/)
      const faults = (yield* helpOf([])).flatMap(([path, help]) => {
        const [fitted, whole] = [80, Infinity].map((columns) => helpLines(help, columns).map(plainText))
        assert.deepStrictEqual(wordsOf(fitted), wordsOf(whole))
        const third = fitted.filter((line) => /^[A-Z ]+$/.test(line))[2]
        return [...fitted.filter(({ length }) => length > 80), .../EXAMPLES|SUBCOMMANDS/.test(third) ? [] : [path]]
      })
      assert.deepStrictEqual(faults, [])
    }).pipe(Effect.provide(NodeServices.layer)))

  it("takes its width from the terminal, and wraps nothing in a pipe", async () => {
    const { columns, isTTY } = process.stdout
    onTestFinished(() => void Object.assign(process.stdout, { columns, isTTY }))
    const widthWith = async (stream) => {
      Object.assign(process.stdout, stream)
      return Math.max(...(await lignumHere(["--help"])).stdout.split("\n").map((line) => plainText(line).length))
    }
    assert.isAtMost(await widthWith({ isTTY: true, columns: 80 }), 80)
    assert.isAbove(await widthWith({ isTTY: false }), 80)
  })

  it.effect("has one name for each flag", () =>
    Effect.gen(function*() {
      const flags = (yield* helpOf([])).flatMap(([path, { flags }]) => flags.map((flag) => ({ path, ...flag })))
      const former = new Set(flags.flatMap(({ aliases }) => aliases))
      assert.includeMembers([...former], ["--l1-url", "--proving-keys"])
      // Only a validator's key is `--key-file`, so no script passes one kind of key for another.
      const twice = flags.filter(({ aliases, name, path }) => {
        const isKeyFile = [`--${name}`, ...aliases].includes("--key-file")
        return former.has(`--${name}`) || (isKeyFile && !path.startsWith("lignum validator"))
      })
      assert.deepStrictEqual(twice.map(({ name, path }) => `${path} --${name}`), [])
    }).pipe(Effect.provide(NodeServices.layer)))

  it("suggests the whole name of a flag", async () => {
    const { stderr } = await lignumHere(["balance", "--key-file", "l1.key"])
    assert.include(stderr, "Did you mean this? --l1-key-file")
  })

  it("suggests every flag that fits", async () => {
    const { stderr } = await lignumHere(["register", "--key-file", "l1.key"])
    assert.sameMembers(stderr.match(/--\w+-key-file/g), ["--account-key-file", "--l1-key-file"])
  })

  it.effect("does not depend on the folder that lignum is installed in", () =>
    Effect.gen(function*() {
      const root = fileURLToPath(new URL("../..", import.meta.url))
      const all = yield* helpOf([])
      assert.deepStrictEqual(
        all.filter(([, help]) => helpLines(help, Infinity).join().includes(root)).map(([path]) => path),
        []
      )
    }).pipe(Effect.provide(NodeServices.layer)))
})

describe("what operators read", () => {
  it.effect("has none of the project's private words", () =>
    Effect.gen(function*() {
      const generated = ["docs/reference/conditions.md", "docs/reference/errors.md", "ops/alerts.yml"]
      const texts = [
        JSON.stringify(yield* helpOf([])),
        ...generated.map((file) => readFileSync(join(packageRoot, file), "utf8"))
      ]
      assert.isNull(texts.join("\n").match(/\b(mend(s|ed)?|cure[sd]?|draws?|office|dear(er)?|heeds?)\b/gi))
    }).pipe(Effect.provide(NodeServices.layer)))
})
