/**
 * The flags of `lignum join`: those of `init` that a newcomer needs, its consents, and every field of a node.
 */
import { Option, Record, Schema, Struct } from "effect"
import { Argument, type Command, Flag } from "effect/cli"
import { isLink } from "../../chains/link/Origin.ts"
import { AmountWithUnit } from "../../domain/Ether.ts"
import type { Texts } from "../../prover/node/NodeConfig.ts"
import { flags as initFlags } from "../init.ts"
import { configuration, type FieldFlag } from "../support/configuration.ts"
import { acceptUnusedFlag, maxLeaveDelayFlag } from "../support/dangers.ts"
import { yesFlag } from "../support/confirmation.ts"
import { joining } from "../support/joining.ts"

const Link = Schema.String.check(
  Schema.makeFilter((text: string) => isLink(text) || "a rollup's link. For a join.json, run `lignum init --join FILE`")
)

/** The fields that the link, or a flag of `init`, sets. */
const takenFields = [
  "join",
  "l1.url",
  "l1.passwordFile",
  "l1.signer.url",
  "l1.signer.account",
  "ledger.url",
  "proving.keys",
  "gossip.listen"
]

const otherFields: Record<string, FieldFlag> = Record.filter(configuration.fields, (_, name) => {
  return !takenFields.includes(name)
})

export const flags = {
  link: Argument.String("link").pipe(Argument.withSchema(Link), Argument.withDescription("The rollup's link")),
  l1: Flag.withDescription(initFlags.l1, "JSON-RPC URL of L1; repeatable (default: LIGNUM_L1_URL, or ask)"),
  ...Struct.pick(initFlags, ["ledgerUrl", "passwordFile", "signer", "signerAccount", "provingKeys", "developmentKeys"]),
  ...Struct.pick(initFlags, ["gossipListen", "dailyBudget"]),
  ...Struct.pick(joining, ["acceptCommand"]),
  fields: Record.map(otherFields, (flag): FieldFlag => Flag.withHidden(flag)),
  maxBond: Flag.String("max-bond").pipe(
    Flag.withSchema(AmountWithUnit),
    Flag.withDescription("Highest bond to lock (default with --yes: 1 ETH)"),
    Flag.withDefault(undefined)
  ),
  maxLeaveDelay: maxLeaveDelayFlag,
  acceptUnused: acceptUnusedFlag,
  yes: yesFlag("Lock the bond without a question")
}
export type Flags = Command.Command.Config.Infer<typeof flags>

/** Returns the node's fields that the flags set. As with `lignum node`, a flag overrides the file. */
export const configOverridesFromFlags = (given: Flags): Texts => {
  const fields = {
    "l1.url": given.l1,
    "ledger.url": given.ledgerUrl,
    "l1.passwordFile": given.passwordFile,
    "l1.signer.url": given.signer,
    "l1.signer.account": given.signerAccount,
    "proving.keys": given.provingKeys.length > 0 ? JSON.stringify(given.provingKeys) : undefined,
    "proving.developmentKeys": given.developmentKeys ? "true" : undefined,
    "proving.acceptCommand": Option.getOrUndefined(given.acceptCommand),
    "gossip.listen": given.gossipListen,
    "settling.dailyBudget": given.dailyBudget === undefined ? undefined : `${given.dailyBudget} wei`
  }
  return { ...Record.getSomes(given.fields), ...Record.filter(fields, (text) => text !== undefined) }
}
