/** A STAND-IN for the service from which one operator buys its proofs. It uses the node's real purse and record. */
import { Effect } from "effect"
import { ProvingFailed } from "../../../src/proofs/ProofSystem.ts"
import { Purse } from "../../../src/proofs/Purse.ts"

const gwei = 10n ** 9n

/** Less than each proof earns at the lowest price floor. */
export const prices = { block: 20_000n * gwei, merge: 4_000n * gwei, submission: 6_000n * gwei }

export const ampleBudget = 10n ** 18n

/** Wraps each call of a proof system that is work: `around(kind, header, proving)`. Only a block has a header. */
export const aroundWork = (system, around) => {
  const wrap = (kind, make) => (...inputs) => Effect.suspend(() => around(kind, inputs[0].header, make(...inputs)))
  return {
    ...system,
    proveBlock: wrap("block", system.proveBlock),
    ...system.mergeWork && { merge: wrap("merge", system.merge) },
    ...system.append && { append: { ...system.append, prove: wrap("merge", system.append.prove) } },
    ...system.updateWork && { proveForL1: wrap("submission", system.proveForL1) }
  }
}

/** Orders a proof, unless an earlier attempt has. */
export const order = (kind, cost = prices[kind]) =>
  Purse.use((purse) => purse.latest() === undefined ? purse.buy("an order", cost) : Effect.void)

/** An attempt that gives no proof, and costs nothing. */
export const refusal = (kind, byService) =>
  Effect.delay(
    new ProvingFailed({ subject: `a ${kind}`, reason: "it is unfulfillable", retry: true, byService }),
    "10 seconds"
  )
