/** Real validators in virtual time, between models of their nodes and of L1. A test plays poster and prover. */
import { it } from "@effect/vitest"
import { Context, Duration, Effect, Exit, Layer, Logger, Option, Result, Schema, Scope, Stream } from "effect"
import { HttpClient, HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { SqlClient } from "effect/sql"
import { sha256 } from "viem/utils"
import { L1, L1Unavailable } from "../../../src/chains/l1/L1.ts"
import { CertificateCheck, RollupMemory } from "../../../src/chains/l1/RollupView.ts"
import { askJson } from "../../../src/chains/ledger/RemoteLedger.ts"
import { Checkpoint, checkpointDigest } from "../../../src/domain/Checkpoint.ts"
import { defaultParameters, scaleTime } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { step } from "../../../src/domain/contracts/Settlement.ts"
import { installSuccessor } from "../../../src/domain/contracts/Succession.ts"
import { toAddress } from "../../../src/domain/Hash.ts"
import {
  certificateOfSeat,
  certifyDigest,
  joinCertificates,
  quorumOf,
  verifyCertificate
} from "../../../src/domain/QuorumCertificate.ts"
import { memoize } from "../../../src/domain/Memoize.ts"
import { Batch } from "../../../src/domain/source/Batch.ts"
import { validatorKeys } from "../../../src/laboratory/ModelCertificates.ts"
import * as ModelChain from "../../../src/laboratory/ModelChain.ts"
import { consensusAccount as sender, modelValidators } from "../../../src/laboratory/ModelConsensus.ts"
import * as ModelL1 from "../../../src/laboratory/ModelL1.ts"
import { runVirtual } from "../../../src/laboratory/VirtualTime.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { down, pruned } from "../../../src/rollup/sources/Source.ts"
import { Validator } from "../../../src/rollup/validator/Validator.ts"
import { blockAt, checkpointOf, root, rules } from "./model.ts"

/** A revert is possible after about two minutes. */
const parameters = { ...scaleTime(defaultParameters, 720), signalEpoch: 3_600 }
const verifyOnce = memoize(
  verifyCertificate,
  (set, _, { id }, { signature }) => `${set.publicKeys} ${id} ${signature}`
)

export const wait = (seconds) => Effect.sleep(1_000 * seconds)
export const refusal = (effect) => Effect.map(Effect.flip(effect), ({ message }) => message)
export const database = Effect.suspend(() =>
  Effect.map(Layer.build(layerSqlite(":memory:")), Context.get(SqlClient.SqlClient))
)

/** A test changes the fields of `node`. `blocks` has other fields for some heights, or null for a missing block. */
const sourceOf = (node) => ({
  finalHeight: Effect.suspend(() => node.isDown ? down("no connection") : Effect.succeed(node.final)),
  // `tags` has the fields of another backend, which names the final block.
  final: Effect.suspend(() => {
    const height = node.final + (node.depth ?? 0)
    const { blocks, fork } = node.tags ?? node
    const anchor = { ...blockAt(height, fork), ...blocks?.[height] }
    return node.isDown
      ? down("no connection")
      : Effect.succeed(node.namesHash === false ? undefined : { height: node.final, anchor })
  }),
  head: Effect.sync(() => ({ height: node.head ?? node.final })),
  block: (height) =>
    Effect.suspend(() => {
      if (height < node.oldest || node.blocks?.[height] === null) return pruned(`it lacks block ${height}`)
      return Effect.succeed({ ...blockAt(height, node.fork), ...node.blocks?.[height] })
    }),
  usage: ({ height }) =>
    Effect.suspend(() => {
      node.counted.push(height)
      return height < node.countsFrom
        ? pruned("no state")
        : Effect.succeed(node.usage ?? { KZG: height % 2 === 0 ? 3n : 0n })
    }).pipe((counting) => node.countsFor ? Effect.delay(counting, node.countsFor) : counting),
  witness: (blocks) => {
    const text = `${node.client} ${blocks.map(({ height }) => height)}`
    node.witnessed.push(text)
    return node.client === undefined ? Stream.fail(pruned("no state")) : Stream.make(Buffer.from(text))
  }
})

const folderOf = (files) => ({
  put: (number, bytes) =>
    Effect.map(
      Stream.runCollect(bytes),
      ([file]) => (files.set(number, file), { size: file.length, sha256: sha256(file) })
    ),
  read: (number, start) =>
    Stream.suspend(() =>
      files.has(number) ? Stream.make(files.get(number).subarray(start)) : Stream.fail({ reason: "no file" })
    ),
  list: Effect.sync(() => [...files.keys()]),
  forgetBefore: () => Effect.void
})

class Member {
  files = new Map()
  /** The list in its terms.json, or an error. */
  termsFile = []
  /** What its L1 provider does to each answer with logs. */
  changeLogs = (events) => events

  constructor(committee, key) {
    this.committee = committee
    this.key = key
    this.url = `http://validator:${committee.servers.push(this)}`
    /** It has the chain's fields, unless a test gives it others. */
    this.node = Object.create(committee.chain)
  }

  /** Starts the validator, or starts it again. */
  *start(options = {}) {
    const { client = this.committee.client, confirmation, logsFrom = 0, old, restartAt, running } = options
    const { widestRange = Infinity } = options
    const { join, signal } = this.committee
    yield* this.stop()
    const signing = this.key && { key: this.key, record: this.record ??= yield* database, confirmation }
    const files = { batches: this.batches ??= yield* database, witnesses: folderOf(this.files) }
    const tooWide = Effect.fail(new L1Unavailable({ operation: "eth_getLogs", reason: "block range is too wide" }))
    const logs = (l1, from, to) => Effect.map(l1.events(from, to), (events) => this.changeLogs(events, from, to))
    const events = (l1) => (from, to) => to - from >= widestRange ? tooWide : logs(l1, Math.max(from, logsFrom), to)
    const pruning = Effect.map(L1, (l1) => ({ ...l1, events: events(l1) }))
    const provider = Layer.provide(Layer.effect(L1, pruning), ModelL1.layer(sender))
    const memory = Layer.succeed(RollupMemory, this.memory)
    const outside = Layer.mergeAll(provider, memory, Alarms.layer, Layer.succeed(HttpClient.HttpClient, client))
    const readTerms = Effect.suspend(() =>
      this.termsFile instanceof Error ? Effect.fail(this.termsFile) : Effect.succeed(this.termsFile)
    )
    const layer = Validator.layer({
      ...files,
      join,
      old,
      signal,
      signing,
      restartAt,
      running,
      readTerms,
      source: sourceOf(this.node)
    })
    this.scope = yield* Scope.fork(yield* Effect.scope)
    this.services = yield* Layer.buildWithScope(Layer.fresh(Layer.provideMerge(layer, outside)), this.scope)
    Object.assign(this, Context.get(this.services, Validator))
    this.app = yield* HttpRouter.toHttpEffect(this.routes)
    yield* wait(5)
  }

  *stop() {
    if (this.scope !== undefined) yield* Scope.close(this.scope, Exit.void)
    this.app = undefined
  }

  *alarms() {
    return Option.getOrThrow(yield* Stream.runHead(Context.get(this.services, Alarms).changes))
  }

  *codes() {
    return (yield* this.alarms()).map(({ cause }) => cause._tag)
  }

  *offered() {
    return (yield* this.offer).checkpoints.map(({ number }) => number)
  }

  *header(number) {
    return Option.getOrThrow(yield* Stream.runHead(this.ledger.blocks(number)))
  }

  /** Its batches by their numbers, as `settle` takes them. */
  *stored() {
    const page = yield* Effect.provideService(
      askJson(this.url, "batches?from=0", Schema.Array(Batch)),
      HttpClient.HttpClient,
      this.committee.client
    )
    return Object.assign([], Object.fromEntries(page.map((batch) => [batch.header.number, batch])))
  }

  *file(number) {
    return Buffer.concat(yield* Stream.runCollect(this.ledger.witnessFile(number))).toString()
  }
}

class Committee {
  chain = { final: 0, client: "sound", witnessed: [], counted: [] }
  /** L1's live checkpoints, and the last settled one. */
  live = [root]
  tip = root
  /** The members and the mirrors. */
  servers = []
  /** The highest block that L1 may finalize. */
  finalizesUpTo = Infinity

  constructor(l1, size, maxBlocks, source) {
    this.l1 = l1
    this.members = validatorKeys("tests", size).map((key) => new Member(this, key))
    this.join = {
      ...ModelChain.modelContracts,
      chainId: Number(l1.chainId),
      genesis: root.id,
      rollup: { ...rules, parameters },
      settling: { maxBlocks },
      source: { kind: "command", start: blockAt(0), signalDelay: Duration.zero, ...source },
      validators: this.members.map(({ key: { publicKey }, url }) => ({ publicKey, url }))
    }
    this.signal = {
      deployedAt: 1,
      block: () => Effect.map(l1.blocks, (all) => all[Math.min(all.length - 2, this.finalizesUpTo)]),
      raises: () => Effect.succeed([]),
      multiplier: () => Effect.undefined
    }
    this.client = HttpClient.make((request, { pathname, port, search }) => {
      const asked = HttpServerRequest.fromClientRequest(request).modify({ url: pathname + search })
      return Effect.scoped(this.servers[port - 1].app ?? Effect.succeed(HttpServerResponse.empty({ status: 502 })))
        .pipe(
          Effect.provideService(HttpServerRequest.HttpServerRequest, asked),
          Effect.map((answer) => HttpServerResponse.toClientResponse(answer, { request }))
        )
    })
  }

  mirror() {
    return new Member(this, undefined)
  }

  /** Changes the chain, and lets time pass. */
  *after(seconds, changes) {
    Object.assign(this.chain, changes)
    yield* wait(seconds)
  }

  *call(event) {
    yield* this.l1.amend((state, at) => Result.getOrThrow(step(state, { ...event, sender, at })))
    yield* wait(15)
  }

  *handOver(publicKeys) {
    const validators = publicKeys.map((key) => ({ key, possessionHolds: true }))
    const certificate = { signers: 2n ** BigInt(this.members.length) - 1n }
    const approved = { certificate, signatureHolds: true, validUntil: 2n ** 40n }
    yield* this.call({ _tag: "HandOver", validators, ...approved })
  }

  /** Gathers signatures of a child of L1's head, by default from the first quorum. */
  *certify(number, signers = this.members.slice(0, quorumOf(this.members.length))) {
    const signed = yield* Effect.forEach(signers, ({ sign }) => sign(this.live.at(-1).id, number))
    const parts = signed.map(({ signature }, i) => certificateOfSeat(this.members.indexOf(signers[i]), signature))
    return {
      checkpoint: signed[0].checkpoint,
      certificate: Result.getOrThrow(joinCertificates({ scheme: "secp256k1" }, parts))
    }
  }

  *register(certified) {
    this.live.push(certified.checkpoint)
    yield* this.call({ _tag: "RegisterCheckpoint", ...certified, signatureHolds: true })
    return certified.checkpoint
  }

  *post(number, signers) {
    return yield* this.register(yield* this.certify(number, signers))
  }

  /** Registers a batch with all keys, past the validators' programs. `changes` falsifies the checkpoint. */
  *steal(batch, changes) {
    const checkpoint = new Checkpoint({ ...checkpointOf(this.live.at(-1), batch), ...changes })
    const digest = checkpointDigest(
      { chainId: this.l1.chainId, registry: this.join.registry, epoch: 0n },
      checkpoint.id
    )
    const certificate = certifyDigest(digest, new Map(this.members.map(({ key }, seat) => [seat, key.secretKey])))
    yield* this.register({ checkpoint, certificate })
    // A real team replaces the keys. Here they stay, so each operator confirms the signature that its record lacks.
    for (const member of this.members.filter(({ app }) => app !== undefined)) {
      const gap = (yield* member.alarms()).find(({ cause }) => cause._tag === "SigningRecordIncomplete")
      if (gap !== undefined) yield* member.start({ confirmation: gap.cause.code })
    }
    return checkpoint
  }

  /**
   * Installs a successor that resumes at a checkpoint, without the week's wait. `test/rollup/decisions` has real ones.
   */
  *resume(resumeAt = this.live.at(-1)) {
    const successor = toAddress(resumeAt.id.slice(0, 42))
    yield* this.l1.amend((state, dueAt) => {
      const office = { ...state.office, named: { stateUpdate: successor, systems: state.systems, resumeAt, dueAt } }
      const installed = Result.getOrThrow(installSuccessor({ ...state, office }, dueAt))
      return {
        state: { ...state, ...installed.state },
        effects: [{ _tag: "SuccessorNamed", successor, dueAt }, ...installed.effects]
      }
    })
    this.tip = resumeAt
    yield* wait(15)
  }

  /** Registers the first checkpoint that a quorum offers, and settles up to it with the first signer's batches. */
  *settleNext(signers = this.members.slice(0, quorumOf(this.members.length))) {
    const checkpoint = yield* this.post((yield* signers[0].offered())[0], signers)
    yield* this.settle(yield* signers[0].stored(), checkpoint.number)
    return checkpoint
  }

  /** Settles the batches after the tip, which are among `batches`, up to a number. */
  *settle(batches, last) {
    const leaves = batches.slice(this.tip.number + 1, last + 1).map(({ header }) => {
      return { blockHash: header.hash, prover: sender, proverFees: header.proverFees, proverGas: header.proverGasUsed }
    })
    const end = this.live.find(({ number }) => number >= last).number
    const checkpoints = this.live.filter(({ number }) => number > this.tip.number && number <= end)
    const update = {
      system: 1,
      submitter: sender,
      tooFew: 0,
      from: this.tip.blockHash,
      leaves,
      mergers: [],
      checkpoints
    }
    yield* this.call({ _tag: "SubmitUpdate", update, proofHolds: true, baseFee: 1n })
    this.tip = { number: last, blockHash: batches[last].header.hash }
  }

  *revert() {
    yield* wait(parameters.proofDeadline)
    yield* this.call({ _tag: "AnnounceRevert" })
    const [oldest] = this.live.splice(this.live.findIndex(({ number }) => number > this.tip.number))
    yield* this.call({ _tag: "RevertUnproven", fallback: this.live.at(-1), oldest })
  }
}

/** `body` gets the committee, and then its running members. */
export const test = (
  name,
  body,
  { closeOnPause = false, maxBlocks = rules.maxBlocks, schedule = undefined, size = 1, ...more } = {}
) =>
  it(name, async () => {
    const l1 = ModelChain.layer({ parameters, genesis: root, validators: modelValidators("tests", size) })
    const program = Effect.gen(function*() {
      const committee = new Committee(yield* ModelChain.ModelChain, size, maxBlocks, { closeOnPause, schedule })
      for (const member of committee.members) yield* member.start()
      yield* body(committee, ...committee.members)
    }).pipe(
      Effect.scoped,
      Effect.timeout("1 hour"),
      Effect.provideService(CertificateCheck, verifyOnce),
      Effect.provide([l1, Logger.layer([]), more.layer ?? Layer.empty])
    )
    await Effect.runPromise(await runVirtual(program, { seed: name, outside: more.outside }))
  })
