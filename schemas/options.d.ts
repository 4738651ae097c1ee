// The types of the library's options. `npm run -s units -- test/e2e/documents -u` writes this file from the schemas.
import type { Duration, Redacted } from "effect"

export type NodeFields = {
  /** Take the shared values from the rollup's link or join.json. */
  readonly join?: string
  /** Follow this rollup.json, as the team's own prover does. */
  readonly rollupFile?: string
  /** Keep all persistent data in this folder. */
  readonly data: string
  /** Use the values that all provers of the rollup share; join.json has them. */
  readonly rollup?: {
    readonly parameters?: {
      readonly idleFallback: number
      readonly turnLength: number
      readonly leaveDelay: number
      readonly redundancyWindow: number
      readonly crossSystemRedundancy: boolean
      readonly proofDeadline: number
      readonly successionDelay: number
      readonly targetLag: number
      readonly bonusRamp: number
      readonly signalEpoch: number
      readonly reputationHalfLife: number
      readonly designation: "open" | "preferred" | "exclusive"
      readonly fallbackBounty: string | bigint
      readonly bonusCap: string | bigint
      readonly submissionGas: number | bigint
      readonly bond: string | bigint
      readonly minUpdates: number
      readonly signalQuorum: number
      readonly signalCap: number
      readonly signalStep: number
      readonly signalMax: number
      readonly signalDecay: number
      readonly shares: {
        readonly leaf: number
        readonly merge: number
        readonly submission: number
        readonly redundancy: number
        readonly reserve: number
      }
      readonly market?: {
        readonly refundMaxBaseFee: string | bigint
        readonly refundBlockGas: number | bigint
        readonly refundUpdateGas: number | bigint
        readonly updateBlocks: number
        readonly updateInterval: number
        readonly minPot: string | bigint
        readonly rollover: boolean
        readonly assignedBlocks: boolean
        readonly signalIdle: number
        readonly leadTime?: number
        readonly rotates?: boolean
        readonly dividesLead?: boolean
        readonly refunds?: ReadonlyArray<{
          readonly updateGas: number | bigint
          readonly blockGas: number | bigint
          readonly ancestryGas: number | bigint
          readonly stepGas: number | bigint
          readonly stepHeaders: number
        }>
        readonly vaultRevision?: 2 | 3
      }
    }
    readonly price?: {
      readonly floor: string | bigint
      readonly target: string | bigint
      readonly fraction: string | bigint
      readonly backlogWeight: {
        readonly numerator: string | bigint
        readonly denominator: string | bigint
      }
      readonly backlogStep: string | bigint
      readonly backlogCeiling: string | bigint
      readonly demand?: boolean
      readonly ceiling?: string | bigint
    }
    readonly blockGas?: string | bigint
    readonly blockTime?: string | Duration.Duration
    readonly checkpointInterval?: number
    readonly leaderProofTime?: string | Duration.Duration
    readonly settlementGas?: {
      readonly update: string | bigint
      readonly block: string | bigint
      readonly checkpoint: string | bigint
      readonly blocksPerUpdate: number
      readonly blocksPerCheckpoint: number
    }
  }
  readonly l1?: {
    /** Use these JSON-RPC providers over HTTP: one address or a list. */
    readonly url?: string | Redacted.Redacted<string> | ReadonlyArray<string | Redacted.Redacted<string>>
    /** Send the node's transactions through this private relay: one address. */
    readonly sendUrl?: string | Redacted.Redacted<string>
    /** Read the chain id and the contracts from this output of the deployment. */
    readonly addressesFile?: string
    /** Wait this long for that file, if the node starts first. Default: "0 millis". */
    readonly deployedWithin?: string | Duration.Duration
    /** Send transactions with the private key in this file of mode 600. */
    readonly keyFile?: string
    /** The key itself, in the place of `keyFile`. */
    readonly key?: Redacted.Redacted<string>
    /** Decrypt the key with the password in this file of mode 600. */
    readonly passwordFile?: string
    /** The password itself, in the place of `passwordFile`. */
    readonly password?: Redacted.Redacted<string>
    readonly signer?: {
      /** Let this remote signer sign, a web3signer in `eth1` mode. */
      readonly url: string | Redacted.Redacted<string>
      /** Send transactions from this account of the remote signer. */
      readonly account: string
    }
    /** Pay out rewards to this address, which alone can change it later. */
    readonly earnings?: string
    readonly prover?: {
      /** Work for this registered account, whose key is on another machine. */
      readonly account: string
      /** Give hints in its name by this signature from `lignum authorise`. */
      readonly authorisation?: string
    }
    /** Ask L1 for a new block this often (default: once in each slot). */
    readonly pollInterval?: string | Duration.Duration
    /** Wait for this many confirmations, more than L1 ever reorganises. Default: 3. */
    readonly confirmations?: number
  }
  readonly ledger?: {
    /** Read the rollup's ledger from these servers: one HTTP address or a list. */
    readonly url?: string | Redacted.Redacted<string> | ReadonlyArray<string | Redacted.Redacted<string>>
    /** Download witness files of at most this many MiB (default: 4096). */
    readonly maxWitnessFile?: number
    /** Download witness files from all servers in turn (default: true). */
    readonly spread?: boolean
  }
  readonly proving?: {
    /** Prove with the keys in this folder, or in a list of folders, one for each system. */
    readonly keys?: string | ReadonlyArray<string>
    /** Read UltraHonk's points from this folder (default: CRS_PATH). */
    readonly setup?: string
    /** Accept development keys on a testnet whose deployment does, too. Default: false. */
    readonly developmentKeys?: boolean
    /** Make this many proofs at once. Default: 1. */
    readonly workers?: number
    /** Leave CPU time to other programs: 0 to 19. Default: 0. */
    readonly niceness?: number
    /** End a job that reports no progress for this long (default: by its system). */
    readonly timeLimit?: string | Duration.Duration
    /** Count a block's job as big from this much prover gas on. Default: "1000000". */
    readonly bigFrom?: string | bigint
    /** Prove with this program, which takes rapidsnark's arguments. */
    readonly command?: string
    /** Run a proving-key folder's new command; the refusal names the code. */
    readonly acceptCommand?: string
    /** Let a proving-key folder's confined program read these paths, too. */
    readonly allowRead?: ReadonlyArray<string>
    /** Let that program write to these paths, too. */
    readonly allowWrite?: ReadonlyArray<string>
    /** Pass these variables to that program, too. */
    readonly allowVariables?: ReadonlyArray<string>
    /** Let that program use these TCP ports, beside those of the URLs in its variables. */
    readonly allowPorts?: ReadonlyArray<number>
  }
  readonly work?: {
    /** Skip work that pays less wei per prover gas. Default: "0". */
    readonly reservationPrice?: string | bigint
    /** Take a loss on proofs that hold up profitable ones (default: true). */
    readonly unblockAtLoss?: boolean
    /** Allow this much of that loss, refilled daily (default: four hours of work). */
    readonly lossAllowance?: string | bigint
    /** Choose work by this strategy: rendezvous, critical-path or greedy. Default: "rendezvous". */
    readonly strategy?: "greedy" | "rendezvous" | "critical-path"
    /** Stop proving while another prover replaces nearly all proofs. Default: true. */
    readonly standBack?: boolean
    /** Wait this long for another prover to start its work (default: 2 seconds). */
    readonly grace?: string | Duration.Duration
    /** Expect these provers before they are heard from: [{prover, capacity}]. */
    readonly peers?: ReadonlyArray<{
      readonly prover: string
      readonly capacity: number
    }>
  }
  readonly buying?: {
    /** Spend at most this much on proofs in 24 hours, like `0.1 ETH`. */
    readonly dailyBudget?: string | bigint
    /** Buy proofs even if they cost more than they earn. Default: false. */
    readonly atLoss?: boolean
  }
  readonly gossip?: {
    /** Listen on these multiaddresses, like /ip4/0.0.0.0/tcp/7720. */
    readonly listen?: ReadonlyArray<string>
    /** Tell peers to dial these multiaddresses (default: those of `listen`). */
    readonly announce?: ReadonlyArray<string>
    /** Stay connected to the peers at these multiaddresses. */
    readonly bootstrap?: ReadonlyArray<string>
    /** Give those peers this long to start before the first alarm. Default: "0 millis". */
    readonly startedWithin?: string | Duration.Duration
    /** Accept at most this many connections from peers (default: 36). */
    readonly maxInbound?: number
    /** Look for peers on the local network, too. Default: false. */
    readonly mdns?: boolean
  }
  readonly settling?: {
    /** Settle in the race, or only in the node's own turns. Default: "race". */
    readonly when?: "race" | "turns"
    /** Cover this many blocks by an update, or a multiple of it. */
    readonly blocksPerUpdate?: number
    /** Cover at most this many blocks by an update. */
    readonly maxBlocks?: number
    /** Wait this long to settle an incomplete or unprofitable update. Default: "2 minutes". */
    readonly patience?: string | Duration.Duration
    /** Settle only updates that earn their gas, until `patience` has passed. Default: true. */
    readonly profitableOnly?: boolean
    /** Loss limit for any update (default: 0.01 ETH plus new payees). */
    readonly maxLoss?: string | bigint
    /** Offer at most this fee per gas; with a settlement fund, it is derived. Default: "100000000000". */
    readonly maxFeePerGas?: string | bigint
    /** Offer at most this priority fee per gas, like `2 gwei`. Default: "5000000000". */
    readonly maxPriorityFeePerGas?: string | bigint
    /** Offer at least this priority fee per gas (default: 0.001 gwei). */
    readonly minPriorityFeePerGas?: string | bigint
    /** Limit a day's gas beyond earnings; with a settlement fund, it is derived. Default: "100000000000000000". */
    readonly dailyBudget?: string | bigint
    /** Limit a day's gas in all (default: derived, or else 5 daily budgets). */
    readonly grossDailyBudget?: string | bigint
    /** Replace a pending transaction after this time, at a higher fee. Default: "1 minute". */
    readonly replaceAfter?: string | Duration.Duration
    /** Let the provers of a race start this far apart (default: measured). */
    readonly headStart?: string | Duration.Duration
    /** Least reward to claim at up to 5 % gas (default: derived, or else 0.05 ETH). */
    readonly claimAtLeast?: string | bigint
    /** Make a redundant proof when L1 chooses this prover. Default: true. */
    readonly redundancy?: boolean
    /** Revert blocks that are not proven in time, at the node's own cost. Default: true. */
    readonly revertUnproven?: boolean
  }
  readonly flagging?: {
    /** Vote for a higher price if pay does not cover this cost in wei per prover gas. */
    readonly provingCost?: string | bigint
    /** Demand this margin over that cost, in wei per prover gas. Default: "0". */
    readonly minMargin?: string | bigint
    /** Vote after the margin has been too small for this long. Default: "5 minutes". */
    readonly flagAfter?: string | Duration.Duration
  }
  readonly rpc?: {
    /** Listen on this host name or IP address. */
    readonly host?: string
    /** Listen on this port; 0 picks a free one. */
    readonly port?: number
    /** Demand the secret in this file of mode 600 from callers. */
    readonly secretFile?: string
    /** The secret itself, in the place of `secretFile`. */
    readonly secret?: Redacted.Redacted<string>
  }
  /** Answer quotes without a secret on this port of the loopback interface. */
  readonly quotePort?: number
  readonly api?: {
    /** Serve the page and the HTTP API at this address. Default: "127.0.0.1". */
    readonly host?: string
    /** Serve them on this port; 0, or a taken 7710, picks a free one. Default: 7710. */
    readonly port?: number
    /** Answer under these names, too, beside localhost and IP addresses. */
    readonly hostNames?: ReadonlyArray<string>
    /** Demand the token in this file for actions; the node makes it. */
    readonly tokenFile?: string
    /** The token itself, in the place of `tokenFile`. */
    readonly token?: Redacted.Redacted<string>
  }
  readonly telemetry?: {
    /** Send blocks' traces by OTLP over HTTP to this URL, like http://127.0.0.1:4318. */
    readonly otlp?: string | Redacted.Redacted<string>
  }
  readonly cluster?: {
    /** Share this Postgres: its postgres:// address, or a file of mode 600 with it. */
    readonly database?: string | Redacted.Redacted<string>
    /** Call this host by this unique name (default: the machine's). */
    readonly name?: string
    readonly listen?: {
      /** Listen on this host name or IP address. */
      readonly host: string
      /** Listen on this port; 0 picks a free one. */
      readonly port: number
    }
    /** Let the other hosts connect to this host name (default: listen.host). */
    readonly advertise?: string
    /** Take these roles: control, prover or both. */
    readonly roles?: ReadonlyArray<"control" | "prover">
    /** Use at most this many cores for proofs (default: all). */
    readonly cores?: number
    /** Use at most this much memory for proofs, in MiB (default: all). */
    readonly memory?: number
    /** Accept jobs of these sizes: small, big or both. */
    readonly sizes?: ReadonlyArray<"small" | "big">
    /** Finish running proofs within this time when told to stop. Default: "30 seconds". */
    readonly drainWithin?: string | Duration.Duration
  }
}

export type HostFields = {
  /** Share this Postgres: its postgres:// address, or a file of mode 600 with it. */
  readonly database: string | Redacted.Redacted<string>
  /** Call this host by this unique name (default: the machine's). */
  readonly name?: string
  readonly listen?: {
    /** Listen on this host name or IP address. */
    readonly host: string
    /** Listen on this port; 0 picks a free one. */
    readonly port: number
  }
  /** Let the other hosts connect to this host name (default: listen.host). */
  readonly advertise?: string
  readonly roles?: ReadonlyArray<"control" | "prover">
  /** Use at most this many cores for proofs (default: all). */
  readonly cores?: number
  /** Use at most this much memory for proofs, in MiB (default: all). */
  readonly memory?: number
  /** Accept jobs of these sizes: small, big or both. */
  readonly sizes?: ReadonlyArray<"small" | "big">
  /** Finish running proofs within this time when told to stop. Default: "30 seconds". */
  readonly drainWithin?: string | Duration.Duration
  /** Keep this host's files in this folder. */
  readonly data?: string
  readonly proving?: {
    /** Prove with the keys in this folder, or in a list of folders, one for each system. */
    readonly keys?: string | ReadonlyArray<string>
    /** Read UltraHonk's points from this folder (default: CRS_PATH). */
    readonly setup?: string
    /** Accept development keys on a testnet whose deployment does, too. Default: false. */
    readonly developmentKeys?: boolean
    /** Make this many proofs at once. Default: 1. */
    readonly workers?: number
    /** Leave CPU time to other programs: 0 to 19. Default: 0. */
    readonly niceness?: number
    /** End a job that reports no progress for this long (default: by its system). */
    readonly timeLimit?: string | Duration.Duration
    /** Count a block's job as big from this much prover gas on. Default: "1000000". */
    readonly bigFrom?: string | bigint
    /** Prove with this program, which takes rapidsnark's arguments. */
    readonly command?: string
    /** Run a proving-key folder's new command; the refusal names the code. */
    readonly acceptCommand?: string
    /** Let a proving-key folder's confined program read these paths, too. */
    readonly allowRead?: ReadonlyArray<string>
    /** Let that program write to these paths, too. */
    readonly allowWrite?: ReadonlyArray<string>
    /** Pass these variables to that program, too. */
    readonly allowVariables?: ReadonlyArray<string>
    /** Let that program use these TCP ports, beside those of the URLs in its variables. */
    readonly allowPorts?: ReadonlyArray<number>
  }
  readonly l1?: {
    /** Send transactions with the private key in this file of mode 600. */
    readonly keyFile?: string
    /** The key itself, in the place of `keyFile`. */
    readonly key?: Redacted.Redacted<string>
    /** Decrypt the key with the password in this file of mode 600. */
    readonly passwordFile?: string
    /** The password itself, in the place of `passwordFile`. */
    readonly password?: Redacted.Redacted<string>
  }
}

export type SingleNodeLocation = {
  /** Connect to this host name or IP address. Default: "127.0.0.1". */
  readonly host?: string
  /** Connect to this port, the node's `rpc.port`. */
  readonly port: number
  /** Present the secret in this file, a copy of the node's `rpc.secretFile`. */
  readonly secretFile?: string
  /** The secret itself, in the place of `secretFile`. */
  readonly secret?: Redacted.Redacted<string>
  /** Fail if the node is away for this long. Default: "1 minute". */
  readonly patience?: string | Duration.Duration
}

export type ClusterLocation = {
  /** Find the cluster in this Postgres: its address, or a file of mode 600 with it. */
  readonly database: string | Redacted.Redacted<string>
  /** Fail if the node is away for this long. Default: "1 minute". */
  readonly patience?: string | Duration.Duration
}

export type RollupFields = {
  /** The protocol's parameters. */
  readonly parameters?: {
    /** Idle time after which turns begin. Default: "5 hours". */
    readonly idleFallback?: string | Duration.Duration
    /** Length of one turn. Default: "30 minutes". */
    readonly turnLength?: string | Duration.Duration
    /** Time until a prover that left gets its bond. Default: "1 day". */
    readonly leaveDelay?: string | Duration.Duration
    /** Time after an update in which its redundant proof is paid. Default: "1 hour". */
    readonly redundancyWindow?: string | Duration.Duration
    /** Whether the redundant proof must use another proof system. Default: false. */
    readonly crossSystemRedundancy?: boolean
    /** Idle time after which a revert of unsettled checkpoints can be announced. Default: "1 day". */
    readonly proofDeadline?: string | Duration.Duration
    /** Time until an approved upgrade is active. Default: "7 days". */
    readonly successionDelay?: string | Duration.Duration
    /** Age from which a waiting block earns a bonus. Default: "30 minutes". */
    readonly targetLag?: string | Duration.Duration
    /** Time in which the bonus grows to its cap. Default: "12 hours". */
    readonly bonusRamp?: string | Duration.Duration
    /** The voting period: how often price votes move the price. Default: 10 minutes, or 15 without a fund. */
    readonly signalEpoch?: string | Duration.Duration
    /** Time in which a prover's reputation halves. Default: "7 days". */
    readonly reputationHalfLife?: string | Duration.Duration
    /** Whom a turn serves. Default: "preferred". */
    readonly designation?: "open" | "preferred" | "exclusive"
    /** The most that the reserve pays a prover for settling in its turn. Default: "10000000000000000 wei". */
    readonly fallbackBounty?: string | bigint
    /** The largest bonus of one block. Default: a tenth of a full block's fees at the floor. */
    readonly bonusCap?: string | bigint
    /** Gas for each block that its pot refunds to the update's sender. Default: 0, or 60,000 without a fund. */
    readonly submissionGas?: number | bigint
    /** What a prover deposits to get turns, and to book led runs. Default: 1 ETH, or a week's prover fees if that is more and runs are led. On a testnet, 0.01 ETH. */
    readonly bond?: string | bigint
    /** Updates that a prover must have been paid for before it may vote. Default: 1, or 3 in an open race. */
    readonly minUpdates?: number
    /** Part of all reputation whose votes raise the price. Default: "33.33 %". */
    readonly signalQuorum?: string
    /** Part of all reputation that one price vote weighs at most. Default: "20 %". */
    readonly signalCap?: string
    /** The price's factor after a voting period with a quorum. Default: 1.6. */
    readonly signalStep?: number
    /** The most that price votes multiply the price by. Default: 8. */
    readonly signalMax?: number
    /** The price's factor after a voting period without a quorum. Default: 0.99, or 0.9 without a fund or with a stated `signalMax`. */
    readonly signalDecay?: number
    /** How a block's pot is split. */
    readonly shares?: {
      /** For the block's prover. */
      readonly leaf: string
      /** For the provers that merged its proof. */
      readonly merge: string
      /** For the sender of the update. */
      readonly submission: string
      /** For a redundant proof of the update. */
      readonly redundancy: string
      /** For the protocol reserve. */
      readonly reserve: string
    }
  }
  /** What the deployment fills the protocol reserve up to, for bounties and bonuses. Default: one `fallbackBounty`, and the highest bonuses of one update. */
  readonly reserve?: string | bigint
  readonly price?: {
    /** The lowest price of a unit of prover gas. Except on a development chain, it is required with a `source`, and with a `blockGas` above 500,000. Default: "20000000000 wei". */
    readonly floor?: string | bigint
    /** Whether overdue blocks raise the price. That pays provers to stall, so a new rollup cannot have it. Default: false. */
    readonly backlog?: boolean
    /** Whether blocks that are more than half full raise the price. Default: only without a `source`. */
    readonly demand?: boolean
    /** The highest price of a unit of prover gas. Default: four times the floor. */
    readonly ceiling?: string | bigint
    /** The prover fees of 24 hours above which the poster raises an alarm. It changes no header. */
    readonly dailyLimit?: string | bigint
  }
  /** The settlement fund and the other rules for expensive gas. "none" turns them off. */
  readonly market?: {
    /** The highest L1 base fee at which the settlement fund refunds the provers' gas in full. Default: 100 gwei, or 20 gwei on a testnet. */
    readonly highestBaseFee?: string | bigint
    /** The gas of an update in an open race. Led runs add a booking's. Default: `lignum deploy` measures it on L1. */
    readonly gas?: {
      /** Gas without the blocks. */
      readonly update: number
      /** Gas of each block. With led runs, of one that the leader proves and merges itself. */
      readonly block: number
    }
    /** The gas of the rollup's own verifier, with the proof's calldata. `lignum deploy` measures the rest of an update. Needed for such a verifier, unless you state `gas`. */
    readonly verifierGas?: {
      /** Gas for each update. */
      readonly update: number
      /** Gas for each block. Default: 0. */
      readonly block?: number
    }
    /** Set the refund for this fork of L1 before it activates, at the next deployment or upgrade. Default: Amsterdam on Ethereum and its testnets, and otherwise L1's present fork. */
    readonly fork?: "Amsterdam"
    /** What the settlement fund holds beyond the cost of the blocks that wait. Default: two updates at the highest fee. */
    readonly advance?: string | bigint
    /** The least reward for a block. The fund adds what its fees lack, so that empty blocks get proven. Default: a quarter of a half-full block's fees at the floor. */
    readonly minPot?: string | bigint
    /** Whether the reward for a redundant proof, if no one earns it, is added to the next such reward. Default: true. */
    readonly rollover?: boolean
    /** Whether a block's prover fees go only to the prover that it is assigned to. A new rollup cannot have this. Default: false. */
    readonly assignedBlocks?: boolean
    /** Whether provers book runs of blocks, each of which its leader may settle first. Default: true, unless the runs would be too short for their leaders. */
    readonly ledRuns?: boolean
    /** How long provers wait after a checkpoint for a full update. Default: for led runs whose size follows from `settleWithin`, the time that takes the least L1 gas. Otherwise 1.25 times the time of an update's blocks, unless led runs need another lead time. */
    readonly patience?: string | Duration.Duration
    /** With `ledRuns`, how long only the leader may settle its run. Default: about 8 minutes if lignum chooses the patience and runs are long enough. Otherwise 1.5 times the provers' patience. Without a stated `patience`, at least 4 minutes. */
    readonly leadTime?: string | Duration.Duration
    /** With `ledRuns`, a node books runs only if it proves a usual block within this time, or nearly as fast as the fastest prover. Default: about three times the planned time, if the traffic of a `source` is known. */
    readonly leaderProofTime?: string | Duration.Duration
    /** How long blocks must wait before price votes count. Default: the time in which rivals can settle a run that its leader holds back. In an open race, the patience plus 2 minutes, and at least 10 minutes. */
    readonly signalIdle?: string | Duration.Duration
  } | "none"
  /** With a `source`: the highest settlement latency of a final block, at most a day. The sizes that are left out follow from it. Default: 1 hour, unless the file states the sizes. */
  readonly settleWithin?: string | Duration.Duration
  /** Prover gas of a full block. A half-full block leaves the price unchanged. */
  readonly blockGas?: number | bigint
  /** The planned time between blocks. */
  readonly blockTime?: string | Duration.Duration
  /** Blocks between checkpoints: at most 2,048 and, except with Groth16, at most `settling.maxBlocks` plus the manifest's `maxHeaders`. */
  readonly checkpointInterval?: number
  /** The size of the provers' updates. State both fields or neither. Default: derived, or 8 and 16 blocks without a fund. */
  readonly settling?: {
    /** The usual blocks of an update. */
    readonly blocksPerUpdate: number
    /** The most blocks of an update: at most 64 with Groth16, and 128 with UltraHonk. */
    readonly maxBlocks: number
  }
}
