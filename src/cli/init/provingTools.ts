/**
 * Finds the programs and setup files that a proof system needs and this machine lacks. Starts no program.
 */
import { Effect } from "effect"
import { findCommand } from "../../proofs/command/CommandProofs.ts"
import { readCommandManifest } from "../../proofs/command/CommandManifest.ts"
import { mergePoints } from "../../proofs/honk/HonkManifest.ts"
import { readSetup, trustedSetup } from "../../proofs/honk/Setup.ts"
import { readKeyFolder } from "../../proofs/KeyFolder.ts"
import { keyFolders, type NodeConfig } from "../../prover/node/NodeConfig.ts"

type Proving = NodeConfig["proving"]

/**
 * Returns why this machine cannot prove with a proving-key folder: it is unreadable, its command is missing, or
 * UltraHonk's setup has too few points.
 */
const missingFor = Effect.fnUntraced(function*(
  folder: string,
  { setup = process.env["CRS_PATH"] ?? trustedSetup }: Proving
): Effect.fn.Return<ReadonlyArray<string>, Error> {
  const { system } = yield* readKeyFolder(folder)
  if (system === "groth16") return []
  if (system !== "ultrahonk") return yield* Effect.as(findCommand(yield* readCommandManifest(folder), folder), [])
  const { points } = yield* Effect.orElseSucceed(readSetup(setup), () => ({ points: 0 }))
  const cure = "run `lignum crs fetch --directory crs`, and set `proving.setup` to that folder"
  return points >= mergePoints ? [] : [`merges need ${mergePoints} points, and ${setup} has ${points}: ${cure}`]
}, Effect.catch(({ message }) => Effect.succeed([message])))

/** Returns a sentence for each proving-key folder that the node could not prove with. */
export const missingTools = (proving: Proving): Effect.Effect<ReadonlyArray<string>> =>
  Effect.map(
    Effect.forEach(keyFolders(proving), (folder) => missingFor(folder, proving)),
    (reasons) => reasons.flat().map((reason) => `The node cannot prove yet: ${reason}.`)
  )
