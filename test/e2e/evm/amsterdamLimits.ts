/**
 * The limits that Amsterdam adds or moves, in the form of `limits.ts`. Each changes whether a transaction is valid or
 * succeeds.
 */
import { concat, keccak256, pad, parseEther, slice, toHex } from "viem"
import { delegating, filled, recorder, rich } from "./limits.ts"
import { assemble } from "./transactions.ts"

/** A transaction can spend only this much on execution. Its further gas is a reservoir for new state (EIP-8037). */
export const executionCap = 2n ** 24n

const stateGas = (bytes) => 1_530n * bytes
export const newAccountGas = stateGas(120n)

export const unusedAddress = (number) => slice(keccak256(toHex(`unused ${number}`)), 12)

const [idle, writer, expander] = ["0xa0a1", "0xa0a2", "0xa0a3"].map((address) => pad(address, { size: 20 }))
const builderDeposits = "0x0000bff46984e3725691fa540a8c7589300d8282"
const builderExits = "0x000064d678505ad48f8ccb093bc65613800e8282"

export const amsterdamAccounts = {
  [idle]: { balance: "0x1" },
  [writer]: { balance: "0x0", nonce: "0x1", code: assemble("SLOTNUM", "NUMBER", "SSTORE") },
  [expander]: { balance: "0x0", nonce: "0x1", code: assemble("PUSH0", "PUSH0", "CALLDATALOAD", "MSTORE") }
}

/** A creation that fills the stack with different words, runs an instruction of EIP-8024, and logs the top three. */
const onStack = (depth, opcode, immediate) => {
  const words = Array.from({ length: Number(depth) }, (_, i) => i + 1)
  return { data: concat([assemble(words, opcode), toHex(immediate, { size: 1 }), assemble(0, 0, "LOG3")]) }
}

const stackLimits = (opcode, lastImmediate, deepest) => ({
  [`${opcode} with the immediate ${lastImmediate}`]: (step) => onStack(300, opcode, lastImmediate + step),
  [`${opcode} with the immediate 128`]: (step) => onStack(300, opcode, 128n + step),
  [`${opcode} on ${deepest.words} words`]: (step) => onStack(deepest.words + step, opcode, deepest.immediate)
})

export const amsterdamLimits = {
  // EIP-7954
  "init code of 131,072 bytes": (step) => ({ data: filled(131_072n + step), gas: 9_000_000n }),
  "CREATE with 131,072 bytes": (step) => ({ data: assemble(131_072n + step, 0, 0, "CREATE") }),
  "code of 65,536 bytes": (step) => ({ data: assemble(65_536n + step, 0, "RETURN"), gas: stateGas(66_000n) }),
  // EIP-2780, EIP-7976 and EIP-7981
  "gas of a transfer to oneself": (step) => ({ to: rich.address, value: 1n, gas: 12_000n + step }),
  "gas of a call without ether": (step) => ({ to: idle, gas: 15_000n + step }),
  "gas of a call with ether": (step) => ({ to: idle, value: 1n, gas: 21_000n + step }),
  "intrinsic gas of a creation": (step) => ({ gas: 24_000n + step }),
  "gas of an authorization": (step) => ({ ...delegating({ chainId: 5 }), to: idle, gas: 15_000n + 7_816n + step }),
  "gas of an access list": (step) => {
    return {
      to: idle,
      accessList: [{ address: recorder, storageKeys: [pad("0x01")] }],
      gas: 15_000n + 4_900n + 52n * 64n + step
    }
  },
  "gas at the floor of 64 for a byte": (step) => ({ to: idle, data: filled(1_000), gas: 15_000n + 64_000n + step }),
  // EIP-8037 and EIP-8038
  "state gas of a creation": (step) => ({ gas: 24_000n + newAccountGas + step }),
  "state gas of a new recipient": (step, { nonce }) => ({
    to: unusedAddress(nonce),
    value: 1n,
    gas: 21_000n + newAccountGas + step
  }),
  "state gas of a new slot": (step) => ({ to: writer, gas: 15_004n + 12_100n + stateGas(64n) + step }),
  "floor at the cap of execution": (step) => ({
    to: idle,
    data: filled((executionCap - 15_000n) / 64n + step),
    gas: 2n * executionCap
  }),
  "memory at the cap of execution": (step) => ({
    to: expander,
    data: pad(toHex(32n * (91_874n + step))),
    gas: 2n * executionCap
  }),
  // EIP-8024
  ...stackLimits("DUPN", 90n, { immediate: 90n, words: 235n }),
  ...stackLimits("SWAPN", 90n, { immediate: 90n, words: 236n }),
  ...stackLimits("EXCHANGE", 81n, { immediate: 143n, words: 30n }),
  // EIP-8282
  "builder's deposit of 1 ETH": (step) => {
    const data = concat([filled(80, "ab"), toHex(10n ** 9n + step, { size: 8 }), filled(96, "cd")])
    return { to: builderDeposits, data, value: parseEther("2"), gas: 2_000_000n }
  },
  "builder's exit of 48 bytes": (step) => ({ to: builderExits, data: filled(48n + step, "ab"), value: 100n })
}
