/**
 * The flags of `lignum up`. Some are forwarded to its programs, whose alarms and runbooks refer to them.
 */
import { Struct } from "effect"
import { type Command, Flag } from "effect/cli"
import { AmountWithUnit } from "../../domain/Ether.ts"
import { installFlags } from "../post.ts"
import { acceptUnusedFlag } from "../support/dangers.ts"
import { yesFlag } from "../support/confirmation.ts"
import { joining } from "../support/joining.ts"
import { rollupFile } from "../support/rollupFile.ts"
import { hostFlag, portFlag } from "../support/serverFlags.ts"
import { requiredSourceFlag } from "../support/urlFlags.ts"
import { recoveryFlags } from "../validator.ts"

/** Makes a flag for an amount with a unit, like "1 ETH". Its value is in wei, or undefined if omitted. */
const amountFlag = (name: string, description: string): Flag.Flag<bigint | undefined> =>
  Flag.String(name).pipe(
    Flag.withSchema(AmountWithUnit),
    Flag.withDescription(description),
    Flag.withDefault(undefined)
  )

export const flags = {
  config: rollupFile,
  source: requiredSourceFlag,
  host: hostFlag.pipe(
    Flag.withDescription("Address of the validator (default: 0.0.0.0, or loopback for an https:// URL)"),
    Flag.withDefault(undefined)
  ),
  port: portFlag.pipe(
    Flag.filter((port) => port > 0, () => "the port to which the validator's URL leads"),
    Flag.withDescription("Port of the validator (default: that of its http:// URL, or 4600)"),
    Flag.withDefault(undefined)
  ),
  maxDeployCost: amountFlag("max-deploy-cost", "Most that the deployment may cost (default: what you agreed to)"),
  maxBond: amountFlag("max-bond", "Highest bond of this machine's prover (default: what you agreed to)"),
  acceptUnused: acceptUnusedFlag,
  ...recoveryFlags,
  ...installFlags,
  ...Struct.pick(joining, ["acceptCommand"]),
  yes: yesFlag("Accept the permanent values and the payments without a question")
}
export type Flags = Command.Command.Config.Infer<typeof flags>

/** Returns the arguments that forward a flag to a program, or none if the flag was not given. */
export const passOn = (flag: string, value: string | undefined): ReadonlyArray<string> =>
  value === undefined ? [] : [`--${flag}=${value}`]
