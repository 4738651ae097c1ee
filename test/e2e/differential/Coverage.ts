/**
 * How often calls of each kind succeeded, and how often they ended in each refusal: what a run of histories has really
 * tried.
 */
import type { Event } from "../../../src/domain/contracts/Settlement.ts"

/**
 * What every run of some hundred histories must have seen: a success of each kind of call, with all that it can come
 * to.
 */
export const successes: ReadonlyArray<string> = [
  ...[
    "RegisterCheckpoint",
    "HandOver",
    "NameSuccessor",
    "InstallSuccessor",
    "SwitchOff",
    "NameGovernor",
    "AcceptGovernor",
    "SubmitUpdate",
    "SubmitRedundant",
    "AnnounceRevert",
    "AnnounceEarlyRevert",
    "RevertUnproven",
    "RegisterProver",
    "Deregister",
    "Withdraw",
    "Fund",
    "Endow",
    "FundSettlement",
    "Claim",
    "PayOutTo",
    "PayDebts",
    "Lapse",
    "Flag",
    "Petition",
    "NameSender",
    "Book"
  ].map((kind) => `${kind} succeeded`),
  ...[
    "AlreadyProven",
    "UpdatedInTurn",
    "TurnMissed",
    "PotShort",
    "DebtPaid",
    "Lapsed",
    "RedundancyOpened",
    "MultiplierRaised"
  ].map((name) => `saw ${name}`),
  ...["RefundShort", "RolledOver", "Substituted", "TopUpsLimited", "PetitionCarried"].map((name) => `saw ${name}`),
  "saw a stretch of several blocks",
  "saw such a stretch with a debt",
  "saw such a stretch with a top-up",
  "saw such a stretch with a bonus",
  "saw such a stretch open a redundancy turn",
  "saw stretches refunded without a redundancy turn",
  "saw NothingEarned",
  "saw a leader earn a booking",
  "saw a deputy settle",
  "saw a refund",
  "saw a refund above the highest base fee",
  "saw a refund of an older vault by other figures",
  "saw an update that ends at a known block",
  "saw the fund fill a pot",
  "saw a redundant proof under the rollover",
  "saw a flag while blocks are late",
  "saw TurnMissed at a RevertUnproven",
  "saw a turn that changed hands",
  "saw an update in a turn that goes on",
  "saw its holder update in a turn that goes on",
  "saw an update that cancels a revert"
]

/** And each of these refusals. */
export const refusals: ReadonlyArray<string> = Object.entries({
  RegisterCheckpoint: [
    "CP1_ParentIsNotHead",
    "CP1_NumberNotAboveHead",
    "CP1_TooFar",
    "CP2_UnknownSigner",
    "CP2_QuorumNotReached",
    "CP2_SignatureInvalid",
    "CP4_Reverted"
  ],
  HandOver: [
    "CP2_SignatureInvalid",
    "CP3_DecisionExpired",
    "CP3_ValidatorCount",
    "CP3_DuplicateKey",
    "CP3_PossessionInvalid",
    "CP5_OnlyGovernor"
  ],
  NameSuccessor: ["CP2_SignatureInvalid", "CP3_DecisionExpired", "CP5_OnlyGovernor", "ST10_NoSuccessor"],
  NameGovernor: ["CP5_OnlyGovernor"],
  AcceptGovernor: ["CP5_NotNamed"],
  InstallSuccessor: ["ST10_NoSuccessor", "ST10_NotDue", "ST10_Expired", "ST10_OnlyOnce"],
  SwitchOff: ["CP3_DecisionExpired", "ST3_SystemUnknown", "ST10_NoSuccessor"],
  SubmitUpdate: [
    "ST1_AlreadyProven",
    "ST1_NoBlocks",
    "ST1_FromIsNotABoundary",
    "ST1_NotThroughTip",
    "ST2_NoCheckpoint",
    "ST2_CheckpointUnknown",
    "ST2_CheckpointsNotLinked",
    "ST2_CheckpointsMissing",
    "ST2_NotContinued",
    "ST3_SystemUnknown",
    "ST3_NothingMerged",
    "ST3_ProofInvalid",
    "ST6_NotYourTurn",
    "ST8_NoSubmitter",
    "ST12_BeyondRun",
    "ST12_NotYourRun",
    "RW8_FeesNotCertified",
    "RW8_GasNotCertified"
  ],
  Book: ["ST12_NoLedRuns", "ST12_NotTheProver", "ST12_NotRegistered", "ST12_AlreadyBooked"],
  SubmitRedundant: [
    "RW4_TransitionUnknown",
    "RW4_NotYourTurn",
    "RW4_WindowClosed",
    "RW4_LeafCount",
    "RW4_NothingEarned",
    "RW4_SameSystem",
    "ST3_SystemUnknown",
    "ST3_NothingMerged",
    "ST3_ProofInvalid"
  ],
  AnnounceRevert: ["CP4_AlreadyAnnounced", "CP4_NothingUnproven", "CP4_NotDue", "ST11_NoVerifier"],
  AnnounceEarlyRevert: ["CP3_DecisionExpired", "CP4_NothingUnproven", "CP5_OnlyGovernor", "CP7_DecisionOutdated"],
  RevertUnproven: [
    "CP4_NotLinked",
    "CP4_NotLive",
    "CP4_NotOldest",
    "CP4_NotDue",
    "CP4_NotAnnounced",
    "ST11_NoVerifier"
  ],
  RegisterProver: ["ST6_BondMismatch", "ST6_AlreadyRegistered", "ST6_StillLeaving"],
  Deregister: ["ST6_NotRegistered"],
  Withdraw: ["ST6_NothingToWithdraw", "ST6_BondLocked", "ST6_PaymentRefused"],
  Fund: ["RW5_FundTooLarge"],
  Endow: ["RW5_FundTooLarge"],
  FundSettlement: ["RW5_FundTooLarge", "RW11_NoFund"],
  PayOutTo: ["RW5_OnlyPayee"],
  Claim: ["RW5_NothingToClaim", "RW5_PaymentRefused"],
  Flag: ["FM3_NotRegistered", "FM3_NotActive", "FM3_AlreadyFlagged", "FM3_NoReputation", "FM7_BlocksOnTime"],
  Petition: ["FM3_NotRegistered", "FM3_NotActive", "FM8_AlreadyPetitioned"]
}).flatMap(([kind, errors]) => errors.map((error) => `${kind} ${error}`))

export class Coverage {
  readonly #counts = new Map<string, number>()

  /** Notes one call; no error is a success. */
  note(kind: Event["_tag"], error?: string): void {
    const key = `${kind} ${error ?? "succeeded"}`
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1)
  }

  /** Notes an event of the contracts, or another thing that must happen now and then. */
  saw(name: string): void {
    const key = `saw ${name}`
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1)
  }

  /** Counts by `kind outcome`, in alphabetical order. */
  get counts(): Readonly<Record<string, number>> {
    return Object.fromEntries([...this.#counts].sort(([a], [b]) => a < b ? -1 : 1))
  }

  /** Which of these never happened. */
  missing(names: ReadonlyArray<string>): ReadonlyArray<string> {
    return names.filter((name) => !this.#counts.has(name))
  }
}
