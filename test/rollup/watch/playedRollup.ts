/** Real contracts on anvil, without ledger, poster or nodes. The verifier is a stand-in that accepts every proof. */
import { Effect } from "effect"
import { dirname, join as joinPath } from "node:path"
import { createWalletClient, http, parseGwei } from "viem"
import { anvil } from "viem/chains"
import { readJoinFile } from "../../../src/chains/JoinFile.ts"
import {
  checkpointRegistryAbi,
  proverRegistryAbi,
  rewardVaultAbi,
  stateUpdateAbi
} from "../../../src/chains/l1/contracts/abi.ts"
import { Checkpoint, encodeCheckpoint, genesisCheckpoint } from "../../../src/domain/Checkpoint.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { certifyDigest } from "../../../src/domain/QuorumCertificate.ts"
import { deployCounter, genesis, price, returnsTrue, validators } from "../counter.ts"

const keys = new Map(validators.map(({ secretKey }, index) => [index, secretKey]))
const hashOf = (number) => number === 0 ? genesis.hash : toHex32(BigInt(number))
const blockGas = 20_000n

export const playedRollup = Effect.gen(function*() {
  const { chain, config, l1 } = yield* deployCounter("http://127.0.0.1:1", { market: { highestBaseFee: "20 gwei" } })
  const file = joinPath(dirname(config), "join.json")
  const join = yield* readJoinFile(file)
  const wallet = createWalletClient({ chain: anvil, transport: http(l1) })
  const [payer, ...provers] = yield* Effect.promise(() => wallet.getAddresses())
  yield* Effect.promise(() =>
    chain.setCode({ address: Object.values(join.proofSystems)[0].verifier, bytecode: returnsTrue })
  )
  const registry = { address: join.registry, abi: checkpointRegistryAbi }
  const vault = { address: join.vault, abi: rewardVaultAbi }
  const update = { address: join.stateUpdate, abi: stateUpdateAbi }

  const send = async (contract, functionName, args = [], more = {}) => {
    await chain.setNextBlockBaseFeePerGas({ baseFeePerGas: parseGwei("1") })
    const hash = await wallet.writeContract({
      ...contract,
      functionName,
      args,
      account: payer,
      gas: 5_000_000n,
      ...more
    })
    const { status } = await chain.waitForTransactionReceipt({ hash, pollingInterval: 10 })
    if (status !== "success") throw new Error(`${functionName} has reverted`)
  }
  const certify = async (functionName, args) => {
    const digest = await chain.readContract({ ...registry, functionName, args })
    const { signature, signers } = certifyDigest(
      digest,
      keys,
      functionName === "checkpointDigest" ? "Checkpoint" : "Decision"
    )
    return [signers, signature]
  }
  /** The checkpoint of the tip, and those that wait. */
  let live = [genesisCheckpoint(genesis.ref, genesis.stateRoot)]

  return {
    chain,
    file,
    join,
    l1,
    payer,
    provers,
    send,
    update,
    vault,
    register: (account) =>
      send({ address: join.provers, abi: proverRegistryAbi }, "register", [], {
        account,
        value: join.rollup.parameters.bond
      }),
    /** Returns the fees of its blocks. */
    checkpoint: async (blocks, { isPaid = true } = {}) => {
      const number = live.at(-1).number + blocks
      const totals = { totalProverGas: BigInt(number) * blockGas, totalProverFees: BigInt(number) * blockGas * price }
      const next = new Checkpoint({
        parent: live.at(-1).id,
        number,
        blockHash: hashOf(number),
        stateRoot: genesis.stateRoot,
        ...totals
      })
      const fees = BigInt(blocks) * blockGas * price
      if (isPaid) await send(vault, "fund", [], { value: fees })
      await send(registry, "register", [encodeCheckpoint(next), ...await certify("checkpointDigest", [next.id])])
      live.push(next)
      return fees
    },
    /** Settles all that waits. The provers take the blocks in rotation, and the first one submits. */
    settle: async (by) => {
      const [{ blockHash: from, number }, ...waiting] = live
      const leaf = (_, i) => ({
        blockHash: hashOf(number + i + 1),
        prover: by[i % by.length],
        proverFees: blockGas * price,
        proverGas: blockGas
      })
      const leaves = Array.from({ length: live.at(-1).number - number }, leaf)
      const rest = { system: 1, tooFew: 0, mergers: [], ancestry: [], proof: "0x" }
      await send(update, "submit", [{
        ...rest,
        submitter: by[0],
        from,
        leaves,
        checkpoints: waiting.map(encodeCheckpoint)
      }], { account: by[0] })
      live = live.slice(-1)
    },
    revert: async () => {
      await send(update, "revertUnproven", live.slice(0, 2).map(encodeCheckpoint))
      live = live.slice(0, 1)
    },
    decide: async (action, digest, subject) => {
      const args = [...subject, 2n ** 64n - 1n]
      await send(registry, action, [...args, ...await certify(digest, args)])
    }
  }
})
