/**
 * The checks that `lignum up` makes itself: before it pays for a deployment, and before it reports that the rollup
 * runs.
 */
import { Effect, FileSystem, Schema } from "effect"
import { join } from "node:path"
import { writeJoinFile } from "../../chains/JoinFile.ts"
import { openSigner } from "../../chains/l1/account/Signer.ts"
import { readL1, withL1Client } from "../../chains/l1/L1Client.ts"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import { toAddress } from "../../domain/Hash.ts"
import { decodeDocument, readDocument } from "../../platform/config/ConfigurationFile.ts"
import type { DeployedRollup } from "../../rollup/config/DeployedRollup.ts"
import type { DeployOptions } from "../../rollup/creation/Deploy.ts"
import { joinFileOf } from "../../rollup/deploy/DeployedContracts.ts"
import { hasContracts, type RollupPlan } from "../../rollup/deploy/RollupPlan.ts"
import { openSource } from "../../rollup/sources/openSource.ts"
import { SourceSection } from "../../rollup/sources/SourceSection.ts"
import type { ScopedStep } from "../init/questions.ts"
import { readEnlistment, recordOf } from "../launch/bond.ts"
import { Unavailable } from "../launch/keepTrying.ts"
import { checkNode, checkRemoteSigner } from "../launch/preflight.ts"
import type { Flags } from "./flags.ts"
import type { TeamFolder } from "./folder.ts"
import { type OwnProver, readProverConfig } from "./ownProver.ts"
import {
  checkOtherValidators,
  checkPublishedUrl,
  type OwnValidator,
  readOwnValidator,
  tryOutUrl
} from "./ownValidator.ts"

/** The settings with which the programs of a deployed rollup start. */
export interface Settings {
  readonly rollup: DeployedRollup
  /** Undefined if the validators run on other machines. */
  readonly validator: OwnValidator | undefined
  readonly prover: OwnProver
}

const WithSource = Schema.Struct({ source: SourceSection })

/** Fails with `Unavailable` unless the L2 node answers. */
const checkSource = Effect.fnUntraced(function*({ config }: TeamFolder, given: Flags): ScopedStep<void> {
  const { source } = yield* decodeDocument(WithSource, yield* readDocument(config), "ignore")
  const { finalHeight } = yield* openSource(source, given.source)
  yield* Effect.mapError(finalHeight, ({ reason }) => new Unavailable({ reason: `cannot read the L2 node: ${reason}` }))
}, Effect.scoped)

/**
 * Fails unless L1 serves a finalized block, by which a validator prices its batches. A development chain may lack one
 * at first, so it is not checked.
 */
const checkFinality = (l1: Pick<DeployOptions, "chainId" | "url">): Effect.Effect<unknown, Error> => {
  const finalized = readL1("reading the finalized block", (client) => client.getBlock({ blockTag: "finalized" }))
  return isDevelopmentChain(l1.chainId) ? Effect.void : withL1Client(finalized, l1)
}

/** Fails unless the validator, `post` and the prover could run for a rollup that is not deployed yet. */
export const checkPlannedPrograms = Effect.fnUntraced(function*(
  folder: TeamFolder,
  { deployment, rollup }: RollupPlan,
  given: Flags
): ScopedStep<void> {
  const planned = joinFileOf(rollup, deployment)
  const draft = join(yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped({ prefix: "lignum-" }), "join.json")
  yield* writeJoinFile(draft, planned)
  const node = yield* readProverConfig(folder, given, { join: draft })
  const { account } = yield* openSigner(node.l1)
  yield* checkRemoteSigner(rollup.file.l1)
  yield* checkSource(folder, given)
  const validator = yield* readOwnValidator(folder.at, rollup.file.validators, given)
  // The validator's port stays taken meanwhile, so the prover's check also finds a clash between the two.
  if (validator !== undefined) yield* Effect.andThen(checkFinality(rollup.options), tryOutUrl(validator))
  yield* checkNode({ node, rollup: planned, address: toAddress(account.address) })
}, Effect.scoped)

/**
 * Fails unless L1 has the contracts, and the prover's registration if the folder has recorded one. With a validator on
 * this machine, the L2 node must answer and the link must lead to that validator. Otherwise one of the other validators
 * must answer.
 */
export const checkRunningRollup = Effect.fnUntraced(function*(
  folder: TeamFolder,
  { prover, rollup, validator }: Settings,
  given: Flags
): ScopedStep<void> {
  const { feeSignal, registry } = rollup.join
  if (!(yield* withL1Client(hasContracts(rollup.join), rollup))) {
    const reason = `L1 lacks the contracts of join.json, such as ${feeSignal}. Check \`l1.url\` in rollup.json. ` +
      "If the chain was reset, deploy anew in another folder"
    return yield* new Unavailable({ reason })
  }
  if (recordOf(prover)?.anchor !== undefined && (yield* readEnlistment(prover))._tag === "New") {
    return yield* new Unavailable({ reason: "L1 lacks the registration of this machine's prover" })
  }
  if (validator === undefined) return yield* checkOtherValidators(rollup.join)
  yield* Effect.andThen(checkSource(folder, given), checkPublishedUrl(validator, registry))
}, Effect.scoped)
