/**
 * Runs the Noir compiler, which computes for seconds without a pause, on a thread of its own.
 */
import { compile, createFileManager, type ProgramCompilationArtifacts } from "@noir-lang/noir_wasm"
import { Option, Schema } from "effect"
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises"
import { tmpdir } from "node:os"
import { dirname, join, relative } from "node:path"
import { parentPort, workerData } from "node:worker_threads"

/** Files of a program by their names; `main.nr` has its `main` function. */
export type NoirSources = Readonly<Record<string, string>>

/** An error in the sources. */
export interface NoirError {
  readonly message: string
  /** Its line, then the call that led there, and so on up to `main`. Calls in Noir's own library are left out. */
  readonly places: ReadonlyArray<{ readonly file: string; readonly line: number }>
}

/** The compiled program as JSON, the errors in its sources, or why the compiler did not run. */
export type NoirOutcome = { readonly program: string } | { readonly errors: ReadonlyArray<NoirError> } | {
  readonly failure: string
}

/** What the compiler throws if there are errors in the sources. `start` counts bytes. */
const CompileError = Schema.Struct({
  cause: Schema.Struct({
    diagnostics: Schema.Array(
      Schema.Struct({
        message: Schema.String,
        file: Schema.String,
        secondaries: Schema.Array(Schema.Struct({ start: Schema.Int }))
      })
    )
  })
})

/** A fault of a program that the compiler compiled all the same. `call_stack` begins in `main`. */
const Bug = Schema.Struct({
  Bug: Schema.Record(
    Schema.String,
    Schema.Struct({
      call_stack: Schema.Array(Schema.Struct({ file: Schema.Int, span: Schema.Struct({ start: Schema.Int }) })),
      message: Schema.optionalKey(Schema.NullOr(Schema.String))
    })
  )
})

/** What the compiler's names of faults mean. */
const bugMessages: Readonly<Record<string, string>> = {
  AssertFailed: "this never holds, so no block could be proven",
  IndependentSubgraph: "no constraint ties this value to the inputs, so provers could choose it",
  UncheckedBrilligCall: "no constraint checks the result of this unconstrained function, so provers could choose it"
}

const manifest = `[package]\nname = "lignum"\ntype = "bin"\nauthors = [""]\n[dependencies]\n`

/** Compiles the sources in a temporary folder. Compiler warnings of the kind `Bug` are returned as errors. */
const compileSources = async (sources: NoirSources): Promise<NoirOutcome> => {
  const folder = await mkdtemp(join(tmpdir(), "lignum-noir-"))
  const placesOf = (path: string, start: number | undefined): NoirError["places"] => {
    const file = relative(join(folder, "src"), path)
    return sources[file] === undefined
      ? []
      : [{ file, line: Buffer.from(sources[file]).subarray(0, start).toString().split("\n").length }]
  }
  try {
    await mkdir(join(folder, "src"))
    await writeFile(join(folder, "Nargo.toml"), manifest)
    for (const [name, text] of Object.entries(sources)) {
      const file = join(folder, "src", name)
      await mkdir(dirname(file), { recursive: true })
      await writeFile(file, text)
    }
    const { program, warnings } = await compile(
      createFileManager(folder),
      undefined,
      () => {},
      () => {}
    ) as ProgramCompilationArtifacts
    const errors = (warnings as ReadonlyArray<unknown>).flatMap((warning) => {
      const bug = Schema.decodeUnknownOption(Bug)(warning)
      return Option.isNone(bug) ? [] : Object.entries(bug.value.Bug).map(([name, { call_stack, message }]) => ({
        message: [bugMessages[name] ?? name, message].filter((part) => typeof part === "string").join(": "),
        places: call_stack.toReversed().flatMap(({ file, span }) =>
          placesOf(program.file_map[file]?.path ?? "", span.start)
        )
      }))
    })
    return errors.length > 0 ? { errors } : { program: JSON.stringify(program) }
  } catch (error) {
    const known = Schema.decodeUnknownOption(CompileError)(error)
    return Option.isNone(known)
      ? { failure: String(error) }
      : {
        errors: known.value.cause.diagnostics.map(({ file, message, secondaries }) => ({
          message,
          places: placesOf(file, secondaries[0]?.start)
        }))
      }
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

parentPort!.postMessage(await compileSources(workerData as NoirSources))
