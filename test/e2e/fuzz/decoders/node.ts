/**
 * A whole prover node in virtual time, over models of L1, ledger and proofs: where what was decoded is used as a node
 * uses it.
 */
import { Context, Duration, Effect, Layer, Option, Redacted, type Scope, Stream } from "effect"
import { pad } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { defaultParameters } from "../../../../src/domain/contracts/ProtocolParameters.ts"
import { BlockNumber } from "../../../../src/domain/Amount.ts"
import { BlockRef } from "../../../../src/domain/Block.ts"
import { type Address, BlockHash, toAddress, toHex32 } from "../../../../src/domain/Hash.ts"
import { Leaf, Proof, Statement } from "../../../../src/domain/Proof.ts"
import { type HintDomain, HintSigner, makeHintSigner } from "../../../../src/prover/gossip/HintSignature.ts"
import { lonely, ProofGossip } from "../../../../src/prover/gossip/ProofGossip.ts"
import { ProvingHost } from "../../../../src/prover/jobs/ProvingWorker.ts"
import { startRoles } from "../../../../src/prover/node/ProverNode.ts"
import { restartAsked, type Supervisor } from "../../../../src/platform/process/Supervisor.ts"
import { Alarms } from "../../../../src/platform/telemetry/Alarms.ts"
import { CertificateCheck } from "../../../../src/chains/l1/RollupView.ts"
import { checkCertificate } from "../../../../src/laboratory/ModelCertificates.ts"
import { ModelChain } from "../../../../src/laboratory/ModelChain.ts"
import { headerIn, blockIn, ModelLedger } from "../../../../src/laboratory/ModelLedger.ts"
import { modelBlockProof } from "../../../../src/laboratory/ModelProofs.ts"
import { makeOperator } from "../../../laboratory/simulation/EagerOperator.ts"
import { layer, type Operator, simulatedAccount } from "../../../../src/laboratory/Simulation.ts"

export const rollup: HintDomain = { chainId: 1n, stateUpdate: toAddress(pad("0x77", { size: 20 })) }
const keyOf = (number: number) => pad(`0x${number.toString(16)}`, { size: 32 })
export const signerOf = (number: number) => makeHintSigner(rollup, Redacted.make(keyOf(number)))
export const accountOf = (number: number): Address => toAddress(privateKeyToAddress(keyOf(number)))

/** Blocks that there are. Nobody settles them, so that the node has work with all of them. */
export const blocks = 12
/** Provers of whom the node has heard nothing: what it knows already, it does not look at. */
const strangers = 100

const world = layer({
  seed: "fuzz",
  parameters: defaultParameters,
  provers: [accountOf(1), accountOf(2)],
  ledger: { blockTime: Duration.seconds(1), checkpointInterval: 4, length: blocks },
  chain: { slot: Duration.seconds(1), emptyBlocks: Duration.days(1) }
})

/** What the node stands on, as a decoder changes it. */
export interface Surroundings {
  readonly gossip?: typeof ProofGossip.Service
  readonly ports?: (ports: Operator["ports"]) => Effect.Effect<Operator["ports"], never, Scope.Scope>
  /** How often L1 is asked for a new block; once a minute unless told. */
  readonly poll?: Duration.Input
}

/** A node that proves nothing within any case. */
export const startNode = Effect.fnUntraced(
  function*({ gossip = lonely, poll = "1 minute", ports = Effect.succeed }: Surroundings = {}) {
    const shared = yield* Layer.build(world)
    return yield* Effect.gen(function*() {
      const operator = yield* makeOperator({
        name: "fuzzed",
        account: accountOf(1),
        proofs: { blockTime: () => Duration.days(10_000) },
        settling: { when: "turns", redundancy: false },
        l1Poll: poll,
        tick: "1 minute"
      })
      const alarms = yield* Layer.build(Alarms.layer)
      const supervisor = yield* startRoles().pipe(
        Effect.provideContext(Context.merge(yield* ports(operator.ports), alarms)),
        Effect.provideService(ProofGossip, gossip),
        Effect.provideService(HintSigner, signerOf(1)),
        Effect.provideService(CertificateCheck, checkCertificate),
        Effect.provideService(ProvingHost, { name: "fuzzed", sizes: ["small", "big"], cores: 2, memory: 4_096 })
      )
      // Until all blocks are made and the node has seen them.
      yield* Effect.sleep(Duration.minutes(5))
      const chain = yield* Effect.flatMap(ModelLedger, (ledger) => ledger.rollup)
      /** Other provers' proofs of each block. */
      const proofs = Array.from(
        { length: strangers * blocks },
        (_, i) =>
          modelBlockProof(blockIn(chain, i % blocks)!, headerIn(chain, (i % blocks) + 1)!, simulatedAccount(1_000 + i))
      )
      /** Proofs of blocks that the node's ledger does not have yet. */
      const ahead = proofs.map(({ bytes, statement, system }, i) => {
        const hash = (number: number) => BlockHash.make(toHex32(BigInt(number * proofs.length + i)))
        const from = new BlockRef({ number: BlockNumber.make(blocks + 1), hash: hash(1) })
        return new Proof({
          statement: new Statement({ from, leaves: [new Leaf({ ...statement.leaves[0], blockHash: hash(2) })] }),
          system,
          bytes
        })
      })
      const events = (yield* (yield* ModelChain).blocks).flatMap((block) => block.events)
      return { operator, supervisor, proofs, ahead, events, check: checkOf(supervisor, Context.get(alarms, Alarms)) }
    }).pipe(Effect.provideContext(shared))
  }
)

/** Dies of the first failure of a role, and of an alarm that tells of a defect. */
const checkOf = (supervisor: Supervisor, { changes }: typeof Alarms.Service): Effect.Effect<void> =>
  Effect.gen(function*() {
    const failed = (yield* supervisor.status).find(({ lastFailure, restarts }) =>
      restarts > 0 && lastFailure !== restartAsked
    )
    if (failed !== undefined) return yield* Effect.die(new Error(`the ${failed.name} failed: ${failed.lastFailure}`))
    const alarms = Option.getOrElse(yield* Stream.runHead(changes), () => [])
    const defect = alarms.find(({ cause: { _tag } }) => _tag === "L1Unreadable")
    if (defect !== undefined) return yield* Effect.die(new Error(defect.message))
  })
