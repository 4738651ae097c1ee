/**
 * `lignum crs fetch`: downloads the setup's points that merged proofs need.
 */
import { Console, Effect, Schema } from "effect"
import { Command, Flag } from "effect/cli"
import { passwordCause } from "../../domain/HostAndPort.ts"
import { resolve } from "node:path"
import { mergePoints } from "../../proofs/honk/HonkManifest.ts"
import { fetchSetup, publishedPoints } from "../../proofs/honk/SetupFetch.ts"
import { keyProgress } from "../keys/progress.ts"

export const crsFetch = Command.make(
  "fetch",
  {
    directory: Flag.String("directory").pipe(Flag.withDescription("Folder for the points; `CRS_PATH` of a node")),
    points: Flag.Int("points").pipe(
      Flag.withSchema(Schema.Int.check(Schema.isBetween({ minimum: 2, maximum: 2 ** 25 }))),
      Flag.withDescription(`Number of points, of 32 bytes each (default ${mergePoints}, for merges)`),
      Flag.withDefault(mergePoints)
    ),
    from: Flag.String("from").pipe(
      Flag.withSchema(Schema.String.check(Schema.makeFilter((text: string) => {
        return URL.canParse(text) || `an address like https://example.org/g1_compressed.dat${passwordCause(text)}`
      }))),
      Flag.withDescription("Address of the compressed points"),
      Flag.withDefault(publishedPoints)
    )
  },
  Effect.fn(function*({ directory, from, points }) {
    const progress = keyProgress(false)
    yield* fetchSetup({
      directory: resolve(directory),
      from,
      points,
      onProgress: (stage, fraction) =>
        progress({ step: stage === "downloading" ? 1 : 2, steps: 2, stage, detail: `${Math.floor(fraction * 100)} %` })
    })
    if (process.stderr.isTTY) process.stderr.write("\n")
    yield* Console.log(`${resolve(directory)} has the first ${points} points of the canonical setup`)
  })
).pipe(
  Command.withDescription("Download and check the setup's points for merged proofs"),
  Command.withExamples([{
    command: "lignum crs fetch --directory ./crs",
    description: "Download 64 MB, check every point, and unpack them"
  }])
)
