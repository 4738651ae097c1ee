/**
 * A rollup that is deployed and upgraded by command, and whose made-up updates are real transactions.
 * Its proofs are the stand-ins of `test/laboratory/market/receipts.ts`, so the Groth16 verifier does all of its work.
 */
import { assert } from "@effect/vitest"
import { Array, Effect } from "effect"
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { createWalletClient, http, parseEther, parseEventLogs, publicActions } from "viem"
import { checkpointOf, packed } from "../../bench/L1World.ts"
import * as abis from "../../src/chains/l1/contracts/abi.ts"
import { readRevision } from "../../src/chains/l1/contracts/Revisions.ts"
import { operatorAccount } from "../../src/devnet/Chain.ts"
import { encodeCheckpoint } from "../../src/domain/Checkpoint.ts"
import { can } from "../../src/domain/contracts/Revision.ts"
import { signDigest } from "../../src/domain/QuorumCertificate.ts"
import { devnetKeysDirectory, writeKeyFile } from "../../src/proofs/keys/CircuitManifest.ts"
import { rootOf } from "../../src/rollup/creation/Deploy.ts"
import { blind, groth16, headerOf, leavesOf } from "../laboratory/market/receipts.ts"
import { entries, pairs } from "./deciding.ts"
import { account } from "./deploying.ts"

export const accounts = [account, ...[0, 1, 2].map((index) => operatorAccount(index).account)]

/** Writes a folder with the devnet's verifying keys, changed so that they ignore the public inputs. */
export const writeBlindKeys = async (folder) => {
  const read = (name) => JSON.parse(readFileSync(join(devnetKeysDirectory, name), "utf8"))
  const manifest = read("manifest.json")
  mkdirSync(folder)
  for (const circuit of Object.values(manifest.circuits)) {
    const { file } = circuit.verifyingKey
    const key = Buffer.from(JSON.stringify(blind(read(file))))
    circuit.verifyingKey = await writeKeyFile(folder, file, key)
  }
  writeFileSync(join(folder, "manifest.json"), JSON.stringify(manifest))
  return [{ keys: folder }]
}

export const usual = { validators: [entries[0]], settling: { blocksPerUpdate: 8, maxBlocks: 8 } }

export const assertCovered = ({ gas, refund }) => {
  assert.isAtLeast(refund, gas)
  assert.isAtMost(refund, 1.25 * gas)
}

/** Registers three provers. Returns a function that settles the next blocks, and tells their gas and its refund. */
export const startSettling = async (url, joinFile, genesis, scheme?) => {
  const client = createWalletClient({ transport: http(url), cacheTime: 0, pollingInterval: 50 }).extend(publicActions)
  const registry = { address: joinFile.registry, abi: abis.checkpointRegistryAbi }
  const vault = { address: joinFile.vault, abi: abis.rewardVaultAbi }
  const send = async (call, sender = accounts[1]) => {
    const hash = await client.writeContract({ ...call, account: sender, chain: null, gas: 8_000_000n })
    const receipt = await client.waitForTransactionReceipt({ hash })
    assert.strictEqual(receipt.status, "success", call.functionName)
    return receipt
  }
  const bond = { address: joinFile.provers, abi: abis.proverRegistryAbi, functionName: "register" }
  const calls = [{ ...vault, functionName: "fund" }, bond, bond, bond]
  await Promise.all(calls.map((call, i) => send({ ...call, value: parseEther("1") }, accounts[i])))
  const { prove } = await Effect.runPromise(groth16)
  const chain = [rootOf(genesis)]

  return async (blocks, interval, hasProof = true, payees?) => {
    const address = await client.readContract({ ...registry, functionName: "stateUpdate" })
    const [from, tip] = await client.readContract({ address, abi: abis.stateUpdateAbi, functionName: "tip" })
    const end = Number(tip) + blocks
    while (chain.at(-1).number < end) {
      const next = checkpointOf(chain.at(-1), headerOf(chain.at(-1).number + interval))
      const digest = await client.readContract({ ...registry, functionName: "checkpointDigest", args: [next.id] })
      const args = [encodeCheckpoint(next), 1n, signDigest(pairs[0].deriveFor(scheme).secretKey, digest)]
      await send({ ...registry, functionName: "register", args })
      chain.push(next)
    }
    const proof = hasProof ? prove(blocks, chain.at(-1).number - end) : { proof: "0x", mergers: [], ancestry: [] }
    const checkpoints = chain.filter(({ number }) => number > tip).map(encodeCheckpoint)
    const leaves = leavesOf(Array.range(Number(tip) + 1, end), payees)
    const update = { system: 1, submitter: accounts[1].address, tooFew: 0, from, leaves, checkpoints, ...proof }
    const isPacked = can(await readRevision(client, address), "unpacksCalls")
    const call = isPacked ? packed("submit", update) : { functionName: "submit", args: [update] }
    const { blockNumber, gasUsed, logs } = await send({ address, abi: abis.stateUpdateAbi, ...call })
    // The vault credits the refund before the rewards.
    const [{ args: { amount } }] = parseEventLogs({ abi: vault.abi, eventName: "Credited", logs })
    const { baseFeePerGas } = await client.getBlock({ blockNumber })
    return { gas: Number(gasUsed), refund: Number(amount / baseFeePerGas) }
  }
}
