/**
 * Seeded traffic of an OP Stack chain: deposits, settings, all types of transactions, their limits, and an L1 that
 * stalls.
 */
import { Effect } from "effect"
import { concat, encodeFunctionData, pad, parseAbi, parseEther, toHex, zeroAddress } from "viem"
import { chainConfig } from "viem/op-stack"
import { l1Account } from "../../../src/devnet/Chain.ts"
import {
  drawLimits,
  executionLimits,
  filled,
  jovianLimits,
  limitAccounts,
  nextBlock,
  recorder,
  rich,
  signedLimits,
  usualTerms
} from "../evm/limits.ts"
import { signed } from "../evm/signing.ts"
import { assemble, genesisAccounts, randomTransaction } from "../evm/transactions.ts"
import { precompileCalls } from "../sp1/precompiles.ts"
import { blockSeconds, maxDrift } from "./DrivenChain.ts"
import { batcher } from "./optimism.ts"
import { wait } from "./tools.ts"

const bystanders = 1_000
const user = l1Account(6).account
export const depositor = l1Account(5).account
export const alloc = {
  ...genesisAccounts(bystanders),
  ...limitAccounts,
  [user.address]: { balance: toHex(parseEther("1000000")) }
}

const passerAbi = parseAbi(["function initiateWithdrawal(address, uint256, bytes) payable"])

const call = ({ abi, address }, functionName, ...args) => ({
  to: address,
  data: encodeFunctionData({ abi, functionName, args })
})

/** Without `to`, it creates a contract. */
export const deposit = (portal, mint, { data = "0x", gas = 300_000n, to = undefined, value = 0n }) => ({
  ...call(portal, "depositTransaction", to ?? zeroAddress, value, gas, to === undefined, data),
  value: mint
})

export const withdrawal = (to, value) => ({
  ...call({ abi: passerAbi, ...chainConfig.contracts.l2ToL1MessagePasser }, "initiateWithdrawal", to, 100_000n, "0x"),
  value
})

const depositLimits = {
  ...executionLimits,
  "data of 120,000 bytes": (step) => ({ to: recorder, data: filled(120_000n + step), gas: 2_000_000n }),
  "gas of all deposits": (step) => ({ to: recorder, gas: 20_000_000n + step }),
  "mint of 2^64": (step) => ({ to: recorder, mint: 2n ** 64n + step }),
  "mint of 2^128": (step) => ({ to: recorder, mint: 2n ** 128n + step }),
  "mint of 2^128 that fails": (step) => ({ data: "0xfe", mint: 2n ** 128n + step }),
  "value of 2^256 - 2": (step) => ({ to: recorder, mint: 1n, value: 2n ** 256n - 2n + step })
}

/** The highest number of this many bits, and for the other steps the two below it. SystemConfig takes no wider one. */
const top = (bits, step) => 2n ** BigInt(bits) - 2n + step

const settingLimits = {
  "lowest gas limit": (step) => ({ setGasLimit: [21_000_000n + step] }),
  "highest gas limit": (step) => ({ setGasLimit: [500_000_000n + step] }),
  "lowest denominator": (step) => ({ setEIP1559Params: [1n + step, 1] }),
  "highest denominator, and a target of 1 gas": (step) => ({ setEIP1559Params: [top(32, step), 21_000_000] }),
  // With so small a target, each block raises the base fee.
  "highest minimum of the base fee": (step) => ({ setMinBaseFee: [top(64, step)], setEIP1559Params: [250, 1_000] }),
  "highest scalars of L1's fee": (step) => ({ setGasConfigEcotone: [top(32, step), top(32, step)] }),
  "lowest scalars of L1's fee": (step) => ({ setGasConfigEcotone: [1n + step, 0] }),
  "highest operator fee": (step) => ({ setOperatorFeeScalars: [top(32, step), top(64, step)] }),
  "highest footprint scalar": (step) => ({ setDAFootprintGasScalar: [top(16, step)] })
}

/**
 * Returns the blocks, each with the name of the `limit` of its first signed transaction. L1 stalls once, within the
 * first 200. The origins fall behind L1, so a deposit or a setting reaches L2 about half as late again as it was sent.
 */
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

  const drawSigned = (gasPrice) =>
    oneOf([
      ...Array(6).fill(() => ofEvm(true)),
      () => Effect.succeed({ to: stranger(), value: 1n, gasPrice }),
      () =>
        Effect.succeed({ to: stranger(), gasPrice, accessList: [{ address: stranger(), storageKeys: [pad("0x01")] }] }),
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

  const [ofSigned, ofDeposits, ofSettings] = [{ ...signedLimits, ...jovianLimits }, depositLimits, settingLimits].map((
    it
  ) => drawLimits(it, random))
  const set = (name, args) => sendToL1(l1.account, call(system, name, ...args))
  // anvil takes no transaction with a value of 2^128, so this contract pays. Its input is the value, and then the call.
  const payer = pad("0x9a7e", { size: 20 })
  const forward = [0, 0, 32, "CALLDATASIZE", "SUB", 32, 0, "CALLDATALOAD", portal.address, "GAS", "CALL"]
  yield* l1.rpc("anvil_setCode", payer, assemble("CALLDATASIZE", 0, 0, "CALLDATACOPY", forward))
  yield* l1.rpc("anvil_setBalance", payer, toHex(2n ** 190n))
  yield* l1.rpc("evm_setBlockGasLimit", toHex(60_000_000))

  const blocks = []
  let extreme = {}
  for (let i = 0; i < count; i++) {
    if (i % 3 === 0) {
      const { mint = 0n, ...rest } = ofDeposits.next().value.make()
      yield* sendToL1(depositor, {
        to: payer,
        data: concat([pad(toHex(mint)), deposit(portal, mint, rest).data]),
        gas: 45_000_000n
      })
    } else {
      while (chance(1, 2))
        yield* sendToL1(depositor, deposit(portal, BigInt(oneOf([0, 1 + integer(1e9)])), yield* drawDeposit()))
    }
    if (i % 4 === 0) {
      const [name, draw] = settings[i / 4 % settings.length]
      yield* set(name, draw())
    }
    // Extreme settings crowd out signed transactions, so they begin late, and each lasts for three blocks of L1.
    if (i >= 170 && i % 5 === 0) {
      extreme = ofSettings.next().value.make()
      for (const [name, args] of Object.entries(extreme)) yield* set(name, args)
    } else if (i % 5 === 3) {
      for (const [name, draw] of settings) if (name in extreme) yield* set(name, draw())
    }

    const next = { ...yield* wait(nextBlock(l2)), unknownFees: 2n ** 80n }
    const { make, name } = ofSigned.next().value
    const atLimit = { ...usualTerms(next), ...make(next) }
    const transactions = [atLimit]
    let nonce = next.nonce + (atLimit.privateKey === rich.privateKey ? 1n : 0n)
    for (let j = 0; j < 2; j++)
      transactions.push({ ...usualTerms({ ...next, nonce: nonce++ }), ...yield* drawSigned(next.baseFee + 1n) })
    const l1Seconds = i === 60
      ? maxDrift + 10 * blockSeconds
      : oneOf([1, 1, 1, 1, 2, 3]) * blockSeconds - integer(2) * 7
    blocks.push({
      ...yield* makeBlock(yield* wait(Promise.all(transactions.map(signed))), l1Seconds, sender),
      limit: name
    })
  }
  return blocks
})
