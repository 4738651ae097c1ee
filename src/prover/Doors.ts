/**
 * The endpoints of a node, through which others call it and its roles.
 */
import { Context, Effect, Layer, Option, Schema, Stream } from "effect"
import { join } from "node:path"
import { openApiPort } from "./api/ApiPort.ts"
import { serveApi } from "./api/ApiServer.ts"
import { expectFreePorts } from "./checks/NetworkChecks.ts"
import type { Jobs } from "./jobs/Jobs.ts"
import type { LedgerSource } from "../chains/ledger/LedgerSource.ts"
import type { NodeConfig } from "./node/NodeConfig.ts"
import { apiTokenFile, RpcFile, rpcFile } from "./node/NodeFiles.ts"
import type { NodeService } from "./node/NodeService.ts"
import { type Roles, serveNode } from "./node/ProverNode.ts"
import { Alarms } from "../platform/telemetry/Alarms.ts"
import { FeeController, FeeControllerRpcs } from "./roles/fees/FeeController.ts"
import { announceIn } from "./rpc/Announcement.ts"
import { openDoor } from "./rpc/HttpDoor.ts"
import { RoleTransport } from "./rpc/RoleTransport.ts"
import { provideSecret, readSecret } from "../platform/net/SecureSocket.ts"
import * as SocketTransport from "./rpc/SocketTransport.ts"

/** Reads the secrets of the endpoints, refuses ports that are taken, and opens the port of the API. It comes before the proving keys are loaded. */
export const prepareDoors = Effect.fnUntraced(function*(config: NodeConfig) {
  const { api, data, rpc } = config
  const token = yield* provideSecret(api.tokenFile ?? join(data, apiTokenFile))
  const rpcSecret = rpc && (yield* readSecret(rpc.secretFile))
  yield* expectFreePorts(config)
  const alarms = Effect.map(Stream.runHead((yield* Alarms).changes), Option.getOrThrow)
  return { apiPort: yield* openApiPort(api, alarms), token, rpcSecret }
})

/** Opens the endpoints that the configuration asks for. They serve the roles and the node itself. */
export const openDoors = Effect.fnUntraced(function*(
  { data, quotePort, rpc }: NodeConfig,
  { apiPort, rpcSecret, token }: Effect.Success<ReturnType<typeof prepareDoors>>,
  roles: Context.Context<Roles | NodeService | Jobs | LedgerSource>
) {
  yield* Effect.provideContext(serveApi(apiPort, token), roles)
  yield* Effect.logInfo(`the node can be watched at ${apiPort.url}`)
  if (quotePort !== undefined) {
    const url = yield* Effect.provideContext(openDoor(FeeControllerRpcs, FeeController, quotePort, "as `quotePort`"), roles)
    yield* Effect.logInfo(`the node answers quotes at ${url}`)
  }
  if (rpc !== undefined && rpcSecret !== undefined) {
    const { address, transport } = yield* SocketTransport.listening({ secret: rpcSecret, at: rpc })
    yield* Layer.build(serveNode).pipe(Effect.provideContext(Context.add(roles, RoleTransport, transport)))
    yield* announceIn(join(data, rpcFile), yield* Effect.orDie(Schema.encodeEffect(RpcFile)({ ...address, pid: process.pid })))
  }
})
