/**
 * Lays out a command's help: examples and commands first, then the flags.
 *
 * Scripts rely on the titles, and on each entry beginning with two spaces, while its further lines have more.
 */
import { Option } from "effect"
import type { HelpDoc } from "effect/cli"
import { bold, dim, green, wrap } from "../../platform/monitor/Terminal.ts"

type Lines = ReadonlyArray<string>
type Entry = readonly [name: string, description: string]

/**
 * Lays out names and descriptions in two columns. A name that is wider than a third of the terminal has its description
 * below it.
 */
const entryLines = (entries: ReadonlyArray<Entry>, columns: number): Lines => {
  const width = Math.max(4, ...entries.map(([{ length }]) => length).filter((length) => length <= columns / 3))
  const start = width + 4
  return entries.flatMap(([name, description]) => {
    const [first = "", ...rest] = description.split("\n").flatMap((line, i) => {
      return wrap(" ".repeat(start) + line.trim(), columns, i === 0 ? start : start + 2)
    })
    const head = `  ${green(name)}`
    return name.length > width
      ? [...wrap(head, columns, 4), first, ...rest]
      : [head + first.slice(2 + name.length), ...rest]
  })
}

/** Returns a flag's two help columns: its names with its value's type, and its description. */
const flagEntry = ({ aliases, description, name, type }: HelpDoc.FlagDoc): Entry => [
  [`--${name}`, ...aliases].join(", ") + (type === "boolean" ? "" : ` ${type}`),
  Option.getOrElse(description, () => "")
]

/** Returns a positional argument's two help columns: its name with its type, and its description. */
const argumentEntry = ({ description, name, required, type, variadic }: HelpDoc.ArgDoc): Entry => [
  `${name}${variadic ? "..." : ""} ${type}`,
  Option.getOrElse(description, () => "") + (required ? "" : " (optional)")
]

/** Wraps a command with backslashes, never within quotes or after a flag's name, so that it can be copied. */
const commandLines = (command: string, columns: number): Lines => {
  const lines = [" "]
  for (const [part] of command.matchAll(/(?:--\S+ (?!-))?(?:"[^"]*"|'[^']*'|\S)+/g)) {
    const line = lines.pop()!
    lines.push(...`${line} ${part} \\`.length <= columns ? [`${line} ${part}`] : [`${line} \\`, `    ${part}`])
  }
  return lines
}

/** Formats an example for the help: its description as a shell comment, then the wrapped command. */
const exampleLines = ({ command, description }: HelpDoc.ExampleDoc, columns: number): Lines => [
  ...description === undefined ? [] : wrap(description, columns - 4).map((line) => dim(`  # ${line}`)),
  ...commandLines(command, columns)
]

/** Formats a group of subcommands for the help: its bold heading, if any, then their names and descriptions. */
const groupLines = ({ commands, group }: HelpDoc.SubcommandGroupDoc, columns: number): Lines => [
  ...group === undefined ? [] : wrap(`${group}:`, columns).map(bold),
  ...entryLines(commands.map(({ description, name }) => [name, description]), columns)
]

/** Joins paragraphs into one list of lines, with a blank line between them. */
const spaced = (paragraphs: ReadonlyArray<Lines>): Lines => paragraphs.flatMap((lines) => ["", ...lines]).slice(1)

/** Formats a command's whole help for a terminal of this width, in titled sections. Empty sections are left out. */
export const helpLines = (help: HelpDoc.HelpDoc, columns: number): Lines => {
  const {
    args = [],
    description,
    examples = [],
    flags,
    globalFlags = [],
    inheritedFlags = [],
    subcommands = [],
    usage
  } = help
  const sections: Readonly<Record<string, Lines>> = {
    "DESCRIPTION": description === "" ? [] : wrap(`  ${description}`, columns),
    "USAGE": wrap(`  ${usage}`, columns),
    "EXAMPLES": spaced(examples.map((example) => exampleLines(example, columns))),
    "SUBCOMMANDS": spaced(subcommands.map((group) => groupLines(group, columns))),
    "ARGUMENTS": entryLines(args.map(argumentEntry), columns),
    "FLAGS": entryLines(flags.map(flagEntry), columns),
    "INHERITED FLAGS": entryLines(inheritedFlags.map(flagEntry), columns),
    "GLOBAL FLAGS": entryLines(globalFlags.map(flagEntry), columns)
  }
  return spaced(
    Object.entries(sections).flatMap(([title, lines]) => lines.length === 0 ? [] : [[bold(title), ...lines]])
  )
}
