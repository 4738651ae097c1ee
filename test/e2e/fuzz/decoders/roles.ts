/**
 * What comes over the connections between processes that share a secret. One of them may be broken, or be taken over.
 */
import { Context, Effect, Layer, Schema } from "effect"
import type { RpcMessage } from "effect/rpc"
import { BlockNumber, ProverPrice } from "../../../../src/domain/Amount.ts"
import { BlockRef } from "../../../../src/domain/Block.ts"
import { Proof } from "../../../../src/domain/Proof.ts"
import { Jobs } from "../../../../src/prover/jobs/Jobs.ts"
import { keepViews } from "../../../../src/prover/node/KeptViews.ts"
import { NodeService, setCosts } from "../../../../src/prover/node/NodeService.ts"
import { serveNode } from "../../../../src/prover/node/ProverNode.ts"
import { servePublic } from "../../../../src/prover/public/PublicAnswers.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { RoleTransport, type ServiceName } from "../../../../src/prover/rpc/RoleTransport.ts"
import { Database } from "../../../../src/prover/store/Database.ts"
import { Store } from "../../../../src/prover/store/Store.ts"
import { looked } from "../Cases.ts"
import type { Decoder } from "../Decoder.ts"
import { print } from "../Json.ts"
import { makeConnections } from "./connections.ts"
import { accountOf, blocks, startNode } from "./node.ts"

/** A defect of a handler; what could not be decoded is told as a text. */
export const defectIn = (message: RpcMessage.FromServerEncoded): string | undefined => {
  if (message._tag !== "Exit" || message.exit._tag !== "Failure") return undefined
  const reason = message.exit.cause.find((each) => each._tag === "Die")
  return typeof reason?.defect === "object" ? JSON.stringify(reason.defect) : undefined
}

/** A call of each service, with what it is given. */
const callsOf = (proofs: ReadonlyArray<Proof>): ReadonlyArray<readonly [ServiceName, string, unknown?]> => {
  const encode = Schema.encodeSync(Schema.toCodecJson(Proof))
  const [first, second] = proofs.map(({ statement }) => Schema.encodeSync(BlockRef)(statement.to))
  return [
    ["checkpoint-watcher", "changes"],
    ["prover-pool", "proveBlock", { block: first, system: "groth16" }],
    ["prover-pool", "proveAncestry", { end: first, checkpoint: second }],
    ["prover-pool", "merge", { parts: proofs.slice(0, 2).map((proof) => encode(proof)) }],
    ["prover-pool", "proveForL1", { proof: encode(proofs[0]!) }],
    ["prover-pool", "cancel", {
      blocks: [first, second],
      merges: [{ to: second, parts: proofs.slice(0, 2).map(({ id }) => id) }],
      reason: "no use"
    }],
    ["prover-pool", "asked"],
    ["prover-pool", "settled", { upTo: 0 }],
    ["prover-pool", "changes"],
    ["public-v1", "offer", { proof: encode(proofs[41]!) }],
    ["public-v1", "offer", { proof: encode(proofs[42]!), file: "AAEC" }],
    ["public-v1", "quote", { proverGas: "16000", blocks: 10 }],
    ["public-v1", "plannerChanges"],
    ["public-v1", "claim"],
    ...proofs.slice(0, 40).map((proof) => ["tree-planner", "offer", { proof: encode(proof) }] as const),
    ["tree-planner", "hint", {
      hint: { prover: accountOf(2), capacity: 2, atoms: [{ from: 1, to: 2 }], issuedAt: 0, expiresAt: 1e9 }
    }],
    ["tree-planner", "proveAgain", { block: first, system: "groth16" }],
    ["tree-planner", "kept"],
    ["tree-planner", "forest", { beyond: 0 }],
    ["tree-planner", "changes"],
    ["proof-exchange", "changes"],
    ["fee-controller", "quote", {
      proverGas: "16000",
      blocks: 10,
      overdue: "32000",
      highestSignal: "2000000"
    }],
    ["fee-controller", "quote", { proverGas: "16000", blocks: 1 }],
    ["fee-controller", "changes"],
    ["settler", "changes"],
    ["reward-auditor", "changes"],
    ["reward-auditor", "claim"],
    ["node", "changes"],
    ["node", "record"],
    ["node", "reprice", { price: "7" }],
    ["node", "restart", { role: "fee-controller" }],
    ["node", "earnings", { most: 10, belowNonce: 3 }],
    ["node", "updateOf", { block: 1 }],
    ["jobs", "list", { states: ["ready", "running"], most: 10 }],
    ["jobs", "show", { job: `block:${first!.hash}` }],
    ["jobs", "retry", { job: `block:${first!.hash}` }],
    ["jobs", "forget", { block: 1_000 }],
    ["jobs", "spec", { job: `block:${first!.hash}` }]
  ]
}

export const roleRequest: Decoder = {
  name: "role-request",
  source: "another process of the operator: lines of calls, up to the end of the role's work on them",
  open: Effect.gen(function*() {
    const { check, operator, proofs, supervisor } = yield* startNode()
    const { say, transport } = makeConnections()
    const costs = { reservationPrice: ProverPrice.make(0n), provingCost: 0n }
    const whole = Context.make(Store, operator.store).pipe(
      Context.add(Jobs, operator.jobs),
      Context.add(Database, Context.get(operator.ports, Database)),
      Context.merge(yield* Layer.build(Alarms.layer)),
      Context.merge(operator.roles),
      Context.add(RoleTransport, transport)
    )
    const service = yield* Effect.provideContext(
      NodeService.make({ account: operator.account, chainId: 31337n }, supervisor, setCosts(costs)),
      whole
    )
    const clients = Context.add(Context.merge(operator.ports, whole), NodeService, service)
    yield* Effect.provideContext(Layer.build(serveNode), clients)
    yield* Effect.provideContext(servePublic(yield* keepViews(Effect.succeed(clients))), clients)
    const request = (id: number, tag: string, payload: unknown) => ({
      _tag: "Request",
      id: String(id),
      tag,
      payload,
      headers: []
    })
    const calls = callsOf(proofs).map((
      [to, tag, payload = null]
    ): readonly [string, ...ReadonlyArray<unknown>] => [to, request(1, tag, payload)])
    // Many calls at once, each of which takes much work once proofs were offered.
    const many = [
      "tree-planner",
      ...Array.from({ length: 20 }, (_, id) => request(id, "forest", { beyond: 0 }))
    ] as const
    const samples = calls.toSpliced(looked - 1, 0, many)
    const services = new Set<string>(samples.map(([to]) => to))
    return {
      samples,
      mended: [[
        "tree-planner",
        request(1, "proveAgain", { block: { number: 0, hash: proofs[0]!.statement.from.hash }, system: "groth16" })
      ]],
      words: [
        BlockNumber.make(blocks),
        accountOf(1),
        accountOf(2),
        { _tag: "Ping" },
        { _tag: "Eof" },
        { _tag: "Interrupt", requestId: "1" },
        { _tag: "Ack", requestId: "1" }
      ],
      write: (message) => {
        // Which service a connection is for, its handshake says.
        const [to, ...lines] = message.kind === "array" ? message.items : []
        return Buffer.from(
          `${[to?.kind === "string" && services.has(to.value) ? to.value : "node", ...lines.map(print)].join("\n")}\n`
        )
      },
      use: Effect.fnUntraced(function*(bytes) {
        const end = bytes.indexOf(10)
        const name = Buffer.from(bytes.subarray(0, end)).toString()
        const answers = yield* say(services.has(name) ? name as ServiceName : "node", bytes.subarray(end + 1))
        const defect = answers.map(defectIn).find((each) => each !== undefined)
        if (defect !== undefined) return yield* Effect.die(new Error(`a call broke: ${defect}`))
        yield* check
        if (
          answers.some((answer) => answer._tag === "Defect" || answer._tag === "Exit" && answer.exit._tag === "Failure")
        ) return yield* Effect.fail("refused")
      })
    }
  })
}

export const roleDecoders = [roleRequest]
