import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Wei } from "../../src/domain/Amount.ts"
import { Header } from "../../src/domain/Block.ts"
import { PaymentBlock } from "../../src/devnet/payments/PaymentBlock.ts"
import { PaymentWitness } from "../../src/devnet/payments/PaymentWitness.ts"
import { makeBlockCheck } from "../../src/proofs/BlockCheck.ts"
import { devnetKeysDirectory } from "../../src/proofs/keys/CircuitManifest.ts"
import { payments } from "./fixture.ts"

describe("CP-4: whether a block can be proven", () => {
  it.live("the circuit accepts the ledger's blocks, and none whose header does not follow from its transfers", () =>
    Effect.gen(function*() {
      const isProvable = (yield* makeBlockCheck(devnetKeysDirectory))!
      const [witness] = payments
      const { header, transfers } = witness!.block
      const tampered = new Header({ ...header, proverFees: Wei.make(header.proverFees + 1n) })
      assert.isTrue(yield* isProvable(witness!.sealed))
      assert.isFalse(
        yield* isProvable(
          new PaymentWitness({ ...witness!, block: new PaymentBlock({ header: tampered, transfers }) }).sealed
        )
      )
      assert.isFalse(
        yield* isProvable(new PaymentWitness({ ...witness!, transfers: [] }).sealed),
        "it does not fit the circuit"
      )
    }))
})
