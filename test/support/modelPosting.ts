/**
 * Stand-ins for the two services through which a poster reaches L1, over the model's chain. They decode the real call
 * data, but sign nothing and take no lock. The tests in `test/rollup` run the same poster on anvil.
 */
import { Effect, Option, Result } from "effect"
import { decodeFunctionData } from "viem"
import { L1StepFailed } from "../../src/chains/l1/account/AccountSteps.ts"
import type { L1Account, Transaction } from "../../src/chains/l1/account/L1Account.ts"
import { checkpointRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../../src/chains/l1/contracts/abi.ts"
import { sameKeys } from "../../src/chains/l1/contracts/Objections.ts"
import type { L1 } from "../../src/chains/l1/L1.ts"
import { sumOf } from "../../src/domain/Amount.ts"
import { Checkpoint, QuorumCertificate } from "../../src/domain/Checkpoint.ts"
import { hasFund, rulesOf } from "../../src/domain/contracts/MarketRules.ts"
import { observe } from "../../src/domain/contracts/Settlement.ts"
import { isRevertEarly } from "../../src/domain/contracts/Turns.ts"
import { type ModelBlock, type ModelChain, nonceIn } from "../../src/laboratory/ModelChain.ts"
import { errorOf } from "../../src/laboratory/ModelExecution.ts"
import { hashOf, type ModelCall, ModelTransaction, rawOf } from "../../src/laboratory/ModelTransaction.ts"
import type { PostingGetters } from "../../src/rollup/posting/PostingGetters.ts"

/** As for a poster with the first `join.json`. */
const objectionsIn = ({ office: { named }, systems }, first) => {
  const off = [...first.systems].filter(([id]) => !systems.has(id)).map(([id, { keys = null }]) => ({
    system: `system-${id}`,
    id,
    keys
  }))
  const verifiers = [...named?.systems ?? []].map(([id, { keys = null }]) => ({ id, keys }))
  return { revivals: sameKeys(verifiers, off), isDisabled: named?.systems.size === 0 }
}

type Chain = ModelChain["Service"]

const called = ["register", "fund", "fundSettlement", "payDebts", "installSuccessor", "revertUnproven"]
const abi = [...checkpointRegistryAbi, ...rewardVaultAbi, ...stateUpdateAbi].filter((item) =>
  "name" in item && called.includes(item.name)
)

const checkpointOf = ({ number, parentId, ...rest }) =>
  new Checkpoint({ ...rest, parent: parentId, number: Number(number) } as never)

const callOf = ({ data, value }: Transaction): ModelCall => {
  if (data === "0x") return { kind: "nothing" }
  const { args, functionName } = decodeFunctionData({ abi, data })
  if (functionName === "installSuccessor") return { kind: "install" }
  if (functionName === "payDebts") return { kind: "payDebts", blocks: Number(args[0]) }
  if (functionName === "revertUnproven")
    return { kind: "revert", fallback: checkpointOf(args[0]), oldest: checkpointOf(args[1]) }
  if (functionName !== "register") return { kind: functionName, amount: value } as ModelCall
  const [encoded, signers, signature] = args
  return {
    kind: "checkpoint",
    checkpoint: checkpointOf(encoded),
    certificate: new QuorumCertificate({ signature, signers })
  }
}

const failed = ({ reason }: { readonly reason: string }) => new L1StepFailed({ step: "asking the model", reason })

const blockAt = (chain: Chain, number: number) =>
  Effect.flatMap(
    chain.blocks,
    (blocks) => blocks[number] ? Effect.succeed(blocks[number]) : failed({ reason: "header not found" })
  )

/** @param l1 the account's port. The balance is always the newest, and counts only gas. */
export const modelAccount = (chain: Chain, l1: L1["Service"]): L1Account["Service"] => ({
  address: l1.sender,
  chainId: Number(chain.chainId),
  blockNumber: Effect.mapBoth(l1.latest, { onSuccess: ({ number }) => number, onFailure: failed }),
  block: (number) => Effect.map(blockAt(chain, number), ({ baseFee, hash }) => ({ baseFee, hash })),
  nonceAt: (at) =>
    typeof at === "number"
      ? Effect.map(blockAt(chain, at), (block) => nonceIn(block, l1.sender))
      : Effect.mapError(at === "latest" ? l1.nextNonce : l1.pendingNonce, failed),
  balanceAt: () => Effect.mapError(l1.balance, failed),
  gasMarket: Effect.mapError(l1.gasMarket, failed),
  estimateGas: (transaction) =>
    Effect.flatMap(
      chain.attempt(callOf(transaction), l1.sender, "latest"),
      (done) => Result.isSuccess(done) ? Effect.succeed(done.success.gas) : failed({ reason: errorOf(done.failure) })
    ),
  sign: ({ nonce, ...transaction }, { fees, gas }) =>
    Effect.sync(() => {
      const raw = rawOf(new ModelTransaction({ sender: l1.sender, nonce, gas, ...fees, call: callOf(transaction) }))
      return { nonce, raw, hash: hashOf(raw) }
    }),
  send: (signed) => Effect.catchTag(l1.send(signed), "L1Unavailable", failed),
  receipt: (hash) =>
    Effect.flatMap(
      Effect.mapError(l1.receipt(hash), failed),
      (found) => Option.isSome(found) ? Effect.succeed(found.value) : failed({ reason: "it has no receipt" })
    ),
  withLock: () => (work) => work
})

const validatorsIn = (blocks: ReadonlyArray<ModelBlock>) =>
  blocks.flatMap(({ events }) => events).findLast((event) => event._tag === "ValidatorSetChanged")!.validators

const disownedIn = (blocks: ReadonlyArray<ModelBlock>): bigint => {
  const resumed = blocks.flatMap(({ events }) => events).findLast((event) => event._tag === "Resumed")
  const debts = resumed === undefined ? [] : [...blocks.at(-1)!.state.vault.debts.of]
  return sumOf(debts.filter(([number]) => number <= resumed!.to.number).map(([, { amount }]) => amount))
}

export const modelGetters = (chain: Chain): PostingGetters["Service"] => ({
  isCrossChecked: false,
  stateAt: (number) =>
    Effect.zipWith(blockAt(chain, number), chain.blocks, ({ state, timestamp }, blocks) => {
      const { claimed, owed, settlementFund: fund, unallocated } = observe(state, timestamp, [])
      const { epoch } = validatorsIn(blocks.slice(0, number + 1))
      const disowned = owed === 0n ? 0n : disownedIn(blocks.slice(0, number + 1))
      const { backed } = state.vault.debts
      return { head: state.registry.headId, epoch, fund, backed, disowned, paid: unallocated + claimed.fees - owed }
    }),
  officeAt: (number) =>
    Effect.zipWith(blockAt(chain, number), blockAt(chain, 0), ({ state, timestamp }, first) => {
      const { proofDeadline, successionDelay, turnLength } = state.parameters
      const seen = {
        ...observe(state, timestamp, []),
        proofDeadline: BigInt(proofDeadline),
        turnLength: BigInt(turnLength)
      }
      const objections = objectionsIn(state, first.state)
      return {
        stateUpdate: seen.stateUpdate,
        isRevertEarly: isRevertEarly(seen),
        namesWindDown: false,
        successionDelay,
        objections
      }
    }),
  validators: Effect.map(chain.blocks, validatorsIn),
  numberOf: (id) => Effect.map(chain.head, ({ state }) => state.registry.records.get(id)?.number ?? 0),
  fundRules: Effect.map(
    chain.head,
    ({ state: { parameters } }) => hasFund(parameters) ? rulesOf(parameters) : undefined
  )
})
