/**
 * `lignum check ledger`: tells the implementer of a ledger's server what it lacks.
 */
import { Effect, Option, Schema } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import * as RemoteLedger from "../../chains/ledger/RemoteLedger.ts"
import { urlsOf } from "../../chains/l1/Providers.ts"
import { UrlsText } from "../../chains/JoinFile.ts"
import { ledgerVariable } from "../../chains/UrlsVariable.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { readCertification } from "../../rollup/sequencer/Certification.ts"
import { openConfig } from "../../rollup/decisions/RollupFiles.ts"
import { findRollupFile } from "../support/rollupFile.ts"
import { type Check, report } from "./Findings.ts"
import { ledgerChecks } from "./LedgerChecks.ts"
import * as Shared from "../support/sharedFlags.ts"
import { withScheme } from "../../domain/HostAndPort.ts"

/** Prefixes a check's subject with the server's host. */
const checkAt = <R>(url: string, check: Check<R>): Check<R> => {
  const named = (subject: string): string => `${new URL(url).host}: ${subject}`
  return { ...check, subject: named(check.subject), ...(check.needs !== undefined && { needs: named(check.needs) }) }
}

/**
 * Resolves the ledger's URL and the rollup. With an explicit URL, only `--config` adds a rollup, because the one in the
 * working directory may be unrelated.
 */
const withDefaults = Effect.fnUntraced(function*(url: Option.Option<string>, config: Option.Option<string>) {
  const named = Option.getOrUndefined(url) ?? (yield* ledgerVariable)
  if (named !== undefined) return { url: named, config }
  const path = yield* findRollupFile(config, "the URL of its ledger")
  const { ledger } = (yield* openConfig(path)).deployment
  if (ledger !== undefined) return { url: ledger.url, config: Option.some(path) }
  return yield* new ConfigurationUnusable({ path, reason: "it was deployed without `ledger.url`, so name the URL" })
})

export const checkLedger = Command.make(
  "ledger",
  {
    url: Argument.String("url").pipe(
      Argument.map(withScheme),
      Argument.withSchema(UrlsText),
      Argument.withDescription("URLs of the ledger, with commas (default: LIGNUM_LEDGER_URL, or rollup.json's)"),
      Argument.optional
    ),
    blocks: Flag.Int("blocks").pipe(
      Flag.withSchema(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 10_000 }))),
      Flag.withDescription("Number of blocks to check, from block 1 on (default 10)"),
      Flag.withDefault(10)
    ),
    config: Shared.config.pipe(
      Flag.withDescription("The deployed rollup.json, to check certificates as well"),
      Flag.optional
    ),
    json: Shared.json()
  },
  Effect.fn(
    function*({ blocks, json, ...given }) {
      const { config, url } = yield* withDefaults(given.url, given.config)
      const deployed = yield* Option.match(config, { onNone: () => Effect.undefined, onSome: readCertification })
      const urls = urlsOf(url)
      const all = yield* Effect.forEach(urls, (each) => ledgerChecks(each, { blocks, deployed }))
      const checks = urls.length === 1
        ? all.flat()
        : urls.flatMap((each, i) => all[i]!.map((check) => checkAt(each, check)))
      yield* report("docs/rollup/ledger.md", checks, json)
    },
    Effect.scoped,
    Effect.provide(RemoteLedger.layerHttp)
  )
).pipe(
  Command.withDescription("Say what a ledger's server lacks, with the rule that requires it"),
  Command.withExamples([
    { command: "lignum check ledger http://127.0.0.1:4600", description: "Check a new rollup's first ten blocks" },
    {
      command: "lignum check ledger http://127.0.0.1:4600 --config rollup.json",
      description: "Check the validators' certificates, too"
    }
  ])
)
