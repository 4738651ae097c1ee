/**
 * Finds the signature scheme for a new validator's key, so that the key fits a rollup that is deployed already.
 */
import { Console, Effect, Schema } from "effect"
import { existsSync } from "node:fs"
import { dirname, join, resolve } from "node:path"
import { defaultScheme, schemeOf, ValidatorKey } from "../../domain/QuorumCertificate.ts"
import type { SchemeName } from "../../domain/signatures/SignatureScheme.ts"
import { decodeDocument, readDocument } from "../../platform/config/ConfigurationFile.ts"
import { readCertification } from "../../rollup/sequencer/Certification.ts"

const WithValidators = Schema.Struct({
  validators: Schema.optionalKey(Schema.Array(Schema.Struct({ publicKey: ValidatorKey })))
})

/**
 * Reads the scheme of the deployed rollup whose files are in a folder. Returns undefined if there is none. The
 * `join.json` of a rollup with its own sequencer lists no validators, so L1 is asked then.
 */
const readScheme = Effect.fnUntraced(function*(folder: string) {
  const has = (name: string): boolean => existsSync(join(folder, name))
  if (has("join.json")) {
    const document = yield* readDocument(join(folder, "join.json"))
    const { validators: [first] = [] } = yield* decodeDocument(WithValidators, document, "ignore")
    if (first !== undefined) return schemeOf(first.publicKey)
  }
  if (!has("rollup.json") || !has("addresses.json")) return undefined
  const { validators } = yield* Effect.timeout(readCertification(join(folder, "rollup.json")), "20 seconds")
  return validators.scheme
})

/**
 * Returns the scheme of the deployed rollup beside the key file or in the working folder, or else that of a new rollup.
 * It prints a note on standard error if it finds another scheme, or cannot read a rollup's.
 */
export const findScheme = Effect.fnUntraced(function*(keyFile: string) {
  for (const folder of new Set([dirname(resolve(keyFile)), process.cwd()])) {
    const scheme: SchemeName | undefined = yield* Effect.catch(readScheme(folder), ({ message }) => {
      const note = `cannot find the signature scheme of the rollup in ${folder}: ${message}. ` +
        `A ${defaultScheme} key fits only a rollup that version 0.13.0 or a later one has deployed`
      return Effect.as(Console.error(note), undefined)
    })
    if (scheme === undefined) continue
    if (scheme !== defaultScheme) yield* Console.error(`the rollup in ${folder} takes ${scheme} keys, so this is one`)
    return scheme
  }
  return defaultScheme
})
