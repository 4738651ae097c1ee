/** The modules that decide about money or guard it, in groups, each with the quick tests that must notice its mutants. */
export interface Group {
  readonly sources: ReadonlyArray<string>
  readonly tests: ReadonlyArray<string>
}

export const groups: Readonly<Record<string, Group>> = {
  launch: {
    sources: ["src/domain/launch/*.ts", "src/cli/up/verdict.ts"],
    tests: ["test/domain/launch/*.test.ts", "test/cli/up/{Machine,verdict}.test.ts"]
  },
  resolver: {
    sources: [
      "src/rollup/config/{Resolve,RollupValues,Defaults,CompleteTerms}.ts",
      "src/rollup/config/{DerivedSizes,DefaultRuns,NewRollupPlan,DeployedValues}.ts"
    ],
    tests: ["test/rollup/config/{Resolve,NewRollup,Deployed*}.test.ts"]
  },
  refusals: {
    sources: ["src/rollup/deploy/Refusals.ts"],
    tests: ["test/rollup/deploy/Refusals.test.ts"]
  },
  statement: {
    sources: ["src/chains/l1/accounting/*.ts"],
    tests: ["test/chains/l1/accounting/*.test.ts"]
  },
  logs: {
    sources: ["src/chains/l1/logs/{Compared,Completeness,ScanStart,VerifiedPages}.ts"],
    tests: ["test/chains/l1/logs/*.test.ts"]
  },
  link: {
    sources: ["src/chains/link/{AnnouncementBook,Follower,Following}.ts"],
    tests: ["test/chains/link/{Decision,Rounds,Upgrades}.test.ts"]
  },
  locate: {
    sources: ["src/rollup/locate/{Location,SettledBlock}.ts", "src/rollup/watch/Locate.ts"],
    tests: ["test/rollup/locate/*.test.ts"]
  },
  market: {
    sources: [
      "src/domain/planning/pay/{FirstVote,Payees}.ts",
      "src/domain/fees/Repricing.ts",
      "src/chains/l1/gas/PricedCall.ts",
      "src/rollup/decisions/SuccessorLead.ts"
    ],
    tests: [
      "test/domain/planning/{FirstVote,PayeeAdmission}.test.ts",
      "test/domain/fees/{BookingGas,RefundCover}.test.ts",
      "test/chains/l1/gas/PricedCall.test.ts",
      "test/rollup/decisions/SuccessorLead.test.ts"
    ]
  },
  guards: {
    sources: [
      "src/rollup/validator/TermsConsent.ts",
      "src/rollup/sequencer/{LedgerCheck,LedgerBackups}.ts",
      "src/rollup/{watch/DueTime,rpc/SettledTags}.ts",
      "src/prover/{api/Freshness,node/ProgramSafety}.ts",
      "src/{domain/L1Pulse,chains/ledger/LedgerHealth}.ts"
    ],
    tests: [
      "test/rollup/validator/TermsConsent.test.ts",
      "test/rollup/sequencer/*.test.ts",
      "test/rollup/{watch/DueTime,rpc/SettledTags}.test.ts",
      "test/prover/{api/Freshness,node/ProgramSafety}.test.ts",
      "test/{domain/L1Pulse,chains/ledger/LedgerHealth}.test.ts"
    ]
  },
  signatures: {
    sources: ["src/domain/signatures/*.ts", "src/domain/QuorumCertificate.ts"],
    tests: ["test/domain/signatures/*.test.ts", "test/domain/QuorumCertificate.test.ts"]
  },
  payouts: {
    sources: ["src/domain/contracts/{Stretches,Payout,UpdateRewards}.ts"],
    tests: ["test/domain/contracts/{Payout,Stretches,UpdateRewards,MergeCredits,Rewards,Claims}.test.ts"]
  },
  packing: {
    sources: ["src/chains/l1/PackedCalls.ts"],
    tests: ["test/chains/l1/PackedCalls.test.ts"]
  },
  folders: {
    sources: [
      "src/chains/link/KeyIndex.ts",
      "src/rollup/link/{FolderIndex,KeyRoutes,PublishedKeys}.ts",
      "src/cli/join/download.ts"
    ],
    tests: [
      "test/chains/link/KeyIndex.test.ts",
      "test/rollup/link/{FolderIndex,KeyRoutes,PublishedKeys}.test.ts",
      "test/cli/join/download.test.ts"
    ]
  },
  rpc: {
    sources: ["src/rollup/rpc/!(SettledTags).ts"],
    tests: ["test/rollup/rpc/*.test.ts"]
  },
  gossip: {
    sources: ["src/prover/roles/exchange/{ProofJudge,ProofIntake}.ts"],
    tests: ["test/prover/roles/exchange/ProofJudge.test.ts"]
  },
  settler: {
    sources: ["src/domain/settling/*.ts"],
    tests: ["test/domain/settling/*.test.ts"]
  },
  outbox: {
    sources: ["src/domain/outbox/*.ts"],
    tests: ["test/domain/outbox/*.test.ts"]
  }
}
