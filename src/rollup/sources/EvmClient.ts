/**
 * Recognises the releases of geth in which a request for a witness can halt the node.
 *
 * From 1.16.4 to 1.17.1, `debug_executionWitness` writes state. After a call for a block behind the tip, the node may
 * refuse all later blocks. Validators all make that call at once, so they could halt the chain that they settle.
 */
import { Effect, Schema, Stream } from "effect"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import { observeIfWatched } from "../../platform/telemetry/Alarms.ts"
import type { Call } from "./JsonRpc.ts"
import { down, type Source, type SourceFault } from "./Source.ts"

/**
 * Whether a client version is a geth that a witness request can halt. A node may have a name before its version, as in
 * "Geth/alice/v1.16.7-stable/linux-amd64/go1.25.1".
 */
export const haltsOnWitness = (client: string): boolean => {
  const version = /^geth\/(?:[^/]+\/)?v1\.(\d+)\.(\d+)/i.exec(client)
  const minor = Number(version?.[1])
  const patch = Number(version?.[2])
  return minor === 16 ? patch >= 4 : minor === 17 && patch <= 1
}

/**
 * Fetches the node's client version, or returns undefined if a running node fails to give it twice. Fails if the node
 * is down, since it may come back as any client.
 */
export const fetchClientVersion = (call: Call): Effect.Effect<string | undefined, SourceFault> => {
  const ask = Effect.map(call(Schema.String, "web3_clientVersion", []), (client) => excerpt(client))
  const isUp = call(Schema.Unknown, "eth_getBlockByNumber", ["latest", false])
  return Effect.catch(ask, () => Effect.andThen(isUp, Effect.orElseSucceed(ask, () => undefined)))
}

/**
 * Wraps a source so that it requests no witness from a client that this could halt, unless the operator insists. It
 * checks the version before each batch, because the node can be replaced at any time.
 */
export const guardWitnesses = (source: Source, { insists }: { readonly insists: boolean }): Source => {
  const { evm, witness } = source
  if (evm === undefined || witness === undefined) return source
  const guard = Effect.gen(function*() {
    const client = yield* fetchClientVersion(evm)
    const isFaulty = client !== undefined && haltsOnWitness(client)
    yield* observeIfWatched("the node's version", isFaulty ? { _tag: "ClientUnsafe", client } : undefined)
    if (isFaulty && !insists) return yield* down(`the validator does not ask ${client}, because that could halt it`)
  })
  return { ...source, witness: (blocks) => Stream.unwrap(Effect.map(guard, () => witness(blocks))) }
}
