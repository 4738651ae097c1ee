/**
 * Moves ether between L1 and the rollup: `node user.ts deposit 1.5`, and `node user.ts withdraw`.
 */
import { Console, Effect, FileSystem, Schedule, Stream } from "effect"
import { newestOpenHeader, runMain } from "lignum/rollup"
import { type Address, createWalletClient, type Hex, http, parseEther, parseEventLogs, publicActions } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { genesisState, pathOf, receive } from "./accounts.ts"
import { type Bridge, bridgeAbi, messagesFrom, readBridge } from "./contract.ts"

/** The header of the newest block that has both a proof and a checkpoint on L1. */
const provenHeader = Effect.fnUntraced(function*({ address, client, l1, ledger }: Bridge) {
  const chainId = yield* Effect.tryPromise(() => client.getChainId())
  const contract = { address, abi: bridgeAbi }
  const registry = yield* Effect.tryPromise(() => client.readContract({ ...contract, functionName: "registry" }))
  return yield* newestOpenHeader({ url: l1, chainId, registry, ledger, blockTag: "latest" })
})

/**
 * The arguments of `withdraw`. Undefined until a proven block has taken in the request, which is named by its inbox.
 * All but the header follow from the contract's messages, so the sequencer cannot withhold them.
 */
const withdrawal = Effect.fnUntraced(function*(bridge: Bridge, owner: Address, request: bigint) {
  const header = yield* provenHeader(bridge)
  if (header === undefined || header.number === 0) return undefined
  const states = yield* messagesFrom(bridge, 0n).pipe(
    Stream.scan(() => genesisState, receive),
    Stream.takeUntil(({ inbox }) => inbox === BigInt(header.inbox)),
    Stream.runCollect
  )
  if (!states.some(({ inbox }) => inbox === request)) return undefined
  const state = states.at(-1)!
  const account = Number(
    yield* Effect.tryPromise(() =>
      bridge.client.readContract({ address: bridge.address, abi: bridgeAbi, functionName: "accountOf", args: [owner] })
    )
  )
  const { balance, withdrawn } = state.accounts[account]!
  return [{ ...header, number: BigInt(header.number) }, owner, balance, withdrawn, pathOf(state, account)] as const
})

const program = Effect.gen(function*() {
  const bridge = yield* readBridge
  const account = privateKeyToAccount((yield* (yield* FileSystem.FileSystem).readFileString("user.key")).trim() as Hex)
  const wallet = createWalletClient({ account, transport: http(bridge.l1) }).extend(publicActions)
  const contract = { address: bridge.address, abi: bridgeAbi, chain: null } as const
  /** Waits until L1 has a transaction. */
  const send = (transaction: () => Promise<Hex>) =>
    Effect.tryPromise(async () => wallet.waitForTransactionReceipt({ hash: await transaction() }))

  const [action, ether = ""] = process.argv.slice(2)
  if (action === "deposit") {
    yield* send(() => wallet.writeContract({ ...contract, functionName: "deposit", value: parseEther(ether) }))
    return yield* Console.log(`deposited ${ether} ether`)
  }
  const { logs } = yield* send(() => wallet.writeContract({ ...contract, functionName: "requestWithdrawal" }))
  const [request] = parseEventLogs({ abi: bridgeAbi, eventName: "MessageSent", logs })
  yield* Console.log("waiting until provers have settled the request")
  const args = yield* Effect.repeat(withdrawal(bridge, account.address, BigInt(request!.args.inbox)), {
    schedule: Schedule.spaced("2 seconds"),
    until: (args) => args !== undefined
  })
  yield* send(() => wallet.writeContract({ ...contract, functionName: "withdraw", args: args! }))
  yield* Console.log("L1 has paid the withdrawal")
})

runMain(program)
