/**
 * `lignum validator approve`: shows what a proposal does, and signs it.
 */
import { Console, Effect, Schema } from "effect"
import { Command, Flag } from "effect/cli"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import { Address } from "../../domain/Hash.ts"
import { Approval, isRoleChange, refuse } from "../../rollup/decisions/Proposal.ts"
import { approvalOf, hasGraveWarning, reviewProposal } from "../../rollup/decisions/Review.ts"
import { type FileStep, openJoin } from "../../rollup/decisions/RollupFiles.ts"
import { readVerifierCode } from "../../rollup/creation/VerifierCode.ts"
import { readValidatorKey } from "../../rollup/ValidatorKeyFile.ts"
import { confirmDanger } from "../support/dangers.ts"
import { typedFlag } from "../support/typedFlag.ts"
import { builtKeys, proposalFile, readProposal } from "../support/deciding.ts"
import { requireConfirmation, yesFlag } from "../support/confirmation.ts"
import { toStderr, withUntimedLog } from "../support/log.ts"
import { withL1Client } from "../../chains/l1/L1Client.ts"
import { requiredL1Flag } from "../support/urlFlags.ts"
import * as Shared from "../support/sharedFlags.ts"

export const approve = Command.make(
  "approve",
  {
    file: proposalFile,
    keyFile: Shared.validatorKeyFile,
    join: Shared.join,
    l1: requiredL1Flag,
    keys: builtKeys,
    acceptSuccessor: typedFlag("accept-successor", Address).pipe(
      Flag.withDescription("Sign for this successor in spite of a grave warning, such as skipped proofs"),
      Flag.withDefault(undefined)
    ),
    yes: yesFlag("Sign a usual decision without asking")
  },
  Effect.fn(function*({ acceptSuccessor, file, join, keyFile, keys, l1, yes }): FileStep<void> {
    const { decision, ...terms } = yield* readProposal(file)
    if (isRoleChange(decision))
      return yield* refuse("only a governor hands its role on, and no validator approves that")
    if (decision.kind === "revert")
      return yield* refuse("only a governor reverts early, and no validator approves that")
    const proposal = { ...terms, decision }
    const pair = yield* readValidatorKey(keyFile)
    const rollup = yield* openJoin(join, l1)
    const built = yield* Effect.forEach(keys, (folder) => readVerifierCode(folder))
    const reviewer = { ...rollup, built, validator: pair.publicKey }
    const review = yield* withL1Client(reviewProposal(reviewer, proposal), rollup)
    for (const line of review) toStderr(line)
    const otherwise = "nothing was signed"
    if (decision.kind === "successor" && hasGraveWarning(review) && !isDevelopmentChain(rollup.deployment.chainId)) {
      const flag = `--accept-successor ${decision.contract}`
      const isAccepted = acceptSuccessor === decision.contract
      yield* confirmDanger({ text: "Sign this in spite of its warnings?", otherwise, flag, isAccepted })
    } else yield* requireConfirmation({ text: "Sign this?", otherwise }, { yes })
    yield* Console.log(JSON.stringify(Schema.encodeSync(Approval)(approvalOf(proposal, pair))))
  }, withUntimedLog)
).pipe(
  Command.withDescription("Show what a proposed decision does, and print this validator's approval"),
  Command.withExamples([{
    command:
      "lignum validator approve proposal.json --key-file validator.key --join join.json --l1 https://l1.example > approval.json",
    description: "Use your own join.json and your own L1 provider, not the proposer's"
  }])
)
