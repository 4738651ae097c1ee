/**
 * Writes the operator's cost of proving into a node's configuration file. All else in the file stays.
 */
import { getBOMEncoding, legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import { Effect, FileSystem, Option } from "effect"
import { isDeepStrictEqual } from "node:util"
import { complete } from "../../platform/config/ConfigurationFields.ts"
import { ConfigurationUnusable, parseDocument } from "../../platform/config/ConfigurationFile.ts"
import { writeDurably } from "../../platform/files/DurableFile.ts"

/** Returns candidate edits of the text. The caller parses each to find the one that sets only the cost. */
const candidateEdits = (text: string, cost: bigint): ReadonlyArray<string> => {
  const field = `"provingCost": "${cost}"`
  const at = (pattern: RegExp, replace: (found: string) => string) =>
    [...text.matchAll(pattern)].map(({ 0: found, index }) =>
      text.slice(0, index) + replace(found) + text.slice(index + found.length)
    )
  return [
    ...at(/"provingCost"\s*:\s*("[^"]*"|[\w.+-]+)/g, () => field),
    ...at(/"flagging"\s*:\s*\{/g, (found) => `${found} ${field},`),
    ...at(/\{/g, () => `{\n  "flagging": { ${field} },`)
  ]
}

/** Encodes a text like the file that it came from. */
const encodeLike = (original: Uint8Array, text: string): Uint8Array => {
  const encoding = getBOMEncoding(original)
  if (encoding === null || encoding === "utf-8") return Buffer.from(text)
  const bytes = Buffer.from(`\ufeff${text}`, "utf16le")
  return encoding === "utf-16be" ? bytes.swap16() : bytes
}

/**
 * Sets `flagging.provingCost` in a configuration file, and keeps its other text, encoding and permissions. Fails if no
 * edit changes only that field.
 */
export const saveCost = Effect.fnUntraced(function*(path: string, cost: bigint) {
  const fs = yield* FileSystem.FileSystem
  const file = yield* fs.realPath(path)
  const bytes = yield* fs.readFile(file)
  const wanted = complete({ flagging: { provingCost: `${cost}` } }, (yield* parseDocument(path, bytes)).json)
  for (const text of candidateEdits(legacyHookDecode(bytes), cost)) {
    const edited = yield* Effect.option(parseDocument(path, new TextEncoder().encode(text)))
    if (!Option.exists(edited, ({ json }) => isDeepStrictEqual(json, wanted))) continue
    // The file may have a provider's key in an address, so the new one gets the same permissions.
    return yield* writeDurably(file, encodeLike(bytes, text), (yield* fs.stat(file)).mode)
  }
  const reason = `lignum cannot edit it without changing more: add "flagging": { "provingCost": "${cost}" } yourself`
  return yield* new ConfigurationUnusable({ path, reason })
})
