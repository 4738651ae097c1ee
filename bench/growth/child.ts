/**
 * Starts a node in a process of its own, so that its memory can be measured. Takes the name of a function in `life.ts`
 * and its options as JSON. Prints the result.
 */
import { Effect, Scope } from "effect"
import { useLittleMemory } from "../../src/platform/process/Memory.ts"
import * as starts from "./life.ts"

Effect.runSync(Scope.provide(useLittleMemory, Scope.makeUnsafe()))
const [start, options] = process.argv.slice(2) as [keyof typeof starts, string]
const found = await starts[start](JSON.parse(options))
process.stdout.write(JSON.stringify({ ...found, peakMB: process.resourceUsage().maxRSS / 1_024 }))
process.exit(0)
