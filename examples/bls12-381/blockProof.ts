/** The proof of one block. `verify` accepts what `BlsVerifier.sol` accepts. */
import { Schema } from "effect"
import { Header, poseidon2Node } from "lignum/domain"
import { readFileSync } from "node:fs"
import { groth16 } from "snarkjs"
import { encodeAbiParameters, type Hex, slice } from "viem"
import { encodeProof, holds, type VerifyingKey } from "./groth16.ts"

export interface Statement {
  readonly from: Hex
  readonly leaves: readonly [Record<"blockHash" | "prover" | "proverFees" | "proverGas", string>]
}

export interface Witness extends Record<"parent" | "header", typeof Header.Encoded> {
  readonly data: Record<"counter" | "increments", string>
}

const Counter = Schema.BigIntFromString.check(Schema.isBetweenBigInt({ minimum: 0n, maximum: 2n ** 128n - 1n }))

/** Provers exchange it as JSON. */
const BlockProof = Schema.fromJsonString(Schema.Struct({
  points: Schema.TemplateLiteral(["0x", Schema.String]).check(Schema.isPattern(/^0x[0-9a-f]{1024}$/)),
  parent: Header,
  header: Header,
  before: Counter,
  after: Counter
}))
const read = Schema.decodeSync(BlockProof)
const write = Schema.encodeSync(BlockProof)
const readHeader = Schema.decodeSync(Header)

const key = JSON.parse(readFileSync("key.json", "utf8")) as VerifyingKey

const expect = (condition: boolean, fault: string): void => {
  if (!condition) throw new Error(fault)
}

/** Throws if the proof is invalid. */
export const verify = ({ from, leaves: [leaf] }: Statement, text: string): void => {
  const proof = read(text)
  const { after, before, header, parent, points } = proof
  const gas = BigInt(leaf.proverGas)
  const fees = BigInt(leaf.proverFees)
  const hasCounter = ({ stateRoot }: Header, counter: bigint): boolean =>
    BigInt(stateRoot) === poseidon2Node([counter, 0n, 0n, 0n])
  expect(write(proof) === text, "its encoding is not canonical")
  expect(!text.includes("keccak256"), "its headers do not use Poseidon2")
  expect(parent.hash === from && header.hash === leaf.blockHash, "it has other headers")
  expect(header.parentHash === from && header.number === parent.number + 1, "the block does not follow its parent")
  expect(header.proverGasUsed === gas && header.proverFees === fees, "the header has other gas or fees")
  expect(fees === gas * header.proverPrice, "the fees are not those of the gas")
  expect(hasCounter(parent, before) && hasCounter(header, after), "a state root is not that of its counter")
  expect(holds(key, [before, after, gas, BigInt(leaf.prover), BigInt(leaf.blockHash)], points), "the pairing fails")
}

export const prove = async ({ leaves: [leaf] }: Statement, { data, header, parent }: Witness): Promise<string> => {
  const before = BigInt(data.counter)
  const after = before + BigInt(data.increments)
  const inputs = { before, after, proverGas: leaf.proverGas, prover: leaf.prover, blockHash: leaf.blockHash }
  const { proof } = await groth16.fullProve(inputs, "counter_js/counter.wasm", "counter.zkey")
  return write({ points: encodeProof(proof), parent: readHeader(parent), header: readHeader(header), before, after })
}

/** In the order of the struct in `ProvenHeader.sol`. */
const wordsOf = (header: Header): Array<bigint> =>
  [
    header.parentHash,
    header.number,
    header.stateRoot,
    header.transactionsRoot,
    header.inbox,
    header.proverGasUsed,
    header.proverPrice,
    header.proverFees,
    header.signalMultiplier,
    header.timestamp
  ].map(BigInt)

/** A struct without dynamic fields has the encoding of an array of its words. */
const update: ReadonlyArray<{ readonly type: string }> = [{ type: "uint256[38][]" }, { type: "uint256[10][]" }]

/** The bytes for L1's verifier. */
export const encodeUpdate = (proofs: ReadonlyArray<string>, later: ReadonlyArray<typeof Header.Encoded>): Hex => {
  const blocks = proofs.map((text) => {
    const { after, before, header, parent, points } = read(text)
    const words = Array.from({ length: 16 }, (_, i) => BigInt(slice(points, 32 * i, 32 * i + 32)))
    return [...words, ...wordsOf(parent), ...wordsOf(header), before, after]
  })
  return encodeAbiParameters(update, [blocks, later.map((header) => wordsOf(readHeader(header)))])
}
