/**
 * The rollup's state: accounts that only messages from L1 change. So L1 has all that is needed to compute it.
 */
import { Schema } from "effect"
import { type FourChildren, poseidon2, poseidon2Node } from "lignum/domain"

/** The sizes that the last line of `bridge.circom` gives its block. */
export const size = { messages: 2, depth: 3, gas: 16_000n }

/** What the contract sent. */
export const Message = Schema.Struct({
  account: Schema.Int,
  /** The deposit in wei, or 0 for a request to withdraw everything. */
  amount: Schema.BigInt,
  /** Hash over all messages up to this one. */
  inbox: Schema.BigInt,
  l1Block: Schema.BigInt
})
export type Message = typeof Message.Type

export const State = Schema.Struct({
  /** The accounts by their numbers. `withdrawn` is all that was ever withdrawn. */
  accounts: Schema.Array(Schema.Struct({ balance: Schema.BigInt, withdrawn: Schema.BigInt })),
  /** Hash over all messages that were taken in, and the L1 block of the last one. */
  inbox: Schema.BigInt,
  l1Block: Schema.BigInt
})
export type State = typeof State.Type

/** The state before the first message. */
export const genesisState: State = {
  accounts: Array.from({ length: 4 ** size.depth }, () => ({ balance: 0n, withdrawn: 0n })),
  inbox: 0n,
  l1Block: 0n
}

/** The levels of the account tree, from the leaves to the root. Rollups with many accounts store them. */
const levelsOf = ({ accounts }: State) => {
  const levels = [accounts.map(({ balance, withdrawn }) => poseidon2(balance, withdrawn))]
  for (let nodes = levels[0]!; nodes.length > 1; levels.push(nodes)) {
    nodes = Array.from(
      { length: nodes.length / 4 },
      (_, i) => poseidon2Node(nodes.slice(4 * i, 4 * i + 4) as unknown as FourChildren<bigint>)
    )
  }
  return levels
}

/** The root of the account tree. */
export const stateRootOf = (state: State): bigint => levelsOf(state).at(-1)![0]!

/** An account's path to the state root: the siblings on each level, from the leaf's up to the root's children. */
export const pathOf = (state: State, account: number) =>
  levelsOf(state).slice(0, -1).map((nodes, level) =>
    [1, 2, 3].map((other) => nodes[(account >> 2 * level) ^ other]!) as [bigint, bigint, bigint]
  )

/** The state after a message. A message that does not continue the inbox changes nothing. */
export const receive = (state: State, { account, amount, inbox, l1Block }: Message): State => {
  if (inbox !== poseidon2(state.inbox, BigInt(account), amount)) return state
  const { balance, withdrawn } = state.accounts[account]!
  const after = amount === 0n
    ? { balance: 0n, withdrawn: withdrawn + balance }
    : { balance: balance + amount, withdrawn }
  return { accounts: state.accounts.with(account, after), inbox, l1Block }
}

/** Executes a block, which takes in the next messages. */
export const execute = (before: State, messages: ReadonlyArray<Message>) => {
  const steps: Array<{ readonly state: State; readonly message: Message }> = []
  let state = before
  let used = 0
  while (steps.length < size.messages && used < messages.length) {
    const message = messages[used++]!
    const after = receive(state, message)
    if (after !== state) steps.push({ state, message })
    state = after
  }
  const accountsOf = steps.map(({ message: { account }, state: { accounts } }) => accounts[account]!)
  return {
    state,
    used,
    inbox: state.inbox,
    proverGas: size.gas,
    // The private inputs of bridge.circom.
    data: {
      state: levelsOf(before).at(-2)!.map(String),
      used: steps.map(() => true),
      account: steps.map(({ message }) => message.account),
      amount: steps.map(({ message }) => String(message.amount)),
      balance: accountsOf.map(({ balance }) => String(balance)),
      withdrawn: accountsOf.map(({ withdrawn }) => String(withdrawn)),
      siblings: steps.map(({ message, state }) =>
        pathOf(state, message.account).slice(0, -1).map((siblings) => siblings.map(String))
      )
    }
  }
}
