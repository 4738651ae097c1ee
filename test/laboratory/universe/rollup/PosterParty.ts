/** A real poster, with its gatherer and its transaction manager, as `lignum post` puts them together. */
import { Effect, Layer } from "effect"
import { budgetInMemory } from "../../../../src/chains/l1/account/GasBudget.ts"
import { L1Account } from "../../../../src/chains/l1/account/L1Account.ts"
import { TxManager } from "../../../../src/chains/l1/account/TxManager.ts"
import { RollupMemory, RollupView } from "../../../../src/chains/l1/RollupView.ts"
import { LedgerSource } from "../../../../src/chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../../../src/chains/ledger/RemoteLedger.ts"
import { transactionOf } from "../../../../src/laboratory/ModelTransaction.ts"
import { simulatedAccount } from "../../../../src/laboratory/Simulation.ts"
import { layerGatherer } from "../../../../src/rollup/posting/Gatherer.ts"
import { Poster } from "../../../../src/rollup/posting/Poster.ts"
import { PostingGetters } from "../../../../src/rollup/posting/PostingGetters.ts"
import { KnownTerms } from "../../../../src/rollup/terms/KnownTerms.ts"
import { Party } from "./Party.ts"
import { openL1 } from "./PartyL1.ts"
import { memoryIn } from "./ValidatorParty.ts"
import { Withdrawals } from "./Withdrawals.ts"

export class PosterParty extends Party {
  readonly #memory = memoryIn(new Map())
  /** Stands in for `l1-payments.json`. */
  readonly #payments = budgetInMemory(0n)

  protected *launch() {
    const { name, world } = this
    const join = world.joinOf(name)
    const registersOnly = name === "poster-2" && !world.plan.sharedAccount
    const { account, getters, l1 } = yield* openL1(world, name, simulatedAccount(registersOnly ? 2 : 1))
    const { acceptedDebt, dailyPayments: daily, install } = world.team
    const settings = {
      ...join.rollup,
      deployment: join,
      registersOnly,
      validatorKeys: join.validators.map(({ publicKey }) => publicKey),
      paymentBudget: daily === undefined ? undefined : { ...this.#payments, daily },
      acceptedDebt,
      install
    }
    const withdrawals = new Withdrawals(world, name)
    world.network.onOffer.set(name, (validator, offer) => withdrawals.hear(validator, offer))
    const send = (signed) =>
      Effect.suspend(() => {
        const { call } = transactionOf(signed.raw)
        if (call.kind === "checkpoint") withdrawals.check(call.checkpoint)
        return account.send(signed)
      })
    const watched = { ...account, send }
    const terms = yield* KnownTerms.follow(join.rollup, world.termsOf(name))
    const gatherer = layerGatherer({ ...settings, terms, validators: Effect.sync(() => world.joinOf(name).validators) })
    const ledger = Layer.effect(LedgerSource, RemoteLedger.make(join.validators.map(({ url }) => url).join()))
    yield* Poster.layer(settings).pipe(
      Layer.provide([gatherer, TxManager.layer({})]),
      Layer.provide(Layer.fresh(RollupView.layer)),
      Layer.provide([l1, ledger, Layer.succeed(L1Account, watched), Layer.succeed(PostingGetters, getters)]),
      Layer.build,
      Effect.provideService(RollupMemory, this.#memory)
    )
  }
}
