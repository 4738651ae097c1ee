import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { createPublicClient, custom, toFunctionSelector, toHex } from "viem"
import { makeRevision } from "../../../src/chains/l1/viem/StateUpdate.ts"
import { prover } from "../../domain/builders.ts"

it.effect("a successor has its true revision in office, although a provider lacked its code when it was named", () =>
  Effect.gen(function*() {
    const successor = prover(0x51)
    const answers = { eth_getCode: "0x", eth_call: toHex(7, { size: 32 }) }
    const transport = custom({ request: async ({ method }) => answers[method] }, { retryCount: 0 })
    const revision = makeRevision(createPublicClient({ transport }), { after: () => Effect.succeed(successor) })
    yield* Effect.ignore(revision(successor))
    answers.eth_getCode = toFunctionSelector("revision()")
    expect(yield* revision(1)).toBe(7)
  }))
