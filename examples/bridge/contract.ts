/**
 * The bridge's contract on L1.
 */
import { Effect, FileSystem, Option, Schedule, Schema, Stream } from "effect"
import { Address } from "lignum/domain"
import { createPublicClient, http, parseAbi } from "viem"
import type { Message } from "./accounts.ts"

export const bridgeAbi = parseAbi([
  "struct Header { bytes32 parentHash; uint64 number; bytes32 stateRoot; bytes32 transactionsRoot; bytes32 inbox; uint64 proverGasUsed; uint64 proverPrice; uint96 proverFees; uint64 signalMultiplier; uint64 timestamp; }",
  "constructor(address registry, uint256 depth)",
  "function registry() view returns (address)",
  "function accountOf(address owner) view returns (uint256)",
  "function deposit() payable",
  "function requestWithdrawal()",
  "function withdraw(Header header, address owner, uint256 balance, uint256 withdrawn, uint256[3][] siblings)",
  "event MessageSent(uint256 indexed account, uint256 amount, bytes32 inbox)",
  "event Withdrawn(address indexed owner, uint256 amount)",
  "error NothingToPay()"
])

/** The file `bridge.json`, which users of the bridge need. */
export const BridgeFile = Schema.fromJsonString(Schema.Struct({
  /** JSON-RPC address of L1. */
  l1: Schema.String,
  address: Address,
  /** The L1 block of the contract's creation. */
  block: Schema.BigIntFromString,
  /** URL of the rollup's ledger. */
  ledger: Schema.String
}))

/** Reads `bridge.json`. */
export const readBridge = Effect.gen(function*() {
  const fs = yield* FileSystem.FileSystem
  const file = yield* Effect.flatMap(fs.readFileString("bridge.json"), Schema.decodeEffect(BridgeFile))
  return { ...file, client: createPublicClient({ transport: http(file.l1) }) }
})
export type Bridge = Effect.Success<typeof readBridge>

/** The most L1 blocks in a request. Many providers refuse longer ranges. */
const range = 1_000n

/** Asks L1 until it answers. */
const ask = <A>(question: () => Promise<A>) =>
  Effect.tryPromise(question).pipe(
    Effect.tapError(({ cause }) => Effect.logWarning(`L1 does not answer, trying again: ${cause}`)),
    Effect.retry(Schedule.spaced("2 seconds")),
    Effect.orDie
  )

/**
 * The bridge's messages from an L1 block on, and each new one as soon as its block is final. L1 could drop the others.
 * A rollup that took one of them in could never pay a withdrawal again.
 */
export const messagesFrom = ({ address, block, client }: Bridge, start: bigint): Stream.Stream<Message> =>
  Stream.paginate(
    start > block ? start : block,
    Effect.fnUntraced(function*(fromBlock) {
      const { number: final } = yield* ask(() => client.getBlock({ blockTag: "finalized" }))
      if (final < fromBlock) return yield* Effect.as(Effect.sleep("1 second"), [[], Option.some(fromBlock)] as const)
      const toBlock = final < fromBlock + range ? final : fromBlock + range - 1n
      const events = yield* ask(() =>
        client.getContractEvents({
          abi: bridgeAbi,
          address,
          eventName: "MessageSent",
          fromBlock,
          toBlock,
          strict: true
        })
      )
      const messages = events.map(({ args, blockNumber }) => ({
        account: Number(args.account),
        amount: args.amount,
        inbox: BigInt(args.inbox),
        l1Block: blockNumber
      }))
      return [messages, Option.some(toBlock + 1n)] as const
    })
  )
