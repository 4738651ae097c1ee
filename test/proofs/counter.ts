/** Blocks of the counter rollup in `examples/counter`. */
import { BlockNumber, ProverGas, ProverPrice, Wei } from "../../src/domain/Amount.ts"
import { Header, noInbox, signalOne } from "../../src/domain/Block.ts"
import { BlockWitness } from "../../src/domain/BlockWitness.ts"
import { BlockHash, poseidon2Node, StateRoot, toHex32, TransactionsRoot } from "../../src/domain/Hash.ts"

/** The rollup's rules, in the place of the payments. */
export const counterRules = { program: "examples/counter/rules.nr" }

const price = 1_000n
const stateRootOf = (counter: bigint) => StateRoot.make(toHex32(poseidon2Node([counter, 0n, 0n, 0n])))

const genesis = new Header({
  parentHash: BlockHash.make(toHex32(0n)),
  number: BlockNumber.make(0),
  stateRoot: stateRootOf(0n),
  transactionsRoot: TransactionsRoot.make(toHex32(0n)),
  inbox: noInbox,
  proverGasUsed: ProverGas.make(0n),
  proverPrice: ProverPrice.make(price),
  proverFees: Wei.make(0n),
  signalMultiplier: signalOne,
  timestamp: 1n
})

/** Witnesses of the first blocks, which add so much to the counter. */
export const counterBlocks = (...additions: ReadonlyArray<bigint>): ReadonlyArray<BlockWitness> => {
  let parent = genesis
  let counter = 0n
  return additions.map((increments) => {
    const header = new Header({
      ...parent,
      parentHash: parent.hash,
      number: BlockNumber.make(parent.number + 1),
      stateRoot: stateRootOf(counter + increments),
      proverGasUsed: ProverGas.make(increments),
      proverFees: Wei.make(increments * price)
    })
    const witness = new BlockWitness({
      parent,
      header,
      data: { counter: String(counter), increments: String(increments) }
    })
    ;[parent, counter] = [header, counter + increments]
    return witness
  })
}
