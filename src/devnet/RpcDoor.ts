/**
 * The RPC port of the devnet's first node.
 */
import { Effect } from "effect"
import { join } from "node:path"
import { FeeController, FeeControllerRpcs } from "../prover/roles/fees/FeeController.ts"
import { announceIn } from "../prover/rpc/Announcement.ts"
import { serveOverHttp } from "../prover/rpc/HttpRpc.ts"

/** Listens on a loopback port until the scope closes; 0 picks a free one. Calls wait until the node runs. */
export const openRpcDoor = (port: number) => serveOverHttp(FeeControllerRpcs, FeeController, port)

/**
 * Publishes the address once the node answers: in the log, and in `rpc.json` in the data folder until the scope closes.
 */
export const announceRpcDoor = Effect.fnUntraced(function*(url: string, folder: string) {
  yield* announceIn(join(folder, "rpc.json"), `${JSON.stringify({ url })}\n`)
  yield* Effect.logInfo(`the node answers quotes at ${url}`)
})
