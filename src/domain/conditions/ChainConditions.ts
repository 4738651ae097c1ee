/**
 * Conditions of L1, its providers and the rollup's contracts.
 */
import { Schema } from "effect"
import { unknownSchemeRemedy } from "../signatures/SignatureScheme.ts"
import { BlockNumber } from "../Amount.ts"
import { ether } from "../Ether.ts"
import { Address } from "../Hash.ts"
import { Difference, explainDifference } from "../contracts/Audit.ts"
import { presentRevision } from "../contracts/Revision.ts"
import { forkGas } from "../fees/ForkGas.ts"
import { accessCure } from "./Access.ts"
import { kind } from "./Kind.ts"

export const prepareUpgrade =
  "Get the new link from the rollup's team, and run `lignum join` with it in the node's folder. That fetches the new " +
  "proving-key folder, and asks you. If the link brings none, get the folder from the team, add it to `proving.keys` " +
  "beside the present one, and restart the node. `lignum doctor` confirms that it is ready. It then changes over by itself. " +
  "Under `lignum up`, only restart `up`, which takes the folder from rollup.json."

const askForKeys =
  "Ask the rollup's team which proving keys and which version of lignum to use. Run `lignum join` with its current " +
  "link, or add new keys to `proving.keys` and restart the node. Until then, this node settles nothing."

const unplannedScheme = "If the team has not planned this change, the keys of its governor or its validators are " +
  "stolen: see docs/rollup/decisions.md#recover-from-stolen-keys."

const debtAtOneGwei = ether(forkGas.Amsterdam.debt * 10n ** 9n)

export const chainConditions = {
  L1Unavailable: kind({
    severity: "blocking",
    after: "1 minute",
    attempts: 3,
    // Some requests are repeated only every five minutes. The report must hold until the next one.
    expires: "330 seconds",
    meaning: "L1 does not answer, refuses some kind of request, or shows no new block for 90 seconds " +
      "(ten minutes on a development chain without steady blocks). " +
      "The node proves the blocks that it knows, and settles nothing unless another of its hosts has L1.",
    facts: { reason: Schema.String },
    message: ({ reason }) => reason,
    cure: ({ reason }, { self }) => {
      if (reason.includes(unknownSchemeRemedy)) return "Upgrade lignum to the version that the rollup's team names."
      const first = accessCure(reason, "the provider's URL") ?? "Check the L1 provider and its limits"
      return `${first}, or configure another one. The ${self} keeps asking.`
    }
  }),
  L1Unreadable: kind({
    severity: "blocking",
    meaning:
      "L1 does not show the contracts' events, shows events that this version does not know, or shows events that " +
      "the contracts' state refutes. The program keeps its last view of L1.",
    facts: { failure: Schema.String, byProvider: Schema.optionalKey(Schema.Boolean) },
    message: ({ failure }) => `the contracts' events on L1 cannot be read: ${failure}`,
    cure: ({ byProvider }) =>
      byProvider
        ? "Add or configure another L1 provider. The program keeps reading, and goes on when a provider's logs are right."
        : "Check that the contracts' addresses are right and that this version of lignum is made for them.",
    usualCure:
      "If the alarm blames the logs, add or configure another L1 provider. Otherwise check that the contracts' " +
      "addresses are right and that this version of lignum is made for them."
  }),
  CertificateInvalid: kind({
    severity: "blocking",
    meaning: "The rollup's contract on L1 has accepted checkpoints, but this node finds their signatures invalid.",
    facts: { checkpoints: Schema.Array(BlockNumber) },
    message: ({ checkpoints }) => `L1 registered checkpoints whose certificates do not hold: ${checkpoints.join(", ")}`,
    cure: (_, { self }) =>
      `Stop the ${self}, and ask the rollup's team: the contract on L1 or this ${self} is wrong about who validates.`
  }),
  SchemeUnknown: kind({
    severity: "blocking",
    meaning: "The validators sign by a scheme that this version cannot verify, or have certified the newest " +
      "checkpoints by one. The program accepts nothing that was signed by that scheme.",
    facts: { scheme: Address, checkpoints: Schema.optionalKey(Schema.Array(BlockNumber)) },
    message: ({ checkpoints, scheme }) =>
      `${checkpoints ? `the checkpoints ${checkpoints.join(", ")} have` : "the validators use"} the signature scheme ` +
      `${scheme}, which this version cannot verify`,
    cure: ({ checkpoints }) =>
      "Upgrade lignum to the version that the rollup's team names" +
      (checkpoints ? ", or wait until the present validators certify a later checkpoint. " : ". ") + unplannedScheme,
    usualCure: `Upgrade lignum to the version that the rollup's team names. ${unplannedScheme}`
  }),
  ClockOff: kind({
    severity: "warning",
    meaning:
      "This machine's clock differs from the timestamps of L1's blocks and from the clocks of other provers. Those ignore what the node announces.",
    /** In seconds, and negative where the clock is ahead. */
    facts: { behind: Schema.Int },
    message: ({ behind }) =>
      `this machine's clock is about ${Math.abs(behind)} s ${
        behind > 0 ? "behind" : "ahead of"
      } L1's and those of other provers`,
    cure: () =>
      "Set the clock, and keep it set: `timedatectl set-ntp true` on most systems. If it is right, check that the L1 provider is in sync."
  }),
  MoneyDiffers: kind({
    severity: "blocking",
    meaning: "Balances or credits on L1 are not what events and rules say.",
    facts: { differences: Schema.Array(Difference) },
    message: ({ differences }) => differences.map(explainDifference).join("; "),
    cure: () =>
      "Stop the node, and send its log to lignum's maintainers: the contracts, L1's answers or this node are wrong about money."
  }),
  SettlementFundLow: kind({
    severity: "warning",
    meaning:
      "The settlement fund cannot pay for a full update at the present base fee. Updates may then not be worth their gas.",
    /** In wei. */
    facts: { holds: Schema.BigIntFromString, needed: Schema.BigIntFromString },
    message: ({ holds, needed }) =>
      `the rollup's settlement fund holds ${ether(holds, needed)}, ` +
      `and a full update takes ${ether(needed, holds)} at the present base fee`,
    cure: () =>
      "Ask the rollup's team to pay in: `lignum post` does while its account has ether. Any account can call `fundSettlement()` on the vault."
  }),
  VaultShort: kind({
    severity: "warning",
    after: "5 minutes",
    meaning:
      "The vault lacks prover fees of blocks that wait. An update records them as debts, and no fund refunds that gas.",
    facts: { lacks: Schema.BigIntFromString },
    message: ({ lacks }, { many }) =>
      `the vault lacks at least ${ether(lacks)} for the ${many} that wait, so an update would pay for recording debts`,
    cure: () =>
      "Ask the rollup's team to pay: `lignum post` does, and any account can call `fund()` on the vault. " +
      `To settle anyway, raise \`settling.maxLoss\`. Under Amsterdam, each debt costs ${debtAtOneGwei} for each gwei of the gas price. An update records one for each pot.`
  }),
  RevisionUnknown: kind({
    severity: "warning",
    meaning:
      "The rollup's contracts are newer than this version of lignum, which cannot check the rewards that they pay.",
    facts: { revision: Schema.Int, isActive: Schema.Boolean },
    message: ({ isActive, revision }) =>
      `the ${isActive ? "active" : "next"} contract StateUpdate has revision ${revision}, and this version of lignum ` +
      `knows the rules only up to revision ${presentRevision}. Under that contract, the node audits no rewards`,
    cure: () => "Update lignum, and restart the node: see docs/start/upgrading.md#the-steps."
  }),
  SuccessorNamed: kind({
    severity: "warning",
    meaning:
      "The rollup has decided to replace the contract that verifies proofs. The node follows the new one by itself, if it has its proving keys.",
    /** `dueAt` is an L1 time in seconds. */
    facts: { contract: Address, dueAt: Schema.BigIntFromString, takesProofs: Schema.Boolean },
    message: ({ contract, dueAt, takesProofs }) =>
      `an upgrade replaces the contract that verifies proofs by ${contract}, from ${
        new Date(1_000 * Number(dueAt)).toISOString()
      } on; it ` +
      (takesProofs ? "takes this node's proofs" : "does not take this node's proofs"),
    cure: ({ takesProofs }) =>
      takesProofs
        ? "Ask the rollup's team what changes. The node follows the new contract by itself. Until then, another decision can withdraw it."
        : prepareUpgrade,
    usualCure:
      `Ask the rollup's team what changes. If the alarm says that the new contract does not take your proofs: ${prepareUpgrade}`
  }),
  HostLacksKeys: kind({
    severity: "warning",
    meaning: "One of the operator's hosts lacks the proving keys of an upgrade, which others have. " +
      "Once L1 has installed the upgrade, that host proves nothing. If it is the one that plans and settles, all hosts stop.",
    facts: { host: Schema.String },
    about: "host",
    message: ({ host }) => `the host ${host} lacks the proving keys of the rollup's upgrade`,
    cure: () => "Add the new proving-key folder to that host's `proving.keys` or `--keys`, and restart it."
  }),
  ProofsNotTaken: kind({
    severity: "blocking",
    meaning: "L1 has no verifier for this node's proofs, as after an upgrade to other proving keys.",
    facts: { system: Schema.String, isSwitchedOff: Schema.optionalKey(Schema.Boolean) },
    message: ({ isSwitchedOff, system }) =>
      `L1 does not take this node's ${system} proofs: ` +
      (isSwitchedOff
        ? "a decision of the rollup has switched the verifier off"
        : "the verifier is switched off, or it has other keys"),
    cure: ({ isSwitchedOff }) =>
      isSwitchedOff
        ? "Nothing is wrong with this node. Keep it running, and ask the rollup's team when an upgrade comes, and whether that " +
          "needs other keys in `proving.keys`."
        : askForKeys,
    usualCure: askForKeys
  }),
  ProofRefused: kind({
    severity: "blocking",
    meaning:
      "L1 refuses the proof of an update that consists of proofs which this node accepts. The node tries again with further blocks.",
    facts: { system: Schema.String, subject: Schema.String },
    message: ({ subject, system }, { one }) =>
      `L1 refuses the ${system} proof of ${subject}, although this node accepts the proof of each ${one}`,
    cure: () =>
      "Check the build and the keys of this node's prover. If they are right, compare the rollup's own proof system " +
      "with its verifier on L1: docs/rollup/proof-systems.md#the-verifier-contract says what both must agree on. " +
      "Until then, this node settles nothing."
  }),
  ProviderFailing: kind({
    severity: "warning",
    after: "1 minute",
    attempts: 3,
    expires: "15 minutes",
    meaning: "One of the L1 providers fails. The node asks the others.",
    facts: { provider: Schema.String, reason: Schema.String },
    about: "provider",
    message: ({ provider, reason }) => `the L1 provider ${provider} fails: ${reason}`,
    cure: ({ reason }, { l1Setting, self }) =>
      `${accessCure(reason, "the provider's URL") ?? "Check its limits"}, or name another one in ${l1Setting}. ` +
      `The ${self} asks the others meanwhile, if there are any.`
  }),
  ProviderUnfit: kind({
    severity: "warning",
    meaning: "An L1 provider lacks something that the program needs, such as the state of the last 64 blocks. " +
      "Unless another provider has it, the program can stall when it first asks for that.",
    facts: { provider: Schema.String, needs: Schema.String },
    about: "provider",
    message: ({ needs, provider }) => `the L1 provider ${provider} does not serve ${needs}`,
    cure: (_, { l1Setting, self }) =>
      `Change its settings or plan, or name another one in ${l1Setting}. ` +
      `docs/prover/providers.md#what-a-provider-must-serve lists the needs. The ${self} tries again each minute.`
  }),
  RelayFailing: kind({
    severity: "warning",
    expires: "1 hour",
    meaning: "The private relay fails, or gets no transaction included. The node sends through the public providers.",
    facts: { relay: Schema.String, reason: Schema.String },
    message: ({ reason, relay }) => `the relay ${relay} fails: ${reason}`,
    cure: (_, { self }) =>
      `Check the relay, or name another one in l1.sendUrl. Meanwhile the ${self}'s transactions are public.`
  }),
  ProvidersDisagree: kind({
    severity: "blocking",
    meaning:
      "L1 providers answer a question about money differently, as of the same block. The node signs nothing until they agree.",
    facts: { providers: Schema.Array(Schema.String), question: Schema.String },
    about: "question",
    message: ({ providers, question }) =>
      `the L1 providers ${providers.join(" and ")} answer ${question} differently; nothing is signed until they agree`,
    cure: (_, { l1Setting }) =>
      `Find out which provider is wrong, for instance with a block explorer, and take it out of ${l1Setting}.`
  })
} as const
