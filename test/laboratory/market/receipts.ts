/**
 * Settles made-up blocks on the real contracts, and returns the receipts' gas.
 *
 * Proving hundreds of blocks would take an hour, so the proofs are stand-ins. The Groth16 verifier is real, with
 * keys that ignore the public inputs: it does all of its work, and accepts alpha and beta as a proof of anything.
 * UltraHonk's generated contract is replaced by one that accepts all, so its constant gas is missing from the receipts.
 */
import { Array, Effect } from "effect"
import { concat, keccak256, toHex } from "viem"
import { checkpointOf, freshWorld, joinTurns, register, send, settle, settleTooLate } from "../../../bench/L1World.ts"
import { acceptingAll, asIfMerged } from "../../../bench/MergedProof.ts"
import { rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { decodeEvents } from "../../../src/chains/l1/logs/EventDecoder.ts"
import { l1Accounts, operatorAccount } from "../../../src/devnet/Chain.ts"
import { BlockRef } from "../../../src/domain/Block.ts"
import { genesisCheckpoint } from "../../../src/domain/Checkpoint.ts"
import { toAddress, toHex32 } from "../../../src/domain/Hash.ts"
import { Leaf, Statement } from "../../../src/domain/Proof.ts"
import { loadVerifyingKeys } from "../../../src/proofs/keys/CircuitKeys.ts"
import { devnetKeysDirectory } from "../../../src/proofs/keys/CircuitManifest.ts"
import { verifyingKeyWords } from "../../../src/proofs/keys/VerifierKeys.ts"
import { groth16Verifier, ultraHonkVerifier } from "../../../src/rollup/creation/VerifierCode.ts"

const accounts = [0, 1, 2].map((index) => operatorAccount(index).account)
const provers = accounts.map(({ address }) => toAddress(address))
const proverFees = 225n * 10n ** 12n
const proverGas = 22_500_000n

const hashOf = (number: number) => toHex32(BigInt(keccak256(toHex(number))) >> 4n)
const refOf = (number: number) => new BlockRef({ number, hash: hashOf(number) })
export const headerOf = (number: number) => {
  return { ...refOf(number), stateRoot: hashOf(0), proverFees, proverGasUsed: proverGas }
}

export const leavesOf = (numbers: ReadonlyArray<number>, payees = provers) =>
  numbers.map((number) =>
    new Leaf({ blockHash: hashOf(number), prover: payees[number % payees.length], proverFees, proverGas })
  )

/** The newest redundancy turn of a `StateUpdate` contract, as a node decodes it. */
export const readRedundancyTurn = async (client, address) => {
  const logs = await client.getLogs({ address, fromBlock: 0n })
  return decodeEvents(logs.map((log) => ({ blockTimestamp: 0n, ...log }))).findLast(({ _tag }) =>
    _tag === "RedundancyOpened"
  )
}

export const blind = (key) => ({ ...key, IC: key.IC.map(() => ["0", "0", "1"]) })

export const groth16 = Effect.map(loadVerifyingKeys(devnetKeysDirectory), (keys) => {
  const pair = concat(verifyingKeyWords(keys.block).slice(0, 6).map(toHex32))
  return {
    verifier: groth16Verifier({ ...keys, block: blind(keys.block), ancestry: blind(keys.ancestry) }),
    prove: (blocks: number, headers: number) => {
      const steps = Math.ceil(headers / keys.manifest.circuits.ancestry.parameters.maxHeaders)
      const proof = concat([...Array.replicate(pair, blocks + steps), toHex(0, { size: steps === 0 ? 64 : 128 })])
      return { proof, mergers: [], ancestry: Array.makeBy(steps, hashOf).slice(1) }
    }
  }
})

export const ultrahonk = Effect.succeed({
  verifier: acceptingAll(ultraHonkVerifier({ blockGates: 100_000 }, "0x")),
  prove: (blocks: number, _headers?: number, mergedBy = provers) => {
    const { bytes, mergers } = asIfMerged(blocks, { bytes: "0x000101" }, mergedBy)
    return { proof: bytes, mergers, ancestry: [] }
  }
})

/** Deploys a market's contracts with three provers. Returns a function that settles the next blocks. */
export const realRollup = Effect.fnUntraced(function*({ rollup: { parameters }, system }, l1?) {
  if (l1) { for (const { address } of [l1Accounts.sequencer, ...accounts]) yield* l1.fund(address) }
  const { prove, verifier } = yield* system.merges ? ultrahonk : groth16
  const deployed = yield* freshWorld("receipts", headerOf(0), 4, undefined, parameters, verifier, l1)
  // With its first dry run, a node learns that the contract takes packed calls.
  yield* Effect.ignore(deployed.l1.dryRun({ kind: "claim", account: provers[0] }))
  // An estimate repeats a hundred pairings many times, and times out on a busy machine. So the gas limit is fixed.
  const world = { ...deployed, l1: { ...deployed.l1, dryRun: () => Effect.succeed(8_000_000n) } }
  const pay = (functionName: string, value = 10n ** 18n) => {
    return send(world, { address: world.deployment.vault, abi: rewardVaultAbi, functionName, value })
  }
  for (const account of accounts) yield* joinTurns(world, account)
  const chain = [genesisCheckpoint(refOf(0), hashOf(0))]
  let tip = 0
  return Effect.fnUntraced(function*(blocks: number, interval: number, { fees, payees } = {}) {
    const from = tip
    const end = tip += blocks
    const paid = { payment: yield* pay("fund", fees), deposit: parameters.market && (yield* pay("fundSettlement")) }
    let checkpoint: number | undefined
    while (chain.at(-1).number < end) {
      chain.push(checkpointOf(chain.at(-1), headerOf(chain.at(-1).number + interval)))
      checkpoint = yield* register(world, chain.at(-1))
    }
    const checkpoints = chain.filter(({ number }) => number > from)
    const headers = chain.at(-1).number - end
    const statement = new Statement({ from: refOf(from), leaves: leavesOf(Array.range(from + 1, end), payees) })
    const proof = prove(blocks, headers)
    const shape = { blocks, headers, checkpoints: checkpoints.length, credits: proof.mergers.length }
    const sent = { statement, submitter: provers[0], system: 1, tooFew: 0, checkpoints, ...proof }
    return { shape, ...paid, checkpoint, update: yield* settle(world, sent), lost: yield* settleTooLate(world, sent) }
  })
})
