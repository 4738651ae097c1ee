/**
 * Asks L1 about the fields of a served `join.json` that an upgrade or a hand-over can change.
 */
import { Effect, Result } from "effect"
import type { ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { JoinFile } from "../JoinFile.ts"
import { L1StepFailed } from "../l1/account/AccountSteps.ts"
import { requirementsOf } from "../l1/contracts/DeploymentCheck.ts"
import { validatorsAt } from "../l1/contracts/Getters.ts"
import { readParameters } from "../l1/contracts/OfficeParameters.ts"
import { readLine } from "../l1/contracts/Successors.ts"
import { type L1Client, l1Reader, readL1 } from "../l1/L1Client.ts"

const step = "comparing the link's join.json with L1"

export const readSeated = (join: JoinFile): Effect.Effect<ReadonlyArray<ValidatorKey>, L1StepFailed, L1Client> =>
  readL1(step, async (client) => (await validatorsAt(client, await client.getBlockNumber(), join)).publicKeys)

/** Returns the file with L1's parameters, or says how it differs from the state update in office. */
export const confirm = Effect.fnUntraced(function*(
  join: JoinFile
): Effect.fn.Return<Result.Result<JoinFile, string>, L1StepFailed, L1Client> {
  const { rollup, vault } = join
  // If this fails, a requirement names the cause, such as another chain.
  const line = yield* Effect.result(readL1(step, (client) => readLine(client, join)))
  const office = Result.getOrUndefined(line)?.served[0]
  const requirements = requirementsOf(yield* l1Reader, join, { office, parameters: rollup.parameters })
  for (const { name, problem } of requirements) {
    const found = yield* Effect.mapError(problem, ({ reason }) => new L1StepFailed({ step, reason }))
    if (found === undefined) continue
    if (name !== "chain" && name !== "contracts") return Result.fail(found)
    return yield* new L1StepFailed({ step, reason: `${found}. Name a provider of the rollup's L1 with --l1` })
  }
  const [stateUpdate] = (yield* Effect.fromResult(line)).served
  // The requirements leave out a few rules that only old contracts have.
  const parameters = yield* readL1(step, (client) => readParameters(client, { stateUpdate, vault }, rollup.parameters))
  return Result.succeed(new JoinFile({ ...join, rollup: { ...rollup, parameters } }))
})
