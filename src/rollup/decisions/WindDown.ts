/**
 * The end of a rollup: `contracts/src/WindDown.sol` becomes active, and returns the money that no prover has earned.
 */
import { Effect, Struct } from "effect"
import { encodeFunctionData } from "viem"
import { type L1StepFailed, onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import { rewardVaultAbi } from "../../chains/l1/contracts/abi.ts"
import {
  compileSource,
  type ContractsDoNotCompile,
  type ContractSource
} from "../../chains/l1/contracts/ContractBuild.ts"
import { windDownAbi } from "../../chains/l1/contracts/Successors.ts"
import { rpcErrorReason } from "../../chains/l1/Providers.ts"
import { type L1Client, l1Reader, readL1 } from "../../chains/l1/L1Client.ts"
import { readAt, readOne, vaultGetters } from "../../chains/l1/contracts/Getters.ts"
import { ether } from "../../domain/Ether.ts"
import { type Address, type HexBytes, toAddress, zeroAddress } from "../../domain/Hash.ts"
import { type Sender, sendUnlessDone } from "./DecisionTransactions.ts"

export const windDownSource: Effect.Effect<ContractSource, ContractsDoNotCompile> = Effect.runSync(
  Effect.cached(compileSource("lignum/contracts/src/WindDown.sol"))
)

export const windDownCode: Effect.Effect<HexBytes, ContractsDoNotCompile> = Effect.map(
  windDownSource,
  ({ bytecode }) => bytecode
)

/** The vault's money that no prover has earned, and the vault's debts to provers, in wei. */
export type Unearned = Readonly<Record<"fund" | "reserve" | "fees" | "shares" | "debts", bigint>>

/**
 * Reads the vault's fund, reserve, unallocated fees, redundancy shares and debts, in wei. Fees and debts are netted.
 */
export const readUnearned = (rollup: RollupContracts): Effect.Effect<Unearned, L1StepFailed, L1Client> =>
  readL1("reading the vault", async (client) => {
    const vault = vaultGetters(rollup.deployment)
    const { fund, held, owed, reserve, shares } = await readAt(client, await client.getBlockNumber(), {
      ...Struct.pick(vault, ["fund", "owed"]),
      reserve: vault.protocolReserve,
      held: vault.unallocated,
      shares: vault.redundancyReserve
    })
    return { fund, reserve, shares, fees: held > owed ? held - owed : 0n, debts: owed > held ? owed - held : 0n }
  })

/** Reads the address to which the vault pays an account's credit (RW-5). Fails if the money would be lost there. */
export const readPayee = (rollup: RollupContracts, account: Address): Effect.Effect<Address, L1StepFailed, L1Client> =>
  readL1("checking who gets the money", async (client) => {
    const address = rollup.deployment.vault
    const to = await readOne(client, "latest", vaultGetters(rollup.deployment).payeeOf(account))
    const lost = new Error(`${to} takes no ether, so the money would be lost. Choose another address`)
    if (to === zeroAddress) throw lost
    const value = await client.getBalance({ address }) > 0n ? 1n : 0n
    await client.call({ account: address, to, value }).catch((error: unknown) => {
      throw rpcErrorReason(error) === undefined ? error : lost
    })
    return to
  })

/** Credits what has arrived or expired since the last sweep, and pays the credit out. */
export const payOut = Effect.fnUntraced(
  function*(sender: Sender, contract: Address): Effect.fn.Return<void, L1StepFailed, L1Client> {
    const step = "returning the vault's money"
    const client = yield* l1Reader
    const windDown = { address: contract, abi: windDownAbi } as const
    const to = toAddress(yield* onL1Step(step, () => client.readContract({ ...windDown, functionName: "woundDownTo" })))
    const credit = {
      address: sender.deployment.vault,
      abi: rewardVaultAbi,
      functionName: "creditOf",
      args: [to]
    } as const
    const sweep = { ...windDown, functionName: "sweep" } as const
    // The vault does not tell which redundancy shares have expired, so the sweep is tried. Providers try it at a base
    // fee of zero, at which the fund refunds nothing.
    const isSwept = Effect.fnUntraced(
      function*(blockNumber: bigint): Effect.fn.Return<boolean, L1StepFailed, L1Client> {
        const simulation = {
          contracts: [credit, sweep, credit],
          deployless: true,
          allowFailure: false,
          blockNumber
        } as const
        const [before, , after] = yield* onL1Step(step, () => client.multicall(simulation))
        return before === after && (yield* readUnearned(sender)).fund === 0n
      }
    )
    yield* sendUnlessDone(sender, { step, call: { to: contract, data: encodeFunctionData(sweep) }, isDone: isSwept })
    const amount = yield* onL1Step(step, () => client.readContract(credit))
    yield* sendUnlessDone(sender, {
      step,
      call: { to: credit.address, data: encodeFunctionData({ ...credit, functionName: "claim" }) },
      isDone: (blockNumber) => onL1Step(step, async () => await client.readContract({ ...credit, blockNumber }) === 0n)
    })
    if (amount > 0n) yield* Effect.logInfo(`the vault has paid out ${ether(amount)} for ${to}`)
    const { shares } = yield* readUnearned(sender)
    if (shares < dust) return
    yield* Effect.logInfo(
      `${ether(shares)} of redundancy shares expire within twice \`redundancyWindow\`. Run this again then`
    )
  }
)

/** Rounding leaves less than this in the vault, in wei. */
const dust = 10n ** 6n
