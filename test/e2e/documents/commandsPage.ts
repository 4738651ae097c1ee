/** Makes `docs/reference/commands.md` from the commands' help. */
import { Array, Option } from "effect"

const guides = [
  [["devnet"], "[Try the devnet](../start/devnet.md), [Rehearse with your L2](../rollup/rehearsal.md)"],
  [["join"], "[Join a rollup](../prover/join.md), [A rollup's link](link.md)"],
  [["init", "register", "balance", "crs"], "[Join step by step](../prover/join.md#step-by-step)"],
  [["node"], "[Join step by step](../prover/join.md#step-by-step), [Several hosts](../prover/hosts.md)"],
  [["config"], "[Configuration](configuration.md)"],
  [["price", "rewards", "statement", "claim"], "[Earnings and limits](../prover/money.md)"],
  [["status", "doctor", "jobs", "updates"], "[Monitoring and troubleshooting](../prover/troubleshooting.md)"],
  [["authorise"], "[Protect the key](../prover/keys.md#keep-the-bonds-key-offline)"],
  [["leave", "withdraw"], "[Leave](../prover/maintenance.md#leave)"],
  [["quote", "prover-gas"], "[The price of proving](../spec/prices.md)"],
  [["configure", "up"], "[Deploy to a testnet](../rollup/testnet.md)"],
  [["validator", "post"], "[Go live](../rollup/deployment.md), [Write a sequencer](../rollup/sequencer.md)"],
  [["backup"], "[What needs a backup](../rollup/recovery.md#what-needs-a-backup)"],
  [["simulate"], "[Simulate your rollup](../rollup/simulate.md)"],
  [["deploy", "check deployment"], "[Go live](../rollup/deployment.md)"],
  [["check source"], "[L2 nodes and batches](../rollup/sources.md#check-a-node)"],
  [["check ledger"], "[Serve a ledger](../rollup/ledger.md)"],
  [
    ["check prover"],
    "[Bring a proof system](../rollup/proof-systems.md), [Bring your prover](../prover/your-prover.md)"
  ],
  [["keys"], "[Bring a proof system](../rollup/proof-systems.md), [Hold a key ceremony](../rollup/ceremony.md)"],
  [["watch"], "[Operate a rollup](../rollup/watch.md)"],
  [["locate", "rpc"], "[Is my transaction settled?](../start/applications.md)"],
  [["terms"], "[Change the price and the size of batches](../rollup/terms.md)"],
  [["propose", "review", "validator approve", "decide"], "[Runbooks: governance and upgrades](../rollup/decisions.md)"]
]

const code = (text) => `\`${text}\``

/** Outside code, Markdown would take `<name>` for a tag, and a URL for a link. */
const prose = (text) =>
  text.replace(/`[^`]*`|<[^>]*>|\bhttps?:\/\/[^\s),]+/g, (found) => found.startsWith("`") ? found : code(found))

const cell = (text) => prose(text).replaceAll("|", "\\|").replaceAll(/\s*\n\s*/g, "<br>")

const tableOf = (head, rows) => {
  const lines = [head, head.map(() => "---"), ...rows].map((row) => `| ${row.map(cell).join(" | ")} |`)
  return rows.length === 0 ? [] : [lines.join("\n")]
}

/** A type in angle brackets already lists the choices. */
const meaningOf = (description, type) => {
  const text = Option.getOrElse(description, () => "")
  return type.startsWith("<") ? text.replace(/ \(choices: .*\)$/, "") : text
}

const flagRow = ({ aliases, description, name, type }) => [
  code(`--${name}${type === "boolean" ? "" : ` ${type.startsWith("<") ? type : `<${type}>`}`}`),
  meaningOf(description, type) + (aliases.length === 0 ? "" : `. Alias: ${aliases.map(code).join(", ")}`)
]

const argumentRow = ({ description, name }) => [code(`<${name}>`), Option.getOrElse(description, () => "")]

const anchorOf = (heading) => `#${heading.toLowerCase().replaceAll("'", "").replaceAll(" ", "-")}`

const groupLine = ({ commands, group }) => {
  const links = commands.map(({ name }) => `[${code(name)}](${anchorOf(`lignum ${name}`)})`)
  return `- ${group.replace(/^t/, "T")}: ${links.join(", ")}.`
}

/**
 * The options that at least two of some commands explain in the same words. Each name has its most frequent meaning.
 */
const sharedBy = (commands) => {
  const alike = Map.groupBy(commands.flatMap(([, { flags }]) => flags), (flag) => flagRow(flag).join())
  const frequent = [...alike.values()].filter(({ length }) => length >= 2).toSorted((one, other) =>
    other.length - one.length
  )
  return Array.dedupeWith(frequent.map(([flag]) => flag), (one, other) => one.name === other.name)
}

/** A prover's `--config` and `--l1` differ from a team's, so each has its own table. */
const readersOf = (root, commands) => {
  const { commands: ofProver } = root.subcommands.find((group) => group.commands.some(({ name }) => name === "node"))
  const headingOf = ([path]) =>
    ofProver.some(({ name }) => name === path.split(" ")[1]) ? "A prover's options" : "A team's options"
  return [...Map.groupBy(commands, headingOf)].map(([heading, own]) => ({ heading, own, shared: sharedBy(own) }))
}

const exampleText = ({ command, description }) => description === undefined ? command : `# ${description}\n${command}`

const sectionOf = ([path, help], { heading, shared }) => {
  const { args = [], description, examples = [], flags, usage } = help
  const guide = guides.find(([names]) => names.includes(path.replace("lignum ", "")))
  const [own, common] = [false, true].map((isShared) => {
    return flags.filter((flag) => shared.some((each) => flagRow(each).join() === flagRow(flag).join()) === isShared)
  })
  return [
    `${"#".repeat(path.split(" ").length)} ${path}`,
    `${prose(description)}.${guide === undefined ? "" : ` See ${guide[1]}.`}`,
    ...args.length === 0 ? [] : [`Usage: ${code(usage)}`],
    ...examples.length === 0 ? [] : [`\`\`\`sh\n${examples.map(exampleText).join("\n\n")}\n\`\`\``],
    ...tableOf(["option", "meaning"], [...args.map(argumentRow), ...own.map(flagRow)]),
    ...common.length === 0
      ? []
      : [`[Shared options](${anchorOf(heading)}): ${common.map(({ name }) => code(`--${name}`)).join(", ")}.`]
  ]
}

const introduction = `# Commands

<!-- Generated from the help by test/e2e/documents/commandsPage.ts. -->

Run \`lignum COMMAND\` where lignum is [installed](../start/install.md), or \`npm run -s lignum -- COMMAND\` in a clone.
[Errors](errors.md) has the exit codes.`

const sharedOptions = `## Shared options

A prover's commands take a flag for each field of [the configuration](configuration.md).
\`LIGNUM_ANVIL\` selects another anvil.

An option has the same name and aliases in each command. Every command accepts the first table's options. A command's
section lists which options of the other two tables it accepts.`

export const commandsPage = ([[, root], ...commands]) => {
  const globals = tableOf(["option", "meaning"], root.globalFlags.map(flagRow))
  const readers = readersOf(root, commands)
  const tables = readers.flatMap((
    { heading, shared }
  ) => [`### ${heading}`, ...tableOf(["option", "meaning"], shared.map(flagRow))])
  const sections = commands.flatMap((command) => sectionOf(command, readers.find(({ own }) => own.includes(command))))
  return `${
    [introduction, root.subcommands.map(groupLine).join("\n"), sharedOptions, ...globals, ...tables, ...sections].join(
      "\n\n"
    )
  }\n`
}
