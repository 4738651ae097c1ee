/**
 * Completes a `rollup.json` with its source's traffic, and with the sizes that follow from `settleWithin`.
 *
 * The traffic differs at each reading, and validators and contracts depend on the sizes. So these are derived only
 * once: from the start of a deployment on, the files beside `rollup.json` have them.
 */
import { Duration, Effect, type FileSystem, Result, Schema, Struct } from "effect"
import { resolve } from "node:path"
import { JoinFile, RollupConfig } from "../../chains/JoinFile.ts"
import { builtInSystems } from "../../domain/BuiltInSystems.ts"
import { deriveSizes, type Sizes } from "../../domain/source/Sizing.ts"
import type { Traffic } from "../../domain/source/Traffic.ts"
import { ConfigurationUnusable, decodeDocument, type Document } from "../../platform/config/ConfigurationFile.ts"
import { readSystem } from "../../proofs/KeyFolder.ts"
import { measureTraffic } from "../sources/measureTraffic.ts"
import { openSource } from "../sources/openSource.ts"
import { readDeploymentRecord, type SourceSection } from "../sources/SourceSection.ts"
import type { RollupFile } from "./RollupFile.ts"
import { explainNoSizes, sizesJson } from "./SizingReview.ts"
import { readSpeed, sizesOf, trafficOf, workloadOf } from "./Workload.ts"

export const sizeNames = ["blockGas", "blockTime", "checkpointInterval", "settling"] as const

/** The part of `deployment.json` and `join.json` that fixes the sizes. */
export const KnownSizes = Schema.Struct({
  rollup: Schema.optionalKey(Schema.Struct(Struct.pick(RollupConfig.fields, ["blockGas", "blockTime", "checkpointInterval"]))),
  settling: Schema.optionalKey(JoinFile.fields.settling)
})

type Unsized =
  & Pick<RollupFile, "market" | "parameters" | "price" | "settleWithin">
  & Partial<Pick<RollupFile, keyof Sizes | "proofSystems">>
  & { readonly source: SourceSection }

type Reading<A> = Effect.fn.Return<A, ConfigurationUnusable, FileSystem.FileSystem>

/** The traffic, or why it is unknown. */
type Found = Result.Result<Traffic, string>

const findTraffic = Effect.fnUntraced(function*(source: SourceSection, node: string | undefined): Reading<Found> {
  if (source.traffic !== undefined) return Result.succeed(trafficOf(source.traffic))
  if (node === undefined) return Result.fail("no join.json is beside the file. Name a node of the chain with --source")
  return yield* openSource(source, node).pipe(
    Effect.flatMap((opened) => Effect.result(measureTraffic(opened, source.schedule))),
    Effect.map(Result.mapError(({ reason }) => `--source does not show it: ${reason}. Check the node, wait if the chain is new`)),
    Effect.scoped
  )
})

const findGasLimit = (source: SourceSection, node: string): Effect.Effect<number | undefined, never, FileSystem.FileSystem> =>
  openSource(source, node).pipe(
    Effect.flatMap(({ gasLimit }) => gasLimit ?? Effect.undefined),
    Effect.scoped,
    Effect.orElseSucceed(() => undefined)
  )

const knownSizes = Effect.fnUntraced(function*(folder: string, isDeploying: boolean): Reading<Sizes | undefined> {
  const record = yield* readDeploymentRecord(folder, isDeploying)
  if (record === undefined) return undefined
  const { rollup, settling } = yield* decodeDocument(KnownSizes, record, "ignore")
  return rollup && settling && sizesOf({ ...rollup, blockGas: Number(rollup.blockGas), settling })
})

const derive = Effect.fnUntraced(function*(document: Document, file: Unsized, wait: number, traffic: Found): Reading<Sizes> {
  const unusable = (reason: string): ConfigurationUnusable => new ConfigurationUnusable({ path: document.name, reason })
  if (Result.isFailure(traffic)) {
    return yield* unusable(
      `\`settleWithin\` needs the chain's traffic, and ${traffic.failure}, or state what you expect in \`source\`, ` +
        `such as "traffic": { "blockTime": "2 seconds", "gas": 45000000 }`
    )
  }
  // Only `lignum simulate` takes a file without keys.
  const keys = file.proofSystems && resolve(document.folder, file.proofSystems[0].keys)
  const system = keys === undefined
    ? builtInSystems.groth16
    : yield* Effect.mapError(readSystem(keys), ({ message }) => unusable(`\`settleWithin\` needs the proof system: ${message}`))
  const workload = workloadOf(file, traffic.success, system, keys === undefined ? {} : yield* readSpeed(keys))
  const { blockTime, ...others } = Struct.pick(file, sizeNames)
  const stated = { ...others, ...blockTime && { blockTime: Duration.toMillis(blockTime) } }
  return deriveSizes(workload, wait, stated) ?? (yield* unusable(explainNoSizes(workload, wait, stated)))
})

/** The JSON of the fields that a file leaves to lignum. */
export const derivedFields = Effect.fnUntraced(function*(document: Document, file: Unsized, node?: string): Reading<object> {
  const { settleWithin, source } = file
  const traffic = yield* findTraffic(source, node)
  const gasLimit = node === undefined ? undefined : yield* findGasLimit(source, node)
  const sampled = source.traffic === undefined && Result.isSuccess(traffic) &&
    { ...traffic.success, blockTime: `${traffic.success.blockTime} millis` }
  const measured = Result.isSuccess(traffic) ? { source: { traffic: { ...sampled, ...gasLimit && { gasLimit } } } } : {}
  const open = sizeNames.filter((name) => file[name] === undefined)
  if (settleWithin === undefined || open.length === 0) return measured
  const sizes = (yield* knownSizes(document.folder, node !== undefined)) ??
    (yield* derive(document, file, Duration.toMillis(settleWithin), traffic))
  return { ...measured, ...Struct.pick(sizesJson(sizes), open) }
})
