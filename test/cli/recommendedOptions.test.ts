/**
 * Each option that a message recommends exists on the command that prints the message.
 *
 * The test reads the sources. An option in a whole command line, like `lignum deploy --dry-run`, must exist on that
 * command. Any other option must exist on every command that prints the messages of its file. A file in `cli/` belongs
 * to the command of its path, and `printers` lists the others.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { expect, it } from "vitest"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { nodeFields } from "../../src/prover/node/NodeConfig.ts"
import { helpOf } from "./help.ts"

const sending = ["register", "leave", "withdraw", "claim"]
// `up` shows the messages of its programs.
const validating = ["validator run", "up"]
const posting = ["post", "up"]

/** For a file in which each message belongs to one of these commands, or to one of their verbs. */
const anyOf = (...commands) => commands.join(" or ")

/** The commands that print the messages of a file or folder. The longest matching path counts. */
const printers = {
  "chains/l1/account/AccountKey.ts": [...sending, "node", "join", "decide"],
  "chains/l1/account/Bidding.ts": [...sending, "decide"],
  "chains/l1/account/Registration.ts": ["register", "join", "up"],
  "chains/l1/accounting/": ["statement", "rewards"],
  "chains/l1/logs/Commands.ts": ["statement", "rewards"],
  "chains/JoinFolders.ts": ["join", "init", "node"],
  "chains/link/": ["join", "init", "node", "validator run", "watch"],
  "cli/books/": ["statement", "rewards"],
  "cli/check/CheckPurse.ts": ["check prover"],
  "cli/check/LedgerChecks.ts": ["check ledger"],
  "cli/check/ProverChecks.ts": ["check prover"],
  "cli/check/TrialBlocks.ts": ["check prover"],
  "cli/check/Verifier.ts": ["check prover"],
  "cli/config/fields.ts": ["node"],
  "cli/jobs/desk.ts": ["jobs list", "jobs show", "jobs retry", "jobs forget", "jobs replay"],
  "cli/keys/sizes.ts": ["keys build", "keys start"],
  "cli/keys/proceedings.ts": [anyOf("keys")],
  "cli/launch/": ["up", "join"],
  "cli/terms/fetchChanges.ts": ["terms accept"],
  "cli/lignum.ts": ["devnet"],
  "cli/propose.ts": [anyOf("propose")],
  "cli/prover-gas/": ["prover-gas calibrate"],
  "cli/support/dangers.ts": ["register", "join"],
  "cli/support/deciding.ts": ["decide", "review", "propose switch-off"],
  "cli/support/joining.ts": ["node"],
  "cli/support/proverAccount.ts": sending,
  "cli/support/rehearse.ts": ["devnet"],
  "cli/support/rollupFile.ts": ["deploy", "post", "decide", "terms change"],
  "cli/support/runDevnet.ts": ["devnet"],
  "cli/support/simulateInputs.ts": ["simulate"],
  "cli/support/urlFlags.ts": ["validator run"],
  "cli/support/watchLines.ts": ["watch"],
  "cli/support/watchedNode.ts": ["status"],
  "cli/terms/consent.ts": ["terms change", "terms accept"],
  "devnet/": ["devnet"],
  "domain/Days.ts": ["statement", "rewards"],
  // These conditions arise only in a cluster.
  "domain/conditions/ChainConditions.ts": ["node"],
  "domain/conditions/SetupConditions.ts": ["node"],
  "domain/conditions/Work.ts": ["node"],
  "domain/conditions/Validating.ts": validating,
  "domain/conditions/Words.ts": [...validating, "watch"],
  "domain/contracts/Revival.ts": posting,
  "laboratory/market/": ["simulate"],
  "platform/files/CsvValues.ts": ["simulate"],
  "proofs/circom/": ["keys build", "keys start"],
  "proofs/keys/": [anyOf("keys")],
  "prover/api/ApiClient.ts": ["status"],
  "prover/checks/LivenessCheck.ts": ["init"],
  "prover/cluster/": ["node"],
  "prover/node/KeyCommands.ts": ["node", "join", "up"],
  "prover/node/NodeConfig.ts": ["node", "doctor", ...sending],
  "prover/rpc/HttpRpc.ts": ["devnet"],
  "rollup/config/": ["deploy", "simulate", "configure", "up"],
  "rollup/decisions/": [anyOf("propose", "decide", "review", "validator approve")],
  "rollup/deploy/": ["deploy", "up"],
  "rollup/locate/": ["locate"],
  "rollup/posting/": posting,
  "rollup/rpc/": ["rpc"],
  "rollup/sequencer/": ["validator certify"],
  "rollup/sources/": ["check source", "deploy", ...validating],
  "rollup/terms/": ["terms change"],
  "rollup/trust/": ["check deployment"],
  "rollup/validator/": validating,
  "rollup/watch/Watch.ts": ["watch"],
  "rollup/watch/": ["watch", "post"]
}

/** Findings that are none. */
const harmless = [
  // Under `up`, `Watch.ts` replaces this option in each cure by the field of rollup.json.
  "domain/conditions/Validating.ts: up lacks --l1",
  "domain/conditions/Words.ts: up lacks --l1",
  // It ends the command line of `join` that `up` prints.
  "cli/up.ts: up lacks --development-keys"
]

/** Options of other programs, such as geth, git and npm. */
const foreign = /^(http\.|rpc\.|state\.|gcmode|syncmode|datadir|rpc-url|omit|heap-|semi-|disable-warning|pwfile|help$)/

const help = new Map(await Effect.runPromise(Effect.provide(helpOf([]), NodeServices.layer)))

const optionsOf = (command) => {
  if (command.includes(" or ")) return command.split(" or ").flatMap(optionsOf)
  const verbs = [...help.keys()].filter((path) => path.startsWith(`lignum ${command} `))
  if (verbs.length > 0) return verbs.flatMap((path) => optionsOf(path.replace("lignum ", "")))
  const { flags, globalFlags = [] } = help.get(`lignum ${command}`.trim())
  const shown = [...flags, ...globalFlags].flatMap((
    { aliases, name }
  ) => [name, ...aliases.map((alias) => alias.replace(/^-+/, ""))])
  // The help leaves out most flags of a node's fields.
  const hasFields = flags.some(({ description }) => JSON.stringify(description).includes("config fields"))
  return hasFields ? [...shown, ...nodeFields.map(({ flag }) => flag)] : shown
}

const optionsIn = (text) =>
  Array.from(text.matchAll(/(?<![\w-])--([a-z][a-z\d.-]*[a-z\d])(?![\w$-])/g), ([, name]) => name)
    .filter((name) => !foreign.test(name))

/** The longest command with which some words begin. */
const commandIn = (words) =>
  [2, 1].map((count) => words.slice(0, count).join(" ")).find((path) => help.has(`lignum ${path}`))

/** A command line in a message, or in the arguments of `shellCommand`. */
const commandLine = /shellCommand\(\s*"lignum",[^)]*|\blignum [a-z](?:\$\{[^}]*\}|"[^`"\n]*"(?=[^"\n]*`)|[^`"\n])*/g

const commandOf = (line) => commandIn(line.replace(/^.*?lignum/s, "").match(/[a-z-]+/g) ?? [])

/** Returns each option of a source file, with its command if it is part of a command line. */
const recommendationsIn = (source) => {
  const code = source.replaceAll(/\/\*[^]*?\*\/|^\s*\/\/.*$/gm, "")
  const named = (code.match(commandLine) ?? []).filter(commandOf).flatMap((line) => {
    return optionsIn(line).map((option) => ({ command: commandOf(line), option }))
  })
  const bare = code.split("\n").flatMap((line) => {
    // "Run `lignum review` with --keys" is about that command.
    const ofMentioned = (line.match(commandLine) ?? []).map(commandOf).filter(Boolean).flatMap(optionsOf)
    // A string that is nothing but an option is an argument for another process.
    const text = line.replaceAll(commandLine, "").replaceAll(/"--[\w=.-]+"/g, "").replace(/^[^"`]*/, "")
    return optionsIn(text).filter((option) => !ofMentioned.includes(option)).map((option) => ({ option }))
  })
  return [...named, ...bare]
}

const printersOf = (file) => {
  const [listed] = Object.keys(printers).filter((path) => file.startsWith(path)).toSorted((a, b) => b.length - a.length)
  if (listed !== undefined) return printers[listed]
  const own = file.startsWith("cli/") ? commandIn(file.replace(/\.ts$/, "").split("/").slice(1)) : undefined
  if (own === undefined) return undefined
  return help.get(`lignum ${own}`).subcommands === undefined ? [own] : undefined
}

const faultsIn = (file, source) =>
  recommendationsIn(source).flatMap(({ command, option }) => {
    const commands = command === undefined ? printersOf(file) : [command]
    if (commands === undefined) return [`${file}: add the commands that print --${option} to \`printers\``]
    return commands.filter((each) => !optionsOf(each).includes(option)).map((each) =>
      `${file}: ${each} lacks --${option}`
    )
  })

it("finds an option that its command lacks", () => {
  expect(faultsIn("cli/leave.ts", `fail("pass --gone or --json, or run \`lignum deploy --dry-run --lost\`")`))
    .toEqual(["cli/leave.ts: deploy lacks --lost", "cli/leave.ts: leave lacks --gone"])
})

it("each recommended option exists on the command that prints it", () => {
  const src = join(packageRoot, "src")
  const faults = globSync("**/*.ts", { cwd: src }).flatMap((file) =>
    faultsIn(file, readFileSync(join(src, file), "utf8"))
  )
  expect([...new Set(faults).difference(new Set(harmless))].toSorted()).toEqual([])
})
