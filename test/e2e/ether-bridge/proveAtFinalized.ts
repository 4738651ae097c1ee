/** Checks a withdrawal as an exchange or a bridge would: by the tag `finalized` of `lignum rpc`, in front of a real geth. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { concat, createPublicClient, http, keccak256, pad, parseAbi, parseEventLogs, toHex } from "viem"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { newestOpenHeader } from "../../../src/rollup/index.ts"
import { until } from "../../support/until.ts"
import { blocksIn, textOf } from "../documents/pages.ts"

const abi = parseAbi([
  "event Withdrawn(uint256 indexed id, address indexed to, uint256 amount, bytes32 inbox)",
  "struct Withdrawal { uint256 id; address to; bytes32 inbox; }",
  "struct Header { bytes32 parentHash; uint64 number; bytes32 stateRoot; bytes32 transactionsRoot; bytes32 inbox; uint64 proverGasUsed; uint64 proverPrice; uint96 proverFees; uint64 signalMultiplier; uint64 timestamp; }",
  "function pay(Withdrawal withdrawal, Header batch, bytes[] accountProof, bytes[] storageProof)"
])

/** Waits until the withdrawal is final, and lets L1 check its proof without paying. Returns the number of its batch. */
export const proveAtFinalized = Effect.fnUntraced(function*({ run, start }, file, l1, { logs, transactionHash }) {
  const [port] = yield* freePorts(1)
  const rollup = `--join data/join.json --l1 ${file.l1} --source ${file.follower}`
  yield* start(`lignum rpc ${rollup} --port ${port}`)
  const l2 = createPublicClient({ transport: http(`http://127.0.0.1:${port}`), cacheTime: 0 })
  const [{ address, args, blockNumber }] = parseEventLogs({ abi, logs })
  const finalLogs = () => l2.getLogs({ address, fromBlock: blockNumber, toBlock: "finalized" })
  yield* until("the withdrawal is final", finalLogs, { holds: ({ length }) => length > 0, within: "10 minutes" })

  const slot = keccak256(concat([keccak256(concat([pad(toHex(args.id)), pad(args.to), args.inbox])), pad("0x00")]))
  const { ledger, registry } = file
  const chainId = yield* Effect.promise(() => l1.getChainId())
  // The tag may be a poll behind L1.
  yield* until("L1 accepts the proof at `finalized`", async () => {
    const { accountProof, storageProof } = await l2.getProof({ address, storageKeys: [slot], blockTag: "finalized" })
    const header = await Effect.runPromise(
      newestOpenHeader({ url: file.l1, chainId, registry, ledger, blockTag: "finalized" })
    )
    const proof = [args, { ...header, number: BigInt(header.number) }, accountProof, storageProof[0].proof]
    return l1.simulateContract({ address: file.l1Bridge, abi, functionName: "pay", args: proof })
  })

  const { batch, isFinal } = JSON.parse((yield* run(`lignum locate ${transactionHash} ${rollup} --json`)).stdout)
  assert.isTrue(isFinal)
  return batch
})

/** Asks by the manual's function, which has only viem. */
export const isFinalByManual = async ({ at }, clients, hash) => {
  const { text } = blocksIn(textOf("docs/start/applications.md")).find(({ text }) =>
    text.includes("export const isFinal")
  )
  writeFileSync(at("isFinal.mjs"), text)
  return (await import(at("isFinal.mjs"))).isFinal(clients, hash)
}
