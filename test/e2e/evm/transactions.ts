/** Transactions for which two EVMs may read different parts of the state. */
import { concat, getContractAddress, keccak256, pad, toHex } from "viem"
import { privateKeyToAccount } from "viem/accounts"

const opcodes = {
  STOP: 0x00,
  ADD: 0x01,
  MUL: 0x02,
  SUB: 0x03,
  DIV: 0x04,
  SMOD: 0x07,
  ADDMOD: 0x08,
  MULMOD: 0x09,
  EXP: 0x0a,
  GT: 0x11,
  SLT: 0x12,
  SAR: 0x1d,
  KECCAK256: 0x20,
  ADDRESS: 0x30,
  BALANCE: 0x31,
  CALLER: 0x33,
  CALLDATALOAD: 0x35,
  CALLDATASIZE: 0x36,
  CALLDATACOPY: 0x37,
  CODECOPY: 0x39,
  GASPRICE: 0x3a,
  EXTCODESIZE: 0x3b,
  EXTCODECOPY: 0x3c,
  EXTCODEHASH: 0x3f,
  BLOCKHASH: 0x40,
  COINBASE: 0x41,
  NUMBER: 0x43,
  BASEFEE: 0x48,
  BLOBBASEFEE: 0x4a,
  SLOTNUM: 0x4b,
  POP: 0x50,
  MSTORE: 0x52,
  SLOAD: 0x54,
  SSTORE: 0x55,
  JUMPI: 0x57,
  GAS: 0x5a,
  JUMPDEST: 0x5b,
  TSTORE: 0x5d,
  MCOPY: 0x5e,
  PUSH0: 0x5f,
  DUP1: 0x80,
  DUP2: 0x81,
  DUP3: 0x82,
  LOG0: 0xa0,
  LOG3: 0xa3,
  DUPN: 0xe6,
  SWAPN: 0xe7,
  EXCHANGE: 0xe8,
  CREATE: 0xf0,
  CALL: 0xf1,
  CALLCODE: 0xf2,
  RETURN: 0xf3,
  DELEGATECALL: 0xf4,
  CREATE2: 0xf5,
  STATICCALL: 0xfa,
  REVERT: 0xfd,
  SELFDESTRUCT: 0xff
}

const push = (value) => {
  const size = Math.ceil(BigInt(value).toString(16).length / 2)
  return concat([toHex(0x5f + size), toHex(BigInt(value), { size })])
}

/** Each word is an opcode's name, or a value to push. */
export const assemble = (...words) =>
  concat(words.flat(Infinity).map((word) => word in opcodes ? toHex(opcodes[word], { size: 1 }) : push(word)))

const addressOf = (number) => toHex(number, { size: 20 })
const first = [0, "CALLDATALOAD"]
const second = [32, "CALLDATALOAD"]

/** The start of a new contract, which at once destroys itself. */
const fleeting = assemble("CALLER", "SELFDESTRUCT")

/** Contracts that do one thing with an address, a slot or a salt, and with an amount. */
const tools = {
  destroy: [first, "SELFDESTRUCT"],
  call: [0, 0, 0, 0, second, first, "GAS", "CALL"],
  callCode: [0, 0, 0, 0, second, first, "GAS", "CALLCODE"],
  delegateCall: [0, 0, 0, 0, first, "GAS", "DELEGATECALL"],
  staticCall: [0, 0, 0, 0, first, "GAS", "STATICCALL"],
  balance: [first, "BALANCE"],
  codeSize: [first, "EXTCODESIZE"],
  codeHash: [first, "EXTCODEHASH"],
  codeCopy: [32, 0, 0, first, "EXTCODECOPY"],
  load: [first, "SLOAD"],
  store: [second, first, "SSTORE"],
  storeAndRevert: [second, first, "SSTORE", 0, 0, "REVERT"],
  blockHash: [first, "NUMBER", "SUB", "BLOCKHASH"],
  create: [0, 0, second, "CREATE"],
  createAndDestroy: [fleeting, 0, "MSTORE", first, 2, 30, second, "CREATE2"]
}
const toolNames = Object.keys(tools)
const toolAt = (name) => addressOf(0x1000 + toolNames.indexOf(name))
const takesNumber = (name) => toolNames.indexOf(name) >= toolNames.indexOf("load")

const slots = 24
const firstBystander = 0x100000
const bystander = (number) => addressOf(firstBystander + number)

/** The tools, and accounts that make the trie deep. Every second one has code of its own. */
export const genesisAccounts = (bystanders) => {
  const storage = Object.fromEntries(Array.from({ length: slots }, (_, slot) => [pad(toHex(slot)), pad("0x01")]))
  return Object.fromEntries([
    ...toolNames.map((
      name
    ) => [toolAt(name), { balance: "0xffff", nonce: "0x1", code: assemble(tools[name]), storage }]),
    ...Array.from(
      { length: bystanders },
      (_, i) => [bystander(i), { balance: "0x1", ...i % 2 === 0 && { code: assemble(i) } }]
    )
  ])
}

const use = (tool, gas, subject, amount = 0) => [
  subject,
  0,
  "MSTORE",
  amount,
  32,
  "MSTORE",
  0,
  0,
  64,
  0,
  0,
  tool,
  gas,
  "CALL",
  "POP"
]

const tooMuch = 10n ** 30n
const wallets = Array.from({ length: 12 }, (_, i) => privateKeyToAccount(keccak256(toHex(i))))

/** Lets a wallet run the code at each address in turn (EIP-7702). */
const delegation = async ({ client }, wallet, ...addresses) => {
  const nonce = await client.getTransactionCount(wallet)
  const signing = addresses.map((address, i) =>
    wallet.signAuthorization({ address, chainId: client.chain.id, nonce: nonce + i })
  )
  return { to: wallet.address, authorizationList: await Promise.all(signing) }
}

/** A creation that uses some tools, each with gas that may end at any of its steps. */
export const randomTransaction = async (geth, { chance, integer }, { bystanders, hasDelegations, hasStateGas }) => {
  const oneOf = (list) => list[integer(list.length)]
  const anyAccount = () =>
    oneOf([
      bystander(integer(bystanders)),
      bystander(integer(2 * bystanders)),
      addressOf(integer(19)),
      toolAt(oneOf(toolNames)),
      oneOf(wallets).address,
      // Once it has ether, `createAndDestroy` removes this account from the trie.
      getContractAddress({
        opcode: "CREATE2",
        from: toolAt("createAndDestroy"),
        salt: pad(toHex(integer(slots))),
        bytecode: fleeting
      })
    ])
  // Under Amsterdam, new state costs more, and the gas beyond 2^24 pays for it first.
  const withStateGas = () => BigInt(oneOf([80_000 + integer(500_000), 3_000_000, 2 ** 24 + integer(600_000)]))
  if (hasStateGas && chance(1, 8)) {
    const targets = Array.from({ length: 3 }, () => oneOf([addressOf(0), toolAt("store"), anyAccount()]))
    return { ...await delegation(geth, oneOf(wallets), ...targets), value: BigInt(integer(2)), gas: withStateGas() }
  }
  if (hasDelegations && chance(1, 8)) return delegation(geth, oneOf(wallets), anyAccount())
  const steps = Array.from({ length: 1 + integer(10) }, () => {
    const name = oneOf([...toolNames, "call", "store", "store"])
    const gas = integer(oneOf([40, 300, 3_000, 6_000, 13_000, 40_000, 150_000, hasStateGas ? 600_000 : 150_000]))
    const subject = takesNumber(name) ? integer(slots) : anyAccount()
    return use(chance(1, 10) ? oneOf(wallets).address : toolAt(name), gas, subject, oneOf([0, 0, 1, tooMuch]))
  })
  const end = oneOf([[], [32, 0, "RETURN"], [0, 0, "REVERT"], [anyAccount(), "SELFDESTRUCT"]])
  const value = BigInt(integer(2))
  return {
    data: assemble(steps, end),
    value,
    gas: hasStateGas ? withStateGas() : BigInt(oneOf([80_000 + integer(60_000), 1_000_000]))
  }
}

/** Spends all its gas on SELFDESTRUCTs that run out of gas, each with the next bystander as its heir. */
export const failingDestructions = (gas) => {
  const start = assemble(firstBystander)
  const loop = ["JUMPDEST", 1, "ADD", "DUP1", 0, "MSTORE", 0, 0, 32, 0, toolAt("destroy"), 10, "DELEGATECALL", "POP"]
  return { gas, data: concat([start, assemble(loop, "GAS", 500, "SLT", start.length / 2 - 1, "JUMPI")]) }
}

/** Makes the blocks for which ethrex is known to read more than geth, and last one whose order of updates matters. */
export const makeAwkwardBlocks = async (geth) => {
  await geth.makeBlock([await delegation(geth, wallets[0], bystander(2))])
  await geth.makeBlock([{ data: assemble(use(toolAt("call"), 100_000, wallets[0].address, tooMuch)) }])
  await geth.makeBlock([failingDestructions(60_000n)])

  // One account goes and another comes, in a branch of the trie that has only one more.
  const { account } = geth.client
  const going = getContractAddress({
    from: account.address,
    nonce: BigInt(await geth.client.getTransactionCount(account) + 2)
  })
  const branch = [going]
  const isBeside = (a, b) =>
    keccak256(a).slice(0, 5) === keccak256(b).slice(0, 5) && keccak256(a)[5] !== keccak256(b)[5]
  for (let number = BigInt(going); branch.length < 3; number++) {
    if (branch.every((other) => isBeside(other, addressOf(number)))) branch.push(addressOf(number))
  }
  await geth.makeBlock(branch.slice(0, 2).map((to) => ({ to, value: 1n })))
  await geth.makeBlock([{ data: assemble(branch[2], "SELFDESTRUCT") }])
}
