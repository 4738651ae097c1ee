/**
 * Reads a proven state root on L1, as a bridge does.
 */
import { Effect } from "effect"
import { join } from "node:path"
import { createPublicClient, http, parseAbi } from "viem"
import type { RollupContracts } from "../../src/chains/l1/account/Registration.ts"
import { compileContract } from "../../src/chains/l1/contracts/ContractBuild.ts"
import type { Header } from "../../src/domain/Block.ts"

const readerAbi = parseAbi([
  "struct Header { bytes32 parentHash; uint64 number; bytes32 stateRoot; bytes32 transactionsRoot; bytes32 inbox; uint64 proverGasUsed; uint64 proverPrice; uint96 proverFees; uint64 signalMultiplier; uint64 timestamp; }",
  "function read(Header header, address registry) view returns (bytes32 root, uint256 gas)"
])

/** Lets a contract read the state root of a settled block. */
export const readRoot = Effect.fnUntraced(function*({ deployment, url }: RollupContracts, header: Header) {
  const code = yield* compileContract(join(import.meta.dirname, "RootReader.sol"))
  const args = [{ ...header, number: BigInt(header.number) }, deployment.registry] as const
  const l1 = createPublicClient({ transport: http(url, { timeout: 60_000 }) })
  const [root, gas] = yield* Effect.promise(() => l1.readContract({ code, abi: readerAbi, functionName: "read", args }))
  return { root, gas: Number(gas) }
})
