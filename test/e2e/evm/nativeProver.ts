/**
 * A STAND-IN for `lignum-sp1` that needs no SP1: `nativeProver.ts JUDGE PROVER GENESIS`. A batch gets the stand-in
 * proof of `examples/evm` once SP1's program, compiled natively, has accepted it. The prover in Go answers all other
 * requests.
 */
import { readFileSync, writeFileSync } from "node:fs"
import { createInterface } from "node:readline"
import { encodePacked, keccak256 } from "viem/utils"
import { converseWith } from "./lines.ts"

const read = (file) => readFileSync(file, "utf8")
const judge = converseWith(process.argv[2])
const prover = converseWith(process.argv[3], "dev", "--withdrawals=refuse")
const genesis = read(process.argv[4])

const answer = async (request) => {
  if (request.request !== "prove") return prover.ask(request)
  const { file, header, parent, parts } = request.witness
  const known = { parentHash: parent.transactionsRoot, parentRoot: parent.stateRoot }
  const verdict = await judge.ask({
    genesis,
    batch: { ...known, witness: read(file), parts: read(parts).split("\n").slice(0, -1) }
  })
  if (verdict.hash !== header.transactionsRoot) return { id: request.id, ...verdict }
  const { from, leaves: [leaf] } = request.statement
  const values = [from, leaf.blockHash, leaf.prover, BigInt(leaf.proverFees), BigInt(leaf.proverGas)]
  writeFileSync(
    request.output,
    keccak256(encodePacked(["bytes32", "bytes32", "address", "uint96", "uint64"], values), "bytes")
  )
  return { id: request.id, done: true }
}

for await (const line of createInterface(process.stdin)) {
  const request = JSON.parse(line)
  if (request.request !== "cancel") console.log(JSON.stringify(await answer(request)))
}
judge.end()
prover.end()
