/**
 * What `rollup.json` and `prover.json` have at the first start, apart from addresses and keys of accounts.
 */

/** What SP1's verifier takes. A mock takes less. */
const verifierGas = { update: 280_000 }

/** Where ether is free, each batch settles at once. */
const local = {
  rollup: {
    blockTime: "6 seconds",
    settling: { blocksPerUpdate: 1, maxBlocks: 32 },
    market: { verifierGas, ledRuns: false }
  },
  prover: { settling: { patience: "2 seconds", dailyBudget: "1000 ETH" } },
  proving: {}
}

/** The ether of a public testnet is scarce. There, lignum needs consent to mock proofs, and to having no governor. */
const publicTestnet = {
  rollup: {
    blockTime: "10 minutes",
    market: { verifierGas, highestBaseFee: "20 gwei" },
    governor: "none",
    developmentKeys: true
  },
  prover: {},
  proving: { developmentKeys: true }
}

/** @param keys the proving-key folder */
export const usualFiles = (isLocal: boolean, keys: string) => {
  const { prover, proving, rollup } = isLocal ? local : publicTestnet
  return {
    rollup: {
      source: { kind: "evm", finality: "finalized" },
      validators: ["validator.json"],
      proofSystems: [{ keys }],
      price: { floor: "0.001 gwei" },
      blockGas: 60_000_000,
      checkpointInterval: 1,
      ...rollup
    },
    prover: { join: "join.json", data: "prover", proving: { keys, ...proving }, api: { port: 0 }, ...prover }
  }
}
