/**
 * L1 over JSON-RPC, implemented with viem.
 */
import { Context, Effect, Layer, Option, Schema, SchemaIssue } from "effect"
import {
  BaseError,
  type Chain,
  ContractFunctionRevertedError,
  ContractFunctionZeroDataError,
  createPublicClient,
  defineChain,
  keccak256,
  type LocalAccount,
  type Log,
  parseTransaction,
  TransactionNotFoundError,
  TransactionReceiptNotFoundError,
  type TransactionSerializedEIP1559,
  zeroAddress
} from "viem"
import { Wei } from "../../domain/Amount.ts"
import type { Fees } from "../../domain/outbox/GasPolicy.ts"
import { emptyGas } from "../../domain/outbox/NextStep.ts"
import { type Address, Bytes32, HexBytes, toAddress, TransactionHash } from "../../domain/Hash.ts"
import type { Turn } from "../../domain/settling/Turn.ts"
import { feeSignalAbi, groth16BatchVerifierAbi, proverRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "./contracts/abi.ts"
import { encodeCall, type EncodedCall, isNodeCall, updateRange, revertOf } from "./Calls.ts"
import { addTimes, decodeInTurns } from "./EventDecoder.ts"
import type { L1Event } from "./Events.ts"
import { makeOffice } from "./Office.ts"
import { findUse, whyForeign } from "./OwnTransactions.ts"
import { answerIn, makeProviders, reasonOf } from "./Providers.ts"
import { signed } from "./account/Signer.ts"
import {
  CallRefused,
  L1,
  type L1Block,
  L1Unavailable,
  type ProofSystems,
  type Receipt,
  type Reputation,
  type SignedTransaction,
  TransactionForeign,
  TransactionRefused
} from "./L1.ts"

/** The contracts' addresses and this node's account. */
export interface ViemL1Options {
  /** JSON-RPC over HTTP: one provider, or several in order of preference. */
  readonly url: string | ReadonlyArray<string>
  readonly chainId: number
  /** The account that sends transactions. */
  readonly signer: LocalAccount
  /** The account that is registered and paid. Default: the one that sends. */
  readonly prover?: Address
  readonly deployedAt: number
  readonly registry: Address
  /** The state update that the rollup was deployed with. Successors are found through the registry. */
  readonly stateUpdate: Address
  readonly vault: Address
  readonly provers: Address
  readonly feeSignal: Address
  readonly proofSystems: ProofSystems
}

export const ViemL1Options = Context.Service<ViemL1Options>("lignum/ViemL1Options")

const shortReason = (error: unknown): string => {
  if (error instanceof BaseError) return reasonOf(error)
  const issue = error instanceof Error ? error.cause : undefined
  return SchemaIssue.isIssue(issue) ? `its answer is invalid: ${new Schema.SchemaError(issue).message}` : String(error)
}

// Schemas of the provider's answers. viem does not validate numbers: they may be negative, too large or missing.
const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))
const Amount = Schema.BigInt.check(Schema.isGreaterThanOrEqualToBigInt(0n))
const Gas = Schema.BigInt.check(Schema.isGreaterThanBigInt(0n))
const BlockAnswer = Schema.Struct({ number: Count, hash: Bytes32, timestamp: Amount })
const ReceiptAnswer = Schema.Struct({ block: Count, succeeded: Schema.Boolean, gasUsed: Gas, cost: Amount })
const MarketAnswer = Schema.Struct({ baseFee: Amount, priorityFee: Amount })

/** Converts a provider's number to a JavaScript number. A missing one becomes NaN, which every schema refuses. */
const toNumber = (value: bigint | null | undefined): number => typeof value === "bigint" ? Number(value) : Number.NaN

export const layer: Layer.Layer<L1, never, ViemL1Options> = Layer.effect(
  L1,
  Effect.gen(function*() {
    const { url, chainId, signer, deployedAt, registry, stateUpdate, vault, provers, feeSignal, proofSystems, prover } = yield* ViemL1Options
    const chain: Chain = defineChain({
      id: chainId,
      name: `L1 ${chainId}`,
      nativeCurrency: { name: "Ether", symbol: "ETH", decimals: 18 },
      rpcUrls: { default: { http: [] } }
    })
    const providers = yield* makeProviders([url].flat())
    const client = createPublicClient({ chain, transport: providers.any, cacheTime: 0 })
    /** For requests about money. Compares the answers of all providers if there are several. */
    const witnesses = createPublicClient({ chain, transport: providers.all, cacheTime: 0 })

    const unavailable = (operation: string) => (error: unknown) => new L1Unavailable({ operation, reason: shortReason(error) })
    const ask = <A>(operation: string, request: () => Promise<A>): Effect.Effect<A, L1Unavailable> =>
      Effect.tryPromise({ try: request, catch: unavailable(operation) })

    const toBlock = ({ hash, number, timestamp }: { readonly number: bigint; readonly hash: Bytes32; readonly timestamp: bigint }): L1Block =>
      BlockAnswer.make({ number: toNumber(number), hash, timestamp })

    const latest = ask("eth_getBlockByNumber", () => client.getBlock({ blockTag: "latest" }).then(toBlock))

    const block = (number: number) =>
      Effect.tryPromise({
        try: async () => Option.some(toBlock(await client.getBlock({ blockNumber: BigInt(number) }))),
        catch: (error) => error
      }).pipe(
        Effect.catch((error) =>
          error instanceof BaseError && error.name === "BlockNotFoundError"
            ? Effect.succeed(Option.none<L1Block>())
            : Effect.fail(new L1Unavailable({ operation: "eth_getBlockByNumber", reason: shortReason(error) }))
        )
      )

    const timed = addTimes((blockNumber) => ask("eth_getBlockByNumber", () => client.getBlock({ blockNumber })))

    const office = makeOffice(witnesses, { registry, stateUpdate }, ask)
    const emitters = () => [registry, provers, ...office.known, vault, feeSignal]
    const logsOf = (from: number, to: number): Effect.Effect<ReadonlyArray<Log>, L1Unavailable> =>
      ask("eth_getLogs", () => client.getLogs({ address: emitters(), fromBlock: BigInt(from), toBlock: BigInt(to) }))
    /**
     * Reads the logs of one block from its receipts, for blocks with more logs than the provider returns. Anyone can cause such a block
     * with thousands of small payments to the vault. Receipts have no such limit.
     */
    const logsInReceipts = (number: number): Effect.Effect<ReadonlyArray<Log>, L1Unavailable> =>
      ask("eth_getBlockReceipts", async () => {
        const receipts = await client.getBlockReceipts({ blockNumber: BigInt(number) })
        const ours = emitters()
        return receipts.flatMap(({ logs }) => logs.filter(({ address }) => ours.includes(toAddress(address))))
      })

    const decoded = (from: number, to: number) =>
      (from < to ? logsOf(from, to) : Effect.catch(logsOf(from, to), () => logsInReceipts(from))).pipe(
        Effect.flatMap(timed),
        Effect.flatMap((logs) => Effect.mapError(decodeInTurns(logs), unavailable("eth_getLogs")))
      )
    let lastRead = 0
    const events = (from: number, to: number): Effect.Effect<ReadonlyArray<L1Event>, L1Unavailable> =>
      Effect.gen(function*() {
        // Blocks are read again after a reorganisation, which can take back a succession.
        if (from <= lastRead) office.forget()
        yield* office.present
        const found = yield* decoded(from, to)
        lastRead = to
        // The events of a new state update were not asked for.
        return (yield* office.learn(found)) ? yield* decoded(from, to) : found
      })

    const targets = () => ({ stateUpdate: office.last(), vault, feeSignal })
    const state = { abi: stateUpdateAbi } as const

    const estimate = ({ data, to }: EncodedCall, blockTag: "latest" | "pending") =>
      Effect.tryPromise({
        try: async () => {
          const range = updateRange(data)
          if (range !== undefined) {
            // The contract accepts an update that proves too little and does nothing (ST-1), so sending it would waste gas.
            const [[tipHash, proven], [known, start]] = await Promise.all([
              client.readContract({ ...state, address: to, functionName: "tip", blockTag }),
              client.readContract({ ...state, address: to, functionName: "boundary", args: [range.from], blockTag })
            ])
            if ((known || start > 0n) && range.from !== tipHash && start + range.blocks <= proven + range.tooFew)
              throw new CallRefused({ error: `AlreadyProven(${start + range.blocks}, ${proven})` })
          }
          return Gas.make(await client.estimateGas({ account: signer, to, data, blockTag }))
        },
        catch: (error) => {
          if (error instanceof CallRefused) return error
          const revert = revertOf(error)
          return revert === undefined
            ? new L1Unavailable({ operation: "eth_estimateGas", reason: shortReason(error) })
            : new CallRefused({ error: revert })
        }
      })

    const parsed = ({ raw }: SignedTransaction) => parseTransaction(raw as TransactionSerializedEIP1559)

    const gasMarket = ask("eth_maxPriorityFeePerGas", async () => {
      const [{ baseFeePerGas }, priorityFee] = await Promise.all([client.getBlock({ blockTag: "latest" }), client.estimateMaxPriorityFeePerGas()])
      return MarketAnswer.make({ baseFee: baseFeePerGas ?? 0n, priorityFee })
    })

    const signTo = ({ data, to }: EncodedCall, nonce: number, gas: bigint, { maxFeePerGas, maxPriorityFeePerGas }: Fees) =>
      Effect.map(
        signed(() => signer.signTransaction({ type: "eip1559", chainId, nonce, to, data, gas, maxFeePerGas, maxPriorityFeePerGas })),
        (raw): SignedTransaction => ({ nonce, raw: HexBytes.make(raw), hash: TransactionHash.make(keccak256(raw)) })
      )

    const sender = toAddress(signer.address)
    const account = prover ?? sender
    const nonceAt = (blockTag: "latest" | "pending") =>
      ask(
        "eth_getTransactionCount",
        () => (blockTag === "latest" ? witnesses : client).getTransactionCount({ address: sender, blockTag }).then((nonce) => Count.make(nonce))
      )

    const isOwnCall = (call: EncodedCall) => isNodeCall({ stateUpdates: office.known, vault, feeSignal }, call)
    const checkOwn = (transaction: SignedTransaction) =>
      Effect.flatMap(
        Effect.promise(() => whyForeign(transaction, { account: sender, chainId, isNodeCall: isOwnCall })),
        (reason) => reason === undefined ? Effect.void : Effect.fail(new TransactionForeign({ reason }))
      )

    const useOf = (nonce: number) =>
      Effect.tryPromise({ try: () => findUse(client, sender, nonce), catch: (error) => error }).pipe(
        Effect.map(Option.fromUndefinedOr),
        // The provider may no longer have the state of that block.
        Effect.catch((error) =>
          answerIn(error) === undefined
            ? Effect.fail(new L1Unavailable({ operation: "eth_getTransactionCount", reason: shortReason(error) }))
            : Effect.succeed(Option.none())
        )
      )

    const callOf = (transaction: SignedTransaction): EncodedCall => {
      const { data, to } = parsed(transaction)
      return { to: to as Address, data: data ?? "0x" }
    }

    const knows = (hash: TransactionHash) =>
      Effect.tryPromise({ try: () => client.getTransaction({ hash }), catch: (error) => error }).pipe(
        Effect.as(true),
        Effect.catch((error) =>
          error instanceof TransactionNotFoundError
            ? Effect.succeed(false)
            : Effect.fail(new L1Unavailable({ operation: "eth_getTransactionByHash", reason: shortReason(error) }))
        )
      )

    const signal = Effect.gen(function*() {
      const { number } = yield* latest
      const at = { blockNumber: BigInt(number) } as const
      const contract = { ...at, address: feeSignal, abi: feeSignalAbi } as const
      const [epoch, multiplier, flagged, minUpdates, registered, [reputation, updates]] = yield* ask("FeeSignal", () =>
        Promise.all([
          client.readContract({ ...contract, functionName: "epoch" }),
          client.readContract({ ...contract, functionName: "multiplier" }),
          client.readContract({ ...contract, functionName: "hasFlagged", args: [signer.address] }),
          client.readContract({ ...contract, functionName: "minUpdates" }),
          client.readContract({ ...at, address: provers, abi: proverRegistryAbi, functionName: "isRegistered", args: [signer.address] }),
          client.readContract({ ...at, address: vault, abi: rewardVaultAbi, functionName: "reputationOf", args: [signer.address] })
        ]))
      return { epoch: BigInt(epoch), multiplier, flagged, minUpdates: BigInt(minUpdates), registered, reputation, updates }
    })

    // Clients use different error messages, even for "already known". So ask L1 whether it has the transaction.
    const send = ({ hash, raw }: SignedTransaction) =>
      Effect.tryPromise({ try: () => client.sendRawTransaction({ serializedTransaction: raw }), catch: (error) => error }).pipe(
        Effect.asVoid,
        Effect.catch((error) => {
          const answer = answerIn(error)
          return answer === undefined
            ? Effect.fail(new L1Unavailable({ operation: "eth_sendRawTransaction", reason: shortReason(error) }))
            : Effect.flatMap(knows(hash), (known) => known ? Effect.void : Effect.fail(new TransactionRefused({ reason: answer })))
        })
      )

    const receipt = (hash: TransactionHash) =>
      Effect.tryPromise({
        try: async () => {
          const { blockNumber, effectiveGasPrice, gasUsed, status } = await witnesses.getTransactionReceipt({ hash })
          return Option.some<Receipt>(ReceiptAnswer.make({
            block: toNumber(blockNumber),
            succeeded: status === "success",
            gasUsed,
            cost: gasUsed * effectiveGasPrice
          }))
        },
        catch: (error) => error
      }).pipe(
        Effect.catch((error) =>
          error instanceof TransactionReceiptNotFoundError || error instanceof TransactionNotFoundError
            ? Effect.succeed(Option.none<Receipt>())
            : Effect.fail(new L1Unavailable({ operation: "eth_getTransactionReceipt", reason: shortReason(error) }))
        )
      )

    const read = <A>(functionName: string, request: () => Promise<A>) => ask(`RewardVault.${functionName}`, request)
    const contract = { address: vault, abi: rewardVaultAbi } as const

    return L1.of({
      account,
      sender,
      chainId: BigInt(chainId),
      registry,
      feeSignal,
      proofSystems,
      deployedAt,
      latest,
      block,
      events,
      dryRun: (call) => Effect.andThen(office.present, Effect.suspend(() => estimate(encodeCall(targets(), call), "pending"))),
      gasMarket,
      nextNonce: nonceAt("latest"),
      pendingNonce: nonceAt("pending"),
      balance: ask("eth_getBalance", () => witnesses.getBalance({ address: sender }).then((wei) => Amount.make(wei))),
      useOf,
      sign: (call, nonce, gas, fees) => signTo(encodeCall(targets(), call), nonce, gas, fees),
      checkOwn,
      signal,
      dryRunSigned: (transaction) => estimate(callOf(transaction), "latest"),
      feesOf: (transaction) => {
        const { maxFeePerGas, maxPriorityFeePerGas } = parsed(transaction)
        return { maxFeePerGas: maxFeePerGas ?? 0n, maxPriorityFeePerGas: maxPriorityFeePerGas ?? 0n }
      },
      worstCost: (transaction) => {
        const { gas = 0n, maxFeePerGas = 0n } = parsed(transaction)
        return gas * maxFeePerGas
      },
      resign: (transaction, gas, fees) => Effect.andThen(checkOwn(transaction), signTo(callOf(transaction), transaction.nonce, gas, fees)),
      cancel: ({ nonce }, fees) => signTo({ to: sender, data: "0x" }, nonce, emptyGas, fees),
      knows,
      send,
      receipt,
      creditOf: (account) =>
        read("creditOf", () => witnesses.readContract({ ...contract, functionName: "creditOf", args: [account] }).then((amount) => Wei.make(amount))),
      balances: ({ number }) => {
        const blockNumber = BigInt(number)
        const contracts = [
          { ...contract, functionName: "creditOf", args: [account] },
          { ...contract, functionName: "unallocated" },
          { ...contract, functionName: "redundancyReserve" },
          { ...contract, functionName: "protocolReserve" }
        ] as const
        return Effect.map(
          read("balances", () =>
            Promise.all([
              // The call includes the code that makes the four calls, so this chain needs no multicall contract.
              witnesses.multicall({ contracts, blockNumber, deployless: true, allowFailure: false }),
              witnesses.getBalance({ address: vault, blockNumber })
            ])),
          ([[credit, unallocated, redundancyReserve, protocolReserve], balance]) => ({ credit, unallocated, redundancyReserve, protocolReserve, balance })
        )
      },
      takesProofs: (system, verifyingKeys, successor) =>
        Effect.flatMap(successor === undefined ? office.present : Effect.succeed(successor), (address) =>
          ask("StateUpdate.verifierOf", async () => {
            try {
              const verifier = await client.readContract({ ...state, address, functionName: "verifierOf", args: [system] })
              return await client.readContract({ address: verifier, abi: groth16BatchVerifierAbi, functionName: "verifyingKeysHash" }) === verifyingKeys
            } catch (error) {
              // There is no such verifier, or no contract of a version that this node knows.
              if (
                error instanceof BaseError &&
                error.walk((each) => each instanceof ContractFunctionZeroDataError || each instanceof ContractFunctionRevertedError)
              ) return false
              throw error
            }
          })),
      // Turns depend on the time of the block that would include an update, which is the pending one.
      turn: Effect.flatMap(office.present, (address) => ask("StateUpdate.turn", async (): Promise<Turn> => {
        const [inFallback, index, holder, endsAt] = await client.readContract({ ...state, address, functionName: "turn", blockTag: "pending" })
        return {
          inFallback,
          index: Count.make(Number(index)),
          holder: holder === zeroAddress ? Option.none() : Option.some(toAddress(holder)),
          endsAt: endsAt === 0n ? Option.none() : Option.some(endsAt)
        }
      })),
      redundancyClaim: (to) =>
        Effect.map(
          Effect.flatMap(
            office.present,
            (address) => ask("StateUpdate.boundary", () => client.readContract({ ...state, address, functionName: "boundary", args: [to] }))
          ),
          ([, , claim]) => claim
        ),
      reputationOf: (account) =>
        Effect.map(
          read("reputationOf", () => client.readContract({ ...contract, functionName: "reputationOf", args: [account] })),
          ([reputation, updates]): Reputation => ({ reputation, updates })
        ),
      totalReputation: read("totalReputation", () => client.readContract({ ...contract, functionName: "totalReputation" }))
    })
  })
)
