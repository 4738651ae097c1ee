/**
 * The prover's account and the rollup's contracts, for commands that read L1 or send single transactions.
 */
import { Effect, Option, Runtime, Schema } from "effect"
import { Flag } from "effect/cli"
import { resolve } from "node:path"
import { lookTwice } from "../../prover/checks/Check.ts"
import { providersCheck } from "../../prover/checks/ProvidersCheck.ts"
import { NodeUnfit } from "../../domain/Condition.ts"
import { Address, toAddress } from "../../domain/Hash.ts"
import { readDeployment } from "../../chains/l1/contracts/Deployment.ts"
import { readSignerAddress, openSigner, type SignerConfig } from "../../chains/l1/account/Signer.ts"
import type { NodeConfig } from "../../prover/node/NodeConfig.ts"
import { budgetInMemory } from "../../chains/l1/account/GasBudget.ts"
import { awaitPendingOf } from "../../chains/l1/account/Payer.ts"
import { type PaidContracts, payerOf, type RollupContracts } from "../../chains/l1/account/Registration.ts"
import { type Configuration, configuration, readConfiguration } from "./configuration.ts"
import { typedFlag } from "./typedFlag.ts"
import * as Shared from "./sharedFlags.ts"

/** The node's key is not that of the prover's account. */
class ProversKeyMissing extends Schema.TaggedError<ProversKeyMissing>()("ProversKeyMissing", { account: Address }) {
  override get message() {
    return `the node does not have the key of its prover's account ${this.account}: run this command with --account-key-file where that key is`
  }
}

/** No L1 provider answers. Nothing was sent. */
class ProvidersSilent
  extends Schema.TaggedError<ProvidersSilent>()("ProvidersSilent", { reasons: Schema.Array(Schema.String) })
{
  override readonly [Runtime.errorExitCode] = 1

  override get message() {
    return `${this.reasons.join("; ")}. Run this again later, or name another provider with --l1`
  }
}

/** Flags of commands that only read L1. */
export const watchedProver = {
  ...configuration,
  account: typedFlag("account", Address).pipe(
    Flag.withDescription("Account of another prover (default: the node's)"),
    Flag.optional
  )
}

/** Flags of commands that send a transaction. */
export const proverAccount = {
  ...configuration,
  keyFile: Shared.accountKeyFile.pipe(
    Flag.withDescription("Use the account of the key in this file (default: the node's)"),
    Flag.optional
  ),
  replacePending: Shared.replacePending("Outbid the account's pending transaction once it is late, even the node's")
}

/** Reads the rollup's contracts, and checks that one of the L1 providers works. */
export const contractsIn = Effect.fnUntraced(function*({ l1: { addressesFile, url } }: NodeConfig) {
  const deployment = yield* readDeployment(addressesFile)
  const condition = yield* lookTwice(providersCheck(url, deployment).look)
  if (condition === undefined || condition._tag === "ProviderFailing") {
    return { deployment, url: [url].flat().join(",") } satisfies RollupContracts
  }
  if (condition._tag === "L1Unavailable") return yield* new ProvidersSilent({ reasons: [condition.reason] })
  return yield* new NodeUnfit({ condition })
})

/**
 * Reads a node's configuration, the rollup's contracts, the prover's account, and the account that pays for its gas.
 */
export const watched = Effect.fnUntraced(
  function*({ account, ...flags }: Configuration & { readonly account: Option.Option<string> }) {
    const node = yield* readConfiguration(flags)
    const payer = Option.isSome(account) ? toAddress(account.value) : yield* readSignerAddress(node.l1)
    return {
      node,
      contracts: yield* contractsIn(node),
      payer,
      prover: Option.isSome(account) ? payer : node.l1.prover?.account ?? payer
    }
  }
)

interface Given extends Configuration {
  readonly keyFile: Option.Option<string>
  readonly replacePending: boolean
}

/**
 * Returns the signing key's configuration. The configured password belongs to the node's key, so another key gets only
 * that of `--l1-password-file`.
 */
const keyOf = ({ l1 }: NodeConfig, { fields, keyFile }: Given): SignerConfig =>
  Option.isNone(keyFile) || resolve(keyFile.value) === l1.keyFile
    ? l1
    : { keyFile: keyFile.value, passwordFile: Option.getOrUndefined(fields["l1.passwordFile"]!) }

/**
 * Reads the rollup's contracts with the account that pays for gas, and the prover's account, which may be another one.
 * Without `--replace-pending`, it first waits for the account's pending transactions: `leave` must not miss the
 * registration of a killed `register`.
 */
export const paying = Effect.fnUntraced(function*(given: Given) {
  const node = yield* readConfiguration(given)
  const { account } = yield* openSigner(keyOf(node, given))
  const { dailyBudget, maxFeePerGas, maxPriorityFeePerGas, minPriorityFeePerGas, replaceAfter } = node.settling
  // A running node locks its database, so a command counts only its own transactions.
  const limits = {
    budget: budgetInMemory(dailyBudget),
    maxFeePerGas,
    maxPriorityFeePerGas,
    minPriorityFeePerGas,
    replaceAfter
  }
  const { confirmations } = node.l1
  const contracts: PaidContracts = {
    ...yield* contractsIn(node),
    account,
    ...limits,
    confirmations,
    shared: !given.replacePending
  }
  if (!given.replacePending) yield* awaitPendingOf(payerOf(contracts))
  const prover = (Option.isSome(given.keyFile) ? undefined : node.l1.prover?.account) ?? toAddress(account.address)
  return { contracts, prover, earnings: node.l1.earnings ?? prover }
})

/**
 * Reads the rollup's contracts and the prover's account, for transactions that L1 takes only from the account itself.
 */
export const contractsOf = Effect.fnUntraced(function*(given: Given) {
  const { contracts, prover } = yield* paying(given)
  return prover === contracts.account.address ? contracts : yield* new ProversKeyMissing({ account: prover })
})
