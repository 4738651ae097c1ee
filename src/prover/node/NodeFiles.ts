/**
 * A node's data folder, and the names of the files in it.
 */
import { Effect, FileSystem, Schema } from "effect"
import { Address as SocketAddress } from "../../platform/net/SecureSocket.ts"

/** Creates a data folder that only its owner can open, unless it exists. */
export const makeDataFolder = (path: string) => Effect.flatMap(FileSystem.FileSystem, (fs) => fs.makeDirectory(path, { recursive: true, mode: 0o700 }))

/** The node's database. */
export const storeFile = "node.db"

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
