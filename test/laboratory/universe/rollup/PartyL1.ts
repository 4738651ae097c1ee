/**
 * A party's way to L1: the product's pool and rule of trust, over faulty providers. It stands in for `L1Client`, which
 * needs an EVM, and sends each request as that does: to one provider or, if it is about money, to all.
 */
import { Context, Effect, Layer, Option } from "effect"
import { numberToHex } from "viem/utils"
import { L1StepFailed } from "../../../../src/chains/l1/account/AccountSteps.ts"
import { CallRefused, L1, L1Unavailable } from "../../../../src/chains/l1/L1.ts"
import { watchedL1 } from "../../../../src/chains/l1/L1Watch.ts"
import { connect } from "../../../../src/chains/l1/providers/Connection.ts"
import { deploymentBlock, ModelChain, modelContracts } from "../../../../src/laboratory/ModelChain.ts"
import * as ModelL1 from "../../../../src/laboratory/ModelL1.ts"
import { modelAccount, modelGetters } from "../../../support/modelPosting.ts"
import { viewOf } from "../providers/ChainView.ts"
import { connectedL1, estimate, quantity, Words } from "../providers/ConnectedL1.ts"
import { FaultyProvider } from "../providers/FaultyProvider.ts"
import { faultsAt, type PartyName } from "./Plan.ts"
import type { World } from "./World.ts"

/** A new process's connection. */
export const connectionOf = ({ journal, l1, plan }: World, party: PartyName) => {
  const faults = faultsAt(plan, "Provider", party)
  const providers = Array.from({ length: plan.providers }, (_, place) => new FaultyProvider(journal, l1, faults, place))
  return connect(providers, { chainId: Number(l1.chainId), contract: modelContracts.registry })
}

const step = (name: string, request) =>
  Effect.mapError(request, ({ message, reason = message }) => new L1StepFailed({ step: name, reason }))

const tagOf = (block: number | string): string => typeof block === "number" ? numberToHex(block) : block

export const openL1 = Effect.fnUntraced(function*(world: World, party: PartyName, address) {
  const chain = viewOf(world.l1)
  const model = Context.get(yield* Effect.provideService(Layer.build(ModelL1.layer(address)), ModelChain, chain), L1)
  const connection = connectionOf(world, party)
  const { all, any } = connection
  const port = connectedL1(model, connection)
  const words = new Words()
  const account = modelAccount(chain, model)
  const getters = modelGetters(chain)
  const refused = Effect.mapError(({ reason }) => new CallRefused({ error: reason }))
  const noBlock = () => Effect.fail(new L1Unavailable({ operation: "eth_getBlockByNumber", reason: "block not found" }))
  const finalized = Effect.map(Effect.map(chain.blocks, world.finalIn), ({ number, timestamp }) => ({
    number,
    timestamp
  }))
  const limit = world.team.dailyPayments
  const noteSigned = ({ hash }) => Effect.map(world.l1.head, (head) => {
    if (!world.signed.has(hash)) world.signed.set(hash, { by: party, limit, on: head.hash, second: world.journal.now })
  })
  return {
    l1: Layer.provide(Layer.fresh(watchedL1), Layer.succeed(L1, port)),
    account: {
      ...modelAccount(chain, port),
      block: (number) => step(`reading block ${number}`, words.call(any, account.block(number), tagOf(number))),
      nonceAt: (at) => {
        const nonce = quantity(at === "pending" ? any : all, "eth_getTransactionCount", account.nonceAt(at), tagOf(at))
        return step("reading the account's nonce", Effect.map(nonce, Number))
      },
      sign: (...args) => Effect.tap(account.sign(...args), noteSigned),
      balanceAt: (at) =>
        step("reading the account's balance", quantity(all, "eth_getBalance", model.balance, tagOf(at))),
      estimateGas: (transaction) => step("estimating gas", estimate(any, refused(account.estimateGas(transaction))))
    },
    getters: {
      isCrossChecked: world.plan.providers > 1,
      stateAt: (block) => step("reading the registry's head", words.call(all, getters.stateAt(block), tagOf(block))),
      officeAt: (block) => step("reading the decisions", words.call(all, getters.officeAt(block), tagOf(block))),
      validators: step("reading the validators", words.call(all, getters.validators)),
      numberOf: (id) => step("reading the registry's head", words.call(any, getters.numberOf(id))),
      fundRules: step("reading the settlement fund's rules", words.call(any, getters.fundRules))
    },
    signal: {
      deployedAt: deploymentBlock,
      block: (at) =>
        at === "finalized"
          ? words.call(any, finalized)
          : Effect.flatMap(port.block(at), Option.match({ onNone: noBlock, onSome: Effect.succeed })),
      raises: (from, to) =>
        Effect.map(port.events(from, to), (events) => events.filter(({ _tag }) => _tag === "MultiplierRaised")),
      multiplier: (at) => words.call(all, Effect.map(model.signal, ({ multiplier }) => multiplier), tagOf(at))
    }
  }
})
