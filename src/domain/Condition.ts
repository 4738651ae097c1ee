/**
 * The table of conditions that an operator must know of. The node's start, its alarms, `lignum doctor`, `/readyz`, the metrics, the alert rules
 * and `docs/conditions.md` take code, severity, wording and cure from here.
 */
import { Record, Schema } from "effect"
import { BlockNumber } from "./Amount.ts"
import { WitnessFileRef } from "./BlockWitness.ts"
import { ether } from "./Ether.ts"
import { Address, TransactionHash } from "./Hash.ts"
import { alarmingHolds, explainHold } from "./outbox/Activity.ts"
import { Difference, explainDifference } from "./contracts/Audit.ts"
import { shellCommand } from "./ShellCommand.ts"

/**
 * What a condition does to the node:
 * - `fatal`: waiting cannot cure it, so the node does not start
 * - `blocking`: the node cannot prove or cannot settle
 * - `warning`: the node works, but the operator should act
 */
export const Severity = Schema.Literals(["fatal", "blocking", "warning"])
export type Severity = typeof Severity.Type

/** A row of the table. */
interface Kind<Facts extends Schema.Struct.Fields = Schema.Struct.Fields> {
  readonly severity: Severity
  /** The condition in general, as a sentence for the documents. */
  readonly meaning: string
  readonly facts: Facts
  /** The fact that tells apart alarms of this kind that are on at the same time. Without it, there is one at a time. */
  readonly about?: string
  /** Says in one sentence, without a full stop, what is the matter now. */
  message(facts: Schema.Struct.Type<Facts>): string
  /** Tells the operator what to do. Commands are in backticks. */
  cure(facts: Schema.Struct.Type<Facts>): string
  /** The cure for the documents, if it depends on the facts. */
  readonly usualCure?: string
}

const kind = <const Facts extends Schema.Struct.Fields>(row: Kind<Facts> & { readonly about?: keyof Facts }): Kind<Facts> => row

/** The flags that name the node's configuration, for the command in a cure. */
const Flags = Schema.Array(Schema.String)

/** The conditions by their codes. A code stays the same while the wording may change. */
export const conditions = {
  ChainDiffers: kind({
    severity: "fatal",
    meaning: "An L1 provider serves another chain than that of the rollup's contracts.",
    facts: { provider: Schema.String, found: Schema.Int, expected: Schema.Int },
    message: ({ expected, found, provider }) => `the L1 provider ${provider} serves chain ${found}, and the rollup's contracts are on chain ${expected}`,
    cure: ({ expected }) => `Name a provider of chain ${expected} in \`l1.url\`.`
  }),
  ContractsMissing: kind({
    severity: "fatal",
    meaning: "L1 has no contracts at the addresses in the rollup's `join.json`. It is that of an earlier deployment, or the L1 provider is not in sync.",
    facts: { problem: Schema.String },
    message: ({ problem }) => problem,
    cure: () => "Get the rollup's current `join.json`. If you have it, name another provider in `l1.url`."
  }),
  ContractsDiffer: kind({
    severity: "fatal",
    meaning: "The contracts on L1 have other parameters than the configuration, or belong to another rollup.",
    facts: { difference: Schema.String },
    message: ({ difference }) => `the contracts on L1 are not those of the configuration: ${difference}`,
    cure: () => "Get the rollup's current `join.json`, and remove `rollup` from the configuration: `join.json` has the right values."
  }),
  AccountShared: kind({
    severity: "fatal",
    meaning: "Another node on this machine sends transactions from the same L1 account. They would take each other's nonces.",
    facts: { account: Address },
    message: ({ account }) => `another node on this machine sends transactions from ${account}, the account of this one`,
    cure: () => "Stop that node, or name the key of another account in `l1.keyFile`."
  }),
  LedgerForeign: kind({
    severity: "fatal",
    meaning: "The ledger and the contracts on L1 belong to different rollups: they begin with different blocks.",
    facts: { ledger: Schema.String },
    message: ({ ledger }) => `the ledger at ${ledger} belongs to another rollup than the contracts on L1: it has another first block`,
    cure: () => "Name this rollup's ledger in `ledger.url`."
  }),
  HashingUnprovable: kind({
    severity: "fatal",
    meaning: "The ledger has keccak headers, and the rollup's proof systems are circuits, which prove only Poseidon2 headers.",
    facts: { systems: Schema.Array(Schema.String) },
    message: ({ systems }) => `the ledger has keccak headers, and ${systems.join(" and ")} can prove only Poseidon2 headers`,
    cure: () => "Tell the rollup's team: L1 needs the verifier of a proof system that is a command or a library."
  }),
  KeysMissing: kind({
    severity: "fatal",
    meaning: "The node has nothing to prove with.",
    facts: {},
    message: () => "the node has no proof system",
    cure: () => "Set `proving.keys` to the folder of the rollup's proving keys."
  }),
  KeysForeign: kind({
    severity: "fatal",
    meaning: "The proving keys do not match the contracts' verifying keys, so L1 would refuse every proof.",
    facts: { keys: Schema.String, contracts: Schema.String },
    message: ({ contracts, keys }) => `${keys} do not match the contracts in ${contracts}, and L1 would refuse every proof`,
    cure: () => "Set `proving.keys` to the keys of that deployment."
  }),
  KeysUnfit: kind({
    severity: "fatal",
    meaning: "The proving keys are for development, and this rollup is not.",
    facts: { keys: Schema.String, reason: Schema.String },
    message: ({ keys, reason }) => `the keys in ${keys} cannot be used: ${reason}`,
    cure: () => "Set `proving.keys` to keys from a ceremony."
  }),
  HintsNotAuthorised: kind({
    severity: "fatal",
    meaning: "The prover's account has not authorised this node's hints, so other provers would refuse them.",
    facts: { account: Address, flags: Flags },
    message: ({ account }) => `the account ${account} has not authorised this node's hints`,
    cure: ({ flags }) => `Run ${shellCommand("lignum", "authorise", ...flags)}, and put the signature into \`l1.prover.authorisation\`.`
  }),
  DataForeign: kind({
    severity: "fatal",
    meaning: "The data folder belongs to another rollup, such as one that was deployed before this one.",
    facts: { data: Schema.String },
    message: ({ data }) => `${data} has a prover's data of another rollup`,
    cure: ({ data }) => `Run ${shellCommand("mv", data, `${data}.old`)}, or set \`data\` to a new folder.`
  }),
  FileUnusable: kind({
    severity: "fatal",
    meaning: "A file that the node needs is missing or damaged, or other users may read a secret in it.",
    /** The cure is that of the file's reader. */
    facts: { problem: Schema.String, cure: Schema.String },
    message: ({ problem }) => problem,
    cure: ({ cure }) => cure,
    usualCure: "Do what the message says, such as `chmod 600 FILE`, or restore the file from a copy."
  }),
  PortUnusable: kind({
    severity: "fatal",
    meaning: "The node cannot listen on one of its ports, usually because another program does.",
    facts: { port: Schema.Int, field: Schema.String, reason: Schema.String },
    message: ({ port, reason }) => reason.includes("EADDRINUSE") ? `port ${port} is in use` : `the node cannot listen on port ${port} (${reason})`,
    cure: ({ field }) => `Stop any process that uses the port, or choose another one in \`${field}\` (0 picks a free one).`
  }),
  DatabaseRefuses: kind({
    severity: "fatal",
    meaning: "The hosts' Postgres refuses the user, lacks the database or a trusted certificate, or is behind a pooler that shares sessions.",
    facts: { url: Schema.String, reason: Schema.String },
    message: ({ reason, url }) => `cannot use the database ${url}: ${reason}`,
    cure: () => "Check the URL in `cluster.database` or `--join`, and see docs/postgres.md."
  }),
  NotRegistered: kind({
    severity: "warning",
    meaning: "The prover is not registered on L1. It gets no turns (ST-6), and other provers ignore its hints (OC-3).",
    facts: { account: Address, flags: Flags },
    message: ({ account }) => `the prover ${account} is not registered on L1: it gets no turns, and other provers ignore its hints`,
    cure: ({ flags }) => `Run ${shellCommand("lignum", "register", ...flags)}. This locks a bond.`
  }),
  EarningsElsewhere: kind({
    severity: "warning",
    meaning: "L1 does not pay out the prover's rewards to the address in `l1.earnings`, by default the prover's account (RW-5).",
    /** `payee` is the address that L1 pays them out to. */
    facts: { account: Address, payee: Address, earnings: Address, flags: Flags },
    message: ({ earnings, payee }) => `L1 pays out the prover's rewards to ${payee}, and not to ${earnings}`,
    cure: ({ account, flags, payee }) =>
      payee === account
        ? `Run ${shellCommand("lignum", "register", ...flags)}, which names the address on L1.`
        : `If ${payee} is yours, set \`l1.earnings\` to it: only it can name another address. Otherwise the prover's key was stolen: use a new one.`,
    usualCure: "Run `lignum register --config FILE`, which names the address on L1."
  }),
  PeersUnreachable: kind({
    severity: "warning",
    meaning: "None of the peers in `gossip.bootstrap` can be reached. The node keeps dialling them, and shares with the other peers that it knows.",
    facts: { peers: Schema.Array(Schema.String) },
    message: ({ peers }) => `no peer in gossip.bootstrap can be reached: ${peers.join(", ")}`,
    cure: () => "Check this machine's network, and name provers that are running in `gossip.bootstrap`."
  }),
  DiskLow: kind({
    severity: "warning",
    meaning: "The disk of the data folder has less than 1 GB left.",
    /** `free` is in bytes. */
    facts: { folder: Schema.String, free: Schema.Int },
    message: ({ folder, free }) => `the disk of ${folder} has ${Math.floor(free / 1e6)} MB left`,
    cure: ({ folder }) => `Free at least 1 GB on the disk of ${folder}.`
  }),
  SettlingStalled: kind({
    severity: "blocking",
    meaning: "Checkpoints wait, nothing brings the next update closer, and no other alarm explains it.",
    facts: { tip: BlockNumber, reason: Schema.String, cure: Schema.String },
    message: ({ reason, tip }) => `checkpoints wait, and the tip stays at block ${tip}: ${reason}`,
    cure: ({ cure }) => cure,
    usualCure: "Do what the alarm says. It names what the node waits for."
  }),
  JobQuarantined: kind({
    severity: "blocking",
    meaning: "The node has given up a job, and the tip cannot pass its block without it.",
    facts: { job: Schema.String, subject: Schema.String, failure: Schema.String },
    message: ({ failure, subject }) => `${subject} is quarantined, and the tip cannot pass it: ${failure}`,
    cure: ({ job }) => `Fix what the failure names, and run ${shellCommand("lignum", "jobs", "retry", job)}.`
  }),
  RoleFailing: kind({
    severity: "blocking",
    meaning: "A role of the node fails again and again. The node restarts it every 15 seconds; a cluster moves it to another host after eight failures.",
    facts: { role: Schema.String, failure: Schema.String },
    about: "role",
    message: ({ failure, role }) => `the ${role} fails again and again: ${failure}`,
    cure: () => "Mend what the failure names. The node keeps restarting the role, and its other roles run."
  }),
  StepFailing: kind({
    severity: "warning",
    meaning: "A step that the node repeats has failed for a minute.",
    facts: { step: Schema.String, failure: Schema.String },
    about: "step",
    message: ({ failure, step }) => `the node cannot ${step}: ${failure}`,
    cure: () => "Fix what the failure names. The node keeps trying."
  }),
  ProverFailing: kind({
    severity: "blocking",
    meaning: "A host fails at every proof. It gets jobs less and less often.",
    facts: { failures: Schema.Int, failure: Schema.String },
    message: ({ failure, failures }) => `this host failed to prove ${failures} times in a row: ${failure}`,
    cure: () => "Check this host's memory and disk, its proving keys, and the external prover if it has one. The host keeps trying."
  }),
  CheckpointTooFar: kind({
    severity: "blocking",
    meaning: "Checkpoints are further apart than an update and its ancestry proof reach, so no update is possible (ST-2).",
    facts: { system: Schema.String, distance: Schema.Int, maxBlocks: Schema.Int, maxHeaders: Schema.Int },
    message: ({ distance, maxBlocks, maxHeaders, system }) =>
      `a checkpoint is ${distance} blocks away, and an update of ${system} reaches ${maxBlocks} blocks and ${maxHeaders} headers`,
    cure: () => "Raise `settling.maxBlocks` or the proof system's `maxHeaders`, or have the rollup lower its `checkpointInterval`."
  }),
  JobsStuck: kind({
    severity: "warning",
    meaning: "No host that proves for this operator can do some of the jobs.",
    /** `missing` tells what the first job needs. */
    facts: { jobs: Schema.Int, first: Schema.String, missing: Schema.String },
    message: ({ first, jobs, missing }) => `no host can do ${first}${jobs === 1 ? "" : ` and ${jobs - 1} other jobs`}: ${missing}`,
    cure: () => "Start a host that has what is missing. `lignum jobs list` shows the jobs."
  }),
  LedgerUnavailable: kind({
    severity: "blocking",
    meaning:
      "The ledger does not answer, gives invalid answers, or lacks a block that L1 has a checkpoint of. The node proves and settles the blocks that it has.",
    facts: { reason: Schema.String, invalid: Schema.optionalKey(Schema.Boolean) },
    message: ({ invalid, reason }) => `the ledger ${invalid ? "gives an invalid answer" : "does not answer"}: ${reason}`,
    cure: ({ invalid }) =>
      invalid
        ? "Check that `ledger` in the configuration names a ledger, and tell the rollup's team: `lignum check ledger URL` shows what to correct."
        : "See that consensus runs, and that `ledger` in the configuration names it. The node goes on by itself once it answers.",
    usualCure:
      "See that consensus runs, and that `ledger` in the configuration names it. If its answers are invalid, `lignum check ledger URL` shows why. The node goes on by itself."
  }),
  WitnessTooLarge: kind({
    severity: "blocking",
    meaning: "The ledger's answer with a block's witness has more than 16 MiB. The node cannot prove that block, and asks again every five minutes.",
    /** `limit` is in bytes. */
    facts: { block: BlockNumber, limit: Schema.Int },
    message: ({ block, limit }) => `the ledger's answer with the witness of block ${block} has more than ${limit} bytes`,
    cure: () => "Ask the rollup's team to serve the large part of the witness as a file, at `GET /witness-file`: docs/ledger.md shows how."
  }),
  WitnessFileTooLarge: kind({
    severity: "blocking",
    meaning: "A block's witness file is larger than the node's limit. The node does not download it, and quarantines the job.",
    /** `size` is in bytes, `limit` in MiB. */
    facts: { block: BlockNumber, size: Schema.Int, limit: Schema.Int },
    message: ({ block, limit, size }) => `the witness file of block ${block} has ${size} bytes, and \`ledger.maxWitnessFile\` allows ${limit} MiB`,
    cure: () => "Raise `ledger.maxWitnessFile` if the disk has room, restart the node, and run `lignum jobs retry` for the block's job."
  }),
  WitnessFileDiffers: kind({
    severity: "blocking",
    meaning: "The ledger sent a witness file with another size or hash than the witness names. The node refuses the file, and the job's attempt fails.",
    facts: { block: BlockNumber, expected: WitnessFileRef, found: WitnessFileRef },
    message: ({ block, expected, found }) =>
      `the witness file of block ${block} must have ${expected.size} bytes with the SHA-256 ${expected.sha256}, ` +
      `but the ledger sent ${found.size > expected.size ? "at least " : ""}${found.size} bytes with ${found.sha256}`,
    cure: () => "Tell the rollup's team, and check any proxy in front of the ledger. If the job is quarantined by then, run `lignum jobs retry`."
  }),
  DatabaseUnavailable: kind({
    severity: "blocking",
    meaning: "The database does not work: its disk is full, or Postgres is down. The node sends nothing that it could not record first.",
    facts: { reason: Schema.String },
    message: ({ reason }) => `the database does not work: ${reason}`,
    cure: () => "Mend what the reason names. Nothing is lost, and the node goes on by itself."
  }),
  L1Unavailable: kind({
    severity: "blocking",
    meaning:
      "L1 does not answer, refuses some kind of request, or shows no new block for ten minutes. The node proves the blocks that it knows, and settles nothing.",
    facts: { reason: Schema.String },
    message: ({ reason }) => reason,
    cure: () => "Check the L1 provider and its limits, or configure another one. The node keeps asking."
  }),
  L1Unreadable: kind({
    severity: "blocking",
    meaning: "L1 does not show the contracts' events, or shows events that this version does not know. The node keeps its last view of L1.",
    facts: { failure: Schema.String },
    message: ({ failure }) => `the contracts' events on L1 cannot be read: ${failure}`,
    cure: () => "Check that the contracts' addresses are right and that this version of lignum is made for them."
  }),
  CertificateInvalid: kind({
    severity: "blocking",
    meaning: "The registry took checkpoints whose certificates fail this node's check (CP-2).",
    facts: { checkpoints: Schema.Array(BlockNumber) },
    message: ({ checkpoints }) => `L1 registered checkpoints whose certificates do not hold: ${checkpoints.join(", ")}`,
    cure: () => "Stop settling, and ask the rollup's operators: the registry or this node is wrong about who validates."
  }),
  ClockOff: kind({
    severity: "warning",
    meaning: "This machine's clock is wrong, by L1's blocks and by other provers. They ignore what the node announces.",
    /** In seconds, and negative where the clock is ahead. */
    facts: { behind: Schema.Int },
    message: ({ behind }) => `this machine's clock is about ${Math.abs(behind)} s ${behind > 0 ? "behind" : "ahead of"} L1's and those of other provers`,
    cure: () => "Set the clock, and keep it set: `timedatectl set-ntp true` on most systems. If it is right, check that the L1 provider is in sync."
  }),
  MoneyDiffers: kind({
    severity: "blocking",
    meaning: "Balances or credits on L1 are not what events and rules say (RW-5, RW-7).",
    facts: { differences: Schema.Array(Difference) },
    message: ({ differences }) => differences.map(explainDifference).join("; "),
    cure: () => "Stop settling, and report it with the log: the contracts, L1's answers or this node are wrong about money."
  }),
  SuccessorNamed: kind({
    severity: "warning",
    meaning: "The validators named a contract that replaces the state update (ST-10). The node follows it by itself.",
    /** `dueAt` is an L1 time in seconds. */
    facts: { contract: Address, dueAt: Schema.BigIntFromString, takesProofs: Schema.Boolean },
    message: ({ contract, dueAt, takesProofs }) =>
      `the validators replace the state update by ${contract}, from ${new Date(1_000 * Number(dueAt)).toISOString()} on; it ` +
      (takesProofs ? "takes this node's proofs" : "does not take this node's proofs"),
    cure: ({ takesProofs }) =>
      takesProofs
        ? "Ask the rollup's team what changes. The node follows the new contract by itself. Until then, the validators can withdraw it."
        : "Ask the rollup's team for the proving keys and the version of lignum that the new contract needs, and install them before that time.",
    usualCure:
      "Ask the rollup's team what changes. If the alarm says that the new contract does not take your proofs, get the new proving keys and the new addresses file, and restart with both once it takes office."
  }),
  ProofsNotTaken: kind({
    severity: "blocking",
    meaning: "The state update has no verifier for this node's proofs (ST-10, ST-11).",
    facts: { system: Schema.String },
    message: ({ system }) =>
      `the state update on L1 does not take this node's ${system} proofs: the validators switched the verifier off, or it has other keys`,
    cure: () => "Ask the rollup's team which proving keys and which version of lignum to use. Until then, this node settles nothing."
  }),
  ProofRefused: kind({
    severity: "blocking",
    meaning: "L1 refuses the proof of an update that consists of proofs which this node accepts (ST-3). The node tries again with further blocks.",
    facts: { system: Schema.String, subject: Schema.String },
    message: ({ subject, system }) => `L1 refuses the ${system} proof of ${subject}, although this node accepts the proof of each block`,
    cure: () =>
      "Compare the rollup's own proof system with its verifier on L1: docs/proof-systems.md says what both must agree on. Until then, this node settles nothing."
  }),
  ProviderFailing: kind({
    severity: "warning",
    meaning: "One of the L1 providers has failed for a minute. The node asks the others.",
    facts: { provider: Schema.String, reason: Schema.String },
    about: "provider",
    message: ({ provider, reason }) => `the L1 provider ${provider} fails: ${reason}`,
    cure: () => "Check its limits, or name another one in l1.url. The node asks the others meanwhile, if there are any."
  }),
  ProvidersDisagree: kind({
    severity: "blocking",
    meaning: "L1 providers answer a question about money differently, as of the same block. The node signs nothing until they agree.",
    facts: { providers: Schema.Array(Schema.String), question: Schema.String },
    about: "question",
    message: ({ providers, question }) => `the L1 providers ${providers.join(" and ")} answer ${question} differently; nothing is signed until they agree`,
    cure: () => "Find out which provider is wrong, for instance with a block explorer, and take it out of l1.url."
  }),
  BudgetSpent: kind({
    severity: "blocking",
    meaning: "The next transaction could cost more than is left of the operator's budget for 24 hours.",
    facts: alarmingHolds.BudgetSpent,
    message: (facts) => explainHold({ _tag: "BudgetSpent", ...facts }),
    cure: () => "If the costs are fair, raise settling.dailyBudget. Else look up on L1 what the transactions were paid."
  }),
  GasTooDear: kind({
    severity: "blocking",
    meaning: "Gas has cost more than the operator's limit for 20 minutes. L1 reverts blocks that are not settled in time.",
    facts: alarmingHolds.GasTooDear,
    message: (facts) => explainHold({ _tag: "GasTooDear", ...facts }),
    cure: () => "Wait until gas is cheaper, or raise settling.maxFeePerGas or settling.maxPriorityFeePerGas. Blocks that are not settled in time are reverted."
  }),
  RepeatedReverts: kind({
    severity: "warning",
    meaning: "L1 reverted several transactions of a kind in a row. The node backs off from that kind.",
    facts: alarmingHolds.RepeatedReverts,
    about: "kind",
    message: (facts) => explainHold({ _tag: "RepeatedReverts", ...facts }),
    cure: () => "Look up on L1 why the transactions were reverted, and check that the node's version and configuration are the rollup's."
  }),
  ForeignTransaction: kind({
    severity: "blocking",
    meaning: "A transaction that the node did not send has been on its way from the node's account for ten minutes. The node waits for it.",
    facts: alarmingHolds.ForeignTransaction,
    message: (facts) => explainHold({ _tag: "ForeignTransaction", ...facts }),
    cure: () => "Send that transaction again at a higher fee, or cancel it, with the wallet that sent it. Use another account for other purposes."
  }),
  NonceUnexplained: kind({
    severity: "blocking",
    meaning: "L1 says that a nonce is used, and does not show by which transaction. Until it does, the node's own one may still be valid.",
    facts: alarmingHolds.NonceUnexplained,
    message: (facts) => explainHold({ _tag: "NonceUnexplained", ...facts }),
    cure: () => "Check the account's nonce at another L1 provider. Name at least two providers in l1.url, so that the node compares them."
  }),
  TransactionRefused: kind({
    severity: "blocking",
    meaning: "L1 has not taken a transaction of the node for ten minutes.",
    facts: alarmingHolds.TransactionRefused,
    message: (facts) => explainHold({ _tag: "TransactionRefused", ...facts }),
    cure: () => "Mend what L1 names, or add another L1 provider to l1.url."
  }),
  TransactionTooLarge: kind({
    severity: "blocking",
    meaning: "Even the smallest update has more bytes than L1's mempools take.",
    facts: alarmingHolds.TransactionTooLarge,
    message: (facts) => explainHold({ _tag: "TransactionTooLarge", ...facts }),
    cure: () => "Tell the rollup's team: its proof system must make smaller proofs for L1, or its checkpoints must be closer together."
  }),
  SignatureMissing: kind({
    severity: "blocking",
    meaning: "The remote signer has given no signature for a minute. The node keeps proving, and sends nothing new.",
    facts: alarmingHolds.SignatureMissing,
    message: (facts) => explainHold({ _tag: "SignatureMissing", ...facts }),
    cure: () => "Check that the remote signer in `l1.signer` runs, has the account's key, and is set to L1's chain id. The node keeps asking."
  }),
  StoredTransactionUnreadable: kind({
    severity: "blocking",
    meaning: "The database has a transaction that cannot be read. L1 may still include it, so the node signs nothing else until L1 has used its nonce.",
    facts: alarmingHolds.StoredTransactionUnreadable,
    message: (facts) => explainHold({ _tag: "StoredTransactionUnreadable", ...facts }),
    cure: () => "Restore the row from a copy of the database. Or use up the nonce: send an empty transaction with it from the node's account, with any wallet."
  }),
  AccountEmpty: kind({
    severity: "blocking",
    meaning: "The account cannot pay for the gas of the next transaction. The node keeps proving, and other provers may settle its proofs.",
    facts: alarmingHolds.AccountEmpty,
    message: (facts) => `the next transaction waits: ${explainHold({ _tag: "AccountEmpty", ...facts })}`,
    cure: () => "Send ether to the node's account. `lignum balance` shows its address."
  }),
  AccountLow: kind({
    severity: "warning",
    meaning: "The account that pays for L1's gas can soon pay for no more updates.",
    /** The balance is in wei. */
    facts: { account: Address, balance: Schema.BigIntFromString, updates: Schema.Int },
    message: ({ account, balance, updates }) => `the account ${account} has ${ether(balance)} left, enough for the gas of about ${updates} updates`,
    cure: ({ account }) => `Send ether to ${account}.`
  }),
  RowUnreadable: kind({
    severity: "warning",
    meaning: "A row of the database cannot be read. The node leaves it out, and makes or fetches again what it held.",
    facts: { table: Schema.String, key: Schema.String, reason: Schema.String },
    about: "table",
    message: ({ key, reason, table }) => `the row ${key} of the database's table ${table} cannot be read: ${reason}; the node goes on without it`,
    cure: () =>
      "If hosts of several versions use the database, bring all to the newest. Else check its disk. What the row held is made or fetched again where it is needed."
  }),
  StoredTransactionForeign: kind({
    severity: "warning",
    meaning: "The database has a transaction that this node did not sign. The node does not send it.",
    facts: { hash: TransactionHash, reason: Schema.String },
    about: "hash",
    message: ({ hash, reason }) => `the database has a transaction that this node did not sign (${hash}): ${reason}; it is not sent`,
    cure: () => "Find out who can write to the node's database, and change its password. Restart the node to end this alarm."
  })
} as const

export type ConditionCode = keyof typeof conditions

type FactsByCode = { readonly [Code in ConditionCode]: (typeof conditions)[Code]["facts"] }

/** A condition with its facts. Its tag is its code. */
export const Condition = Schema.TaggedUnion(Record.map(conditions, ({ facts }) => facts) as FactsByCode)
export type Condition = typeof Condition.Type

/** All codes in the order of the table. */
export const conditionCodes = Object.keys(conditions) as ReadonlyArray<ConditionCode>

const kindOf = ({ _tag }: Condition): Kind => conditions[_tag]

export const severityOf = (condition: Condition): Severity => kindOf(condition).severity

/** What an alarm is about, if several of its kind can be on at the same time. */
export const subjectOf = (condition: Condition): string => {
  const { about } = kindOf(condition)
  return about === undefined ? "" : String((condition as unknown as Readonly<Record<string, unknown>>)[about])
}

/** A condition in one sentence, without a full stop. */
export const explainCondition = (condition: Condition): string => kindOf(condition).message(condition)

/** What the operator can do about a condition, as an instruction. */
export const cureOf = (condition: Condition): string => kindOf(condition).cure(condition)

/** The cure of a condition in general, with the names of its facts in capitals: "Send ether to ACCOUNT." */
export const usualCureOf = (code: ConditionCode): string => {
  const { cure, facts, usualCure }: Kind = conditions[code]
  return usualCure ?? cure(Record.map(facts, (fact, name) => fact === Flags ? ["--config", "FILE"] : name.toUpperCase()))
}

/** The node cannot run, and waiting does not help. */
export class NodeUnfit extends Schema.TaggedError<NodeUnfit>()("NodeUnfit", { condition: Condition }) {
  override get message() {
    return `${explainCondition(this.condition)}. ${cureOf(this.condition)}`
  }
}
