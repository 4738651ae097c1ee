/**
 * Reads all that a rollup's values depend on beside its file: its deployment, its chain's traffic, and its proving-key
 * folder.
 */
import { Effect, type FileSystem, Result, Struct } from "effect"
import { resolve } from "node:path"
import { builtInSystems, type SystemLimits } from "../../domain/BuiltInSystems.ts"
import type { ProofSpeed } from "../../domain/source/Sizing.ts"
import type { Traffic } from "../../domain/source/Traffic.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { expandPath } from "../../platform/config/TypedPath.ts"
import { readSystem } from "../../proofs/KeyFolder.ts"
import { measureTraffic } from "../sources/measureTraffic.ts"
import { openSource } from "../sources/openSource.ts"
import type { SourceSection } from "../sources/SourceSection.ts"
import { completeRules } from "./CompleteTerms.ts"
import { type DeploymentPlace, readDeployedValues } from "./DeployedValues.ts"
import { fittingValues } from "./Resolve.ts"
import type { StatedRollup } from "./RollupFile.ts"
import { overlay, type RollupValues } from "./RollupValues.ts"
import { reportFaults, type StatedFile } from "./Stated.ts"
import { readSpeed } from "./Workload.ts"

type Reading<A> = Effect.fn.Return<A, ConfigurationUnusable, FileSystem.FileSystem>

/** What the L2 node and the proving-key folder show. A failure says why the value is unknown. */
export interface Facts {
  /** As an L2 node shows it. Undefined if none was asked. */
  readonly traffic?: Result.Result<Traffic, string> | undefined
  readonly gasLimit?: number | undefined
  readonly system: Result.Result<SystemLimits, string>
  readonly speed: Partial<ProofSpeed>
}

export interface Circumstances extends Facts {
  /** Why the traffic could not be measured. */
  readonly sourceFault?: unknown
  /** Undefined before the deployment. */
  readonly deployed?: RollupValues | undefined
}

/** The fields of a file that say where the facts are. */
type Located = StatedFile<Partial<Pick<StatedRollup, "proofSystems" | "source">>>

type Proofs = Pick<Facts, "speed" | "system">

/** The assumed proof system of a file without a proving-key folder, which only a simulation allows. */
const assumedProofs: Proofs = { system: Result.succeed(builtInSystems.groth16), speed: {} }

/**
 * Reads the first proof system's limits and speed from its proving-key folder. Assumes Groth16 if the file names none.
 */
const readProofs = Effect.fnUntraced(function*({ document: { folder }, stated }: Located): Reading<Proofs> {
  if (stated.proofSystems === undefined) return assumedProofs
  const keys = resolve(folder, expandPath(stated.proofSystems[0].keys, folder))
  const system = yield* Effect.result(Effect.mapError(readSystem(keys), ({ message }) => message))
  return { system, speed: yield* readSpeed(keys) }
})

/** Returns the section `source` with its deployed values, for a command that needs no other terms. */
export const resolveSource = (
  { document, stated }: StatedFile<Pick<StatedRollup, "source">>,
  deployed: RollupValues = {}
): Effect.Effect<SourceSection | undefined, ConfigurationUnusable> => {
  const values = Struct.pick(overlay(stated, fittingValues(stated, deployed)), ["source"])
  return Effect.map(reportFaults(document, completeRules(values)), ({ source }) => source)
}

/**
 * Reads an L2 node's gas limit, and measures its traffic unless the file states it. Fails if the file has no `source`.
 */
const readChain = Effect.fnUntraced(function*(file: Located, deployed: RollupValues | undefined, node: string) {
  const source = yield* resolveSource(file, deployed)
  if (source === undefined) {
    const reason = `--source needs the kind of the chain in this file, as in "source": { "kind": "evm" }`
    return yield* new ConfigurationUnusable({ path: file.document.name, reason })
  }
  const chain = yield* openSource(source, node)
  const measured = source.traffic === undefined
    ? yield* Effect.result(measureTraffic(chain, source.schedule))
    : undefined
  return {
    traffic: measured && Result.mapError(measured, ({ reason }) => reason),
    sourceFault: measured && Result.getOrUndefined(Result.flip(measured)),
    gasLimit: yield* Effect.orElseSucceed(chain.gasLimit ?? Effect.undefined, () => undefined)
  }
}, Effect.scoped)

export interface Whereabouts {
  /** An L2 node. */
  readonly node?: string | undefined
  /** Where the deployment's files are. Default: beside the configuration. A new file has "none". */
  readonly deployment?: DeploymentPlace | "none" | undefined
}

/**
 * Reads the deployed values, the L2's traffic if a node is given, and the proof system unless the update size is
 * deployed already.
 */
export const readCircumstances = Effect.fnUntraced(function*(
  file: Located,
  { deployment, node }: Whereabouts = {}
): Reading<Circumstances> {
  const place = deployment ?? { folder: file.document.folder, isDeploying: node !== undefined }
  const deployed = place === "none" ? undefined : yield* readDeployedValues(place, file.stated.source !== undefined)
  const chain = node === undefined ? {} : yield* readChain(file, deployed, node)
  return { deployed, ...chain, ...deployed?.settling === undefined ? yield* readProofs(file) : assumedProofs }
})
