/**
 * Weakens sources one constraint or check at a time and demands that a test notices:
 * `npm run -s mutants -- KIND [--share N] [--seed N] [--only TEXT] [--json]`.
 *
 * --share takes so many mutants, drawn by the seed, instead of all. --only takes those whose name has the text, or one
 * of several texts between `|`. Progress goes to stderr, and with --json the last line of stdout is one JSON object.
 * Ends with 0 when no mutant survived, with 1 when one did, and with 2 when it was called wrongly.
 *
 * KIND may also be a group of TypeScript modules in `decisions/groups.ts`. --only then selects files, and --share has no
 * effect. Some of those mutants change no behaviour, so a group passes if its tests kill 90 % of them.
 */
import { globSync } from "node:fs"
import { parseArgs } from "node:util"
import { circuits } from "./circuits.ts"
import { contracts } from "./contracts.ts"
import { groups } from "./decisions/groups.ts"
import { mutateGroup, requiredScore } from "./decisions/mutate.ts"
import type { Kind } from "./Kind.ts"
import { shareOf, survivorsOf } from "./Run.ts"

const kinds: Readonly<Record<string, Kind>> = { circuits, contracts }

const usage = (complaint: string): never => {
  process.stderr.write(
    `${complaint}\n\nnpm run -s mutants -- KIND [--share N] [--seed N] [--only TEXT] [--json]\nKIND is one of: ${
      Object.keys({ ...kinds, ...groups }).join(", ")
    }\n`
  )
  process.exit(2)
}

const readArguments = () => {
  try {
    return parseArgs({
      allowPositionals: true,
      options: {
        share: { type: "string" },
        seed: { type: "string", default: "1" },
        only: { type: "string", default: "" },
        json: { type: "boolean", default: false }
      }
    })
  } catch (error) {
    return usage(error instanceof Error ? error.message : String(error))
  }
}

const { positionals: [name, ...more], values } = readArguments()
const kind = kinds[name ?? ""]
if (Object.hasOwn(groups, name) && more.length === 0) {
  const texts = values.only.split("|")
  const sources = globSync(groups[name].sources).filter((path) => texts.some((text) => path.includes(text)))
  if (sources.length === 0) usage(`no file of the group ${name} has "${values.only}" in its path`)
  const { mutants, survivors } = await mutateGroup({ ...groups[name], sources })
  const score = 100 * (1 - survivors.length / mutants)
  for (const survivor of survivors) process.stderr.write(`${survivor}\n`)
  process.stdout.write(`${mutants} mutants, ${survivors.length} survived: ${score.toFixed(1)} % were killed\n`)
  if (values.json) process.stdout.write(`${JSON.stringify({ kind: name, mutants, survivors })}\n`)
  process.exitCode = score >= requiredScore ? 0 : 1
} else if (kind === undefined || more.length > 0)
  usage(name === undefined ? "which kind of mutants?" : `there is no kind "${[name, ...more].join(" ")}"`)
else {
  const share = values.share === undefined ? Number.POSITIVE_INFINITY : Number(values.share)
  if (!(share >= 1)) usage(`--share takes a whole number from 1 on, not "${values.share}"`)
  const named = kind.mutants().filter(({ name }) => values.only.split("|").some((text) => name.includes(text)))
  const chosen = shareOf(named, share, values.seed)
  if (chosen.length === 0) usage(`no mutant's name has "${values.only}"`)
  const survivors = await survivorsOf(kind, chosen, (line) => process.stderr.write(`${line}\n`))
  process.stdout.write(`${chosen.length} mutants, ${survivors.length} survived\n`)
  if (values.json)
    process.stdout.write(`${JSON.stringify({ kind: name, seed: values.seed, mutants: chosen.length, survivors })}\n`)
  process.exitCode = survivors.length === 0 ? 0 : 1
}
