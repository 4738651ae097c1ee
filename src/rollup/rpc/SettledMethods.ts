/**
 * Lists the methods that the path `/settled` serves, and says where each names a block. Any other method is refused,
 * because it could tell of a later block. Even `eth_simulateV1` does, on a node that simulates with the values of its
 * head.
 */

/** How a method depends on a block. */
export type BlockUse =
  /** The parameter at this position is a block's tag, number or hash. */
  | number
  /** The first parameter is a filter of logs. */
  | "filter"
  /** The first parameter is a transaction's hash, whose block must be looked up. */
  | "transaction"
  /** The result says in which block its transaction is. */
  | "result"
  /** The result is the newest block's number. */
  | "head"
  /** The result says how far the node has synced. */
  | "syncing"
  /** The result is of no block, or is a fee suggestion. */
  | "none"

export const settledMethods: ReadonlyMap<string, BlockUse> = new Map(Object.entries<BlockUse>({
  eth_blockNumber: "head",
  eth_syncing: "syncing",
  eth_getLogs: "filter",

  eth_getBlockByNumber: 0,
  eth_getBlockByHash: 0,
  eth_getHeaderByNumber: 0,
  eth_getHeaderByHash: 0,
  eth_getBlockReceipts: 0,
  eth_getBlockAccessList: 0,
  eth_getBlockTransactionCountByNumber: 0,
  eth_getBlockTransactionCountByHash: 0,
  eth_getTransactionByBlockNumberAndIndex: 0,
  eth_getTransactionByBlockHashAndIndex: 0,
  eth_getUncleByBlockNumberAndIndex: 0,
  eth_getUncleByBlockHashAndIndex: 0,
  eth_getUncleCountByBlockNumber: 0,
  eth_getUncleCountByBlockHash: 0,

  eth_getTransactionByHash: "result",
  eth_getTransactionReceipt: "result",
  eth_getRawTransactionByHash: "transaction",

  eth_getBalance: 1,
  eth_getCode: 1,
  eth_getTransactionCount: 1,
  eth_getStorageValues: 1,
  eth_getStorageAt: 2,
  eth_getProof: 2,
  eth_call: 1,
  eth_estimateGas: 1,
  eth_createAccessList: 1,
  eth_feeHistory: 1,

  debug_getRawHeader: 0,
  debug_getRawBlock: 0,
  debug_getRawReceipts: 0,
  debug_getRawTransaction: "transaction",
  debug_traceBlockByNumber: 0,
  debug_traceBlockByHash: 0,
  debug_traceTransaction: "transaction",
  debug_traceCall: 1,
  trace_block: 0,
  trace_replayBlockTransactions: 0,
  trace_transaction: "transaction",
  trace_replayTransaction: "transaction",

  eth_chainId: "none",
  eth_accounts: "none",
  eth_gasPrice: "none",
  eth_maxPriorityFeePerGas: "none",
  eth_blobBaseFee: "none",
  net_version: "none",
  net_listening: "none",
  net_peerCount: "none",
  web3_clientVersion: "none",
  web3_sha3: "none"
}))
