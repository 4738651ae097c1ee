/**
 * `lignum check source`: tells a team or a validator whether a node's chain can be settled and proven.
 */
import { Effect, type FileSystem, Schema } from "effect"
import { Command, Flag } from "effect/cli"
import { existsSync } from "node:fs"
import { dirname, resolve } from "node:path"
import { HttpUrls, readJoinFile } from "../../chains/JoinFile.ts"
import { joinPathOf } from "../../chains/link/Copy.ts"
import { ConfigurationUnusable, decodeDocument } from "../../platform/config/ConfigurationFile.ts"
import { resolveSource } from "../../rollup/config/Circumstances.ts"
import { readDeployedValues } from "../../rollup/config/DeployedValues.ts"
import { readRollupDocument } from "../../rollup/config/readRollupFile.ts"
import { readSpeed } from "../../rollup/config/Workload.ts"
import { reviewSource, type SourcedRollup } from "../../rollup/deploy/SourceReview.ts"
import type { SourceFinding } from "../../rollup/sources/SourceCheck.ts"
import { SourceSection, StatedSource } from "../../rollup/sources/SourceSection.ts"
import { readTermsIfAny, termsBeside } from "../../rollup/terms/TermsFile.ts"
import { requiredSourceFlag } from "../support/urlFlags.ts"
import { type Check, type ChecksFailed, Finding, report, Unchecked } from "./Findings.ts"
import { recogniseSource } from "../../rollup/sources/recogniseSource.ts"
import * as Shared from "../support/sharedFlags.ts"

/**
 * The sections of `rollup.json` that this check reads. All are optional, so that a team can check its chain before it
 * has validators or keys.
 */
const Sections = Schema.Struct({
  source: Schema.optionalKey(StatedSource),
  proofSystems: Schema.optionalKey(Schema.Array(Schema.Struct({ keys: Schema.optionalKey(Schema.String) }))),
  l1: Schema.optionalKey(Schema.Struct({ chainId: Schema.Int, url: Schema.optionalKey(HttpUrls) }))
})

type Reading = Effect.fn.Return<SourcedRollup, ConfigurationUnusable, FileSystem.FileSystem>

/** Returns the error for a file without a `source` section, which points to `lignum check ledger`. */
const withoutSource = (path: string): ConfigurationUnusable =>
  new ConfigurationUnusable({ path, reason: "it has no `source`. Check a sequencer with `lignum check ledger`" })

/**
 * Reads the source, L1 and the first proving-key folder's gas cap from `rollup.json`, and the deployed terms beside it.
 * Fails without a source.
 */
const readConfig = Effect.fnUntraced(function*(path: string): Reading {
  const document = yield* readRollupDocument(path)
  const { l1, proofSystems, ...stated } = yield* decodeDocument(Sections, document, "ignore")
  const values = yield* readDeployedValues({ folder: document.folder, isDeploying: true }, true)
  const source = yield* resolveSource({ document, stated }, values)
  if (source === undefined) return yield* withoutSource(path)
  const joinPath = resolve(dirname(path), "join.json")
  const hasTerms = existsSync(termsBeside(path)) && existsSync(joinPath)
  const deployed = readJoin(joinPath)
  const { batchGas, changes = [] } = yield* hasTerms
    ? deployed
    : Effect.orElseSucceed(deployed, (): SourcedRollup => ({}))
  const keys = proofSystems?.[0]?.keys
  const { maxBlockGas } = keys === undefined ? {} : yield* readSpeed(resolve(document.folder, keys))
  return { l1, changes, batchGas, maxBlockGas, source }
})

/**
 * Reads the source, the changes of terms and the newest batch gas from `join.json` and the terms beside it. Fails
 * without a source.
 */
const readJoin = Effect.fnUntraced(function*(path: string): Reading {
  const join = yield* readJoinFile(path)
  if (join.source === undefined) return yield* withoutSource(path)
  const changes = yield* readTermsIfAny(termsBeside(path), join)
  return { source: join.source, changes, batchGas: Number((changes.at(-1) ?? join.rollup).blockGas) }
})

/**
 * Reads the rollup that `--join` or `--config` names, or else the one in the working directory. Without any, returns a
 * source with the defaults for the node's kind.
 */
const findRollup = Effect.fnUntraced(
  function*(config: string | undefined, join: string | undefined, node: string): Reading {
    if (config !== undefined && join !== undefined) {
      return yield* new ConfigurationUnusable({ path: "--join", reason: "--config names a rollup, too. Leave one out" })
    }
    if (join !== undefined) return yield* readJoin(yield* joinPathOf(join))
    if (config !== undefined || existsSync("rollup.json")) return yield* readConfig(config ?? "rollup.json")
    if (existsSync("join.json")) return yield* readJoin("join.json")
    return { source: Schema.decodeSync(SourceSection)({ kind: (yield* recogniseSource(node)).kind }) }
  }
)

/** Converts a finding about the L2 node to a check that passes, warns of a risk or limit, is skipped, or fails. */
const checkOf = (finding: SourceFinding): Check => {
  const { subject, text } = finding
  switch (finding.result) {
    case "ok":
      return { subject, look: Effect.void, remark: Effect.succeed(text) }
    case "unchecked":
      return { subject, look: Effect.fail(new Unchecked({ reason: text })) }
    case "risk":
    case "limit":
      return { subject, look: Effect.void, caution: Effect.succeed({ problem: text, cure: finding.cure }) }
    case "fault":
      return { subject, look: Effect.fail(new Finding({ problem: text, advice: { cure: finding.cure } })) }
  }
}

/** Prints the findings, and fails if one is a fault. */
export const reportSource = (
  findings: ReadonlyArray<SourceFinding>,
  json: boolean
): Effect.Effect<void, ChecksFailed> => report("docs/rollup/sources.md", findings.map(checkOf), json)

export const checkSource = Command.make(
  "source",
  {
    source: requiredSourceFlag,
    config: Shared.config.pipe(
      Flag.withDescription("The rollup's configuration (default: rollup.json, if there is one)"),
      Flag.withDefault(undefined)
    ),
    join: Shared.join.pipe(
      Flag.withDescription("The rollup's link or join.json, in the place of its configuration"),
      Flag.withDefault(undefined)
    ),
    json: Shared.json()
  },
  Effect.fn(function*({ config, join, json, source }) {
    const rollup = yield* findRollup(config, join, source)
    const findings = yield* reviewSource(rollup, source, { isNew: rollup.source?.start === undefined })
    yield* reportSource(findings, json)
  })
).pipe(
  Command.withDescription("Say whether a node's chain can be settled and proven"),
  Command.withExamples([
    { command: "lignum check source --source http://127.0.0.1:9545", description: "Check a chain before you deploy" },
    {
      command: "lignum check source --source http://127.0.0.1:9545 --join join.json",
      description: "Check a validator's L2 node"
    }
  ])
)
