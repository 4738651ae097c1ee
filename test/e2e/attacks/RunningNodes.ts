/**
 * Two nodes of a devnet, each a process of its own, as strangers meet them: by their addresses. Their secrets are used
 * to see how they are. Their proofs are stand-ins.
 */
import { Context, Effect, Layer, Option, Schedule, Schema, Stream } from "effect"
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import { addressesFile } from "../../../src/devnet/Chain.ts"
import { Address } from "../../../src/domain/Hash.ts"
import type { HintDomain } from "../../../src/prover/gossip/HintSignature.ts"
import { RpcFile, rpcFile } from "../../../src/prover/node/NodeFiles.ts"
import { NodeService } from "../../../src/prover/node/NodeService.ts"
import { connectNode } from "../../../src/prover/node/ProverNode.ts"
import { CheckpointWatcher } from "../../../src/prover/roles/watcher/CheckpointWatcher.ts"
import { type ExchangeView, ProofExchange } from "../../../src/prover/roles/exchange/ProofExchange.ts"
import { RoleTransport } from "../../../src/prover/rpc/RoleTransport.ts"
import { readSecret } from "../../../src/platform/net/SecureSocket.ts"
import * as SocketTransport from "../../../src/prover/rpc/SocketTransport.ts"
import { lignum } from "../../cli/lignum.ts"

export interface RunningNode {
  /** Where it listens for peers; it ends with its peer id. */
  readonly address: string
  readonly exchange: Effect.Effect<ExchangeView>
  /** How often its roles were restarted, and the alarms that are on. */
  readonly troubles: Effect.Effect<{ readonly restarts: number; readonly alarms: ReadonlyArray<string> }>
}

const first = <A, E, R>(stream: Stream.Stream<A, E, R>) =>
  Effect.map(Effect.orDie(Stream.runHead(stream)), Option.getOrThrow)

const connect = Effect.fnUntraced(function*(folder: string) {
  const secret = yield* readSecret(join(folder, "rpc.secret")).pipe(Effect.retry(Schedule.spaced("200 millis")))
  const locate = Effect.try({
    try: () => Schema.decodeSync(RpcFile)(readFileSync(join(folder, rpcFile), "utf8")),
    catch: () => new Error("it has not started yet")
  })
  const node = yield* Layer.build(connectNode).pipe(
    Effect.provideService(RoleTransport, SocketTransport.connecting({ secret, locate }))
  )
  const exchange = Context.get(node, ProofExchange).changes()
  // It has read L1, and knows the other one.
  yield* first(Context.get(node, CheckpointWatcher).changes())
  const { gossip } = yield* first(
    Stream.filter(exchange, ({ gossip: { addresses, peers } }) => addresses.length > 0 && peers.length > 0)
  )
  return {
    address: gossip.addresses[0]!,
    exchange: first(exchange),
    troubles: Effect.map(first(Context.get(node, NodeService).changes()), ({ alarms, roles }) => ({
      restarts: roles.reduce((sum, { restarts }) => sum + restarts, 0),
      alarms: alarms.map(({ cause }) => cause._tag)
    }))
  } satisfies RunningNode
})

export class RunningNodes extends Context.Service<RunningNodes, {
  /** The rollup that they prove. */
  readonly domain: HintDomain
  readonly nodes: readonly [RunningNode, RunningNode]
}>()("test/RunningNodes") {
  static readonly layer = Layer.effect(
    RunningNodes,
    Effect.gen(function*() {
      const data = yield* Effect.acquireRelease(
        Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-attacks-"))),
        (path) => Effect.sync(() => rmSync(path, { recursive: true, force: true }))
      )
      const keys = join(data, "keys")
      writeStandIn(keys)
      // Should this process be killed, the devnet ends by itself after some updates.
      const args = [
        "--operators",
        "2",
        "--workers",
        "1",
        "--block-time",
        "10 seconds",
        "--until-updates",
        "50",
        "--json"
      ]
      yield* Effect.acquireRelease(
        Effect.sync(() => lignum(["devnet", "--data", data, "--keys", keys, ...args])),
        (devnet) => Effect.andThen(Effect.sync(devnet.killAll), Effect.promise(() => devnet.ended))
      )
      const [one, other] = yield* Effect.all([connect(join(data, "prover-1")), connect(join(data, "prover-2"))], {
        concurrency: 2
      })
      const Addresses = Schema.fromJsonString(Schema.Struct({ chainId: Schema.Int, stateUpdate: Address }))
      const { chainId, stateUpdate } = Schema.decodeUnknownSync(Addresses)(readFileSync(addressesFile(data), "utf8"))
      return RunningNodes.of({ domain: { chainId: BigInt(chainId), stateUpdate }, nodes: [one, other] })
    })
  )
}
