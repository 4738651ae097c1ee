/**
 * The fields that a team's own prover takes from `rollup.json`, under `lignum up`. Every command derives them anew, so
 * an edit of that file needs no second one in `prover.json`.
 */
import { Effect, type FileSystem, Schema } from "effect"
import { existsSync } from "node:fs"
import { resolve } from "node:path"
import { HttpUrls, readJoinFile } from "../../chains/JoinFile.ts"
import { urlsOf } from "../../chains/l1/Providers.ts"
import { PeerText } from "../../chains/PeerText.ts"
import { asMultiaddress, bindAddressFor, withPort } from "../../domain/HostAndPort.ts"
import { type ConfigurationUnusable, decodeDocument, readDocument } from "../../platform/config/ConfigurationFile.ts"
import { expandPath } from "../../platform/config/TypedPath.ts"

export const teamFields: ReadonlyArray<string> = [
  "l1.url",
  "l1.passwordFile",
  "proving.keys",
  "proving.developmentKeys",
  "gossip.listen"
]

const TeamFile = Schema.Struct({
  l1: Schema.Struct({ url: Schema.optionalKey(HttpUrls), passwordFile: Schema.optionalKey(Schema.String) }),
  proofSystems: Schema.Array(Schema.Struct({ keys: Schema.String })),
  developmentKeys: Schema.optionalKey(Schema.Boolean),
  bootstrap: Schema.optionalKey(Schema.Array(PeerText))
})

/** Returns the gossip listen address for the team's own prover, which is the rollup's first peer. */
const gossipListener = ([first = ""]: ReadonlyArray<string>): string | undefined => {
  const [, name, port] = /^\/\w+\/([^/]+)\/tcp\/(\d+)/.exec(first) ?? []
  return name && asMultiaddress(withPort(bindAddressFor(name), Number(port)))
}

/** Returns the {@link teamFields} that a `rollup.json` gives, in the form of `prover.json`, with absolute paths. */
export const readTeamDefaults = Effect.fnUntraced(function*(
  path: string
): Effect.fn.Return<object, ConfigurationUnusable, FileSystem.FileSystem> {
  const document = yield* readDocument(path)
  const { bootstrap = [], developmentKeys, l1, proofSystems } = yield* decodeDocument(TeamFile, document, "ignore")
  const at = (name: string): string => resolve(document.folder, expandPath(name, document.folder))
  // During an upgrade, rollup.json has the next proving-key folder, and join.json the one that L1 still verifies.
  const published = yield* Effect.orElseSucceed(readJoinFile(at("join.json")), () => undefined)
  const active = (published?.proving.keys ?? []).map(at).filter((folder) => existsSync(folder))
  const keys = [...new Set([...active, ...proofSystems.map(({ keys }) => at(keys))])]
  const listen = gossipListener(bootstrap)
  return {
    l1: { ...l1.url && { url: urlsOf(l1.url) }, ...l1.passwordFile && { passwordFile: at(l1.passwordFile) } },
    proving: { keys, ...developmentKeys && { developmentKeys } },
    ...listen && { gossip: { listen: [listen] } }
  }
})
