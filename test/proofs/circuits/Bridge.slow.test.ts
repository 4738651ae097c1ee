/**
 * The example of a bridge: which blocks its circuit takes. `contracts/test/Bridge.t.sol` tests its contract.
 */
import { assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect, Result } from "effect"
import fs from "node:fs/promises"
import path from "node:path"
import { execute, genesisState, type Message, size, stateRootOf } from "../../../examples/bridge/accounts.ts"
import { BlockNumber, ProverGas, ProverPrice, Wei } from "../../../src/domain/Amount.ts"
import { Header, noInbox, signalOne } from "../../../src/domain/Block.ts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import {
  BlockHash,
  InboxHash,
  poseidon2,
  StateRoot,
  toAddress,
  toHex32,
  TransactionsRoot
} from "../../../src/domain/Hash.ts"
import { compileCircuit, defaultBuildDirectory } from "../../../src/proofs/circom/CircuitCompiler.ts"
import { blockInput } from "../../../src/proofs/circom/CircuitInputs.ts"
import type { CircuitInput } from "../../../src/proofs/circom/WitnessCalculator.ts"
import { readWitness } from "./ConstraintSystem.ts"
import { computeWitness, refusal } from "./Witness.ts"

const prover = toAddress("0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266")
const genesis = {
  state: genesisState,
  header: new Header({
    parentHash: BlockHash.make(toHex32(0n)),
    number: BlockNumber.make(0),
    stateRoot: StateRoot.make(toHex32(stateRootOf(genesisState))),
    transactionsRoot: TransactionsRoot.make(toHex32(0n)),
    inbox: noInbox,
    proverGasUsed: ProverGas.make(0n),
    proverPrice: ProverPrice.make(20n),
    proverFees: Wei.make(0n),
    signalMultiplier: signalOne,
    timestamp: 1_800_000_000n
  })
}

type Sent = Pick<Message, "account" | "amount">
const deposit = (account: number, amount: bigint): Sent => ({ account, amount })
const request = (account: number): Sent => ({ account, amount: 0n })

/** The messages as L1 chains them after an inbox. */
const chained = (sent: ReadonlyArray<Sent>, inbox: bigint): ReadonlyArray<Message> =>
  sent.map((message) => ({
    ...message,
    inbox: inbox = poseidon2(inbox, BigInt(message.account), message.amount),
    l1Block: 1n
  }))

const blockAfter = ({ header: parent, state: before }: typeof genesis, sent: ReadonlyArray<Sent>) => {
  const { data, inbox, proverGas, state } = execute(before, chained(sent, before.inbox))
  const header = new Header({
    ...parent,
    number: BlockNumber.make(parent.number + 1),
    parentHash: parent.hash,
    stateRoot: StateRoot.make(toHex32(stateRootOf(state))),
    inbox: InboxHash.make(toHex32(inbox)),
    proverGasUsed: ProverGas.make(proverGas),
    proverFees: Wei.make(proverGas * parent.proverPrice)
  })
  return { header, state, witness: new BlockWitness({ parent, header, data }) }
}

const inputsOf = (witness: BlockWitness): CircuitInput => Result.getOrThrow(blockInput(witness, prover))

describe("the bridge's circuit", () => {
  let circuit: Uint8Array

  beforeAll(async () => {
    const directory = path.join(defaultBuildDirectory, "bridge")
    const program = path.join(import.meta.dirname, "../../../examples/bridge/bridge.circom")
    const { wasm } = await Effect.runPromise(compileCircuit({ name: "bridge", program, directory, unoptimised: true }))
    circuit = await fs.readFile(wasm)
  })

  const accepts = async (parent: typeof genesis, messages: ReadonlyArray<Sent>) => {
    const block = blockAfter(parent, messages)
    const { blockHash, parentHash, proverFees, proverGas } = inputsOf(block.witness)
    const signals = readWitness(await computeWitness(circuit, inputsOf(block.witness))).slice(1, 6)
    assert.deepStrictEqual(signals, [parentHash, blockHash, BigInt(prover), proverFees, proverGas])
    return block
  }

  it("takes deposits, withdrawals and empty blocks", async () => {
    const first = await accepts(genesis, [deposit(1, 5n), deposit(2, 7n)])
    const second = await accepts(first, [request(1), deposit(1, 2n)])
    const third = await accepts(second, [request(1)])
    const fourth = await accepts(third, [])
    const fifth = await accepts(fourth, [deposit(63, 9n), request(3)])
    const accountsAfter = (block: typeof genesis) => [1, 2, 3, 63].map((account) => block.state.accounts[account])
    const [nothing, seven, nine] = [0n, 7n, 9n].map((balance) => ({ balance, withdrawn: 0n }))
    assert.deepStrictEqual(accountsAfter(first), [{ balance: 5n, withdrawn: 0n }, seven, nothing, nothing])
    assert.deepStrictEqual(accountsAfter(second), [{ balance: 2n, withdrawn: 5n }, seven, nothing, nothing])
    assert.deepStrictEqual(accountsAfter(fifth), [{ balance: 0n, withdrawn: 7n }, seven, nothing, nine])
  })

  it("takes in each message once, also if it is submitted twice", () => {
    const [first, second, third, fourth] = chained([deposit(1, 5n), deposit(1, 5n), request(1), deposit(2, 7n)], 0n)
    const submitted = [first!, second!, first!, second!, third!, fourth!]
    const block = execute(genesisState, submitted)
    assert.deepStrictEqual([block.used, block.state.accounts[1]], [size.messages, { balance: 10n, withdrawn: 0n }])
    const next = execute(block.state, submitted.slice(block.used))
    assert.deepStrictEqual(next.state.accounts.slice(1, 3), [
      { balance: 0n, withdrawn: 10n },
      { balance: 7n, withdrawn: 0n }
    ])
    assert.strictEqual(next.inbox, fourth!.inbox)
  })

  it("chains the messages as the contract does", () => {
    // The contract's test has the same value.
    const { header } = blockAfter(blockAfter(genesis, [deposit(1, 5n), deposit(2, 7n)]), [request(1)])
    assert.strictEqual(header.inbox, "0x0f53401f1e6924d0fc83764335140de45206208ae4124877b0e9faff87dffc2b")
  })

  describe("refuses", () => {
    const parent = blockAfter(genesis, [deposit(1, 5n), deposit(2, 7n)])
    const { inbox, stateRoot } = parent.header
    const inboxAfter = (...messages: ReadonlyArray<Sent>) => blockAfter(parent, messages).header.inbox
    const inboxDiffers = "header[HEADER_INBOX()] === message[messages - 1].newInbox;"
    const stateDiffers = "header[HEADER_STATE_ROOT()] === stateAfter.out;"
    const accountDiffers = "update.top <== state;"

    /** A block is made of the messages. Then its header and the circuit's inputs are changed. */
    const cases: Readonly<
      Record<
        string,
        readonly [line: string, messages: ReadonlyArray<Sent>, header?: Partial<Header>, inputs?: CircuitInput]
      >
    > = {
      "an invented deposit": [inboxDiffers, [deposit(1, 9n)], { inbox }],
      "a deposit of another amount": [inboxDiffers, [deposit(1, 9n)], { inbox: inboxAfter(deposit(1, 8n)) }],
      "a skipped deposit": [inboxDiffers, [deposit(1, 9n)], { inbox: inboxAfter(deposit(2, 9n), deposit(1, 9n)) }],
      "two deposits in another order": [inboxDiffers, [deposit(1, 9n), deposit(2, 9n)], {
        inbox: inboxAfter(deposit(2, 9n), deposit(1, 9n))
      }],
      "a deposit that no account gets": [stateDiffers, [deposit(1, 9n)], { stateRoot }],
      "a deposit that another account gets": [accountDiffers, [deposit(1, 9n)], {}, { account: [2n] }],
      "a withdrawal without a request": [inboxDiffers, [request(1)], { inbox }],
      "a withdrawal of more than the account has": [accountDiffers, [request(1)], {}, { balance: [6n] }],
      "a second withdrawal of the same money": [
        accountDiffers,
        [request(1), request(1)],
        {},
        { balance: [5n, 5n], withdrawn: [0n, 0n] }
      ],
      "an account beyond the tree": ["path.in <== account;", [request(1)], {}, { account: [65n] }],
      "an unused slot that changes an account": [stateDiffers, [request(1)], { inbox }, { used: [0n] }],
      "a slot that is used twice": ["used * (used - 1) === 0;", [deposit(1, 9n)], {}, { used: [2n] }],
      "accounts that are not the parent's": [
        "parentHeader[HEADER_STATE_ROOT()] === stateBefore.out;",
        [],
        {},
        { state: [1n] }
      ],
      "another parent": [
        "header[HEADER_PARENT_HASH()] === parentHash;",
        [],
        { parentHash: genesis.header.hash },
        { parentHash: BigInt(parent.header.hash) }
      ],
      "more prover gas than a block has": ["proverGas === gas;", [], {
        proverGasUsed: ProverGas.make(16_001n),
        proverFees: Wei.make(320_020n)
      }],
      "more fees than the price allows": ["proverFees === proverGas * header[HEADER_PROVER_PRICE()];", [], {
        proverFees: Wei.make(320_001n)
      }]
    }

    for (const [name, [line, messages, header, inputs]] of Object.entries(cases)) {
      it(name, async () => {
        const { witness } = blockAfter(parent, messages)
        const changed = new BlockWitness({ ...witness, header: new Header({ ...witness.header, ...header }) })
        const lines = await refusal(circuit, { ...inputsOf(changed), ...inputs })
        assert.include(lines, line, `refused elsewhere: ${lines.join(" < ")}`)
      })
    }
  })
})
