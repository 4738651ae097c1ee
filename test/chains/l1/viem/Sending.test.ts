// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { createWalletClient, http, publicActions } from "viem"
import { makeSending } from "../../../../src/chains/l1/viem/Sending.ts"
import * as Anvil from "../../../../src/devnet/anvil/Anvil.ts"
import { until } from "../../../support/until.ts"

/** Creation code of one opcode. */
const opcodes = { STOP: "0x00", INVALID: "0xfe" }

it.live("ND-3: a receipt tells a reverted transaction from a successful one", () =>
  Effect.gen(function*() {
    const { url } = yield* Anvil.start({ port: 0, chainId: 31_337 })
    const client = createWalletClient({ transport: http(url) }).extend(publicActions)
    const [account] = yield* Effect.promise(() => client.getAddresses())
    const { receipt } = makeSending({ client, crossChecked: client, signer: { address: account } })
    const run = Effect.fnUntraced(function*(data) {
      const hash = yield* Effect.promise(() => client.sendTransaction({ account, chain: null, data, gas: 100_000n }))
      return Option.getOrThrow(yield* until("it has a receipt", receipt(hash), { holds: Option.isSome }))
    })
    expect(yield* run(opcodes.STOP)).toMatchObject({ succeeded: true })
    expect(yield* run(opcodes.INVALID)).toMatchObject({ succeeded: false, gasUsed: 100_000n })
  }).pipe(Effect.provide(NodeServices.layer)))
