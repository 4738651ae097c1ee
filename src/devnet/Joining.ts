/**
 * What all provers of a devnet have in common. The operators' configurations have it, and `join.json` gives it to any
 * other prover on this machine.
 */
import { Duration } from "effect"
import { join } from "node:path"
import { ProverGas } from "../domain/Amount.ts"
import { settlementGasOf } from "../domain/fees/Quote.ts"
import type { Deployment } from "../chains/l1/contracts/Deployment.ts"
import type { JoinFile, LedgerConfig } from "../chains/JoinFile.ts"
import { devnetSchedule } from "./payments/ProverGasSchedule.ts"
import type { DevnetL1 } from "./Chain.ts"
import { type DevnetConfig, maxBlocksPerUpdate } from "./DevnetConfig.ts"
import type { DevnetProofs } from "./DevnetProofs.ts"

/** Services of a running devnet that its provers use. */
export interface Surroundings {
  readonly l1: DevnetL1
  readonly ledger: typeof LedgerConfig.Type
  /** The gossip port of each operator. */
  readonly gossip: ReadonlyArray<number>
  /** The port of each operator's page and API. */
  readonly api: ReadonlyArray<number>
  readonly proofs: DevnetProofs
}

/** The address at which an operator hears from other provers. */
export const gossipAddress = (port: number): string => `/ip4/127.0.0.1/tcp/${port}`

/** The part of `join.json` that is known before the contracts are deployed. */
export const commonSettings = (config: DevnetConfig, { gossip, l1, ledger, proofs }: Surroundings) =>
  ({
    rollup: {
      parameters: config.parameters,
      price: config.ledger.price,
      blockGas: ProverGas.make(BigInt(config.ledger.slots) * devnetSchedule.transfer),
      blockTime: config.ledger.blockTime,
      checkpointInterval: config.ledger.checkpointInterval,
      settlementGas: settlementGasOf(config.proofSystems[0], {
        blocksPerUpdate: config.blocksPerUpdate,
        blocksPerCheckpoint: config.ledger.checkpointInterval
      })
    },
    ledger,
    bootstrap: gossip.filter((_, index) => config.operators[index]?.exchangesProofs).map(gossipAddress),
    l1: { url: l1.url, pollInterval: Duration.millis(250), confirmations: 1 },
    proving: proofs.proving,
    settling: {
      blocksPerUpdate: config.blocksPerUpdate,
      maxBlocks: maxBlocksPerUpdate,
      patience: config.patience,
      // Fees on the devnet come from random traffic and are often zero, and gas costs nothing real. So submit updates
      // even at a loss.
      profitableOnly: false,
      // A prover that comes second should not begin with its final proof, which takes half a minute if proofs are
      // merged.
      headStart: Duration.seconds(config.proofSystems.includes("ultrahonk") ? 90 : 3)
    }
  }) satisfies Omit<JoinFile, keyof Deployment>

/** The file that lets other provers join. */
export const joinFile = (folder: string): string => join(folder, "join.json")
