/**
 * Conditions of a node's configuration and its machine. The checks at its start find them.
 */
import { Schema } from "effect"
import { Address } from "../Hash.ts"
import { listenCure, listenProblem } from "../ListenFault.ts"
import { shellCommand } from "../ShellCommand.ts"
import { Flags, kind } from "./Kind.ts"

export const setupConditions = {
  ChainDiffers: kind({
    severity: "fatal",
    meaning: "An L1 provider serves another chain than that of the rollup's contracts.",
    facts: { provider: Schema.String, found: Schema.Int, expected: Schema.Int },
    message: ({ expected, found, provider }) =>
      `the L1 provider ${provider} serves chain ${found}, and the rollup's contracts are on chain ${expected}`,
    cure: ({ expected }) => `Name a provider of chain ${expected} in \`l1.url\`.`
  }),
  FileNotFollowed: kind({
    severity: "warning",
    after: "5 seconds",
    meaning: "`join.json` or `rollup.json` cannot be read, or has a change that a running program does not follow. " +
      "The program keeps the values that it had.",
    facts: { file: Schema.String, reason: Schema.String },
    about: "file",
    message: ({ reason }) => `this program keeps the values that it had: ${reason}`,
    cure: () => "If the change is meant, complete the file and restart the program. If not, restore the file."
  }),
  LinkSilent: kind({
    severity: "warning",
    meaning: "A program that follows the rollup's link has had no recent addresses from it for ten minutes. " +
      "It keeps its addresses, but would miss a change.",
    facts: { reason: Schema.String },
    message: ({ reason }) => `the rollup's link has brought no recent addresses for ten minutes: ${reason}`,
    cure: () =>
      "Check this machine's clock. Then ask the rollup's team whether a validator runs with the team's own " +
      "join.json. If the link has moved, restart this program with the new link."
  }),
  ContractsMissing: kind({
    severity: "fatal",
    meaning:
      "L1 has no contracts at the addresses in the rollup's `join.json`. The file is from an earlier deployment, or the L1 provider is not in sync.",
    facts: { problem: Schema.String },
    message: ({ problem }) => problem,
    cure: () => "Get the rollup's current `join.json`. If you have it, name another provider in `l1.url`."
  }),
  ContractsDiffer: kind({
    severity: "fatal",
    meaning: "The contracts on L1 have other parameters than the configuration, or belong to another rollup.",
    facts: { difference: Schema.String },
    message: ({ difference }) => `the contracts on L1 are not those of the configuration: ${difference}`,
    cure: () =>
      "Get the rollup's current `join.json`, and remove `rollup` from the configuration: `join.json` has the right values."
  }),
  AccountShared: kind({
    severity: "fatal",
    meaning:
      "Another node on this machine sends transactions from the same L1 account. They would take each other's nonces.",
    facts: { account: Address },
    message: ({ account }) =>
      `another node on this machine sends transactions from ${account}, the account of this one`,
    cure: () => "Stop that node, or name the key of another account in `l1.keyFile`."
  }),
  LedgerForeign: kind({
    severity: "fatal",
    meaning: "The ledger and the contracts on L1 belong to different rollups: they begin with different blocks.",
    facts: { ledger: Schema.String },
    message: ({ ledger }) =>
      `the ledger at ${ledger} belongs to another rollup than the contracts on L1: it has another first block`,
    cure: () => "Name this rollup's ledger in `ledger.url`."
  }),
  HashingUnprovable: kind({
    severity: "fatal",
    meaning:
      "The ledger has keccak headers, and the rollup's proof systems are circuits, which prove only Poseidon2 headers.",
    facts: { systems: Schema.Array(Schema.String) },
    message: ({ systems }) =>
      `the ledger has keccak headers, and ${systems.join(" and ")} can prove only Poseidon2 headers`,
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
    message: ({ contracts, keys }) =>
      `${keys} do not match the contracts in ${contracts}, and L1 would refuse every proof`,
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
    cure: ({ flags }) =>
      `Run ${shellCommand("lignum", "authorise", ...flags)}, and put the signature into \`l1.prover.authorisation\`.`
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
    meaning: "The node cannot listen on one of its ports, usually because another program does. If the machine lacks " +
      "the address, the node exits with 1, because a network may come up late.",
    facts: { port: Schema.Int, field: Schema.String, reason: Schema.String },
    message: ({ port, reason }) => listenProblem(`port ${port}`, reason),
    cure: ({ field, reason }) =>
      `${listenCure(reason, `in \`${field}\``).replace(/^./, (first) => first.toUpperCase())}.`,
    usualCure:
      "Stop the process that uses the port, or correct the address or the port in the field that the message names."
  }),
  DatabaseRefuses: kind({
    severity: "fatal",
    meaning:
      "The hosts' Postgres refuses the user, lacks the database or a trusted certificate, or is behind a pooler that shares sessions.",
    facts: { url: Schema.String, reason: Schema.String },
    message: ({ reason, url }) => `cannot use the database ${url}: ${reason}`,
    cure: () => "Check the URL in `cluster.database` or `--database-file`, and see docs/prover/hosts.md#postgres."
  }),
  NotRegistered: kind({
    severity: "warning",
    meaning:
      "The prover is not registered on L1, so it cannot lead runs, which bring nearly all pay by default, and gets no turns. Other provers do not leave it the blocks that it announces, so its proofs often earn nothing.",
    facts: { account: Address, flags: Flags },
    message: ({ account }) =>
      `the prover ${account} is not registered on L1: it cannot lead runs or take turns, and other provers ignore its hints`,
    cure: ({ flags }) => `Run ${shellCommand("lignum", "register", ...flags)}. This locks a bond.`
  }),
  SenderNotNamed: kind({
    severity: "warning",
    meaning:
      "The rollup has led runs, and the prover has not named the node's key as its sender. So the node can neither book nor lead a run.",
    facts: { account: Address, sender: Address, stateUpdate: Address },
    message: ({ account, sender }) => `L1 does not let this node's key ${sender} book or lead a run for ${account}`,
    cure: ({ account, sender, stateUpdate }) => `From ${account}, call nameSender(${sender}) on ${stateUpdate}.`,
    usualCure: "From the registered account, call `nameSender` on the contract `StateUpdate`, with the key's address."
  }),
  EarningsElsewhere: kind({
    severity: "warning",
    meaning:
      "L1 does not pay out the prover's rewards to the address in `l1.earnings`, by default the prover's account.",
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
    meaning:
      "None of the peers in `gossip.bootstrap` can be reached. The node keeps dialling them, and shares with the other peers that it knows.",
    facts: { peers: Schema.Array(Schema.String), reason: Schema.optionalKey(Schema.String) },
    message: ({ peers, reason }) =>
      `no peer in gossip.bootstrap can be reached: ${peers.join(", ")}${reason === undefined ? "" : ` (${reason})`}`,
    cure: () => "Check this machine's network, and name provers that are running in `gossip.bootstrap`."
  }),
  NodeIsolated: kind({
    severity: "warning",
    meaning:
      "Other provers settle blocks, and the node has no peer. So it repeats their work, and L1 pays for each block once.",
    facts: { other: Address },
    message: ({ other }) =>
      `the node has no peer, although ${other} has settled blocks lately, so it may repeat that prover's work`,
    cure: () =>
      "Unless all other provers have stopped, name one in `gossip.bootstrap`. The rollup's team knows its address."
  }),
  PeerKeyShared: kind({
    severity: "warning",
    // Two hosts of a cluster may both have the key for a moment, while a role moves.
    after: "10 seconds",
    expires: "5 minutes",
    meaning: "Another running node has this node's `peer.key`, as after cloning a disk. Peers take the two for one " +
      "node, so each misses proofs and repeats the other's work.",
    facts: { peerId: Schema.String },
    message: ({ peerId }) =>
      `another running node has a copy of this node's peer.key, and so the same peer id ${peerId}`,
    cure: () =>
      "If both nodes have the same L1 key, stop one of them. Otherwise stop the copy, delete `peer.key` and " +
      "`api.token` in its data folder, and start it again."
  }),
  DiskLow: kind({
    severity: "warning",
    meaning: "The disk of the data folder has less than 1 GB left.",
    /** `free` is in bytes. */
    facts: { folder: Schema.String, free: Schema.Int },
    message: ({ folder, free }) => `the disk of ${folder} has ${Math.floor(free / 1e6)} MB left`,
    cure: ({ folder }) => `Free at least 1 GB on the disk of ${folder}.`
  })
} as const
