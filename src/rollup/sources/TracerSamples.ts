/**
 * Tries an EVM node's tracers on the inputs that clients are known to trace differently.
 *
 * No consensus rule fixes a tracer's output, so samples cannot prove that two nodes always agree. A node that fails one
 * still counts typical blocks correctly, and its validator keeps running: refusing it would stop a running rollup.
 */
import { Effect, Schema } from "effect"
import { addressOf, precompiles } from "./CallCounter.ts"
import { fetchClientVersion } from "./EvmClient.ts"
import { countIn, countsLikeGeth, countsOneHash, hashingCode, touchedBy } from "./EvmUsage.ts"
import type { Call } from "./JsonRpc.ts"
import type { SourceFault, TracerReport } from "./Source.ts"

/** Creates a contract whose code is CALLER SELFDESTRUCT, and leaves its address on the stack. */
const createSelfDestructing = "6a6133ff6000526002601ef3600052600b60156000f0"
const callWith256KiB = "600060006204000060006000855af150"

/**
 * Passes 9 MiB. reth's tracers report each SELFDESTRUCT with its call's input again, and so reach the limit of 16 MiB.
 */
const selfDestructSample = {
  data: `0x${createSelfDestructing}${callWith256KiB.repeat(36)}${hashingCode}`,
  gas: "0x200000"
}

/** Returns EVM bytecode that makes a STATICCALL to an address with no gas and no input. */
const callWithoutGas = (address: string): string => `600060006000600073${address.slice(2)}6000fa50`

/**
 * Lists the precompiles that a sample calls but the node's `prestateTracer` omits. reth's tracers omit accounts without
 * a balance since revm-inspectors 0.44.2, and anyone can fund a precompile.
 */
const hiddenPrecompiles = Effect.fnUntraced(function*(
  call: Call,
  counters: ReadonlyArray<string>
): Effect.fn.Return<ReadonlyArray<string>, SourceFault> {
  const names = counters.filter((name) => Object.hasOwn(precompiles, name))
  const addresses = names.map((name) => addressOf(precompiles[name]!))
  const sample = { data: `0x${addresses.map(callWithoutGas).join("")}00`, gas: "0x100000" }
  const called = yield* countIn(call, sample)
  const listed = yield* touchedBy(call, sample)
  return names.filter((name, i) => name in called && !listed.includes(addresses[i]!))
})

/** Fails unless it has over 2^24 gas. */
const beyondGasCap = { data: "0x63010000005a11600b57fe5b00" }

/** Hashes only if Osaka's opcode CLZ exists. */
const osakaSample = { data: `0x60001e50${hashingCode}`, gas: "0x100000" }

/**
 * Whether a transaction may exceed EIP-7825's gas cap. geth applies the cap to an estimate, which also reveals a fork
 * of geth that omits it. Other clients may not.
 */
const lacksGasCap = Effect.fnUntraced(function*(call: Call): Effect.fn.Return<boolean, SourceFault> {
  if (!(yield* countsOneHash(call, osakaSample))) return true
  const isGeth = /geth/i.test((yield* fetchClientVersion(call)) ?? "")
  return isGeth && (yield* Effect.isSuccess(call(Schema.String, "eth_estimateGas", [beyondGasCap])))
})

/**
 * Runs sample calls on a node, and reports where its tracers differ from geth's and whether it lacks EIP-7825's cap.
 */
export const sampleTracers = Effect.fnUntraced(function*(
  call: Call,
  counters: ReadonlyArray<string>
): Effect.fn.Return<TracerReport, SourceFault> {
  const hidden = yield* hiddenPrecompiles(call, counters)
  const mismatches = [
    ...(yield* countsLikeGeth(call)) ? [] : ["it miscounts a plain call"],
    ...(yield* countsOneHash(call, selfDestructSample)) ? [] : ["it miscounts calls that end in SELFDESTRUCT"],
    ...hidden.length === 0 ? [] : [`its prestateTracer omits ${hidden.join(", ")}`]
  ]
  return { mismatches, uncappedGas: yield* lacksGasCap(call) }
})
