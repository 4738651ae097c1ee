/**
 * How L1's clients and the free plans of providers differ from anvil. `behind.ts` makes a stand-in of a profile.
 *
 * A profile is only what the cited source or manual says. No such client runs here. Where a client has several modes,
 * the profile is of the one that keeps least. A limit that a profile does not name is anvil's: the states of 256
 * blocks.
 *
 * Behind each profile as their only provider, a validator, `post` and a node settle a batch on the real contracts, with
 * mock proofs. A further profile combines the lowest limits of the five clients. Behind it, provers also book runs,
 * take a turn, send a redundant proof, vote, claim, replace a transaction, and restart after a day.
 */

/** A JSON-RPC error, with its HTTP status unless that is 200. */
const error = (code: number, reason: string, status?: number) => ({ code, reason, status })
const result = (value: unknown) => ({ value })

export interface Profile {
  /** Errors by method, or by method and block tag. */
  readonly refuses?: Record<string, object>
  /** Whether calls and estimates at `pending` see the mempool. Otherwise they see the latest block. */
  readonly showsMempool?: boolean
  /** The states of the newest blocks. `older` and `newer` have the answers for others, by method or for `any`. */
  readonly states?: { readonly kept: number; readonly older: object; readonly newer: object }
  readonly logs?: { readonly kept: number; readonly older: object }
  readonly range?: { readonly most: number; readonly wider: object }
  /** The most logs in one answer. */
  readonly results?: { readonly most: number; readonly more: object }
  /** The answer for logs up to a block that it lacks. */
  readonly newerLogs?: object
  readonly gasCap?: number
  /** Its words for a transaction that it has, for a used nonce, and for a replacement that pays too little. */
  readonly mempool?: { readonly known: object; readonly used: object; readonly outbid: object }
  /** A bucket that holds `burst` and refills at `perSecond`. A request costs its price, or that for `any`. */
  readonly rate?: {
    readonly perSecond: number
    readonly burst: number
    readonly prices: object
    readonly above: object
  }
  /** For so many milliseconds, it shows a new block's header, but not yet its logs and state. */
  readonly lag?: number
}

/** From the tests of ethereum/execution-apis. geth, Erigon and reth follow them. */
const beyondHead = error(-32_602, "block range extends beyond current head block")

const gethsMempool = {
  known: error(-32_000, "already known"),
  used: error(-32_000, "nonce too low"),
  outbid: error(-32_000, "replacement transaction underpriced")
}

/** ethereum/go-ethereum. The errors are those of a running geth 1.17. */
const geth: Profile = {
  showsMempool: true,
  states: {
    kept: 128,
    older: { any: error(-32_000, "historical state 5a3c is not available") },
    newer: { any: error(-32_000, "header not found") }
  },
  newerLogs: beyondHead,
  // eth/ethconfig/config.go
  gasCap: 50_000_000,
  mempool: gethsMempool
}

/** erigontech/erigon 3.7, with `--prune.mode=minimal`. */
const erigon: Profile = {
  // rpc/jsonrpc/eth_call.go. `EstimateGas` takes the latest block in silence.
  refuses: { "eth_call pending": error(-32_000, "pending state is not supported") },
  // db/config3/config3.go, and `PrunedError` in execution/state
  states: {
    kept: 100_000,
    older: { any: error(-32_000, "old data not available due to pruning") },
    newer: { any: error(-32_000, "header not found") }
  },
  logs: { kept: 100_000, older: error(-32_000, "old data not available due to pruning") },
  // rpc/jsonrpc/eth_receipts.go. The manual has the defaults of --rpc.blockrange.limit and --rpc.gascap.
  range: { most: 1_001, wider: error(-32_602, "query block range exceeds server limit, narrow your filter: 1000") },
  newerLogs: beyondHead,
  gasCap: 50_000_000,
  // txnprovider/txpool/txpoolcfg/txpoolcfg.go
  mempool: {
    known: error(-32_000, "existing txn with same hash"),
    used: error(-32_000, "nonce too low"),
    outbid: error(-32_000, "could not replace existing tx")
  }
}

/** besu-eth/besu 26.8. The files are in ethereum/api, and all words in RpcErrorType.java. */
const besu: Profile = {
  // The default of --bonsai-historical-block-limit. EthCall.java, EthGetCode.java and EthGetTransactionCount.java
  states: {
    kept: 512,
    older: { any: result(null), eth_call: error(-32_603, "Internal error"), eth_getTransactionCount: result("0x0") },
    newer: { any: result(null), eth_call: error(-32_000, "Block not found") }
  },
  // EthGetLogs.java and ApiConfiguration.java
  range: { most: 5_001, wider: error(-32_005, "Requested range exceeds maximum RPC range limit") },
  newerLogs: error(-32_602, "Invalid params"),
  gasCap: 100_000_000,
  mempool: {
    known: error(-32_000, "Known transaction"),
    used: error(-32_001, "Nonce too low"),
    outbid: error(-32_000, "Replacement transaction underpriced")
  }
}

/** NethermindEth/nethermind, with its trie store and without snap serving. */
const nethermind: Profile = {
  // `PruningBoundary` in IPruningConfig.cs, EthRpcModule.TransactionExecutor.cs and BlockFinderExtensions.cs
  states: {
    kept: 64,
    older: { any: error(-32_002, "No state available for block 0x5a3c (100)") },
    newer: { any: error(-32_000, "100 could not be found") }
  },
  // EthRpcModule.cs, and the first default of `Receipt.MaxBlockDepth` (nethermind#12149). Later releases allow 10,000.
  range: {
    most: 1_000,
    wider: error(-32_602, "Block range 2000 exceeds the maximum of 1000 blocks per logs request.")
  },
  newerLogs: error(-32_000, "100 could not be found"),
  // IJsonRpcConfig.cs
  gasCap: 100_000_000,
  // TxPoolErrorMessages.cs
  mempool: gethsMempool
}

/** paradigmxyz/reth, with `--full`. The errors are in crates/rpc/rpc-eth-types/src/error/mod.rs. */
const reth: Profile = {
  // The manual's page "Pruning & Full Node", and `ProviderError::StateAtBlockPruned`
  states: {
    kept: 10_064,
    older: { any: error(-32_603, "state at block #100 is pruned") },
    newer: { any: error(-32_001, "block not found: 0x64") }
  },
  logs: { kept: 10_064, older: error(4_444, "pruned history unavailable") },
  // crates/rpc/rpc-server-types/src/constants.rs
  range: { most: 100_000, wider: error(-32_602, "query exceeds max block range 100000") },
  newerLogs: beyondHead,
  gasCap: 50_000_000,
  mempool: gethsMempool
}

export const clients = { geth, Erigon: erigon, Besu: besu, Nethermind: nethermind, reth }

/** alchemy.com/docs/reference/throughput and /compute-unit-costs. The words are as its users quote them. */
const alchemy: Profile = {
  range: {
    most: 10,
    wider: error(
      -32_600,
      "Under the Free tier plan, you can make eth_getLogs requests with up to a 10 block range. " +
        "Upgrade to PAYG for expanded block range.",
      400
    )
  },
  newerLogs: beyondHead,
  rate: {
    perSecond: 500,
    burst: 5_000,
    prices: {
      any: 20,
      eth_call: 26,
      eth_chainId: 0,
      eth_getBlockReceipts: 500,
      eth_getLogs: 60,
      eth_sendRawTransaction: 250
    },
    above: error(429, "Your app has exceeded its compute units per second capacity", 429)
  }
}

/** docs.metamask.io/services/get-started/pricing and INFURA/infura#237. No test lasts until its daily limit. */
const infura: Profile = {
  range: { most: 10_000, wider: error(-32_602, "range 1000000 exceeds limit of 10000") },
  results: { most: 10_000, more: error(-32_005, "query returned more than 10000 results") },
  rate: {
    perSecond: 500,
    burst: 500,
    prices: { any: 80, eth_chainId: 5, eth_estimateGas: 300, eth_getBlockReceipts: 1_000, eth_getLogs: 255 },
    above: error(429, "Too Many Requests", 429)
  }
}

const upgrade = "https://dashboard.quicknode.com/billing/plan"

/** quicknode.com/docs/ethereum/error-references has the statuses. The limits and words are as its users quote them. */
const quickNode: Profile = {
  range: {
    most: 5,
    wider: error(
      -32_615,
      `eth_getLogs is limited to a 5 range, upgrade from discover plan at ${upgrade} to increase the limit`,
      413
    )
  },
  rate: {
    perSecond: 15,
    burst: 15,
    prices: { any: 1 },
    above: error(
      -32_007,
      `15/second request limit reached - reduce calls per second or upgrade your account at ${upgrade}`,
      429
    )
  }
}

export const plans = {
  "Alchemy's free plan": alchemy,
  "Infura's free plan": infura,
  "QuickNode's free plan": quickNode
}

/** The lowest limits of the five clients, with the answers that say least. A load balancer adds the lag. */
export const strictest: Profile = {
  refuses: erigon.refuses,
  states: { ...besu.states, kept: nethermind.states.kept },
  logs: reth.logs,
  range: { ...nethermind.range, wider: besu.newerLogs },
  newerLogs: besu.newerLogs,
  gasCap: erigon.gasCap,
  mempool: erigon.mempool,
  lag: 1_500
}
