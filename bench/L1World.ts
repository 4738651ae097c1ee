/**
 * A fresh L1 with the contracts on it, and what the black box does there, for benches and tests.
 */
import { Context, Effect, Layer, Schedule } from "effect"
import { type Abi, createPublicClient, createWalletClient, encodeFunctionData, http, type LocalAccount } from "viem"
import { l1Accounts, operatorAccount } from "../src/devnet/Chain.ts"
import { l1ChainId } from "../src/devnet/DevnetConfig.ts"
import { BlockRef, type Header } from "../src/domain/Block.ts"
import {
  addBlocks,
  type Checkpoint,
  checkpointDigest,
  encodeCheckpoint,
  genesisCheckpoint,
  nextCheckpoint,
  type QuorumCertificate
} from "../src/domain/Checkpoint.ts"
import { type Address, toAddress } from "../src/domain/Hash.ts"
import type { AncestryProof, Proof } from "../src/domain/Proof.ts"
import { gasLimit } from "../src/domain/outbox/TransactionSize.ts"
import { certifyDigest, quorumOf } from "../src/domain/QuorumCertificate.ts"
import { defaultParameters } from "../src/domain/contracts/ProtocolParameters.ts"
import { checkpointRegistryAbi, proverRegistryAbi, stateUpdateAbi } from "../src/chains/l1/contracts/abi.ts"
import { pack } from "../src/chains/l1/PackedCalls.ts"
import * as Anvil from "../src/devnet/anvil/Anvil.ts"
import { buildContracts } from "../src/chains/l1/contracts/ContractBuild.ts"
import type { Deployment } from "../src/chains/l1/contracts/Deployment.ts"
import { deploy } from "../src/rollup/creation/Deploy.ts"
import { L1, type Update } from "../src/chains/l1/L1.ts"
import { readVerifierCode, type VerifierCode } from "../src/rollup/creation/VerifierCode.ts"
import * as ViemL1 from "../src/chains/l1/ViemL1.ts"
import { DevnetLedgerConfig } from "../src/devnet/ledger/DevnetLedgerConfig.ts"
import { devnetValidatorKeys, devnetValidatorRegistration } from "../src/devnet/ledger/Validators.ts"
import { devnetKeysDirectory } from "../src/proofs/keys/CircuitManifest.ts"
import type { ProofSystem } from "../src/proofs/ProofSystem.ts"

const refOf = (header: Header) => new BlockRef({ number: header.number, hash: header.hash })

/** L1 as the first operator's node sees it. */
export const connectL1 = Effect.fnUntraced(function*(url: string, deployment: Deployment) {
  const l1 = yield* Layer.build(Layer.provide(
    ViemL1.layer,
    Layer.succeed(ViemL1.ViemL1Options, {
      url,
      chainId: deployment.chainId,
      signer: operatorAccount(0).account,
      deployedAt: deployment.block,
      registry: deployment.registry,
      stateUpdate: deployment.stateUpdate,
      vault: deployment.vault,
      provers: deployment.provers,
      feeSignal: deployment.feeSignal,
      proofSystems: deployment.proofSystems
    })
  ))
  return Context.get(l1, L1)
})

/** A fresh chain with the contracts on it, and L1 as a node sees it. */
export const freshWorld = Effect.fnUntraced(function*(
  seed: string,
  genesis: Header,
  validators: number,
  registration = devnetValidatorRegistration(new DevnetLedgerConfig({ seed, validators })),
  parameters = defaultParameters,
  verifier?: VerifierCode,
  running?: { readonly url: string; readonly chainId: number }
) {
  const config = new DevnetLedgerConfig({ seed, validators })
  const { chainId, url } = running ?? { ...yield* Anvil.start({ port: 0, chainId: l1ChainId }), chainId: l1ChainId }
  const deployment = yield* deploy({
    url,
    chainId,
    account: l1Accounts.sequencer,
    contracts: yield* buildContracts(),
    genesis: { number: genesis.number, hash: genesis.hash, stateRoot: genesis.stateRoot },
    validators: registration,
    verifiers: [verifier ?? (yield* readVerifierCode(devnetKeysDirectory))],
    parameters
  })
  return { url, deployment, config, l1: yield* connectL1(url, deployment) }
})

export type World = Effect.Success<ReturnType<typeof freshWorld>>

/** Creates the contracts of a verifier alone. Returns its address. */
export const createVerifier = Effect.fnUntraced(function*({ url }: Pick<World, "url">, { contracts }: VerifierCode) {
  const build = yield* buildContracts()
  const client = createPublicClient({ transport: http(url), pollingInterval: 20 })
  const wallet = createWalletClient({ transport: http(url), account: l1Accounts.sequencer })
  let address: Address | undefined
  for (const { data, name } of contracts) {
    address = yield* Effect.promise(async () => {
      const hash = await wallet.sendTransaction({ data: data(build, address), chain: null })
      const { contractAddress, status } = await client.waitForTransactionReceipt({ hash })
      if (status !== "success") throw new Error(`the creation of ${name} was reverted`)
      return toAddress(contractAddress!)
    })
  }
  return address!
})

/** Sends a transaction, the sequencer's unless told, and answers the gas that it used. */
export const send = (
  { url }: Pick<World, "url">,
  request: {
    readonly address: Address
    readonly abi: Abi
    readonly functionName: string
    readonly args?: ReadonlyArray<unknown>
    readonly value?: bigint
    readonly gas?: bigint
  },
  account: LocalAccount = l1Accounts.sequencer
) =>
  Effect.promise(async () => {
    const client = createPublicClient({ transport: http(url), pollingInterval: 20 })
    const wallet = createWalletClient({ transport: http(url), account })
    const hash = await wallet.writeContract({ ...request, args: request.args ?? [], chain: null } as never)
    const { gasUsed, status } = await client.waitForTransactionReceipt({ hash })
    if (status !== "success") throw new Error(`${request.functionName} was reverted`)
    return Number(gasUsed)
  })

/** Returns the function and the arguments with which a node sends a proof to a `StateUpdate` contract. */
export const packed = (functionName: "submit" | "submitRedundant", proof: unknown) => {
  const data = encodeFunctionData({ abi: stateUpdateAbi, functionName, args: [proof] } as never)
  return { functionName: "submitPacked", args: [pack(data)] } as const
}

/**
 * The checkpoint of a block, behind another one. The blocks between them are certified as if each was like the last.
 */
export const checkpointOf = (parent: Checkpoint, header: Header) =>
  nextCheckpoint(
    parent.id,
    header,
    addBlocks(parent.totals, Array.from({ length: header.number - parent.number }, () => header))
  )

/** The certificate of the first so many validators of a world. */
export const certify = (
  { config, deployment }: World,
  checkpoint: Checkpoint,
  signers = quorumOf(config.validators)
): QuorumCertificate => {
  const digest = checkpointDigest(
    { chainId: BigInt(deployment.chainId), registry: deployment.registry, epoch: 0n },
    checkpoint.id
  )
  return certifyDigest(
    digest,
    new Map(devnetValidatorKeys(config).slice(0, signers).map(({ secretKey }, index) => [index, secretKey]))
  )
}

/** Brings a checkpoint to the registry; answers the gas that it used. */
export const register = (world: World, checkpoint: Checkpoint, { signature, signers } = certify(world, checkpoint)) =>
  send(world, {
    address: world.deployment.registry,
    abi: checkpointRegistryAbi,
    functionName: "register",
    args: [
      encodeCheckpoint(checkpoint),
      signers,
      signature
    ]
  })

/** Registers a chain of checkpoints behind genesis, each certified by just the quorum; answers the gas of the last. */
export const registerChain = Effect.fnUntraced(
  function*(world: World, genesis: Header, headers: ReadonlyArray<Header>) {
    let last = genesisCheckpoint(refOf(genesis), genesis.stateRoot)
    let gas = 0
    const checkpoints: Array<Checkpoint> = []
    for (const header of headers) {
      last = checkpointOf(last, header)
      gas = yield* register(world, last)
      checkpoints.push(last)
    }
    return { checkpoints, gas }
  }
)

/** Has an account take part in turns (ST-6), the sequencer's unless told; answers the gas that it used. */
export const joinTurns = (world: World, account: LocalAccount = l1Accounts.sequencer) =>
  send(world, {
    address: world.deployment.provers,
    abi: proverRegistryAbi,
    functionName: "register",
    value: defaultParameters.bond
  }, account)

/** Makes one proof of neighbouring proofs, in the name of `merger`. */
export const mergeAll = Effect.fnUntraced(
  function*({ merge }: ProofSystem["Service"], merger: Address, [first, ...rest]: readonly [Proof, ...Array<Proof>]) {
    let proof = first
    for (const each of rest) proof = yield* merge(proof, each, merger, () => Effect.void)
    return proof
  }
)

/**
 * The update that settles a proof's blocks, with an ancestry proof where END is not the last checkpoint's own block.
 */
export const updateOf = Effect.fnUntraced(function*(
  system: ProofSystem["Service"],
  submitter: Address,
  proof: Proof,
  checkpoints: ReadonlyArray<Checkpoint>,
  ancestry?: AncestryProof
) {
  return {
    statement: proof.statement,
    submitter,
    system: 1,
    tooFew: 0,
    mergers: system.mergersOf(proof),
    checkpoints,
    ancestry: ancestry?.via ?? [],
    proof: yield* system.proveForL1({ submitter, proof, ancestry }, () => Effect.void)
  } satisfies Update
})

/** Sends an update as the settler does; answers the gas that it used. */
const sendUpdate = Effect.fnUntraced(function*({ l1 }: World, update: Update, gas: bigint) {
  const { baseFee, priorityFee } = yield* l1.gasMarket
  const signed = yield* l1.sign({ kind: "update", update }, yield* l1.nextNonce, gas, {
    maxFeePerGas: 2n * baseFee + priorityFee,
    maxPriorityFeePerGas: priorityFee
  })
  yield* l1.send(signed)
  const receipt = yield* l1.receipt(signed.hash).pipe(
    Effect.flatMap(Effect.fromOption),
    Effect.retry({ schedule: Schedule.spaced("20 millis"), times: 500 })
  )
  if (!receipt.succeeded) return yield* Effect.die(new Error("the update was reverted"))
  return Number(receipt.gasUsed)
})

/** Brings an update to L1; answers the gas that it used. */
export const settle = (world: World, update: Update) =>
  Effect.flatMap(world.l1.dryRun({ kind: "update", update }), (gas) => sendUpdate(world, update, gasLimit(gas)))

/** Sends an update whose blocks are settled already; answers the gas that the loser of the race pays. */
export const settleTooLate = (world: World, update: Update) => sendUpdate(world, update, 2_000_000n)
