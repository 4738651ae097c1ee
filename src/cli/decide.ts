/**
 * `lignum decide`: sends the sum of the validators' approvals to L1.
 */
import { Effect, type FileSystem } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { openSigner } from "../chains/l1/account/Signer.ts"
import { AmountWithUnit } from "../domain/Ether.ts"
import { Address } from "../domain/Hash.ts"
import * as Decide from "../rollup/decisions/Decide.ts"
import { type Confirm, installNamed, notInstalled } from "../rollup/decisions/Install.ts"
import { refuse } from "../rollup/decisions/Proposal.ts"
import { type RollupFiles, withTeamAccount } from "../rollup/decisions/RollupFiles.ts"
import type { Sender } from "../rollup/decisions/DecisionTransactions.ts"
import { openRollup, rollupFlags } from "./support/deciding.ts"
import { requireConfirmation } from "./support/confirmation.ts"
import { typedFlag } from "./support/typedFlag.ts"
import { withUntimedLog } from "./support/log.ts"
import * as Shared from "./support/sharedFlags.ts"

type Deciding = Effect.fn.Return<void, Error, FileSystem.FileSystem>

/** Adds a description to a flag, and makes it undefined when it is not given. */
const optional = <A>(flag: Flag.Flag<A>, description: string): Flag.Flag<A | undefined> =>
  flag.pipe(Flag.withDescription(description), Flag.withDefault(undefined))

export const decide = Command.make(
  "decide",
  {
    approvals: Argument.String("approval").pipe(
      Argument.withDescription("Files from `lignum validator approve`, or the file that the governor executed"),
      Argument.atLeast(0)
    ),
    install: optional(
      typedFlag("install", Address),
      "Install this scheduled successor, without the files of its decision"
    ),
    yes: optional(
      typedFlag("yes", Address),
      "Install this successor also with unsettled blocks, or a disabled verifier's keys"
    ),
    ...rollupFlags,
    keyFile: optional(
      Shared.l1KeyFile,
      "Key of the L1 account that pays the gas (default: that of --config)"
    ),
    passwordFile: optional(Shared.l1PasswordFile, "File with the password of --l1-key-file"),
    maxFeePerGas: optional(
      typedFlag("max-fee-per-gas", AmountWithUnit),
      "Highest fee per gas (default: that of --config, or 100 gwei)"
    ),
    replacePending: Shared.replacePending("Replace a stuck transaction of --l1-key-file's account")
  },
  Effect.fn(
    function*({ approvals, install, keyFile, maxFeePerGas, passwordFile, replacePending, yes, ...flags }): Deciding {
      if ((approvals.length === 0) === (install === undefined)) {
        return yield* refuse(
          "pass either the files of a decision, or --install with the address that `lignum watch` shows"
        )
      }
      // The flag contains the successor's address, so that a forgotten one in a script consents to no later decision.
      const goOn: Confirm = (text, successor) =>
        requireConfirmation({ text, otherwise: notInstalled, flag: `--yes ${successor}` }, { yes: yes === successor })
      const carryOut = (rollup: RollupFiles & Sender): Effect.Effect<void, Error, FileSystem.FileSystem> => {
        return install === undefined ? Decide.decide(rollup, approvals, goOn) : installNamed(rollup, install, goOn)
      }
      const files = yield* openRollup(flags)
      if (keyFile !== undefined) {
        const { account } = yield* openSigner({ keyFile, passwordFile })
        return yield* carryOut({ ...files, account, maxFeePerGas, shared: !replacePending })
      }
      if (files.config === undefined)
        return yield* refuse("give the key of any L1 account that can pay the gas with --l1-key-file")
      const team = yield* withTeamAccount({ ...files, config: files.config })
      yield* carryOut({ ...team, maxFeePerGas: maxFeePerGas ?? team.maxFeePerGas })
    },
    withUntimedLog
  )
).pipe(
  Command.withExamples([
    {
      command: "lignum decide alice.json bob.json carol.json --config rollup.json",
      description: "Repeating the command does nothing twice"
    },
    {
      command: "lignum decide approvals/*.json --join join.json --l1 https://l1.example --l1-key-file l1.key",
      description: "Any account can send a decision"
    }
  ])
)
