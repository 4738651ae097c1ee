/**
 * Follows `rollup.json` while a program runs, by the rules of `RunningJoin.ts`. Only its text is read, because
 * completing it would query the L2 node.
 */
import { Effect, type FileSystem, Schema, type Scope, type Stream, SubscriptionRef } from "effect"
import { HttpUrls } from "../../chains/JoinFile.ts"
import { successorParameters } from "../../chains/l1/contracts/DeploymentCheck.ts"
import { ConfigurationUnusable, decodeDocument, readDocument } from "../../platform/config/ConfigurationFile.ts"
import { changedFields, explainKept, followFile, isAmong } from "../../platform/config/FollowedFile.ts"
import { isObject } from "../../platform/config/TypedJson.ts"
import { rawFieldsOf } from "./Stated.ts"

/** The fields that only a decision changes. A team edits them days before it, and L1 then shows the outcome. */
const onL1 = [
  "validators",
  "governor",
  "proofSystems",
  "market.gas",
  "market.verifierGas",
  "market.ledRuns",
  "market.leadTime",
  ...successorParameters.map((name) => `parameters.${name}`)
]

/** The fields that other programs get from `join.json`, once `lignum deploy` has written it. */
const forOthers = ["ledger", "bootstrap", "reserve", "market.leaderProofTime"]

const WithLedger = Schema.Struct({ ledger: Schema.optionalKey(Schema.Struct({ url: HttpUrls })) })

/** Follows the file until the scope closes. Returns the ledger's current URLs, then every change. */
export const followRollupFile = Effect.fnUntraced(function*(
  path: string,
  ledgerUrl: string
): Effect.fn.Return<Stream.Stream<string>, never, FileSystem.FileSystem | Scope.Scope> {
  const urls = yield* SubscriptionRef.make(ledgerUrl)
  let first: unknown
  const read = Effect.gen(function*() {
    const document = yield* readDocument(path)
    if (!isObject(document.json)) return yield* new ConfigurationUnusable({ path, reason: "Expected fields in { }" })
    return { stated: rawFieldsOf(document), ...yield* decodeDocument(WithLedger, document, "ignore") }
  })
  const take = ({ ledger, stated }: Effect.Success<typeof read>): Effect.Effect<string | undefined> => {
    const kept = changedFields(first ??= stated, stated).filter((name) => !isAmong([...onL1, ...forOthers], name))
    const isSameRollup = !kept.some((name) => isAmong(["genesis", "l1.chainId"], name))
    return Effect.as(
      ledger === undefined || !isSameRollup ? Effect.void : SubscriptionRef.set(urls, ledger.url),
      explainKept(path, kept)
    )
  }
  yield* followFile({
    name: "rollup.json",
    read,
    take,
    alarm: (reason) => ({ _tag: "FileNotFollowed", file: "rollup.json", reason })
  })
  return SubscriptionRef.changes(urls)
})
