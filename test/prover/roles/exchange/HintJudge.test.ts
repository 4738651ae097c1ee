import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Redacted } from "effect"
import { TestClock } from "effect/testing"
import { pad } from "viem"
import { makeHintSigner } from "../../../../src/prover/gossip/HintSignature.ts"
import { makeHintJudge } from "../../../../src/prover/roles/exchange/HintJudge.ts"
import { prover } from "../../../domain/builders.ts"

const domain = { chainId: 31_337n, stateUpdate: prover(77) }
const signer = makeHintSigner(domain, Redacted.make(pad("0x2a", { size: 32 })))
const year = 365 * 24 * 3_600_000

describe("OC-3: hints and time", () => {
  it.effect("OC-3: a hint that was signed for another time does not silence its prover", () =>
    Effect.gen(function*() {
      yield* TestClock.setTime(10 * year)
      const judge = makeHintJudge(domain, () => true, () => Effect.void, () => Effect.void)
      const judged = Effect.fnUntraced(function*(ahead: number) {
        const issuedAt = (yield* Clock.currentTimeMillis) + ahead
        return yield* judge(signer.sign({ atoms: [], capacity: 1, issuedAt, expiresAt: issuedAt + 10_000 }))
      })
      assert.strictEqual(yield* judged(year), "ignore")
      assert.strictEqual(yield* judged(0), "accept")
    }))
})
