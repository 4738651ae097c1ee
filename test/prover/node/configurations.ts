/** The shortest configuration of a node, and the shortest `join.json`. */
import { Schema } from "effect"
import { devnetParameters } from "../../../src/devnet/DevnetConfig.ts"
import { DevnetLedgerConfig } from "../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { NodeConfig } from "../../../src/prover/node/NodeConfig.ts"

const ledger = new DevnetLedgerConfig({})

/** What a node's configuration must say at least. */
export const least = {
  data: "data",
  rollup: {
    parameters: Schema.encodeSync(NodeConfig.fields.rollup.fields.parameters)(
      devnetParameters({ blocksPerUpdate: 3, ledger })
    ),
    price: Schema.encodeSync(NodeConfig.fields.rollup.fields.price)(ledger.price),
    blockGas: "22000",
    blockTime: "6 seconds",
    checkpointInterval: 2,
    settlementGas: {
      update: "340000",
      block: "57000",
      checkpoint: "196000",
      blocksPerUpdate: 3,
      blocksPerCheckpoint: 2
    }
  },
  l1: { url: "http://127.0.0.1:8545", addressesFile: "../addresses.json", keyFile: "l1.key" },
  ledger: { url: "https://ledger.example" },
  proving: { keys: "keys", workers: 2 },
  settling: { blocksPerUpdate: 3, maxBlocks: 16, patience: "2 minutes", maxFeePerGas: "500000000000" }
}

const address = `0x${"11".repeat(20)}`
const hash = `0x${"1".repeat(64)}`

/** What a rollup's `join.json` must say at least. */
export const leastJoin = {
  chainId: 1,
  block: 1,
  registry: address,
  provers: address,
  stateUpdate: address,
  vault: address,
  feeSignal: address,
  proofSystems: {},
  genesis: hash,
  rollup: least.rollup,
  ledger: least.ledger,
  l1: {},
  proving: { keys: ["keys"] },
  settling: { blocksPerUpdate: 3, maxBlocks: 16 }
}

export const withFund = (refundMaxBaseFee) => {
  const gas = { refundBlockGas: 70_000, refundUpdateGas: 340_000, updateBlocks: 3 }
  const market = {
    ...gas,
    refundMaxBaseFee,
    minPot: "0",
    rollover: true,
    assignedBlocks: false,
    signalIdle: 0,
    updateInterval: 0
  }
  return { ...leastJoin, rollup: { ...leastJoin.rollup, parameters: { ...leastJoin.rollup.parameters, market } } }
}
