/**
 * The plan of a run on the rollup's side: an existing chain with its validators, posters and provers, and the faults
 * that they meet. Times are in seconds from the start.
 *
 * A seed needs about 20 seconds of CPU.
 */
import { Schema } from "effect"
import { between, Fault as NodeFault, lasting, providerFields } from "../Plan.ts"

/** The fifth one runs only if a hand-over gives it the fourth one's seat. */
export const validatorNames = ["validator-1", "validator-2", "validator-3", "validator-4", "validator-5"] as const
export const posterNames = ["poster-1", "poster-2"] as const
export const proverNames = ["prover-1", "prover-2"] as const

const PartyName = Schema.Literals([...validatorNames, ...posterNames, ...proverNames])
export type PartyName = typeof PartyName.Type

/** What is wrong with a validator's L2 node. `SourceChain.ts` has each of them. */
export const sourceFaults = [
  "down",
  "slow",
  "frozen",
  "pruned",
  "forked",
  "wrongState",
  "wrongGas",
  "badWitness"
] as const

/** What is wrong with a validator's answers. `FaultyServer.ts` has each of them. */
export const serverFaults = [
  "refuses",
  "hangs",
  "slow",
  "garbage",
  "wrongWitness",
  "wrongHeaders",
  "silentStreams",
  "trickles"
] as const

export const folderFiles = ["signed.db", "batches.db", "witnesses", "l1-view.json"] as const
export const joinFields = ["checkpointInterval", "blockGas", "blockTime", "validators"] as const

/** What is false in a thief's checkpoint. `Thief.ts` has each of them. */
export const forgeries = [
  "blockHash",
  "stateRoot",
  "highFees",
  "lowFees",
  "highGas",
  "lowGas",
  "fork",
  "dearFork"
] as const

const some = { ...lasting, parties: Schema.Array(PartyName) }
const someValidators = { ...lasting, parties: Schema.Array(Schema.Literals(validatorNames)) }

export const Fault = Schema.Union([
  NodeFault.cases.Reorg,
  NodeFault.cases.MempoolLost,
  NodeFault.cases.FeeSpike,
  Schema.TaggedUnion({
    Kill: some,
    /** The providers at these places of each party's list are faulty. */
    Provider: { ...some, providers: Schema.Array(between(0, 2)), ...providerFields },
    /** L1 makes blocks, and finalizes none. */
    NoFinality: lasting,
    /** No request reaches these validators' servers. */
    Unreachable: someValidators,
    /** These validators serve the ledger wrongly, and sign as usual. */
    Server: { ...someValidators, how: Schema.Literals(serverFaults) },
    Source: { ...someValidators, how: Schema.Literals([...sourceFaults, "noTraces", "wrongTraces"]) },
    /** At its end, the whole chain drops the blocks of this time. If they are `invalid`, no prover can prove them. */
    Rollback: { ...lasting, invalid: Schema.Boolean },
    /** At its end, the validators restart without these files, or with a backup from its start. */
    Folder: { ...someValidators, files: Schema.Array(Schema.Literals(folderFiles)), restored: Schema.Boolean },
    /** The parties run with a `join.json` in which one field differs. */
    OtherFile: { ...some, field: Schema.Literals(joinFields) },
    /** The team changes all terms from a batch on. These parties get its `terms.json` only at the end. */
    LateTerms: { ...some, fromBatch: between(1, 1_000) },
    /**
     * A thief of the first validators' keys registers a checkpoint. An invented batch, which is the default, lies so
     * many numbers after L1's head. So does a fork, which the thief also settles. All others have a true batch.
     */
    Theft: { ...lasting, ahead: between(1, 2_048), forges: Schema.optionalKey(Schema.Literals(forgeries)) },
    /** The team sets `l1.dailyPayments`, in thousandths of an ether. The fees of a batch are about half of one. */
    PaymentLimit: { at: lasting.at, milliEther: between(0, 1_000_000) },
    /** No prover can prove a batch that has one of this time's blocks, and more gas than any single block. */
    HeavyBlocks: lasting,
    /** A decision names a successor with a new program, which these provers have. The posters install it. */
    Upgrade: { at: lasting.at, parties: Schema.Array(Schema.Literals(proverNames)) },
    /** The governor announces a revert, although the checkpoints may be sound (CP-7). */
    EarlyRevert: { at: lasting.at },
    /** L1 gives the fourth seat to the fifth validator. Only at the end do the others get the new `join.json`. */
    HandOver: lasting
  })
])
export type Fault = typeof Fault.Type

/**
 * What a sound chain does beside its usual pace. `pause` makes no blocks. `stall` makes them, but they become final
 * only at its end, with their old times. `bursts` does that once a minute and a half. `double` has twice the gas.
 */
export const rhythms = ["pause", "stall", "bursts", "double"] as const

export const RollupPlan = Schema.Struct({
  side: Schema.Literal("rollup"),
  seed: Schema.String,
  /** The number of each party's L1 providers. */
  providers: between(1, 3),
  checkpointInterval: between(1, 8),
  /** Whether the second poster pays from the first one's account. Otherwise it only registers, from its own. */
  sharedAccount: Schema.Boolean,
  /** Whether the posters keep a settlement fund (RW-11). */
  market: Schema.Boolean,
  /** With `market`, whether provers book runs (ST-12). */
  ledRuns: Schema.optionalKey(Schema.Boolean),
  /** With `market`, `ledRuns` and `closeOnPause`: whether the rules are those of `../DefaultRollup.ts`. */
  isDefault: Schema.optionalKey(Schema.Boolean),
  /** Whether the provers raise the price, so that headers depend on L1 (FM-3). */
  flags: Schema.Boolean,
  /** Whether a governor decides. Otherwise the validators do (CP-5). */
  governor: Schema.optionalKey(Schema.Boolean),
  /** Whether the contracts, L1's finality and the provers take their real times. A revert then takes a day. */
  realDelays: Schema.optionalKey(Schema.Boolean),
  /** Whether the terms have a gas schedule (FM-1), so that the validators need their nodes' traces. */
  schedule: Schema.optionalKey(Schema.Boolean),
  /**
   * Providers suggest a tip of so many usual prices of gas, and builders take any. New storage has Amsterdam's price.
   */
  tip: Schema.optionalKey(Schema.Natural),
  /** Whether merges and the final proof are work. */
  merges: Schema.optionalKey(Schema.Boolean),
  /** The two provers' machines. Default: two workers each, which need four seconds for a batch. */
  fleet: Schema.optionalKey(
    Schema.Array(Schema.Struct({ workers: between(1, 8), seconds: between(1, 60), buys: Schema.Boolean }))
  ),
  /** `source.closeOnPause`. */
  closeOnPause: Schema.optionalKey(Schema.Boolean),
  traffic: Schema.optionalKey(Schema.Array(Schema.Struct({ ...lasting, how: Schema.Literals(rhythms) }))),
  /** The chain's last block comes before this second. */
  endsAt: Schema.optionalKey(lasting.at),
  faults: Schema.Array(Fault)
})
export type RollupPlan = typeof RollupPlan.Type

/** The faults of one kind that hit a party. Those of L1 and of the whole chain hit all. */
export const faultsAt = ({ faults }: RollupPlan, tag: Fault["_tag"], party?: PartyName) =>
  faults.filter((fault) => fault._tag === tag && (party === undefined || (fault.parties?.includes(party) ?? true)))
