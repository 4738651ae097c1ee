/** Seeded traffic of an OP Stack chain: deposits, settings, all types of transactions, and an L1 that stalls. */
import { Effect } from "effect"
import { encodeFunctionData, pad, parseAbi, parseEther, toHex, zeroAddress } from "viem"
import { chainConfig } from "viem/op-stack"
import { l1Account } from "../../../src/devnet/Chain.ts"
import { genesisAccounts, randomTransaction } from "../evm/transactions.ts"
import { precompileCalls } from "../sp1/precompiles.ts"
import { blockSeconds, maxDrift } from "./DrivenChain.ts"
import { batcher } from "./optimism.ts"
import { wait } from "./tools.ts"

const bystanders = 1_000
const user = l1Account(6).account
export const depositor = l1Account(5).account
export const alloc = { ...genesisAccounts(bystanders), [user.address]: { balance: toHex(parseEther("1000000")) } }

const passerAbi = parseAbi(["function initiateWithdrawal(address, uint256, bytes) payable"])

const call = ({ abi, address }, functionName, ...args) => ({ to: address, data: encodeFunctionData({ abi, functionName, args }) })

/** Without `to`, it creates a contract. */
export const deposit = (portal, mint, { data = "0x", gas = 300_000n, to = undefined, value = 0n }) => ({
  ...call(portal, "depositTransaction", to ?? zeroAddress, value, gas, to === undefined, data),
  value: mint
})

export const withdrawal = (to, value) => ({
  ...call({ abi: passerAbi, ...chainConfig.contracts.l2ToL1MessagePasser }, "initiateWithdrawal", to, 100_000n, "0x"),
  value
})

/** Returns the blocks. L1 stalls once, within the first 200. */
export const makeRandomBlocks = Effect.fnUntraced(function*(chain, random, count) {
  const { chance, integer } = random
  const { l1, l2, makeBlock, portal, sendToL1, system } = chain
  const oneOf = (list) => list[integer(list.length)]
  const ofEvm = (hasDelegations) => wait(randomTransaction({ client: l2 }, random, { bystanders, hasDelegations }))
  const stranger = () => toHex(0x200000 + integer(50), { size: 20 })
  const precompileCall = () => {
    const { input, target } = oneOf(oneOf(precompileCalls))
    return { to: target, data: input }
  }

  const drawSigned = () =>
    oneOf([
      ...Array(6).fill(() => ofEvm(true)),
      () => Effect.succeed({ to: stranger(), value: 1n, gasPrice: 10n ** 11n }),
      () => Effect.succeed({ to: stranger(), gasPrice: 10n ** 11n, accessList: [{ address: stranger(), storageKeys: [pad("0x01")] }] }),
      () => Effect.succeed(withdrawal(stranger(), 5n)),
      () => Effect.succeed(precompileCall())
    ])()

  const drawDeposit = () =>
    oneOf([
      () => Effect.map(ofEvm(false), ({ data, value }) => ({ data, value })),
      () => Effect.succeed({ to: stranger(), value: BigInt(integer(1_000)) }),
      // These halt, revert, and send more than they have.
      () => Effect.succeed({ data: oneOf(["0xfe", "0x5f5ffd"]), value: 1n }),
      () => Effect.succeed({ to: oneOf([stranger(), undefined]), value: parseEther("1000") }),
      () => Effect.succeed(withdrawal(stranger(), 1n)),
      () => Effect.succeed(precompileCall())
    ])()

  let sender = batcher.account
  const settings = Object.entries({
    setBatcherHash: () => [pad((sender = l1Account(oneOf([3, 4, 7])).account).address)],
    setGasConfigEcotone: () => [integer(10_000), integer(1_000_000)],
    // op-node ignores a scalar with bits in its padding.
    setGasConfig: () => [0n, BigInt(integer(10_000)) + oneOf([0n, 1n << 40n])],
    setGasLimit: () => [BigInt(25_000_000 + integer(20_000_000))],
    setUnsafeBlockSigner: () => [stranger()],
    setEIP1559Params: () => [20 + integer(300), 1 + integer(10)],
    setOperatorFeeScalars: () => [integer(1_000), BigInt(integer(1e9))],
    setMinBaseFee: () => [BigInt(oneOf([0, integer(2e9)]))],
    setDAFootprintGasScalar: () => [oneOf([0, 1 + integer(2_000)])]
  })

  const blocks = []
  for (let i = 0; i < count; i++) {
    while (chance(1, 3)) yield* sendToL1(depositor, deposit(portal, BigInt(oneOf([0, 1 + integer(1e9)])), yield* drawDeposit()))
    if (i % 4 === 0) {
      const [name, draw] = settings[i / 4 % settings.length]
      yield* sendToL1(l1.account, call(system, name, ...draw()))
    }
    const l1Seconds = i === 60 ? maxDrift + 10 * blockSeconds : oneOf([1, 1, 1, 1, 2, 3]) * blockSeconds - integer(2) * 7
    blocks.push(yield* makeBlock([yield* drawSigned(), yield* drawSigned()], l1Seconds, sender))
  }
  return blocks
})
