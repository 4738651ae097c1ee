/** Connects tests to nodes in other processes. */
import { Context, Effect, Layer, Schedule, Schema, Stream } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { RpcFile, rpcFile } from "../../src/prover/node/NodeFiles.ts"
import { connectNode } from "../../src/prover/node/ProverNode.ts"
import { CheckpointWatcher } from "../../src/prover/roles/watcher/CheckpointWatcher.ts"
import { RewardAuditor } from "../../src/prover/roles/auditor/RewardAuditor.ts"
import { RoleTransport } from "../../src/prover/rpc/RoleTransport.ts"
import { readSecret } from "../../src/platform/net/SecureSocket.ts"
import * as SocketTransport from "../../src/prover/rpc/SocketTransport.ts"

export const soon = Schedule.spaced("200 millis")

/** Reads where a node listens at the moment, and its process. */
const whereabouts = (folder: string) => {
  const file = join(folder, rpcFile)
  return Effect.try({
    try: () => Schema.decodeSync(RpcFile)(readFileSync(file, "utf8")),
    catch: () => new Error(`${folder} has no node yet`)
  })
}

/** Connects to a node that runs in another process, by the files in its data folder. */
export const connect = Effect.fnUntraced(function*(folder: string) {
  const secretFile = join(folder, "rpc.secret")
  const secret = yield* readSecret(secretFile).pipe(Effect.retry(soon))
  const transport = SocketTransport.connecting({ secret, locate: whereabouts(folder) })
  const node = yield* Layer.build(connectNode).pipe(Effect.provideService(RoleTransport, transport))
  return {
    pid: Effect.retry(Effect.map(whereabouts(folder), ({ pid }) => pid), soon),
    /** Waits until it has seen so many updates on L1; answers how many it sees. */
    hasSeen: (updates: number) =>
      Context.get(node, CheckpointWatcher).changes().pipe(
        Stream.filter((view) => view.updates >= updates),
        Stream.runHead,
        Effect.flatMap(Effect.fromOption),
        Effect.map((view) => view.updates)
      ),
    /** Waits until L1 has paid it. */
    isPaid: Context.get(node, RewardAuditor).changes().pipe(
      Stream.filter(({ own }) => own.credited > 0n),
      Stream.runHead
    )
  }
})
