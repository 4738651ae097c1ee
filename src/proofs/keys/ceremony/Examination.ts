/**
 * Checks a file of a ceremony before anyone builds on it: its record, the circuits, the powers of tau, and every
 * contribution.
 *
 * A contributor must do this for safety, too. A key with points off the curve would reveal the secret that is applied
 * to it.
 */
import { Effect, type Scope } from "effect"
import path from "node:path"
import type { CompiledCircuit } from "../../circom/CircuitCompiler.ts"
import type { KeysExist } from "../CircuitKeyFolder.ts"
import { parametersOf } from "../CircuitManifest.ts"
import { type CircuitName, circuitNames } from "../../circom/CircuitParameters.ts"
import { verifyPhaseTwo } from "../CircuitPhaseTwo.ts"
import type { PowersOfTauUnusable } from "../CircuitPowersOfTau.ts"
import { compileBoth, type KeyCircuitError } from "../KeyCircuits.ts"
import type { KeyProgress } from "../KeyProgress.ts"
import { locateCircuit } from "../OwnCircuit.ts"
import { CeremonyFileRefused, unpackCeremony } from "./CeremonyFile.ts"
import { type CeremonyRecord, contributionsFault, proceedingsFault } from "./CeremonyRecord.ts"
import { identifyPowersOfTau, type PowersOfTauUnpublished } from "./PublishedPowersOfTau.ts"

/** Why a step of a ceremony can fail. */
export type CeremonyError =
  | CeremonyFileRefused
  | KeysExist
  | KeyCircuitError
  | PowersOfTauUnpublished
  | PowersOfTauUnusable

type Both<A> = Readonly<Record<CircuitName, A>>

/** Where a circuit's proving key is unpacked. */
export const keyIn = (folder: string, circuit: CircuitName) => path.join(folder, `${circuit}.zkey`)

/** The number of progress steps that {@link examine} reports. */
export const examinationSteps = 6

interface ExamineOptions {
  readonly file: string
  readonly folder: string
  readonly ptau: string
  /** Path of the rollup's own block circuit, if the keys are for one. */
  readonly circuit: string | undefined
  readonly progress: KeyProgress
}

/** Checks everything that a ceremony file says. Unpacks its proving keys into `folder`. */
export const examine = Effect.fnUntraced(function*(
  { circuit, file, folder, progress, ptau }: ExamineOptions
): Effect.fn.Return<
  { readonly record: CeremonyRecord; readonly compiled: Both<CompiledCircuit> },
  CeremonyError,
  Scope.Scope
> {
  progress.begin(`reading ${file}`)
  const record = yield* unpackCeremony(file, folder)
  const { ceremony, circuits, powersOfTau } = record
  const latest = ceremony.contributors.findLast(({ hash }) => hash !== undefined)?.name ??
    "the person who started the ceremony"
  const refuse = (
    reason: string,
    remedy = `Do not go on with it. Ask ${latest} for the file again, and tell the others.`
  ) => Effect.fail(new CeremonyFileRefused({ path: file, reason, remedy }))
  const fault = proceedingsFault(record)
  if (fault !== undefined) return yield* refuse(fault)

  progress.begin("checking the powers of tau")
  const found = yield* identifyPowersOfTau(ptau, powersOfTau.power)
  if (found.sha256 !== powersOfTau.sha256) {
    const due = `${powersOfTau.published ?? "a file"} with the SHA-256 ${powersOfTau.sha256}`
    return yield* new CeremonyFileRefused({
      path: ptau,
      reason: `the ceremony was started with other powers of tau, ${due}`,
      remedy: "Pass that file."
    })
  }
  if (powersOfTau.published !== undefined && found.published === undefined)
    return yield* refuse("it says that its powers of tau are of the public ceremony, and they are not")

  const compiled = yield* compileBoth(yield* locateCircuit(parametersOf(record), circuit), progress)
  for (const name of circuitNames) {
    if (compiled[name].r1csSha256 !== circuits[name].r1csSha256) {
      return yield* refuse(
        `its ${name} circuit is not the one of ${
          name === "block" && circuit !== undefined ? circuit : "this checkout"
        }`,
        "Check out the revision that the ceremony was started with, and run `npm ci`. If that does not help, the keys are for another circuit: do not contribute, and tell the others."
      )
    }
  }
  for (const name of circuitNames) {
    const step = `checking the ${name} key and its contributions`
    progress.begin(step)
    const contributions = yield* verifyPhaseTwo({
      step,
      start: { r1cs: compiled[name].r1cs },
      ptau,
      provingKey: keyIn(folder, name),
      onMessage: progress.tell
    }).pipe(
      Effect.catch(({ reason }) =>
        refuse(`its ${name} key was not made by the contributions that it lists (${reason})`)
      )
    )
    const fault = contributionsFault(record, name, contributions)
    if (fault !== undefined) return yield* refuse(fault)
  }
  return { record, compiled }
})
