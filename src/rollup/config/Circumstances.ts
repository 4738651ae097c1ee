/**
 * Reads all that a rollup's values depend on beside its file: its deployment, its chain's traffic, and its key folder.
 */
import { Effect, type FileSystem, Result, Schema, Struct } from "effect"
import { resolve } from "node:path"
import { builtInSystems, type SystemLimits } from "../../domain/BuiltInSystems.ts"
import type { ProofSpeed } from "../../domain/source/Sizing.ts"
import type { Traffic } from "../../domain/source/Traffic.ts"
import { valueAt } from "../../platform/config/ConfigurationFields.ts"
import { ConfigurationUnusable, decodeDocument, type Document } from "../../platform/config/ConfigurationFile.ts"
import { expandPath } from "../../platform/config/TypedPath.ts"
import { readSystem } from "../../proofs/KeyFolder.ts"
import { measureTraffic } from "../sources/measureTraffic.ts"
import { openSource } from "../sources/openSource.ts"
import { SourceSection } from "../sources/SourceSection.ts"
import { type DeploymentPlace, readDeployedValues } from "./DeployedValues.ts"
import { RollupFile } from "./RollupFile.ts"
import { adding, states } from "./Stated.ts"
import { readSpeed } from "./Workload.ts"

type Reading<A> = Effect.fn.Return<A, ConfigurationUnusable, FileSystem.FileSystem>

/** A failure says why the value is unknown. */
export interface Circumstances {
  /** As `rollup.json` would state them. Undefined before the deployment. */
  readonly deployed?: object | undefined
  /** As a node of the source shows it. Undefined if none was asked. */
  readonly traffic?: Result.Result<Traffic, string> | undefined
  readonly gasLimit?: number | undefined
  readonly system: Result.Result<SystemLimits, string>
  readonly speed: Partial<ProofSpeed>
}

type Proofs = Pick<Circumstances, "speed" | "system">

/** Only a file for a simulation may name no key folder. */
const assumedProofs: Proofs = { system: Result.succeed(builtInSystems.groth16), speed: {} }

const WithKeys = Schema.Struct(Struct.pick(RollupFile.fields, ["proofSystems"]))

const readProofs = Effect.fnUntraced(function*(document: Document): Reading<Proofs> {
  const named = yield* Effect.result(decodeDocument(WithKeys, document, "ignore"))
  if (Result.isFailure(named)) return assumedProofs
  const keys = resolve(document.folder, expandPath(named.success.proofSystems[0].keys, document.folder))
  const system = yield* Effect.result(Effect.mapError(readSystem(keys), ({ message }) => message))
  return { system, speed: yield* readSpeed(keys) }
})

const WithSource = Schema.Struct({ source: SourceSection })

const readChain = Effect.fnUntraced(function*(document: Document, node: string) {
  if (!states(document, "source")) {
    const reason = `--source needs the kind of the chain in this file, as in "source": { "kind": "evm" }`
    return yield* new ConfigurationUnusable({ path: document.name, reason })
  }
  const { source } = yield* decodeDocument(WithSource, document, "ignore")
  const chain = yield* openSource(source, node)
  const measuring = Effect.mapError(measureTraffic(chain, source.schedule), ({ reason }) => reason)
  return {
    traffic: source.traffic === undefined ? yield* Effect.result(measuring) : undefined,
    gasLimit: yield* Effect.orElseSucceed(chain.gasLimit ?? Effect.undefined, () => undefined)
  }
}, Effect.scoped)

export interface Whereabouts {
  /** A node of the source. */
  readonly node?: string | undefined
  /** Where the deployment's files are. Default: beside the configuration. A new file has "none". */
  readonly deployment?: DeploymentPlace | "none" | undefined
}

export const readCircumstances = Effect.fnUntraced(function*(
  document: Document,
  { deployment, node }: Whereabouts = {}
): Reading<Circumstances> {
  const place = deployment ?? { folder: document.folder, isDeploying: node !== undefined }
  const deployed = place === "none" ? undefined : yield* readDeployedValues(place, states(document, "source"))
  const schedule = valueAt(deployed, "source.schedule")
  const metered = schedule === undefined ? document : adding(document, { source: { schedule } })
  const chain = node === undefined ? {} : yield* readChain(metered, node)
  const hasSizes = valueAt(deployed, "settling") !== undefined
  return { deployed, ...chain, ...hasSizes ? assumedProofs : yield* readProofs(document) }
})
