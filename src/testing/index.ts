/**
 * `lignum/testing`: real nodes over models of L1, the ledger and the network, for tests under Effect's `TestClock`.
 */
import "../platform/process/RefuseOldNode.ts"

export type { TestProver, TestProverOptions } from "../laboratory/testing/TestProver.ts"
export { type Credit, TestRollup, type Turn, type Update } from "../laboratory/testing/TestRollup.ts"
export type { TestRollupOptions } from "../laboratory/testing/TestWorld.ts"
