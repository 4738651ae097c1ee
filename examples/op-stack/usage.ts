/**
 * Counts the costly work of a block: what any EVM chain has, and the receipts of a new L1 origin, which no gas pays
 * for.
 */
import { Record } from "effect"
import { usageCounter } from "../../src/rollup/sources/EvmUsage.ts"
import type { WitnessedBlock } from "../../src/rollup/sources/ExecutionWitness.ts"
import type { Call } from "../../src/rollup/sources/JsonRpc.ts"
import { runReader } from "./nodes.ts"
import type { Witnesses } from "./witness.ts"

interface Asked extends WitnessedBlock {
  readonly gasUsed: string
  readonly counters: ReadonlyArray<string>
}

export type CountUsage = (asked: Asked) => Promise<Readonly<Record<string, string>>>

/** @param witnesses undefined without a node of L1. The receipts are then not counted */
export const countingIn = (execution: Call, witnesses: Witnesses | undefined): CountUsage => {
  const count = usageCounter(execution)
  return async ({ counters, gasUsed, ...block }) => {
    const usage = await runReader(count({ hash: block.hash, gas: BigInt(gasUsed) }, counters))
    const counted = Record.map(usage, String)
    if (witnesses === undefined || !counters.includes("L1_RECEIPT_KIB")) return counted
    return { ...counted, L1_RECEIPT_KIB: String(Math.floor(await witnesses.l1BytesOf(block) / 1_024)) }
  }
}
