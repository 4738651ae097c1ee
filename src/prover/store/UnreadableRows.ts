/**
 * Rows that cannot be read, because the disk damaged them or another version or program wrote them. Readers skip them
 * and record them here for the operator.
 */
import { Effect } from "effect"
import { uptime } from "../../platform/time/Uptime.ts"

export interface UnreadableRow {
  readonly table: string
  /** Identifies the row within its table. */
  readonly key: string
  readonly reason: string
}

export interface UnreadableRows {
  readonly leaveOut: (row: UnreadableRow) => Effect.Effect<void>
  /** The unreadable rows of the last hour, one per table. */
  readonly leftOut: Effect.Effect<ReadonlyArray<UnreadableRow>>
}

const remembered = 3_600_000

export const makeUnreadableRows = (): UnreadableRows => {
  const byTable = new Map<string, { readonly row: UnreadableRow; readonly at: number }>()
  return {
    leaveOut: Effect.fnUntraced(function*(row) {
      const at = yield* uptime
      const known = byTable.get(row.table)
      if (known === undefined || known.row.key === row.key || at - known.at > remembered)
        byTable.set(row.table, { row, at })
    }),
    leftOut: Effect.map(
      uptime,
      (now) => [...byTable.values()].flatMap(({ at, row }) => now - at > remembered ? [] : [row])
    )
  }
}
