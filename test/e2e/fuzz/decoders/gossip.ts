/**
 * What peers send. Whoever can reach a node's port can send it, under a new name each time.
 */
import { Cause, Clock, Deferred, Duration, Effect } from "effect"
import { BlockNumber } from "../../../../src/domain/Amount.ts"
import { Proof } from "../../../../src/domain/Proof.ts"
import { describeFile } from "../../../../src/proofs/ProofFiles.ts"
import { boundedAnswer, fetchFrom } from "../../../../src/prover/gossip/Fetching.ts"
import { framed, unframed } from "../../../../src/prover/gossip/libp2p/FetchProtocol.ts"
import {
  fetchAfter,
  fetchBeyond,
  type Hint,
  type HintMessage,
  messageCodec,
  proofMessage,
  requestCodec
} from "../../../../src/prover/gossip/Messages.ts"
import { type Judge, lonely, PeerId, ProofGossip, type Verdict } from "../../../../src/prover/gossip/ProofGossip.ts"
import { defaultReception, Reception } from "../../../../src/prover/gossip/Reception.ts"
import { hintPause } from "../../../../src/prover/roles/exchange/HintJudge.ts"
import type { Decoder } from "../Decoder.ts"
import { print } from "../Json.ts"
import { accountOf, blocks, signerOf, startNode } from "./node.ts"

type Answer = Parameters<typeof ProofGossip.Service["serve"]>[0]

/** A node whose network is this program, with what its roles do with messages, answers and questions. */
const startListener = Effect.gen(function*() {
  const reception = yield* Reception.make(defaultReception, {
    self: PeerId.make("self"),
    addresses: () => [],
    peers: () => [],
    // No peer has the file that it announces.
    askForFile: () => Effect.succeed(new Uint8Array()),
    cutOff: () => undefined
  })
  const judging = yield* Deferred.make<Judge>()
  const serving = yield* Deferred.make<Answer>()
  /** A defect of a judge, which the network may take for a verdict. */
  let defect: Cause.Cause<never> | undefined
  const watched = (judge: Judge): Judge => (message, from, fetchFile) =>
    Effect.tapCause(
      judge(message, from, fetchFile),
      (cause) => Effect.sync(() => Cause.hasDies(cause) && (defect = cause))
    )
  const gossip = ProofGossip.of({
    ...lonely,
    receive: (judge) => reception.receive(watched(judge)),
    serve: (answer) => Effect.andThen(Deferred.succeed(serving, answer), Effect.never),
    fetch: (_, judge) => Effect.as(Deferred.succeed(judging, watched(judge)), 0),
    changes: reception.changes
  })
  const { ahead, check: runs, proofs } = yield* startNode({ gossip })
  let peers = 0
  const stranger = () => PeerId.make(`peer-${peers++}`)
  const judge = yield* Deferred.await(judging)
  const check = Effect.suspend(() => defect === undefined ? runs : Effect.failCause(defect))

  return {
    answer: yield* Deferred.await(serving),
    proofs: proofs.flatMap((proof, i) => [proof, ahead[i]!]),
    check,
    /** Sends the node a message from a peer that it never heard of. */
    hear: Effect.fnUntraced(function*(bytes: Uint8Array) {
      const verdict = yield* Deferred.make<Verdict>()
      reception.arrive(stranger(), bytes, (said) => Deferred.doneUnsafe(verdict, Effect.succeed(said)))
      const said = yield* Deferred.await(verdict)
      yield* check
      if (said === "reject") return yield* Effect.fail("rejected")
    }),
    /** Has the node ask such a peer for proofs, who answers with these bytes, and then with nothing. */
    ask: Effect.fnUntraced(function*(bytes: Uint8Array) {
      const id = stranger()
      const answers = [Buffer.from(bytes), Buffer.alloc(0)]
      const accepted = yield* fetchFrom(
        [{ id, direction: "outbound" }],
        reception,
        () => Effect.fromResult(unframed(answers.shift()!)),
        fetchBeyond(BlockNumber.make(0)),
        judge
      )
      yield* check
      if (accepted === 0 && reception.scores.scoreOf(id) < 0) return yield* Effect.fail("the peer was blamed")
    })
  }
})

const jsonOf = (message: Parameters<typeof messageCodec.encode>[0]): unknown =>
  JSON.parse(Buffer.from(messageCodec.encode(message)).toString())

/** A registered prover's hint, which is new for as long as the first five minutes last. */
const hintOf = (now: number): HintMessage => {
  const atoms = [4, 5].map((to) => ({ from: BlockNumber.make(to - 1), to: BlockNumber.make(to) }))
  return signerOf(2).sign({ capacity: 2, atoms, issuedAt: now, expiresAt: now + 300_000 })
}

export const gossipMessage: Decoder = {
  name: "gossip-message",
  source: "any peer: messages on the rollup's topic, up to the verdict of the node's roles",
  open: Effect.gen(function*() {
    const { hear, proofs } = yield* startListener
    const announced = proofs.map((proof, i) =>
      i % 8 === 1 ? new Proof({ ...proof, files: [describeFile(Uint8Array.of(i))] }) : proof
    )
    return {
      samples: [
        jsonOf(hintOf(yield* Clock.currentTimeMillis)),
        ...announced.map((proof) => jsonOf(proofMessage(proof)))
      ],
      words: [accountOf(1), accountOf(2), blocks],
      longest: 160 * 1_024,
      use: hear
    }
  })
}

export const gossipHint: Decoder = {
  name: "gossip-hint",
  source: "a registered prover: hints that say anything, with a signature that holds",
  open: Effect.gen(function*() {
    const { hear } = yield* startListener
    const signer = signerOf(2)
    const start = yield* Clock.currentTimeMillis
    const { signature: _signature, ...said } = jsonOf(hintOf(start)) as Record<string, unknown>
    return {
      samples: [said, { ...said, atoms: [] }],
      words: [accountOf(1), accountOf(2), blocks, start],
      use: Effect.fnUntraced(function*(bytes) {
        // A prover is heard so often, and each hint must be newer than the one before.
        yield* Effect.sleep(Duration.millis(hintPause))
        const later = (yield* Clock.currentTimeMillis) - start
        const hint = yield* Effect.try(() => JSON.parse(Buffer.from(bytes).toString()) as Record<string, unknown>)
        const moved = (time: unknown) => Number.isSafeInteger(time) ? (time as number) + later : time
        const timed = { ...hint, issuedAt: moved(hint?.["issuedAt"]), expiresAt: moved(hint?.["expiresAt"]) }
        yield* hear(
          yield* Effect.try(() =>
            Buffer.from(JSON.stringify({ ...timed, signature: signer.sign(timed as unknown as Hint).signature }))
          )
        )
      })
    }
  })
}

export const fetchRequest: Decoder = {
  name: "fetch-request",
  source: "any peer: questions for proofs, up to the page of the store that answers them",
  open: Effect.gen(function*() {
    const { answer, ask, check, proofs } = yield* startListener
    yield* Effect.ignore(ask(framed(proofs.slice(0, 40).map((proof) => messageCodec.encode(proofMessage(proof))))))
    const requests = [fetchBeyond(BlockNumber.make(0)), ...proofs.slice(0, 20).map(fetchAfter)]
    return {
      samples: requests.map((request) => JSON.parse(Buffer.from(requestCodec.encode(request)).toString()) as unknown),
      longest: 8 * 1_024,
      use: (bytes) =>
        Effect.fromResult(requestCodec.decode(bytes)).pipe(
          Effect.flatMap(answer),
          Effect.map(boundedAnswer),
          Effect.tap(() => check)
        )
    }
  })
}

export const fetchAnswer: Decoder = {
  name: "fetch-answer",
  source: "any peer that the node asks: frames with proofs, up to the verdict of the node's roles",
  open: Effect.gen(function*() {
    const { ask, proofs } = yield* startListener
    const inOrder = proofs.map((proof) => ({
      proof,
      place: `${String(proof.statement.to.number).padStart(3)} ${proof.id}`
    })).toSorted((left, right) => left.place < right.place ? -1 : 1)
    const messages = inOrder.map(({ proof }) => jsonOf(proofMessage(proof)))
    const pages = Array.from({ length: 400 }, (_, i) => messages.filter((_, at) => at % 400 === i))
    return {
      samples: pages,
      longest: 1_100_000,
      write: (page) =>
        framed(
          page.kind === "array" ? page.items.map((message) => Buffer.from(print(message))) : [Buffer.from(print(page))]
        ),
      use: ask
    }
  })
}

export const gossipDecoders = [gossipMessage, gossipHint, fetchRequest, fetchAnswer]
