/**
 * Detects unsettled prover fees that the vault has no money for. An update records a debt for each such block (RW-9),
 * and its sender pays for that storage. No choice of proofs avoids that, so the operator gets an alarm.
 */
import { Effect, Stream } from "effect"
import type { L1 } from "../../../chains/l1/L1.ts"
import type { Rollup, RollupView } from "../../../chains/l1/RollupView.ts"
import type { Condition } from "../../../domain/Condition.ts"
import { available } from "../../../domain/contracts/Audit.ts"
import { retryForever } from "../../../platform/telemetry/Retry.ts"

/** Streams what the vault owes this node. A read can take many requests, so it happens only when the debts change. */
export const owedChanges = ({ owedAt }: L1["Service"], view: RollupView["Service"]): Stream.Stream<bigint> => {
  const read = Effect.flatMap(view.present, ({ block, books }) => {
    return books.debts === 0n || owedAt === undefined ? Effect.succeed(0n) : owedAt(block.number)
  })
  return view.changes.pipe(
    Stream.changesWith((a, b) => a.books.debts === b.books.debts),
    Stream.dropWhile(({ books }) => books.debts === 0n),
    Stream.buffer({ capacity: 1, strategy: "sliding" }),
    Stream.mapEffect(() =>
      retryForever(read, { what: "read the vault's debts", pause: "1 minute", alarm: () => undefined })
    )
  )
}

/** Returns `VaultShort` with the missing wei if unsettled prover fees exceed the vault's free funds, else undefined. */
export const vaultShort = (rollup: Pick<Rollup, "behind" | "beyond" | "books" | "tip">): Condition | undefined => {
  const { behind, beyond, books, tip } = rollup
  const newest = beyond.at(-1)?.checkpoint
  if (newest === undefined) return undefined
  // Only checkpoints state the fees so far. Between two of them, the result is a lower bound.
  const first = behind.number === tip.number ? behind : beyond[0]!.checkpoint
  const lacks = newest.totalProverFees - first.totalProverFees - available(books)
  return lacks > 0n ? { _tag: "VaultShort", lacks } : undefined
}
