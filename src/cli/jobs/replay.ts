/**
 * `lignum jobs replay`: runs a job again on this machine and reports the result. It changes nothing.
 */
import { Array, Console, Context, Effect, Layer, Option, Runtime, Schema } from "effect"
import { Command, Flag } from "effect/cli"
import type { ProofId } from "../../domain/Hash.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { JobId, OutputCheck } from "../../prover/jobs/Jobs.ts"
import { perform, proofCheck, proofSystemOf } from "../../prover/jobs/ProofJobs.ts"
import { readDeployment } from "../../chains/l1/contracts/Deployment.ts"
import { expectSafeProgram, surroundingsOf } from "../../prover/node/ProgramSafety.ts"
import { expectAcceptedCommands } from "../../prover/node/KeyCommands.ts"
import { keyFolders } from "../../prover/node/NodeConfig.ts"
import { fetchOnce, witnessFilesFrom } from "../../prover/witnesses/LedgerFiles.ts"
import { systemsContext } from "../../proofs/ProofSystem.ts"
import { configurationOrOperator } from "../support/configuration.ts"
import { json } from "../support/output.ts"
import { type Desk, job, openDesk } from "./desk.ts"
import { seconds } from "./lines.ts"
import { filesInMemory, ProofFiles } from "../../proofs/ProofFiles.ts"
import * as Shared from "../support/sharedFlags.ts"

/** The job cannot be replayed here, for instance because the keys belong to another proof system. */
export class ReplayImpossible
  extends Schema.TaggedError<ReplayImpossible>()("ReplayImpossible", { job: JobId, reason: Schema.String })
{
  override get message() {
    return `${this.job} cannot be replayed: ${this.reason}`
  }
}

/** The job fails on this machine too. */
export class ReplayFailed
  extends Schema.TaggedError<ReplayFailed>()("ReplayFailed", { subject: Schema.String, reason: Schema.String })
{
  override readonly [Runtime.errorExitCode] = 1

  override get message() {
    return `${this.subject} fails here, too: ${this.reason}`
  }
}

/** Reads the node's proof files, and keeps new ones out of its store. */
const filesBeside = (desk: Desk): ProofFiles => {
  const made = filesInMemory()
  const ask = (id: ProofId) =>
    Effect.catch(desk.proofFile(id), ({ message }) => Effect.as(Effect.logWarning(message), Option.none()))
  return {
    ...made,
    get: (id) => Effect.flatMap(made.get(id), (file) => Option.isSome(file) ? Effect.succeed(file) : ask(id))
  }
}

export const jobsReplay = Command.make(
  "replay",
  {
    job,
    ...configurationOrOperator,
    keys: Shared.keys.pipe(
      Flag.withDescription("Folder of the proving keys (default: the node's, with --config)"),
      Flag.optional
    ),
    json
  },
  Effect.fn(function*({ job, json, keys, ...given }) {
    const { desk, ledger, node } = yield* openDesk(given)
    const spec = yield* desk.spec(job)
    const impossible = (reason: string) => new ReplayImpossible({ job, reason })
    const folders = Option.match(keys, { onNone: () => node && keyFolders(node.proving), onSome: Array.of })
    if (folders === undefined || !Array.isReadonlyArrayNonEmpty(folders))
      return yield* impossible("give the folder of the proving keys with --keys DIR")
    if (node !== undefined && Option.isNone(keys))
      yield* expectAcceptedCommands(node.data, folders, node.proving.acceptCommand)
    const settings = { niceness: 0, ...node?.proving, workers: 1 }
    // The other commands of `jobs` load this module, too, and need neither provers nor gossip.
    const { provingSystem } = yield* Effect.promise(() => import("../../prover/node/ProofPorts.ts"))
    if (node !== undefined) {
      const { chainId } = yield* readDeployment(node.l1.addressesFile)
      yield* expectSafeProgram({ ...node, proving: { ...node.proving, keys: folders } }, chainId)
    }
    const systems = yield* Effect.forEach(
      folders,
      (folder) => provingSystem(folder, settings, surroundingsOf(node ?? {}))
    )
    const files = yield* Option.match(yield* ledger, {
      onNone: () => Effect.succeed(Context.empty()),
      onSome: (ledger) => witnessFilesFrom({ ledger, data: node?.data }, fetchOnce)
    })
    const failure = yield* Effect.gen(function*() {
      if (!systems.some((system) => proofSystemOf(system) === spec.requires.proofSystem)) {
        const found = systems.map(proofSystemOf).join(" and ")
        return yield* impossible(
          `it needs the proof system ${spec.requires.proofSystem}, but the keys in ${
            folders.join(" and ")
          } are for ${found}`
        )
      }
      const check = yield* OutputCheck
      const begun = yield* uptime
      const result = yield* Effect.result(
        Effect.flatMap(perform(systems, spec, () => Effect.void), (output) => Effect.as(check(spec, output), output))
      )
      const milliseconds = (yield* uptime) - begun
      const { succeeds, ...facts } = result._tag === "Success"
        ? { succeeds: true, outputBytes: result.success.length }
        : { succeeds: false, reason: result.failure.reason }
      if (json) yield* Console.log(JSON.stringify({ job, succeeds, milliseconds, ...facts }))
      else if (succeeds)
        yield* Console.log(
          `${spec.subject} succeeded here in ${seconds(milliseconds)} and is valid; nothing was changed`
        )
      return result._tag === "Failure"
        ? new ReplayFailed({ subject: spec.subject, reason: result.failure.reason })
        : undefined
    }).pipe(
      Effect.provide(Layer.provide(proofCheck, Layer.succeedContext(systemsContext(systems)))),
      Effect.provideContext(Context.add(files, ProofFiles, filesBeside(desk)))
    )
    if (failure !== undefined) return yield* failure
  }, Effect.scoped)
).pipe(
  Command.withDescription("Run a job again on this machine and report the result; change nothing"),
  Command.withExamples([
    {
      command: "lignum jobs replay block:6:0x…:0x…:groth16 --config prover.json",
      description: "Find out why this block fails"
    }
  ])
)
