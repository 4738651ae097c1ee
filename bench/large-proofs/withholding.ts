/**
 * A peer announces a proof first and never sends its file. This runs the node's gossip over real libp2p, with its
 * defaults, in one process. The file is a STAND-IN, and nothing verifies it.
 */
import { Clock, Deferred, Effect, Option, Stream } from "effect"
import { BlockNumber, ProverGas, Wei } from "../../src/domain/Amount.ts"
import { BlockRef } from "../../src/domain/Block.ts"
import { BlockHash, toHex32, zeroAddress } from "../../src/domain/Hash.ts"
import { Leaf, Proof, Statement } from "../../src/domain/Proof.ts"
import { describeFile } from "../../src/proofs/ProofFiles.ts"
import { defaultLibp2pGossip } from "../../src/prover/gossip/libp2p/Options.ts"
import { make } from "../../src/prover/gossip/Libp2pGossip.ts"
import { proofMessage } from "../../src/prover/gossip/Messages.ts"
import type { GossipStatus, ProofGossip } from "../../src/prover/gossip/ProofGossip.ts"
import type { Measurements } from "../Report.ts"

const domain = { chainId: 31_337n, stateUpdate: zeroAddress }

const statement = new Statement({
  from: new BlockRef({ number: BlockNumber.make(0), hash: BlockHash.make(toHex32(0n)) }),
  leaves: [
    new Leaf({
      blockHash: BlockHash.make(toHex32(1n)),
      prover: zeroAddress,
      proverFees: Wei.make(1n),
      proverGas: ProverGas.make(1n)
    })
  ]
})

const statusWhen = (
  gossip: ProofGossip["Service"],
  holds: (status: GossipStatus) => boolean
): Effect.Effect<GossipStatus> => Effect.map(Stream.runHead(Stream.filter(gossip.changes, holds)), Option.getOrThrow)

const start = (bootstrap: ReadonlyArray<string>) => make({ ...defaultLibp2pGossip, domain, bootstrap })

export const measureWithholding = Effect.fnUntraced(
  function*(proofBytes: number) {
    const file = Buffer.alloc(proofBytes, "stand-in")
    const proof = new Proof({ system: "stand-in", statement, bytes: "0x", files: [describeFile(file)] })
    const receiver = yield* start([])
    const { addresses } = yield* statusWhen(receiver, (status) => status.addresses.length > 0)
    const honest = yield* start(addresses)
    const withholder = yield* start(addresses)
    const arrived = yield* Deferred.make<void>()
    yield* Effect.forkScoped(honest.serveFiles(() => Effect.succeedSome(file)))
    yield* Effect.forkScoped(withholder.serveFiles(() => Effect.never))
    yield* Effect.forkScoped(
      receiver.receive((_message, _from, fetchFile) =>
        Effect.flatMap(
          fetchFile,
          (bytes) => Effect.as(Option.isSome(bytes) ? Deferred.succeed(arrived, undefined) : Effect.void, "ignore")
        )
      )
    )
    yield* statusWhen(receiver, ({ peers }) => peers.length === 2)
    yield* statusWhen(withholder, ({ peers }) => peers.length > 0)

    const since = yield* Clock.currentTimeMillis
    yield* withholder.publish(proofMessage(proof))
    yield* Effect.timeoutOption(Deferred.await(arrived), "1 minute")
    const value = ((yield* Clock.currentTimeMillis) - since) / 1_000
    const { pointsLost } = yield* statusWhen(receiver, () => true)
    const measurements: Measurements = {
      bars: [{ id: "delay by a peer that announces and withholds", value, unit: "s", atMost: 15 }],
      details: { pointsLostByWithholding: pointsLost }
    }
    return measurements
  },
  Effect.scoped,
  Effect.orDie
)
