/**
 * The files of a rollup that decisions read and rewrite. `join.json` always describes what is active, because a node
 * may restart with it at any moment. While an upgrade waits, `join.next.json` describes the successor.
 */
import { Effect, Equal, FileSystem, Struct } from "effect"
import { dirname, resolve } from "node:path"
import { defaultConfirmations, JoinFile, readJoinFile } from "../../chains/JoinFile.ts"
import { joinPathOf } from "../../chains/link/Copy.ts"
import { payerOf } from "../../chains/l1/account/Registration.ts"
import { type Deployment, readDeployment, writeDeployment } from "../../chains/l1/contracts/Deployment.ts"
import type { L1Client } from "../../chains/l1/L1Client.ts"
import type { ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { readDeployedRollup } from "../config/DeployedRollup.ts"
import { checkDeployed, joinFileOf } from "../deploy/DeployedContracts.ts"
import { type Deployable, readDeployable } from "../deploy/Deployable.ts"
import { readRollupFile } from "../config/readRollupFile.ts"
import { recordedBeside } from "./Journal.ts"
import { type Created, type DecisionOf, type DecisionRefused, keysOf, refuse } from "./Proposal.ts"
import { replaceJoinFile } from "./ReplacedFiles.ts"
import type { Sender } from "./DecisionTransactions.ts"

export interface RollupFiles {
  readonly url: string
  readonly deployment: JoinFile
  readonly confirmations: number
  /** The path of `join.json`, and that of `rollup.json` on the team's machine. */
  readonly join: string
  readonly config?: string
  /** The entries of the `successors.json` beside `join.json`. */
  readonly recorded?: ReadonlyArray<Created>
}

export type WithConfig = RollupFiles & { readonly config: string }

/** A step that reads or writes files. Each failure has a message for the user. */
export type FileStep<A> = Effect.fn.Return<A, Error, FileSystem.FileSystem>

/** A step that also reads L1. */
export type L1Step<A> = Effect.fn.Return<A, Error, FileSystem.FileSystem | L1Client>

/** Returns the path of a file in the same folder as another. */
export const beside = (path: string, name: string): string => resolve(dirname(path), name)
/** Returns the path of `join.next.json`. */
export const nextJoinOf = ({ join }: RollupFiles): string => beside(join, "join.next.json")

/** Reads `join.json` and the `successors.json` beside it, and returns them with the L1 URL and the confirmations. */
export const openJoin = Effect.fnUntraced(function*(given: string, url: string): FileStep<RollupFiles> {
  const join = yield* joinPathOf(given, url)
  const deployment = yield* readJoinFile(join)
  const recorded = yield* recordedBeside(join)
  return { url, deployment, confirmations: deployment.l1.confirmations ?? defaultConfirmations, join, recorded }
})

/** Reads `rollup.json` and the `join.json` beside it. Reads no key. */
export const openConfig = Effect.fnUntraced(function*(config: string): FileStep<WithConfig> {
  const { l1 } = yield* readRollupFile(config)
  return { ...yield* openJoin(beside(config, "join.json"), l1.url), config }
})

/** Adds the team's paying account and its fee limits to the files. */
export const withTeamAccount = Effect.fnUntraced(function*(files: WithConfig): FileStep<WithConfig & Sender> {
  const fields = [
    "account",
    "budget",
    "maxFeePerGas",
    "maxPriorityFeePerGas",
    "minPriorityFeePerGas",
    "replaceAfter"
  ] as const
  return { ...files, ...Struct.pick(yield* readDeployedRollup(files.config), fields) }
})

/**
 * Returns a join file with other validators. `ledger.url` follows them, unless the team has set other servers there.
 */
export const withValidators = (join: JoinFile, validators: NonNullable<JoinFile["validators"]>): JoinFile => {
  const urlsOf = (list: typeof validators = []): string => list.map(({ url }) => url).join(",")
  const ledger = join.ledger?.url === urlsOf(join.validators)
    ? { ledger: { ...join.ledger, url: urlsOf(validators) } }
    : {}
  return new JoinFile({ ...join, validators, ...ledger })
}

/**
 * Writes new validators into `join.json` and `join.next.json`.
 * L1 does not have the validators' URLs, so a file takes them only from a party that it trusts.
 *
 * @param isVouched gets the validators that the file lists
 */
export const recordHandOver = Effect.fnUntraced(function*(
  files: RollupFiles,
  validators: DecisionOf<"hand-over">["validators"],
  isVouched: (listed: ReadonlyArray<ValidatorKey>) => boolean
): FileStep<void> {
  const fs = yield* FileSystem.FileSystem
  const listed = validators.flatMap(({ publicKey, url }) => url === undefined ? [] : [{ publicKey, url }])
  for (const path of yield* Effect.filter([files.join, nextJoinOf(files)], (each) => fs.exists(each))) {
    const join = yield* readJoinFile(path)
    const before = keysOf(join.validators ?? [])
    if (before.length === 0 || before.join() === keysOf(validators).join()) continue
    if (listed.length < validators.length || !isVouched(before)) {
      yield* Effect.logWarning(
        `${path} still lists earlier validators. The team writes it again with \`lignum deploy\``
      )
      continue
    }
    yield* replaceJoinFile(path, withValidators(join, listed))
    yield* Effect.logInfo(
      `${path} lists the new validators. Programs that have the link follow by themselves. ` +
        "Give the file to all others, and to every standby `post`. None needs a restart"
    )
  }
})

/**
 * Builds the join file for after an upgrade. It keeps the payer and the validators, even if `rollup.json` lists others.
 */
export const upgradedJoin = (
  { deployment: before }: RollupFiles,
  rollup: Deployable,
  deployment: Deployment
): JoinFile => {
  const join = new JoinFile({ ...joinFileOf(rollup, deployment), ...Struct.pick(before, ["payer"]) })
  return before.validators === undefined ? join : withValidators(join, before.validators)
}

/** Turns a failure to rewrite the files after an upgrade into an error that says that `join.json` is outdated. */
const notRecorded = ({ message }: Error): DecisionRefused =>
  refuse(
    `the successor is active, but join.json is still the old one. Run this again once rollup.json fits the successor: ${message}`
  )

/** Deletes `join.next.json`, unless it describes a further upgrade, which the team has proposed meanwhile. */
const removeNextJoin = Effect.fnUntraced(function*(files: RollupFiles, installed: JoinFile): FileStep<void> {
  const next = yield* Effect.orElseSucceed(readJoinFile(nextJoinOf(files)), () => installed)
  const contractsIn = ({ proofSystems, rollup }: JoinFile): unknown => [proofSystems, rollup.parameters]
  if (!Equal.equals(contractsIn(next), contractsIn(installed))) return
  yield* (yield* FileSystem.FileSystem).remove(nextJoinOf(files), { force: true })
})

/** Writes the files of the active successor. */
export const recordUpgrade = Effect.fnUntraced(function*(files: WithConfig & Sender): L1Step<void> {
  const stated = yield* readDeployable(files.config, {}, payerOf(files))
  const addresses = stated.at("addresses.json")
  const { deployment, rollup } = yield* checkDeployed(stated, yield* readDeployment(addresses), addresses, {
    governor: undefined,
    validators: undefined
  })
  const join = upgradedJoin(files, rollup, deployment)
  yield* writeDeployment(addresses, deployment)
  yield* replaceJoinFile(files.join, join)
  yield* removeNextJoin(files, join)
  yield* Effect.logInfo(
    `provers that have the keys in ${join.proving.keys.join(", ")} change over by themselves. ` +
      `Tell the others to restart now with these keys, and give ${files.join} to provers without the link`
  )
}, Effect.mapError(notRecorded))
