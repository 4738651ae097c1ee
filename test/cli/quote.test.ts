// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { vi } from "vitest"
import { openRpcDoor } from "../../src/devnet/RpcDoor.ts"
import { Quote } from "../../src/domain/fees/Quote.ts"
import { connectRoles, startRoles } from "../../src/prover/node/ProverNode.ts"
import * as MemoryTransport from "../../src/prover/rpc/MemoryTransport.ts"
import { modelPorts } from "../prover/roles/model.ts"
import { type Ended, lastLine, lignumHere } from "./lignum.ts"

const answered = (ended: Ended): Quote => {
  assert.strictEqual(ended.code, 0, ended.stderr)
  return Schema.decodeUnknownSync(Schema.toCodecJson(Quote))(lastLine(ended))
}

const ask = (url: string, ...more: ReadonlyArray<string>) =>
  Effect.promise(() => lignumHere(["quote", "--rpc", url, "--prover-gas", "11000", ...more]))

describe("FM-5: lignum quote", () => {
  it.live("asks a node over a real socket: fee, bound and cap, and what they are made of", () =>
    Effect.gen(function*() {
      yield* startRoles()
      const url = yield* openRpcDoor(0)
      const ten = answered(yield* ask(url, "--json"))
      vi.stubEnv("LIGNUM_RPC_URL", url)
      const withoutFlag = yield* Effect.promise(() =>
        lignumHere(["quote", "--prover-gas", "11000", "--json"]).finally(vi.unstubAllEnvs)
      )
      assert.strictEqual(answered(withoutFlag).proverGas, 11_000n)
      const one = answered(yield* ask(url, "--blocks", "1", "--json"))
      const inTime = answered(yield* ask(url, "--overdue", "0", "--json"))
      assert.strictEqual(ten.proverGas, 11_000n)
      assert.strictEqual(ten.fee, 11_000n * ten.price)
      assert.strictEqual(ten.parts.proverFee, ten.fee)
      assert.strictEqual(ten.maxProverFee, 11_000n * ten.priceBound)
      assert.isNull(ten.parts.execution)
      assert.strictEqual(ten.parts.settlement?.share, 7n * 260_000n)
      assert.strictEqual(ten.total, ten.fee + 7n * 260_000n)
      assert.isTrue(one.maxProverFee < ten.maxProverFee && inTime.maxProverFee < ten.maxProverFee)

      const { code, stdout } = yield* ask(url, "--blocks", "1")
      assert.strictEqual(code, 0)
      assert.match(stdout, /^as of block \d+, for a transaction of 11,000 prover gas$/m)
      assert.match(
        stdout,
        /^proving +0\.00022 ETH +11,000 prover gas · 20 gwei \(base price 20 gwei ×1 from price votes\)$/m
      )
      assert.match(stdout, /^settlement +0\.00182 gwei +share of 260,000 L1 gas a block · 7 wei$/m)
      assert.match(stdout, /^total +0\.00022 ETH +without any fee that the L2 charges for execution$/m)
      assert.match(
        stdout,
        new RegExp(
          `^within 1 block, proving costs at most [\\d.]+ gwei per prover gas:\nsign maxProverFee ${one.maxProverFee} `,
          "m"
        )
      )
    }).pipe(
      Effect.scoped,
      Effect.provide(connectRoles.pipe(Layer.provideMerge(Layer.mergeAll(modelPorts, MemoryTransport.layer))))
    ))
})
