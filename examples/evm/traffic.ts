/**
 * The chain's users: `node traffic.ts URL COUNT` lets geth make that many more blocks, each with a
 * transfer to a new account and a call of a contract.
 */
import { Effect } from "effect"
import { compileContract, runMain } from "lignum/rollup"
import { join } from "node:path"
import {
  createWalletClient,
  getContractAddress,
  type Hex,
  http,
  keccak256,
  parseAbi,
  parseEther,
  publicActions,
  slice,
  toHex,
  withRetry
} from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { localhost } from "viem/chains"

const url = process.argv[2]
const count = Number(process.argv[3])
if (url === undefined || !Number.isInteger(count) || count < 1) {
  console.error("usage: node traffic.ts URL COUNT, with geth's URL and a number of blocks")
  process.exit(2)
}

/** The public key of the account that `geth --dev` funds. */
const account = privateKeyToAccount("0xb71c71a67e1177ad4e901695e1b4b9ee17ae16c6668d313eac2f96dbcda3f291")
const geth = createWalletClient({ account, chain: localhost, transport: http(url) })
  .extend(publicActions)
const abi = parseAbi(["function enter(address player) payable"])
const terms = { gas: 1_000_000n, maxFeePerGas: 2_000_000_000n, maxPriorityFeePerGas: 1n }

const makeBlocks = async (bytecode: Hex): Promise<bigint> => {
  let nonce = await geth.getTransactionCount(account)
  const raffle = getContractAddress({ from: account.address, nonce: BigInt(nonce) })
  let hash = await geth.deployContract({ ...terms, abi, bytecode, nonce: nonce++ })
  for (let made = 1;; made++, nonce += 2) {
    // If geth lacks the receipt for a moment, `waitForTransactionReceipt` asks again at the next block, and none comes.
    const { blockNumber } = await withRetry(() => geth.getTransactionReceipt({ hash }), {
      delay: 20,
      retryCount: 6_000
    })
    if (made === count) return blockNumber
    const player = slice(keccak256(toHex(nonce)), 12)
    const value = parseEther("1")
    // geth makes a block as soon as it can. So the later transaction goes first, and waits.
    const call = { address: raffle, abi, functionName: "enter", args: [player] } as const
    hash = await geth.writeContract({ ...terms, ...call, value, nonce: nonce + 1 })
    await geth.sendTransaction({ ...terms, to: player, value, nonce })
  }
}

runMain(Effect.gen(function*() {
  const bytecode = yield* compileContract(join(import.meta.dirname, "Raffle.sol"))
  const newest = yield* Effect.tryPromise({ try: () => makeBlocks(bytecode), catch: (error) => error as Error })
  yield* Effect.log(`geth is at block ${newest}`)
}))
