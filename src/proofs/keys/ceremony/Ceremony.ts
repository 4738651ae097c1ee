/**
 * A ceremony: several people make the keys for real money together. The file goes from one to the next; each checks
 * everything before it and adds a secret that only this person could know. Proofs can be forged only if all of them
 * kept their secrets and put them together.
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { Effect, Schema, type Scope } from "effect"
import fs from "node:fs/promises"
import { tmpdir } from "node:os"
import path from "node:path"
import { hashFile } from "../../circom/CircuitCompiler.ts"
import { fileStep, scratchBeside, scratchFolder, writeKeyFolder } from "../CircuitKeyFolder.ts"
import { Ceremony, type Contribution, type KeyManifest, parametersOf } from "../CircuitManifest.ts"
import { type CircuitName, circuitNames, type KeyParameters, withoutFolder } from "../../circom/CircuitParameters.ts"
import { applyBeacon, beaconName, contribute as contributeTo, makeInitialKey } from "../CircuitPhaseTwo.ts"
import { checkPowersOfTau, type KeySetupFailed, releasingCurve } from "../CircuitPowersOfTau.ts"
import { powerOf } from "../../circom/CircuitSize.ts"
import { compileBoth } from "../KeyCircuits.ts"
import { countSteps, type OnKeyProgress } from "../KeyProgress.ts"
import { CeremonyFileRefused, packCeremony, unpackCeremony } from "./CeremonyFile.ts"
import { beaconFrom, type CeremonyRecord, contributionHash, nextContributor } from "./CeremonyRecord.ts"
import { type CeremonyError, examinationSteps, examine, keyIn } from "./Examination.ts"
import { identifyPowersOfTau, PowersOfTauUnpublished } from "./PublishedPowersOfTau.ts"
import { readSmallFile } from "../../../platform/config/SmallFile.ts"
import { publishFile } from "../../../platform/files/DurableFile.ts"

/** The ceremony's plan has a mistake. Correct it, and start again. */
export class PlanUnusable extends Schema.TaggedError<PlanUnusable>()("PlanUnusable", { reason: Schema.String }) {
  override get message() {
    return `cannot start this ceremony: ${this.reason}`
  }
}

interface StepOptions {
  /** The powers of tau that the ceremony was started with. */
  readonly ptau: string
  readonly onProgress?: OnKeyProgress
}

/** A step that checks the latest file. */
interface FileOptions extends StepOptions {
  readonly file: string
  /** Path of the rollup's own block circuit, if the keys are for one. */
  readonly circuit?: string | undefined
}

/** A step that makes a new file from the latest one. */
interface NextFileOptions extends FileOptions {
  /** The new file. It must not exist. */
  readonly output: string
}

const newFolder = (scratch: string, name: string) =>
  fileStep("making a directory", async () => {
    await fs.mkdir(path.join(scratch, name))
    return path.join(scratch, name)
  })

/** Writes the next ceremony file in one piece, with the keys in `folder`. */
const save = Effect.fnUntraced(function*(
  record: Omit<CeremonyRecord, "circuits"> & {
    readonly circuits: { readonly [Name in CircuitName]: Omit<CeremonyRecord["circuits"][Name], "provingKey"> }
  },
  { folder, output }: { readonly folder: string; readonly output: string }
) {
  return yield* fileStep(`writing ${output}`, async () => {
    const provingKey = async (circuit: CircuitName) => {
      const file = keyIn(folder, circuit)
      return { bytes: (await fs.stat(file)).size, sha256: await hashFile(file) }
    }
    const { ancestry, block } = record.circuits
    const complete: CeremonyRecord = {
      ...record,
      circuits: {
        block: { ...block, provingKey: await provingKey("block") },
        ancestry: { ...ancestry, provingKey: await provingKey("ancestry") }
      }
    }
    const packed = path.join(folder, "packed")
    await packCeremony(packed, complete, folder)
    await publishFile(packed, path.resolve(output))
    return complete
  })
})

export interface StartOptions extends StepOptions {
  readonly parameters: KeyParameters
  /** The people who contribute, in their order. */
  readonly contributors: ReadonlyArray<string>
  /** Where the beacon will come from: something public that happens after the last contribution. */
  readonly beacon: string
  readonly output: string
  /** Whether to accept powers of tau that are not of the public ceremony. */
  readonly otherPowersOfTau: boolean
}

const decodePlan = Schema.decodeUnknownEffect(Ceremony)

/** Starts a ceremony: fixes its plan and makes the first file. */
export const start = Effect.fn("Ceremony.start")(
  function*(
    { beacon, contributors, onProgress, otherPowersOfTau, output, parameters, ptau }: StartOptions
  ): Effect.fn.Return<CeremonyRecord, CeremonyError | PlanUnusable, Scope.Scope> {
    const ceremony = yield* decodePlan({
      contributors: contributors.map((name) => ({ name })),
      beacon: { source: beacon }
    }).pipe(
      Effect.mapError(({ message }) => new PlanUnusable({ reason: message.replace(/\s*\n\s*/g, " ") }))
    )
    const progress = countSteps(6, onProgress)
    const folder = yield* scratchBeside(output)
    yield* checkPowersOfTau(ptau, 1)
    const compiled = yield* compileBoth(parameters, progress)
    progress.begin("checking the powers of tau")
    const powersOfTau = yield* identifyPowersOfTau(ptau, Math.max(powerOf(compiled.block), powerOf(compiled.ancestry)))
    if (powersOfTau.published === undefined && !otherPowersOfTau)
      return yield* new PowersOfTauUnpublished({ path: ptau, power: powersOfTau.power })
    for (const name of circuitNames) {
      const step = `${name}: initial key`
      progress.begin(step)
      yield* makeInitialKey({
        step,
        r1cs: compiled[name].r1cs,
        ptau,
        to: keyIn(folder, name),
        onMessage: progress.tell
      })
    }
    progress.begin(`writing ${output}`)
    return yield* save(
      {
        version: 1,
        powersOfTau,
        ceremony,
        circuits: {
          block: {
            parameters: withoutFolder(parameters).block,
            r1csSha256: compiled.block.r1csSha256,
            contributions: []
          },
          ancestry: { parameters: parameters.ancestry, r1csSha256: compiled.ancestry.r1csSha256, contributions: [] }
        }
      },
      { folder, output }
    )
  },
  Effect.scoped,
  releasingCurve
)

/** Refuses a ceremony file, or finished keys, without the contribution of this hash. */
export const expectContribution = (
  path: string,
  contributors: Ceremony["contributors"],
  contribution: string
): Effect.Effect<void, CeremonyFileRefused> =>
  contributors.some(({ hash }) => hash === contribution) ? Effect.void : Effect.fail(
    new CeremonyFileRefused({
      path,
      reason: `it does not contain the contribution ${contribution}`,
      remedy:
        "A later contributor left it out or changed the plan. Tell the others, and go on from the file that the contribution made."
    })
  )

/** Checks a ceremony file, and that it contains a contribution if its hash is given. */
export const check = Effect.fn("Ceremony.check")(
  function*(
    { circuit, contribution, file, onProgress, ptau }: FileOptions & { readonly contribution?: string | undefined }
  ): Effect.fn.Return<CeremonyRecord, CeremonyError, Scope.Scope> {
    // The file may be on a medium that cannot be written to.
    const folder = yield* scratchFolder(path.join(tmpdir(), "lignum-check-"))
    const { record } = yield* examine({
      circuit,
      file,
      folder,
      ptau,
      progress: countSteps(examinationSteps, onProgress)
    })
    if (contribution !== undefined) yield* expectContribution(file, record.ceremony.contributors, contribution)
    return record
  },
  Effect.scoped,
  releasingCurve
)

/** Reads only a ceremony file's record, and fails at once if `objection` says that this step is not next. */
const expectTurn = Effect.fnUntraced(
  function*(
    file: string,
    objection: (record: CeremonyRecord) => readonly [reason: string, remedy: string] | undefined
  ) {
    const objected = objection(yield* unpackCeremony(file))
    if (objected !== undefined)
      return yield* new CeremonyFileRefused({ path: file, reason: objected[0], remedy: objected[1] })
  }
)

/** Checks the file, applies a step to the keys of both circuits and writes the next file. */
const advance = Effect.fnUntraced(function*(
  { circuit, file, onProgress, output, ptau }: NextFileOptions,
  name: string,
  step: (
    files: { readonly step: string; readonly from: string; readonly to: string }
  ) => Effect.Effect<string, KeySetupFailed>,
  proceed: (record: CeremonyRecord) => CeremonyRecord
) {
  const progress = countSteps(examinationSteps + 3, onProgress)
  const scratch = yield* scratchBeside(output)
  const before = yield* newFolder(scratch, "before")
  const after = yield* newFolder(scratch, "after")
  const { record } = yield* examine({ circuit, file, folder: before, ptau, progress })
  const extended = Effect.fnUntraced(function*(circuit: CircuitName) {
    const title = `${circuit}: ${name}`
    progress.begin(title)
    const contribution: Contribution = {
      name,
      hash: yield* step({ step: title, from: keyIn(before, circuit), to: keyIn(after, circuit) })
    }
    return { contributions: [...record.circuits[circuit].contributions, contribution] }
  })
  const { ancestry, block } = record.circuits
  const next = proceed({
    ...record,
    circuits: {
      block: { ...block, ...yield* extended("block") },
      ancestry: { ...ancestry, ...yield* extended("ancestry") }
    }
  })
  progress.begin(`writing ${output}`)
  return yield* save(next, { folder: after, output })
})

export interface ContributeOptions extends NextFileOptions {
  readonly name: string
  /** Anything that the contributor wants to say, for instance how the secret was destroyed. */
  readonly statement?: string | undefined
  /** Mixed with the system's own randomness. */
  readonly entropy?: string | undefined
}

/** Adds a person's contribution. Its secret exists in this process only, and is gone when the process ends. */
export const contribute = Effect.fn("Ceremony.contribute")(
  function*(
    { entropy, name, statement, ...options }: ContributeOptions
  ): Effect.fn.Return<CeremonyRecord, CeremonyError, Scope.Scope> {
    yield* expectTurn(options.file, ({ ceremony }) => {
      const next = nextContributor(ceremony)
      const own = ceremony.contributors.find((each) => each.name === name)
      if (next === name) return undefined
      if (own === undefined)
        return [
          `${name} is not among its contributors`,
          `Give one of these names: ${ceremony.contributors.map((each) => each.name).join(", ")}.`
        ]
      if (own.hash !== undefined)
        return [
          `${name} has already contributed to it`,
          next === undefined ? "All have contributed: draw the beacon." : `Send it to ${next}.`
        ]
      return [
        `${next} comes before ${name} and has not contributed to it`,
        `Ask ${next} for the file that ${next}'s contribution made.`
      ]
    })
    return yield* advance(options, name, (files) => contributeTo({ ...files, name, entropy }), (record) => {
      const index = record.ceremony.contributors.findIndex((each) => each.name === name)
      const signed = (entry: { readonly hash?: string }): CeremonyRecord => ({
        ...record,
        ceremony: {
          ...record.ceremony,
          contributors: record.ceremony.contributors.with(index, {
            name,
            ...entry,
            ...statement === undefined ? {} : { statement }
          })
        }
      })
      return signed({ hash: contributionHash(signed({}), index) })
    })
  },
  Effect.scoped,
  releasingCurve
)

/** Adds the beacon, whose source was announced at the start. No one can contribute afterwards. */
export const drawBeacon = Effect.fn("Ceremony.drawBeacon")(
  function*(
    { value, ...options }: NextFileOptions & { readonly value: string }
  ): Effect.fn.Return<CeremonyRecord, CeremonyError, Scope.Scope> {
    yield* expectTurn(options.file, ({ ceremony }) => {
      const next = nextContributor(ceremony)
      if (next !== undefined)
        return [
          `${next} has not contributed to it`,
          `Send it to ${next} first, or use the file that ${next}'s contribution made.`
        ]
      return ceremony.beacon.value === undefined
        ? undefined
        : ["it has its beacon already", "Finish it with `lignum keys finish`."]
    })
    return yield* advance(
      options,
      beaconName,
      (files) => applyBeacon({ ...files, beacon: beaconFrom(value) }),
      (record) => ({ ...record, ceremony: { ...record.ceremony, beacon: { ...record.ceremony.beacon, value } } })
    )
  },
  Effect.scoped,
  releasingCurve
)

export interface FinishOptions extends FileOptions {
  /** The new key directory. */
  readonly directory: string
  /** Files with texts by the contributors, each with the hash of its contribution. */
  readonly attestations: ReadonlyArray<string>
}

const readAttestation = (file: string): Effect.Effect<string, CeremonyFileRefused> =>
  readSmallFile(file).pipe(
    Effect.map(legacyHookDecode),
    Effect.mapError((reason) =>
      new CeremonyFileRefused({ path: file, reason, remedy: "Pass the text that its author signed." })
    ),
    Effect.provide(NodeFileSystem.layer)
  )

/** Adds each text to the contributor whose hash it contains. */
const attested = Effect.fnUntraced(function*({ ceremony }: CeremonyRecord, files: ReadonlyArray<string>) {
  let { contributors } = ceremony
  for (const file of files) {
    const text = yield* readAttestation(file)
    const index = contributors.findIndex(({ hash }) => hash !== undefined && text.includes(hash))
    if (index < 0) {
      return yield* new CeremonyFileRefused({
        path: file,
        reason: "it contains the hash of no contribution to this ceremony",
        remedy: "Ask its author to sign a text with the hash that `lignum keys contribute` printed."
      })
    }
    contributors = contributors.with(index, { ...contributors[index]!, attestation: text })
  }
  return { ...ceremony, contributors }
})

/** Writes the finished keys, with all that others need to verify them. */
export const finish = Effect.fn("Ceremony.finish")(
  function*(
    { attestations, circuit, directory, file, onProgress, ptau }: FinishOptions
  ): Effect.fn.Return<KeyManifest, CeremonyError, Scope.Scope> {
    const progress = countSteps(examinationSteps + 2, onProgress)
    yield* expectTurn(
      file,
      ({ ceremony }) =>
        ceremony.beacon.value === undefined
          ? ["it has no beacon yet", "When all have contributed, add it with `lignum keys beacon`."]
          : undefined
    )
    const scratch = yield* scratchBeside(directory)
    // Reject a wrong attestation before the long check.
    yield* attested(yield* unpackCeremony(file), attestations)
    const { compiled, record } = yield* examine({ circuit, file, folder: scratch, ptau, progress })
    const { circuits: { ancestry, block }, powersOfTau } = record
    const ceremony = yield* attested(record, attestations)
    const names = ceremony.contributors.map(({ name }) => name)
    return yield* writeKeyFolder({
      block: { compiled: compiled.block, provingKey: keyIn(scratch, "block"), contributions: block.contributions },
      ancestry: {
        compiled: compiled.ancestry,
        provingKey: keyIn(scratch, "ancestry"),
        contributions: ancestry.contributions
      },
      directory,
      scratch,
      parameters: parametersOf(record),
      origin: {
        developmentOnly: false,
        why:
          `${names.length} people contributed, and proofs cannot be forged if one of them forgot the secret: ${
            names.join(", ")
          }.` +
          (powersOfTau.published === undefined
            ? " The powers of tau are not of the public ceremony: their maker must be trusted, too."
            : ""),
        powersOfTau,
        ceremony
      },
      onStage: progress.begin
    })
  },
  Effect.scoped,
  releasingCurve
)
