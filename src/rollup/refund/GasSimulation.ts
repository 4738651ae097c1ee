/**
 * Measures the gas of updates on an L1, without sending anything.
 *
 * A table of gas is wrong after each upgrade of L1 that changes a price, and `eth_estimateGas` needs a rollup with
 * proven blocks. So L1's provider runs a made-up rollup inside `eth_simulateV1`. Its updates differ in one part each,
 * and the differences of their gas are the prices of those parts.
 */
import { Array, Effect, Schema } from "effect"
import { max } from "effect/BigInt"
import { type Hex, type PublicClient, toHex } from "viem"
import { attempt, type DeploymentFailed } from "../../chains/l1/contracts/DeploymentFailed.ts"
import { type L1Client, l1Reader, withL1Client } from "../../chains/l1/L1Client.ts"
import type { SystemLimits } from "../../domain/BuiltInSystems.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { hasBookings, type UpdateGas, usualHeadersPerProof } from "../../domain/fees/ReceiptGas.ts"
import { type Address, HexBytes } from "../../domain/Hash.ts"
import type { Creation } from "../creation/ContractCreation.ts"
import { standInFor, thirdVaultFront } from "./StandIns.ts"
import { type SimulatedCall, type SimulationOptions, simulatedProvers, SimulatedRollup } from "./SimulatedRollup.ts"

const Quantity = Schema.String.check(Schema.isPattern(/^0x[0-9a-f]{1,8}$/i))
const Outcome = Schema.Struct({ status: Quantity, gasUsed: Quantity, returnData: HexBytes })
const isAnswer = Schema.is(Schema.Array(Schema.Struct({ calls: Schema.NonEmptyArray(Outcome) })))

/** The base fee of the simulated blocks. At 0, the fund would pay nothing, which would save gas. */
const baseFee = toHex(1_000)

/**
 * The gas limits in the simulation. A creation needs much, because the `StateUpdate` contract creates `Bookings`, whose
 * code is costly under Amsterdam.
 */
const gasLimits = { call: 5_000_000, creation: 16_000_000, block: 30_000_000 }

const secondsADay = 86_400n

/** Simulated blocks on top of L1's newest one. A provider keeps no state, so each request repeats the earlier ones. */
class SimulatedChain {
  readonly #client: PublicClient
  readonly #start: bigint
  readonly #blocks: Array<object> = []
  /** The changes of state before the next block. */
  #overrides: Record<Address, { readonly balance?: Hex; readonly code?: Hex }>

  constructor(client: PublicClient, now: bigint) {
    this.#client = client
    // An update in a new hour takes more gas, so each simulation begins at a midnight.
    this.#start = (now / secondsADay + 2n) * secondsADay
    this.#overrides = Object.fromEntries(simulatedProvers.map((prover) => [prover, { balance: toHex(10n ** 20n) }]))
  }

  /** Queues a simulated block with these calls and the pending state overrides, 12 seconds after the last one. */
  addBlock(calls: ReadonlyArray<SimulatedCall>, gas: number = gasLimits.call): void {
    const time = toHex(this.#start + 12n * BigInt(this.#blocks.length))
    this.#blocks.push({
      blockOverrides: { baseFeePerGas: baseFee, gasLimit: toHex(gasLimits.block), time },
      stateOverrides: this.#overrides,
      calls: calls.map(({ value = 0n, ...call }) => {
        return { ...call, value: toHex(value), gas: toHex(gas), maxFeePerGas: baseFee }
      })
    })
    this.#overrides = {}
  }

  /** Returns the outcome of each block's last call. */
  async run(): Promise<ReadonlyArray<typeof Outcome.Type>> {
    const params = [{ blockStateCalls: this.#blocks }, "latest"]
    const blocks: unknown = await this.#client.request({ method: "eth_simulateV1", params } as never)
    if (!isAnswer(blocks) || blocks.length !== this.#blocks.length) throw new Error("its answer is malformed")
    const failed = blocks.flatMap(({ calls }) => calls).find(({ status }) => Number(status) !== 1)
    if (failed !== undefined) throw new Error(`a call was reverted with ${failed.returnData.slice(0, 10)}`)
    return blocks.map(({ calls }) => Array.lastNonEmpty(calls))
  }

  /**
   * Installs a contract without paying for its code: runs the creation code at the contract's address, and puts the
   * returned code there. Returns that code. Real creations together can exceed the gas that a provider allows for a
   * request.
   */
  async create({ address, data }: Creation): Promise<Hex> {
    this.setCode(address, data)
    this.addBlock([{ from: simulatedProvers[0], to: address, data: "0x" }], gasLimits.creation)
    const code = (await this.run()).at(-1)!.returnData
    this.setCode(address, code)
    return code
  }

  /** Replaces an account's code from the next block on. */
  setCode(address: Address, code: Hex): void {
    this.#overrides[address] = { code }
  }
}

/** The simulation's updates in order, each with the checkpoints that are registered before it. */
const updates = {
  /** Pays for storage that is new only once. */
  first: { end: 4, checkpoints: [4], proofs: 0 },
  plain: { end: 8, checkpoints: [8], proofs: 0 },
  twoMoreCheckpoints: { end: 12, checkpoints: [9, 10, 12], proofs: 0 },
  thirtyMoreBlocks: { end: 46, checkpoints: [46], proofs: 0 },
  beforeCheckpoint: { end: 50, checkpoints: [52], proofs: 1 },
  pastCheckpoint: { end: 54, checkpoints: [56], proofs: 1 },
  eightMoreProofs: { end: 58, checkpoints: [60], proofs: 9 }
} as const

const plainBlocks = updates.plain.end - updates.first.end

type Used = Readonly<Record<keyof typeof updates, bigint>>

/**
 * Starts a simulated chain with the made-up rollup's contracts except `FeeSignal`, its provers registered and its vault
 * funded.
 */
const openChain = async (client: PublicClient, rollup: SimulatedRollup): Promise<SimulatedChain> => {
  const chain = new SimulatedChain(client, (await client.getBlock()).timestamp)
  const { creations, deployment } = rollup.plan
  let vaultCode: Hex = "0x"
  for (const creation of creations.filter(({ address }) => address !== deployment.feeSignal)) {
    const code = await chain.create(creation)
    if (creation.address !== deployment.vault) continue
    vaultCode = code
    if (!rollup.hasEarlierVault) continue
    // Only the constructor of `StateUpdate` asks for the revision, so the front is gone before any update.
    chain.setCode(deployment.feeSignal, code)
    chain.setCode(deployment.vault, thirdVaultFront(deployment.feeSignal))
  }
  chain.setCode(deployment.vault, vaultCode)
  chain.addBlock(rollup.open())
  return chain
}

/** The gas of an update like `plain` that also books its leader's next run (ST-12). Each prover has led before. */
const runLed = async (client: PublicClient, options: SimulationOptions, system: SystemLimits): Promise<bigint> => {
  const rollup = new SimulatedRollup(options, standInFor(system), plainBlocks)
  const chain = await openChain(client, rollup)
  chain.addBlock(rollup.book())
  for (const [index, leader] of [...simulatedProvers, simulatedProvers[0]].entries()) {
    const end = (index + 1) * plainBlocks
    chain.addBlock([rollup.register(end), rollup.settle(end, 0, leader)])
  }
  return BigInt((await chain.run()).at(-1)!.gasUsed)
}

/** Simulates each of `updates` with no booked leader, and returns the gas that each has used. */
const runRace = async (client: PublicClient, options: SimulationOptions, system: SystemLimits): Promise<Used> => {
  const rollup = new SimulatedRollup(options, standInFor(system))
  const chain = await openChain(client, rollup)
  for (const { checkpoints, end, proofs } of Object.values(updates)) {
    chain.addBlock([...checkpoints.map((number) => rollup.register(number)), rollup.settle(end, proofs)])
  }
  const names = Object.keys(updates)
  const outcomes = (await chain.run()).slice(-names.length)
  return Object.fromEntries(names.map((name, index) => [name, BigInt(outcomes[index]!.gasUsed)])) as Used
}

interface GasSimulation extends Used {
  /** An update like `plain`, under the rollup's own rule. */
  readonly usual: bigint
}

/** Simulates all updates and returns their gas, with that of a usual update under the rollup's booking rule. */
const runSimulation = async (
  client: PublicClient,
  options: SimulationOptions,
  system: SystemLimits
): Promise<GasSimulation> => {
  const used = await runRace(client, options, system)
  return {
    ...used,
    usual: hasBookings(rulesOf(options.parameters)) ? await runLed(client, options, system) : used.plain
  }
}

/** Runs the gas simulation on the context's L1 provider. An error becomes `DeploymentFailed`. */
const simulationOn = (
  options: SimulationOptions,
  system: SystemLimits
): Effect.Effect<GasSimulation, DeploymentFailed, L1Client> =>
  Effect.flatMap(
    l1Reader,
    (client) => attempt("measuring an update's gas", () => runSimulation(client, options, system))
  )

/** Measures the gas of each part of an update on L1, with the stand-in verifier of a proof system and one merger. */
export const measureGas = (
  options: SimulationOptions,
  system: SystemLimits,
  checkpointInterval: number
): Effect.Effect<UpdateGas, DeploymentFailed> =>
  Effect.map(withL1Client(simulationOn(options, system), options), (used) => {
    const block = max((used.thirtyMoreBlocks - used.plain) / 30n, 0n)
    const checkpoint = max((used.twoMoreCheckpoints - used.plain) / 2n, 0n)
    const ancestryProof = system.id === "groth16" ? max((used.eightMoreProofs - used.pastCheckpoint) / 8n, 0n) : 0n
    // L1 stores a checkpoint that an update passes without ending there (ST-9).
    const passes = checkpointInterval % rulesOf(options.parameters).updateBlocks !== 0
    const withAncestry = passes ? used.pastCheckpoint : used.beforeCheckpoint
    return {
      update: max(used.usual - BigInt(plainBlocks) * block - checkpoint, 0n),
      booking: max(used.usual - used.plain, 0n),
      block,
      checkpoint,
      ancestry: max(withAncestry - used.plain - ancestryProof, 0n),
      ancestryProof,
      headersPerProof: system.headersPerProof ?? usualHeadersPerProof
    }
  })
