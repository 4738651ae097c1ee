/**
 * The endpoints of a node, through which others call it and its roles.
 */
import { Context, Effect, Exit, Layer, Schema, Scope } from "effect"
import { join } from "node:path"
import { serveApi, serveProbes } from "../api/ApiServer.ts"
import { expectFreePorts } from "../checks/NetworkChecks.ts"
import type { Jobs } from "../jobs/Jobs.ts"
import type { LedgerSource } from "../ledger/LedgerSource.ts"
import type { NodeConfig } from "../node/NodeConfig.ts"
import { apiFile, apiTokenFile, RpcFile, rpcFile } from "../node/NodeFiles.ts"
import type { NodeService } from "../node/NodeService.ts"
import { type Roles, serveNode } from "../node/ProverNode.ts"
import { FeeController, FeeControllerRpcs } from "../roles/FeeController.ts"
import { announceIn } from "../rpc/Announcement.ts"
import { openDoor } from "../rpc/HttpDoor.ts"
import { RoleTransport } from "../rpc/RoleTransport.ts"
import { provideSecret, readSecret, type Secret } from "../rpc/SecureSocket.ts"
import * as SocketTransport from "../rpc/SocketTransport.ts"

interface Secrets {
  /** The token for actions through the API. */
  readonly token: Secret
  readonly rpc: Secret | undefined
}

/**
 * Reads the secrets of the endpoints, and refuses ports that are taken. It takes a moment, so it comes before the proving keys are loaded.
 *
 * The rest of the start may wait for the contracts or a signer. So the API's port answers probes from now on, until `closeProbes`.
 */
export const prepareDoors = Effect.fnUntraced(function*(config: NodeConfig) {
  const { api, data, rpc } = config
  const secrets: Secrets = {
    token: yield* provideSecret(api.tokenFile ?? join(data, apiTokenFile)),
    rpc: rpc && (yield* readSecret(rpc.secretFile))
  }
  yield* expectFreePorts(config)
  const probing = yield* Scope.fork(yield* Effect.scope)
  // No caller knows the port that 0 would pick.
  if (api.port !== 0) yield* Scope.provide(serveProbes(api), probing)
  return { secrets, closeProbes: Scope.close(probing, Exit.void) }
})

/** Opens the endpoints that the configuration asks for. They serve the roles and the node itself. */
export const openDoors = Effect.fnUntraced(function*(
  { api, data, quotePort, rpc }: NodeConfig,
  secrets: Secrets,
  roles: Context.Context<Roles | NodeService | Jobs | LedgerSource>
) {
  const page = yield* Effect.provideContext(serveApi({ ...api, token: secrets.token }), roles)
  yield* announceIn(join(data, apiFile), page)
  yield* Effect.logInfo(`the node can be watched at ${page}`)
  if (quotePort !== undefined) {
    const url = yield* Effect.provideContext(openDoor(FeeControllerRpcs, FeeController, quotePort, "as `quotePort`"), roles)
    yield* Effect.logInfo(`the node answers quotes at ${url}`)
  }
  if (rpc !== undefined && secrets.rpc !== undefined) {
    const { address, transport } = yield* SocketTransport.listening({ secret: secrets.rpc, at: rpc })
    yield* Layer.build(serveNode).pipe(Effect.provideContext(Context.add(roles, RoleTransport, transport)))
    yield* announceIn(join(data, rpcFile), yield* Effect.orDie(Schema.encodeEffect(RpcFile)({ ...address, pid: process.pid })))
  }
})
