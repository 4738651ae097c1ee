/**
 * Finds the signature scheme for a new validator's key, so that the key fits a rollup that is deployed already.
 */
import { Console, Effect, Schema } from "effect"
import { existsSync } from "node:fs"
import { dirname, join, resolve } from "node:path"
import { HttpUrls } from "../../chains/JoinFile.ts"
import { readDeployment } from "../../chains/l1/contracts/Deployment.ts"
import { l1Variable } from "../../chains/UrlsVariable.ts"
import { defaultScheme, schemeOf, ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { ConfigurationUnusable, decodeDocument, readDocument } from "../../platform/config/ConfigurationFile.ts"
import { readValidators } from "../../rollup/sequencer/Certification.ts"

const WithValidators = Schema.Struct({
  validators: Schema.optionalKey(Schema.Array(Schema.Struct({ publicKey: ValidatorKey })))
})

const WithProvider = Schema.Struct({ l1: Schema.optionalKey(Schema.Struct({ url: Schema.optionalKey(HttpUrls) })) })

/** Reads some fields of a file, and ignores the others. Returns undefined if the file does not exist. */
const readFields = <A>(fields: Schema.Codec<A, unknown>, path: string) =>
  existsSync(path)
    ? Effect.flatMap(readDocument(path), (each) => decodeDocument(fields, each, "ignore"))
    : Effect.undefined

/**
 * Reads the scheme of the deployed rollup whose files are in a folder. Returns undefined if there is none. The
 * `join.json` of a rollup with its own sequencer lists no validators, so L1 is asked then.
 *
 * Of `rollup.json` it reads only the provider, because that file may already name the entry that is yet to be printed.
 */
const readScheme = Effect.fnUntraced(function*(folder: string) {
  const joinPath = join(folder, "join.json")
  const [first] = (yield* readFields(WithValidators, joinPath))?.validators ?? []
  if (first !== undefined) return schemeOf(first.publicKey)
  const path = [join(folder, "addresses.json"), joinPath].find((each) => existsSync(each))
  if (path === undefined) return undefined

  const url = (yield* readFields(WithProvider, join(folder, "rollup.json")))?.l1?.url ?? (yield* l1Variable) ??
    (yield* readFields(WithProvider, joinPath))?.l1?.url
  if (url === undefined) return yield* Effect.fail({ message: "only L1 knows it, and LIGNUM_L1_URL is not set" })
  const reading = readValidators({ deployment: yield* readDeployment(path), url })
  const silence = Effect.fail({ message: "the L1 provider has not answered for 20 seconds" })
  return (yield* Effect.timeoutOrElse(reading, { duration: "20 seconds", orElse: () => silence })).validators.scheme
})

/**
 * Returns the scheme of the deployed rollup beside the key file or in the working folder, or else that of a new rollup.
 * Fails if it cannot read a deployed rollup's scheme, because a guessed key might be of no use. It prints a note on
 * standard error if the scheme is not that of a new rollup.
 */
export const findScheme = Effect.fnUntraced(function*(keyFile: string) {
  for (const folder of new Set([dirname(resolve(keyFile)), process.cwd()])) {
    const scheme = yield* Effect.mapError(readScheme(folder), ({ message }) => {
      const reason = `cannot find the signature scheme of this folder's rollup: ${message.replace(/\.$/, "")}. ` +
        "No key was made. Correct that and try again, or use another folder for the key of a new rollup"
      return new ConfigurationUnusable({ path: folder, reason })
    })
    if (scheme === undefined) continue
    if (scheme !== defaultScheme) yield* Console.error(`the rollup in ${folder} takes ${scheme} keys, so this is one`)
    return scheme
  }
  return defaultScheme
})
