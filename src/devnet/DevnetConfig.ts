/**
 * The configuration of a devnet. The defaults suit a machine with two cores.
 */
import { Duration, type Effect, type Redacted, Schema } from "effect"
import { ProverPrice, Wei } from "../domain/Amount.ts"
import type { Header } from "../domain/Block.ts"
import { defaultParameters, ProtocolParameters, scaleTime } from "../domain/contracts/ProtocolParameters.ts"
import { DevnetLedgerConfig } from "./ledger/DevnetLedgerConfig.ts"
import { devnetKeysDirectory } from "../proofs/keys/CircuitManifest.ts"

/** The settings of one operator. */
export interface OperatorPolicy {
  /** Whether it submits updates in the race, or only in its own turns after the race (ST-5, ST-6). */
  readonly settling: "race" | "turns"
  /** Whether it uses its redundancy turns (RW-4). */
  readonly redundancy: boolean
  /** Whether it exchanges proofs with other operators that do. Otherwise it proves every block itself. */
  readonly exchangesProofs: boolean
  /** The lowest price for which it proves, in wei per prover gas. It skips work that pays less (OC-3). */
  readonly reservationPrice: ProverPrice
  /**
   * Its cost of proving, in wei per prover gas. It flags on L1 when prices do not cover it (FM-3). Undefined: it never
   * flags.
   */
  readonly provingCost: bigint | undefined
  /** The least that a price must leave it beyond that cost, in wei per prover gas. */
  readonly minMargin: bigint
  /** How long prices must have been too low before it flags. */
  readonly flagAfter: Duration.Duration
  /** In wei per gas. */
  readonly highestTip: bigint
}

/** Decides when consensus goes on. */
export interface LedgerGates {
  /** Whether a slot stays empty, by the number of the newest block. */
  readonly skipsSlot: (newest: number) => Effect.Effect<boolean>
  /** The validators wait for this before they sign a checkpoint. */
  readonly beforeSigning: Effect.Effect<void>
}

export interface DevnetConfig {
  /** Folder for all persistent data. Undefined: a temporary one that is deleted at the end. */
  readonly data: string | undefined
  readonly ledger: DevnetLedgerConfig
  /** The prover operators. Each is a separate node in its own process, with an L1 account and a store. */
  readonly operators: ReadonlyArray<OperatorPolicy>
  /** Number of hosts of the first operator. Several hosts share a Postgres. */
  readonly hosts: number
  /** The database that these hosts share. Undefined: one that runs in the data folder. */
  readonly postgres: Redacted.Redacted<string> | undefined
  /** Concurrent proofs per host. Undefined: an equal share of the machine's cores, at least one. */
  readonly workers: number | undefined
  /** An update covers this many blocks or a multiple of it. */
  readonly blocksPerUpdate: number
  /** Whether blocks keep coming while the provers are far behind. */
  readonly fixedPace: boolean
  /** How long to wait before settling an incomplete update. */
  readonly patience: Duration.Duration
  /** The parameters of the contracts. */
  readonly parameters: ProtocolParameters
  /** Initial payment to the protocol reserve, from which bounties and bonuses are paid (ST-6, RW-6). */
  readonly endowment: Wei
  /** Port of the L1 chain on loopback; 0 picks a free one. */
  readonly l1Port: number
  /** Loopback port of the first operator's RPC. 0 picks a free one. Undefined: none. */
  readonly rpcPort: number | undefined
  /** The proof systems, the preferred one first. `ultrahonk` merges proofs, and runs on keys for development. */
  readonly proofSystems: readonly [DevnetProofSystem, ...ReadonlyArray<DevnetProofSystem>]
  /** Folder of the Groth16 keys, or of a prover's command that takes their place. */
  readonly keys: string
  /** If it is set, MOCK proofs that merge replace those of `keys`, and each takes so long. */
  readonly mockProofTime?: Duration.Duration | undefined
  /** External prover with rapidsnark's command line. */
  readonly proverCommand: string | undefined
  /** Changes a block's header before consensus hashes it. Scenarios use it to make blocks that cannot be proven. */
  readonly tamper?: (header: Header) => Header
  /** Replaces the usual pace of blocks and checkpoints. */
  readonly gates?: LedgerGates
}

export const devnetProofSystems = ["groth16", "ultrahonk"] as const
export type DevnetProofSystem = typeof devnetProofSystems[number]

/** Chain id of the devnet's L1, which is anvil's default. */
export const l1ChainId = 31_337

/** The most operators. anvil has ten funded accounts, and the rollup itself uses two. */
export const maxOperators = 8

/** The most hosts of one operator. */
export const maxHosts = 16

/** How much faster the protocol's clock runs on the devnet, unless its blocks need longer: see `devnetParameters`. */
const timeScale = 600

/** The rate at which blocks are made and settled. */
export interface Pace {
  readonly blocksPerUpdate: number
  readonly ledger: Pick<DevnetLedgerConfig, "blockTime" | "checkpointInterval">
}

/**
 * Twice the time that a healthy node needs for an update, in seconds. It waits for the update's blocks and for the
 * checkpoint that continues them.
 */
export const healthyLag = ({ blocksPerUpdate, ledger }: Pace): number =>
  Math.ceil(Duration.toSeconds(Duration.times(ledger.blockTime, 2 * (blocksPerUpdate + ledger.checkpointInterval))))

/**
 * The protocol's parameters on the devnet's faster clock. Block times are not scaled, so a healthy node may need longer
 * than a scaled duration. Bonuses and turns therefore start only after the time that it needs. Also, a machine may be
 * stopped, or too slow, for longer than a scaled day. So the proof deadline is at least ten times as long as the race.
 */
export const devnetParameters = (pace: Pace): ProtocolParameters => {
  const scaled = scaleTime(defaultParameters, timeScale)
  const lag = healthyLag(pace)
  const targetLag = Math.max(scaled.targetLag, lag)
  const idleFallback = Math.max(scaled.idleFallback, 2 * lag)
  return new ProtocolParameters({
    ...scaled,
    targetLag,
    idleFallback,
    // Short enough to wait for.
    leaveDelay: 15,
    proofDeadline: Math.max(scaled.proofDeadline, 10 * idleFallback, targetLag + scaled.bonusRamp)
  })
}

/** The most blocks that one update of the devnet covers. */
export const maxBlocksPerUpdate = 16

/** Long enough to watch a mock proof. */
export const mockProofTime = Duration.seconds(1)

/** A highest tip at which a redundant proof pays for its gas, in wei per gas. At anvil's tip, it seldom does. */
export const lowTip = 1_000_000n

/** An operator that uses every feature and proves at any price. */
export const defaultPolicy: OperatorPolicy = {
  settling: "race",
  redundancy: true,
  exchangesProofs: true,
  reservationPrice: ProverPrice.make(0n),
  provingCost: undefined,
  minMargin: 0n,
  flagAfter: Duration.minutes(1),
  highestTip: 10_000_000_000n
}

/** Each update ends at a checkpoint, so that it needs no proof of ancestry. */
const defaultPace = { blocksPerUpdate: 2, ledger: new DevnetLedgerConfig({}) }

export const defaultDevnet: DevnetConfig = {
  ...defaultPace,
  data: undefined,
  operators: [defaultPolicy, defaultPolicy, defaultPolicy],
  hosts: 1,
  fixedPace: false,
  postgres: undefined,
  workers: undefined,
  patience: Duration.minutes(2),
  parameters: devnetParameters(defaultPace),
  endowment: Wei.make(10n ** 18n),
  l1Port: 0,
  rpcPort: undefined,
  proofSystems: ["groth16"],
  keys: devnetKeysDirectory,
  proverCommand: undefined
}

/** Number of an operator's hosts that can run the control roles. They come first. With two, one may die. */
export const controlHosts = 2

/** The devnet's data folder cannot be used. Nothing in it was changed. */
export class DataFolderUnusable extends Schema.TaggedError<DataFolderUnusable>()("DataFolderUnusable", {
  path: Schema.String,
  reason: Schema.String
}) {
  override get message() {
    return `cannot use the data folder ${this.path}: ${this.reason}. You can choose another folder with --data`
  }
}
