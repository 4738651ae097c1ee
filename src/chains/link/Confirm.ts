/**
 * Checks against L1 the fields of a served `join.json` that an upgrade or a hand-over can change.
 */
import { Effect, Equal, Record, Result, Struct } from "effect"
import { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { concat, pad } from "viem/utils"
import { type Address, zeroAddress } from "../../domain/Hash.ts"
import type { ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { UnknownScheme } from "../../domain/signatures/SignatureScheme.ts"
import { JoinFile } from "../JoinFile.ts"
import { L1StepFailed } from "../l1/account/AccountSteps.ts"
import { CreationSearch } from "../l1/contracts/CreationSearch.ts"
import { requirementsOf } from "../l1/contracts/DeploymentCheck.ts"
import { validatorsAt } from "../l1/contracts/Getters.ts"
import { readParameters } from "../l1/contracts/UpgradableParameters.ts"
import { readLineage, readVerifierAddress } from "../l1/contracts/Successors.ts"
import { type L1Client, l1Reader, readL1 } from "../l1/L1Client.ts"
import { transienceOf } from "../../platform/errors/Transient.ts"

const step = "comparing the link's join.json with L1"

/** Reads the keys in L1's validator set. */
export const readSeated = Effect.fnUntraced(function*(
  join: JoinFile
): Effect.fn.Return<ReadonlyArray<ValidatorKey>, L1StepFailed | UnknownScheme, L1Client> {
  const found = yield* readL1(step, (client) =>
    validatorsAt(client, "latest", join).catch((error: unknown) => {
      if (error instanceof UnknownScheme) return error
      throw error
    }))
  return found instanceof UnknownScheme ? yield* found : found.publicKeys
})

export interface ConfirmOptions {
  /** The reader's current file. */
  readonly trusted?: JoinFile | undefined
  /** A search that may have read blocks before. */
  readonly creations?: CreationSearch | undefined
}

/**
 * Returns the proof systems that a reader may take (LK-8), or a text that says how they differ from L1's.
 *
 * The contract deletes the address of a verifier that is switched off, but reviews need its keys. So the address must
 * be among the arguments with which `StateUpdate` was created. If the provider lacks that block, the trusted entry
 * stays. Without one, this fails, because no later answer could replace a forged entry.
 */
const confirmSwitchedOff = Effect.fnUntraced(function*(
  join: JoinFile,
  office: Address,
  { creations, trusted }: ConfirmOptions
): Effect.fn.Return<Result.Result<JoinFile["proofSystems"], string>, L1StepFailed, L1Client> {
  const known: Partial<JoinFile["proofSystems"]> = trusted?.proofSystems ?? {}
  const changed = Record.toEntries(join.proofSystems).filter(([name, system]) => !Equal.equals(system, known[name]))
  const switchedOff = yield* Effect.filter(changed, ([, { id }]) => {
    return readL1(step, async (client) => await readVerifierAddress(client, office, id) === zeroAddress)
  })
  if (switchedOff.length === 0) return Result.succeed(join.proofSystems)

  const names = switchedOff.map(([name]) => name).join(", ")
  const hints = [{ contract: join.stateUpdate, fromBlock: join.block }]
  const creation = yield* readL1(
    step,
    (client) => (creations ?? new CreationSearch(client)).anywhere(join, hints, office)
  )
  if (creation !== undefined) {
    const byId = Object.values(join.proofSystems).toSorted((one, other) => one.id - other.id)
    const words = concat(byId.map(({ verifier }) => pad(verifier))).slice(2).toLowerCase()
    if (creation.data.includes(words)) return Result.succeed(join.proofSystems)
    return Result.fail(`StateUpdate was created with another verifier for ${names}, which is switched off`)
  }
  const unconfirmed =
    `cannot confirm the switched-off verifier for ${names}, because the L1 provider lacks the block ` +
    "that created StateUpdate"
  if (switchedOff.some(([name]) => known[name] === undefined)) {
    const reason = `${unconfirmed}. For this first fetch, set --l1 to a provider that has old blocks`
    return yield* new L1StepFailed({ step, reason })
  }
  yield* Effect.logWarning(
    `${unconfirmed}. Before you review an upgrade, fetch the link with a provider that has old blocks`
  )
  const kept = switchedOff.map(([name]) => [name, known[name]])
  return Result.succeed({ ...join.proofSystems, ...Object.fromEntries(kept) })
})

/**
 * Leaves out that a vault is of the third revision, as the team's own file does. A copy is served to other programs,
 * and those of 0.12.0 refuse that value. Nodes read it from L1.
 */
const withoutThirdVault = (parameters: ProtocolParameters): ProtocolParameters =>
  parameters.market?.vaultRevision === 3
    ? new ProtocolParameters({ ...parameters, market: Struct.omit(parameters.market, ["vaultRevision"]) })
    : parameters

/** Returns the file with L1's parameters, or a text that says how it differs from the active `StateUpdate` contract. */
export const confirm = Effect.fnUntraced(function*(
  join: JoinFile,
  options: ConfirmOptions
): Effect.fn.Return<Result.Result<JoinFile, string>, L1StepFailed, L1Client> {
  const { rollup, vault } = join
  // If this fails, one of the requirements reports the cause, such as another chain.
  const line = yield* Effect.result(readL1(step, (client) => readLineage(client, join)))
  if (Result.isFailure(line) && line.failure.isTransient) return yield* line.failure
  const office = Result.getOrUndefined(line)?.served[0]
  const requirements = requirementsOf(yield* l1Reader, join, { office, parameters: rollup.parameters })
  for (const { name, problem } of requirements) {
    const found = yield* Effect.mapError(
      problem,
      (error) => new L1StepFailed({ step, reason: error.reason, ...transienceOf(error) })
    )
    if (found === undefined) continue
    if (name !== "chain" && name !== "contracts") return Result.fail(found)
    return yield* new L1StepFailed({ step, reason: `${found}. Set --l1 to a provider of the rollup's L1` })
  }
  const [stateUpdate] = (yield* Effect.fromResult(line)).served
  // The requirements leave out a few rules that only old contracts have.
  const onL1 = yield* readL1(step, (client) => readParameters(client, { stateUpdate, vault }, rollup.parameters))
  const parameters = withoutThirdVault(onL1)
  return Result.map(yield* confirmSwitchedOff(join, stateUpdate, options), (proofSystems) => {
    return new JoinFile({ ...join, proofSystems, rollup: { ...rollup, parameters } })
  })
})
