/**
 * A node's data folder, and the names of the files in it.
 */
import { Effect, Schema } from "effect"
import { checkFolderFormat, markFolder } from "../../platform/formats/FolderFormat.ts"
import { Address as SocketAddress } from "../../platform/net/SecureSocket.ts"
import { makeFolder } from "../../platform/files/Ownership.ts"

/** Creates a data folder that only its owner can open, unless it exists. Checks its format, and marks it. */
export const makeDataFolder = Effect.fnUntraced(function*(path: string) {
  yield* makeFolder(path, 0o700)
  yield* markFolder(path, storeFile)
})

/** Refuses a data folder whose format this version must not change. Writes nothing. */
export const checkDataFolder = (path: string) => checkFolderFormat(path, storeFile)

/** The node's database. */
export const storeFile = "node.db"

/** The limits of spending that the node has derived at its first start. */
export const limitsFile = "limits.json"

/** The proving commands that the operator has accepted. */
export const commandsFile = "commands.json"

/** The key that determines the node's peer id. */
export const identityFile = "peer.key"

/** The token for actions through the API, unless the configuration names another file. */
export const apiTokenFile = "api.token"

/** The file in which a running node publishes the address of its page and its HTTP API. */
export const apiFile = "api.url"

/** The file in which a running node publishes the address of its RPC endpoint. */
export const rpcFile = "rpc.json"

/** The content of that file. */
export const RpcFile = Schema.fromJsonString(Schema.Struct({ ...SocketAddress.fields, pid: Schema.Int }))
