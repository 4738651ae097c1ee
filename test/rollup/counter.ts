/** The counter rollup of `examples/counter`, on an L1 of its own. */
import { Effect, FileSystem, Schedule, Schema } from "effect"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { createTestClient, createWalletClient, http, parseEventLogs, publicActions, toHex } from "viem"
import { mnemonicToAccount } from "viem/accounts"
import { anvil } from "viem/chains"
import { Header, noInbox, signalOne } from "../../src/domain/Block.ts"
import { encodeCheckpoint, genesisCheckpoint } from "../../src/domain/Checkpoint.ts"
import { poseidon2Node, toHex32 } from "../../src/domain/Hash.ts"
import { provePossession, type ValidatorKeyPair, validatorKeyPairFrom } from "../../src/domain/QuorumCertificate.ts"
import { defaultParameters } from "../../src/domain/contracts/ProtocolParameters.ts"
import { checkpointRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../../src/chains/l1/contracts/abi.ts"
import type { Deployment } from "../../src/chains/l1/contracts/Deployment.ts"
import * as Anvil from "../../src/devnet/anvil/Anvil.ts"
import { devnetKeysDirectory } from "../../src/proofs/keys/CircuitManifest.ts"
import { deployRollup } from "../../src/rollup/deploy/DeployRollup.ts"
import { handOver } from "./handOver.ts"
import { withStatedMarket } from "../../bench/rig/statedMarket.ts"

const mnemonic = "test test test test test test test test test test test junk"
const sequencer = mnemonicToAccount(mnemonic)
export const validators = [0, 1, 2, 3].map((index) => validatorKeyPairFrom(`counter/${index}`))
export const returnsTrue = "0x600160005260206000f3"
export const price = 20_000_000_000n
export const stateRoot = (counter: bigint) => poseidon2Node([counter, 0n, 0n, 0n])

export const genesis = Schema.decodeSync(Header)({
  parentHash: toHex32(0n),
  number: 0,
  stateRoot: toHex32(stateRoot(0n)),
  transactionsRoot: toHex32(0n),
  inbox: noInbox,
  proverGasUsed: "0",
  proverPrice: String(price),
  proverFees: "0",
  signalMultiplier: String(signalOne),
  timestamp: "1"
})

/** What a rollup's L1 has, and how its checkpoints are reverted. */
export const l1Of = (
  url: string,
  { registry, stateUpdate }: Pick<Deployment, "registry" | "stateUpdate">,
  genesis: Header
) => {
  const chain = createTestClient({ mode: "anvil", chain: anvil, transport: http(url) }).extend(publicActions)
  const wallet = createWalletClient({
    account: mnemonicToAccount(mnemonic, { addressIndex: 1 }),
    chain: anvil,
    transport: http(url)
  })
  /** All checkpoints that L1 ever took. The first one is that of the genesis block. */
  const registered = Effect.promise(async () =>
    parseEventLogs({
      abi: checkpointRegistryAbi,
      eventName: "CheckpointRegistered",
      logs: await chain.getLogs({ address: registry, fromBlock: 0n })
    }).map((
      { args }
    ) => args)
  )
  return {
    chain,
    wallet,
    registered,
    /** Reverts all checkpoints, because no block was proven in time (CP-4). */
    revert: Effect.flatMap(registered, ([, oldest]) =>
      Effect.promise(async () => {
        const call = { address: stateUpdate, abi: stateUpdateAbi } as const
        await chain.increaseTime({ seconds: defaultParameters.proofDeadline + 1 })
        await chain.waitForTransactionReceipt({
          hash: await wallet.writeContract({ ...call, functionName: "announceRevert" })
        })
        await chain.increaseTime({ seconds: defaultParameters.turnLength + 1 })
        const args = [encodeCheckpoint(genesisCheckpoint(genesis.ref, genesis.stateRoot)), oldest!] as const
        await chain.waitForTransactionReceipt({
          hash: await wallet.writeContract({ ...call, functionName: "revertUnproven", args })
        })
      }))
  }
}

/** Deploys the rollup. Its provers would read the ledger at the URL. */
export const deployCounter = Effect.fnUntraced(
  function*(ledger: string, { first = genesis, keys = devnetKeysDirectory, market = undefined } = {}) {
    const { url } = yield* Anvil.start({ port: 0, chainId: anvil.id })
    const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
    const config = join(folder, "rollup.json")
    writeFileSync(join(folder, "l1.key"), toHex(sequencer.getHdKey().privateKey!), { mode: 0o600 })
    writeFileSync(
      config,
      JSON.stringify({
        l1: { url, chainId: anvil.id, keyFile: "l1.key" },
        genesis: Schema.encodeSync(Header)(first),
        validators: validators.map((pair) => ({ publicKey: pair.publicKey, possession: provePossession(pair) })),
        // No block is proven here. The keys are for another rollup, so its circuit refuses all blocks of the counter.
        proofSystems: [{ keys }],
        ...withStatedMarket({ market }),
        reserve: "0.01 ETH",
        blockGas: 100,
        blockTime: "500 millis",
        checkpointInterval: 2,
        ledger: { url: ledger }
      })
    )
    const deployment = (yield* deployRollup(config))!
    const { chain, registered, revert, wallet } = l1Of(url, deployment, first)
    return {
      config,
      deployment,
      l1: url,
      wallet,
      chain,
      /** Waits until L1 has got a transaction of the sequencer that no block has. */
      waiting: Effect.repeat(
        Effect.promise(async () => {
          const [executed, sent] = await Promise.all([
            chain.getTransactionCount(sequencer),
            chain.getTransactionCount({ ...sequencer, blockTag: "pending" })
          ])
          return sent - executed
        }),
        { schedule: Schedule.spaced("100 millis"), until: (count) => count > 0 }
      ),
      registered,
      /** Waits until L1 has taken more than some number of checkpoints, and the newest one is of a state. */
      registers: (counter: bigint, { after = 0 } = {}) =>
        Effect.repeat(registered, {
          schedule: Schedule.spaced("100 millis"),
          until: (all) => all.length > after && all.at(-1)!.stateRoot === toHex32(stateRoot(counter))
        }),
      /**
       * The prover fees that L1 ever got, without what the deployment paid to the protocol reserve from the same
       * account.
       */
      paid: Effect.promise(async () =>
        parseEventLogs({
          abi: rewardVaultAbi,
          eventName: "Funded",
          logs: await chain.getLogs({ address: deployment.vault, fromBlock: 0n })
        }).reduce(
          (sum, { args }) => sum + args.amount,
          -defaultParameters.fallbackBounty
        )
      ),
      /** Settles blocks up to L1's newest checkpoint. The verifier becomes a STAND-IN that accepts every proof. */
      settle: (headers: ReadonlyArray<Header>) =>
        Effect.flatMap(registered, ([, ...checkpoints]) =>
          Effect.promise(async () => {
            await chain.setCode({ address: Object.values(deployment.proofSystems)[0].verifier, bytecode: returnsTrue })
            const submitter = wallet.account.address
            const leaves = headers.map(({ hash, proverFees, proverGasUsed }) => {
              return { blockHash: hash, prover: submitter, proverFees, proverGas: proverGasUsed }
            })
            const rest = { system: 1, tooFew: 0, mergers: [], ancestry: [], proof: "0x" }
            const contract = { address: deployment.stateUpdate, abi: stateUpdateAbi }
            const args = [{ ...rest, submitter, from: headers[0].parentHash, leaves, checkpoints }]
            const hash = await wallet.writeContract({ ...contract, functionName: "submit", args })
            await chain.waitForTransactionReceipt({ hash, pollingInterval: 50 })
            return chain.readContract({ ...contract, functionName: "tip" })
          })),
      /** Replaces the validators, in a block of its own or, if L1 makes none by itself, in the next one. */
      handOver: (after: ReadonlyArray<ValidatorKeyPair>) =>
        handOver({ address: deployment.registry, chain, wallet }, validators, after),
      revert
    }
  }
)
