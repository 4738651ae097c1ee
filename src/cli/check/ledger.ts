/**
 * `lignum check ledger`: tells the implementer of a ledger's server what it lacks.
 */
import { Effect, Option, Schema } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { HttpUrl } from "../../chains/JoinFile.ts"
import { readCertification } from "../../rollup/Certification.ts"
import { report } from "./Findings.ts"
import { ledgerChecks } from "./LedgerChecks.ts"

export const checkLedger = Command.make(
  "ledger",
  {
    url: Argument.String("url").pipe(Argument.withSchema(HttpUrl), Argument.withDescription("URL of the ledger, as in a node's configuration")),
    blocks: Flag.Int("blocks").pipe(
      Flag.withSchema(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 10_000 }))),
      Flag.withDescription("Number of blocks to check, from block 1 on (default 10)"),
      Flag.withDefault(10)
    ),
    config: Flag.String("config").pipe(
      Flag.withDescription("The deployed rollup.json, to check certificates as well"),
      Flag.optional
    ),
    json: Flag.Boolean("json").pipe(Flag.withDescription("Print one JSON object as the last line"), Flag.withDefault(false))
  },
  Effect.fn(
    function*({ blocks, config, json, url }) {
      const deployed = yield* Option.match(config, { onNone: () => Effect.undefined, onSome: readCertification })
      yield* report("docs/ledger.md", yield* ledgerChecks(url, { blocks, deployed }), json)
    },
    Effect.scoped,
    Effect.provide(RemoteLedger.layerHttp)
  )
).pipe(
  Command.withDescription("Say what a ledger's server lacks, with the rule that requires it"),
  Command.withExamples([
    { command: "lignum check ledger http://127.0.0.1:4600", description: "Check a new rollup's first ten blocks" },
    { command: "lignum check ledger http://127.0.0.1:4600 --config rollup.json", description: "Check the validators' certificates, too" }
  ])
)
