/**
 * Failures of a deployment, with the contracts' own errors where there are any.
 */
import { Effect, Result, Schema } from "effect"
import {
  BaseError,
  ContractFunctionExecutionError,
  ContractFunctionZeroDataError,
  decodeErrorResult,
  type Hex,
  HttpRequestError,
  isHex
} from "viem"
import { toFunctionSelector } from "viem/utils"
import { defaulting } from "../../../domain/Defaulting.ts"
import { excerpt } from "../../../platform/errors/Excerpt.ts"
import { innermostReason } from "../../../platform/errors/InnermostReason.ts"
import { checkpointRegistryAbi, feeSignalAbi, proverRegistryAbi, settlementErrorsAbi } from "./abi.ts"
import { rpcErrorReason, findUnansweredCause } from "../Providers.ts"
import { waitingFor } from "../../../platform/telemetry/NamedWaits.ts"
import { transience, transienceOf } from "../../../platform/errors/Transient.ts"

/**
 * The deployment failed. Contracts that were already deployed are harmless and stay unused. Fix the reason, then deploy
 * again.
 */
export class DeploymentFailed extends Schema.TaggedError<DeploymentFailed>()("DeploymentFailed", {
  /** The step that failed. */
  step: Schema.String,
  reason: Schema.String,
  /** Whether the contracts that exist can never be completed, so that only a new deployment helps. */
  isFinal: defaulting(Schema.Boolean, false),
  ...transience
}) {
  override get message() {
    return `the deployment failed at ${this.step}: ${this.reason}. Fix that, then deploy again.`
  }
}

const errorsAbi = [
  ...[...checkpointRegistryAbi, ...proverRegistryAbi, ...feeSignalAbi].filter((item) => item.type === "error"),
  ...settlementErrorsAbi
]

const developmentOnly = toFunctionSelector("ST3_DevelopmentOnly(uint256)")

/** Extracts the reason of an L1 error, as the contract's custom error if there is one. */
export const reasonOf = (error: unknown): string => {
  if (!(error instanceof BaseError)) return error instanceof Error ? error.message : String(error)
  if (error instanceof ContractFunctionExecutionError && error.cause instanceof ContractFunctionZeroDataError) {
    return `L1 has no contract at ${error.contractAddress} with the function ${error.functionName}. ` +
      "Either this is another chain than the one of the deployment, or a test chain that was started without its old state"
  }
  const unanswered = findUnansweredCause(error)
  if (unanswered !== undefined) return unanswered.message
  // The body of an HTTP error may repeat the URL, with the provider's API key.
  const refused = error.walk((each) => each instanceof HttpRequestError)
  if (refused instanceof HttpRequestError && refused.status !== undefined)
    return `the provider answers with HTTP status ${refused.status}`
  const reverted = error.walk((each) => each !== null && typeof each === "object" && "data" in each && isHex(each.data))
  const data = reverted === null ? "0x" : (reverted as unknown as { readonly data: Hex }).data
  if (data.startsWith(developmentOnly))
    return "the verifier is a mock, and its guard `DevelopmentOnly` refuses this chain"
  return Result.getOrElse(
    Result.try(() => {
      const { args, errorName } = decodeErrorResult({ abi: errorsAbi, data })
      return `${errorName}(${((args ?? []) as ReadonlyArray<unknown>).join(", ")})`
    }),
    () => {
      // The innermost error of the network, such as a refused connection.
      const outside = error.walk((each) => !(each instanceof BaseError))
      return rpcErrorReason(error) ??
        excerpt(outside instanceof Error ? innermostReason(outside) : error.details || error.shortMessage)
    }
  )
}

/** Runs one step of a deployment, and turns its rejection into a `DeploymentFailed`. */
export const attempt = <A>(step: string, task: () => Promise<A>): Effect.Effect<A, DeploymentFailed> =>
  Effect.tryPromise({
    try: task,
    catch: (error) => new DeploymentFailed({ step, reason: reasonOf(error), ...transienceOf(error) })
  }).pipe(
    waitingFor(`L1: ${step}`)
  )

/** Fails the deployment unless a condition holds. */
export const requireForDeployment = (
  step: string,
  holds: boolean,
  reason: string
): Effect.Effect<void, DeploymentFailed> => holds ? Effect.void : Effect.fail(new DeploymentFailed({ step, reason }))
