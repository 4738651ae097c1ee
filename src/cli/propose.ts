/**
 * `lignum propose`: writes a decision into a file, for the validators to approve or the governor to execute.
 */
import { Duration, Effect, FileSystem, Schema } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { PositiveDuration } from "../domain/FiniteDuration.ts"
import { Address, zeroAddress } from "../domain/Hash.ts"
import { shellCommand } from "../domain/ShellCommand.ts"
import { writeJson } from "../platform/config/ConfigurationFile.ts"
import { draftRevert } from "../rollup/decisions/EarlyRevert.ts"
import { executorOf } from "../rollup/decisions/GovernorReview.ts"
import { type AnyDecision, type AnyProposal, encodeProposal, refuse } from "../rollup/decisions/Proposal.ts"
import {
  draftHandOver,
  draftRoleChange,
  draftSuccessor,
  draftUpgrade,
  draftWindDown
} from "../rollup/decisions/Propose.ts"
import { reviewProposal } from "../rollup/decisions/Review.ts"
import { type FileStep, type L1Step, openConfig, type RollupFiles } from "../rollup/decisions/RollupFiles.ts"
import { proposalOf, readRegistry, type Registry } from "../rollup/decisions/DecisionProgress.ts"
import { safeFileOf } from "../rollup/decisions/SafeFile.ts"
import { keepCopy } from "../rollup/decisions/ReplacedFiles.ts"
import { draftSwitchOff, objectionsTo } from "../rollup/decisions/SwitchOff.ts"
import { noteTimelock } from "../rollup/decisions/Timelocks.ts"
import { publishedLinkOf } from "../rollup/link/Link.ts"
import { readCurrentDigest } from "../rollup/link/PublishedKeys.ts"
import { publishKeys } from "./support/publishKeys.ts"
import { openRollup, readProposal, rollupFlags } from "./support/deciding.ts"
import { typedFlag } from "./support/typedFlag.ts"
import { acceptUnusedFlag, type AddressConsent, confirmUnusedAddress } from "./support/dangers.ts"
import { toStderr, withUntimedLog } from "./support/log.ts"
import { rollupFile } from "./support/rollupFile.ts"
import { readAccountKind, unusedWarning } from "../chains/l1/contracts/Governance.ts"
import { type L1Client, readL1, withL1Client } from "../chains/l1/L1Client.ts"
import { isDevelopmentChain } from "../domain/DevelopmentChain.ts"
import * as Shared from "./support/sharedFlags.ts"

const output = {
  out: Shared.out.pipe(
    Flag.withDescription("File for the proposal (default: proposal.json)"),
    Flag.withDefault("proposal.json")
  ),
  validFor: typedFlag("valid-for", PositiveDuration).pipe(
    Flag.withDescription("Time to approve and send the decision (default: 7 days)"),
    Flag.withDefault(Duration.days(7))
  )
}

/** Makes a flag for a block or batch number, which is undefined if omitted. */
const blockFlag = (name: string, description: string): Flag.Flag<number | undefined> =>
  typedFlag(name, Schema.Natural).pipe(
    Flag.withDescription(description),
    Flag.withDefault(undefined)
  )

/** Makes a boolean flag that defaults to false. */
const switchFlag = (name: string, description: string): Flag.Flag<boolean> =>
  Flag.Boolean(name).pipe(Flag.withDescription(description), Flag.withDefault(false))

/** Returns the sentences that tell validators how to approve the proposal in the file `out`. */
const validatorInstructions = (out: string): string =>
  `Each runs ${shellCommand("lignum", "validator", "approve", out)} with --key-file, --join and --l1. ` +
  "`lignum decide` takes what they print."

/** Returns the sentences that tell a Safe's owners how to import, review and execute the proposal in the file `out`. */
const safeOwnerInstructions = (out: string): string =>
  `Import ${out} into the Safe's Transaction Builder. Before signing, each owner runs ` +
  `${shellCommand("lignum", "review", out)} with --join and --l1. ` +
  `Once the Safe has executed it, run ${shellCommand("lignum", "decide", out)}. ` +
  "A governor that is not a Safe sends the one call in the file's `transactions` instead of importing it."

/** Returns the sentence that says how to check an upgrade's verifiers with `lignum review --keys`. */
const verifierCheckInstructions = (out: string): string =>
  `To check the verifiers, run ${shellCommand("lignum", "review", out)} with --keys for the new proving-key folder, ` +
  "and for each earlier one."

/** Reads the proposal in a file. Returns undefined if the file does not exist, and fails if it holds something else. */
const readExistingProposal = Effect.fnUntraced(function*(out: string): FileStep<AnyProposal | undefined> {
  if (!(yield* (yield* FileSystem.FileSystem).exists(out))) return undefined
  return yield* Effect.mapError(
    readProposal(out),
    () => refuse(`${out} exists, and is no proposal. Choose another --out`)
  )
})

/**
 * Backs up the proposal that is about to be overwritten. If that proposal's successor is pending, records its timelock.
 */
const backUpExistingProposal = Effect.fnUntraced(
  function*(files: RollupFiles, registry: Registry, out: string): FileStep<void> {
    const decision = (yield* readExistingProposal(out))?.decision
    if (decision === undefined) return
    yield* keepCopy(out, decision.kind)
    // An earlier version of lignum may have proposed it.
    if (decision.kind === "successor" && decision.contract === registry.named)
      yield* noteTimelock(files, registry.named, [out])
  }
)

/** Drafts a decision, prints its review, writes the proposal file, and prints the next steps. */
const writeProposal = Effect.fnUntraced(function*<Files extends RollupFiles>(
  { out, validFor }: { readonly out: string; readonly validFor: Duration.Duration },
  open: Effect.Effect<Files, Error, FileSystem.FileSystem>,
  draft: (files: Files, registry: Registry) => Effect.Effect<AnyDecision, Error, FileSystem.FileSystem | L1Client>
): FileStep<void> {
  yield* readExistingProposal(out)
  const files = yield* open
  const proposing = Effect.gen(function*() {
    const decision = yield* draft(files, yield* readRegistry(files))
    const registry = yield* readRegistry(files)
    const proposal = proposalOf(registry, decision, Duration.toSeconds(validFor))
    for (const line of yield* reviewProposal(files, proposal)) toStderr(line)
    yield* backUpExistingProposal(files, registry, out)
    if (decision.kind === "successor" && decision.contract !== zeroAddress) {
      const { revivals } = yield* objectionsTo(files, registry, decision.contract)
      yield* noteTimelock(files, decision.contract, [out], revivals.map(({ system }) => system))
    }
    return { proposal, registry }
  })
  const { proposal, registry } = yield* withL1Client(proposing, files)
  toStderr("")
  if (registry.governor === zeroAddress) {
    yield* writeJson(out, encodeProposal(proposal))
    return toStderr(`Send ${out} to the validators. ${validatorInstructions(out)}`)
  }
  yield* writeJson(out, safeFileOf(proposal, executorOf(registry, proposal), 1_000 * registry.now))
  toStderr(safeOwnerInstructions(out))
  if (proposal.decision.kind === "switch-off")
    toStderr(`The validators can decide this, too. ${validatorInstructions(out)}`)
}, withUntimedLog)

const handOver = Command.make(
  "hand-over",
  { config: rollupFile, ...output },
  (flags) => writeProposal(flags, openConfig(flags.config), draftHandOver)
).pipe(
  Command.withDescription("Propose the edited `validators` of rollup.json as the next set"),
  Command.withExamples([{
    command: "lignum propose hand-over --config rollup.json --out proposal.json",
    description: "Needs no key, and sends nothing"
  }])
)

const switchOff = Command.make(
  "switch-off",
  {
    system: Argument.String("system").pipe(Argument.withDescription("Name of the proof system, as in join.json")),
    inSuccessor: switchFlag("in-successor", "Switch off the named successor's verifier that has this system's keys"),
    ...rollupFlags,
    ...output
  },
  (flags) =>
    writeProposal(
      flags,
      openRollup(flags),
      (files, registry) => draftSwitchOff(files, registry, flags.system, flags.inSuccessor)
    )
).pipe(
  Command.withDescription("Propose that L1 refuses the proofs of one system at once"),
  Command.withExamples([{
    command: "lignum propose switch-off groth16 --config rollup.json --out proposal.json",
    description: "Needs no key; --join and --l1 can replace --config"
  }])
)

const revert = Command.make(
  "revert",
  {
    ...rollupFlags,
    ...output,
    fromBatch: blockFlag("from-batch", "First batch that is useless; warns if earlier ones can still settle")
  },
  (flags) => writeProposal(flags, openRollup(flags), (files, registry) => draftRevert(files, registry, flags.fromBatch))
).pipe(
  Command.withDescription("Propose a checkpoint revert by the governor, without waiting a day"),
  Command.withExamples([{
    command: "lignum propose revert --from-batch 120 --config rollup.json --out proposal.json",
    description: "Needs no key; settled batches stay, and any update cancels the revert"
  }])
)

/** Publishes the successor's proving-key folders beside the active ones, and logs the link that brings them. */
const publishSuccessor = Effect.fnUntraced(function*({ deployment, join }: RollupFiles): FileStep<void> {
  const before = readCurrentDigest(join)
  yield* publishKeys(join)
  if (readCurrentDigest(join) === undefined) return
  const link = publishedLinkOf(join, deployment) ?? `${publishedLinkOf(join, deployment, "https://SERVER")}, ` +
      "where SERVER is the public address of `lignum watch --port`"
  const isNew = readCurrentDigest(join) !== before
  yield* Effect.logInfo(
    `once the upgrade is decided, provers run \`lignum join\` with this ${isNew ? "new " : ""}link, ` +
      `which brings the successor's proving keys: ${link}`
  )
})

const upgrade = Command.make(
  "upgrade",
  {
    ...rollupFlags,
    ...output,
    resumeAt: blockFlag("resume-at", "Skip the proofs up to the first checkpoint from this batch or block on"),
    successor: typedFlag("successor", Address).pipe(
      Flag.withDescription("Name this contract, and deploy nothing"),
      Flag.withDefault(undefined)
    ),
    fromBlock: blockFlag("from-block", "L1 block in which the deployment of --successor began"),
    withdraw: Flag.Boolean("withdraw").pipe(
      Flag.withDescription("Withdraw the successor that is named"),
      Flag.withDefault(false)
    )
  },
  Effect.fnUntraced(function*({ fromBlock, resumeAt, successor, withdraw, ...flags }): FileStep<void> {
    if ([resumeAt !== undefined, successor !== undefined, withdraw].filter(Boolean).length > 1) {
      return yield* refuse("--resume-at, --successor and --withdraw exclude each other. Pass one of them")
    }
    if (fromBlock !== undefined && successor === undefined) return yield* refuse("--from-block needs --successor")
    const named = withdraw ? zeroAddress : successor
    yield* writeProposal(flags, openRollup(flags), (files, registry) => {
      if (named !== undefined) return draftSuccessor(files, registry, named, fromBlock)
      if (files.config === undefined)
        return Effect.fail(refuse("a successor is deployed from rollup.json. Pass it with --config"))
      return Effect.tap(draftUpgrade({ ...files, config: files.config }, registry, resumeAt), publishSuccessor(files))
    })
    if (named !== zeroAddress) toStderr(verifierCheckInstructions(flags.out))
  })
).pipe(
  Command.withDescription("Deploy and propose a successor for the edited `proofSystems` or `parameters`"),
  Command.withExamples([{
    command: "lignum propose upgrade --config rollup.json --out proposal.json",
    description: "Also writes join.next.json, which describes the successor"
  }])
)

/**
 * Asks for confirmation if the payee's address has never been used, except on a development chain. The payee gets all
 * that the vault has left, and no later step can change it.
 */
const confirmPayee = Effect.fnUntraced(function*(
  { deployment }: RollupFiles,
  to: Address,
  consent: AddressConsent
): L1Step<void> {
  if (isDevelopmentChain(deployment.chainId)) return
  const kind = yield* readL1("reading the payee", (client) => readAccountKind(client, to))
  if (kind.is !== "unused") return
  yield* Effect.logWarning(unusedWarning(to))
  yield* confirmUnusedAddress("Propose to send it the rollup's money?", to, consent)
})

const windDown = Command.make(
  "wind-down",
  {
    config: rollupFile,
    to: typedFlag("to", Address).pipe(Flag.withDescription("Account that gets the fund and the reserve")),
    acceptUnused: acceptUnusedFlag,
    ...output
  },
  ({ acceptUnused, to, ...flags }) =>
    writeProposal(flags, openConfig(flags.config), (files, registry) => {
      return Effect.andThen(confirmPayee(files, to, { acceptUnused }), draftWindDown(files, registry, to))
    })
).pipe(
  Command.withDescription("Deploy and propose a successor that ends the rollup and returns its money"),
  Command.withExamples([{
    command: "lignum propose wind-down --to ADDRESS --config rollup.json --out proposal.json",
    description: "Provers keep their credits and bonds"
  }])
)

const governor = Command.make(
  "governor",
  {
    ...rollupFlags,
    ...output,
    to: typedFlag("to", Address).pipe(
      Flag.withDescription("Offer the role to this account"),
      Flag.withDefault(undefined)
    ),
    accept: switchFlag("accept", "Write the file with which that account takes the role"),
    withdraw: switchFlag("withdraw", "Withdraw the offer")
  },
  Effect.fnUntraced(function*({ accept, to, withdraw, ...flags }): FileStep<void> {
    if ([to !== undefined, accept, withdraw].filter(Boolean).length !== 1) {
      return yield* refuse("pass exactly one of --to ADDRESS, --accept and --withdraw")
    }
    yield* writeProposal(
      flags,
      openRollup(flags),
      (_, registry) => draftRoleChange(registry, to ?? (accept ? "accept" : "withdraw"))
    )
  })
).pipe(
  Command.withDescription("Propose that the governor hands its role on"),
  Command.withExamples([{
    command: "lignum propose governor --to ADDRESS --config rollup.json --out proposal.json",
    description: "The role moves only when that account accepts it"
  }])
)

export const propose = Command.make("propose").pipe(
  Command.withSubcommands([handOver, switchOff, revert, upgrade, windDown, governor])
)
