/**
 * `lignum backup`: makes a checked copy of one of lignum's databases, also while its program runs.
 */
import { Effect } from "effect"
import { Argument, Command } from "effect/cli"
import { backUpDatabase } from "../platform/sql/backup/Requests.ts"
import { withPlainLog } from "./support/log.ts"
import { json, print } from "./support/output.ts"
import { explainUnrelated, relateCopies } from "../platform/sql/backup/Ancestry.ts"

const file = Argument.String("file").pipe(
  Argument.withDefault("ledger.db"),
  Argument.withDescription("The database. Default: the sequencer's ledger.db in this folder")
)

export const backup = Command.make(
  "backup",
  { file, json },
  Effect.fn(function*({ file, json }) {
    const copy = yield* backUpDatabase(file)
    const { unrelated } = yield* Effect.promise(() => relateCopies(file, copy))
    yield* print(json, { file, copy }, [
      `${copy} is a checked copy of ${file}. Copy it to another machine.`,
      ...unrelated.map((other) => explainUnrelated(file, other))
    ])
  }, withPlainLog)
).pipe(
  Command.withExamples([
    { command: "lignum backup", description: "Copy a sequencer's ledger.db into the folder backups" },
    { command: "lignum backup validator-data/signed.db", description: "Copy a validator's signing record" }
  ])
)
