/**
 * A rival that keeps a valid update in L1's mempool, without a tip. Providers show the update in their pending block,
 * and no builder includes it.
 */
import { Effect, Ref, Schedule } from "effect"
import type { Checkpoint } from "../../../src/domain/Checkpoint.ts"
import { isLive } from "../../../src/domain/contracts/Registry.ts"
import type { Address } from "../../../src/domain/Hash.ts"
import { Statement } from "../../../src/domain/Proof.ts"
import { type ModelBlock, ModelChain, nonceIn } from "../../../src/laboratory/ModelChain.ts"
import { ModelLedger, type ModelRollup } from "../../../src/laboratory/ModelLedger.ts"
import { keysOnL1, modelBlockProof, modelProofOf, modelProofSystems } from "../../../src/laboratory/ModelProofs.ts"
import { type ModelCall, modelGas, ModelTransaction, rawOf } from "../../../src/laboratory/ModelTransaction.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { eventsIn } from "./ChainChecks.ts"
import type { Run } from "./Node.ts"
import { endOf, type FaultOf } from "./Plan.ts"
import { firstSystemOf } from "./World.ts"

const waitingCheckpoints = (blocks: ReadonlyArray<ModelBlock>): ReadonlyArray<Checkpoint> => {
  const { registry, tip } = blocks.at(-1)!.state
  return eventsIn(blocks, "CheckpointRegistered").map(({ checkpoint }) => checkpoint)
    .filter(({ id, number }) => number > tip.number && isLive(registry, id))
}

/** A rival's update from the tip to the newest checkpoint, if one waits. */
export const rivalUpdate = (
  { plan }: Run,
  blocks: ReadonlyArray<ModelBlock>,
  rollup: ModelRollup,
  submitter: Address
) => {
  const { systems, tip } = blocks.at(-1)!.state
  const checkpoints = waitingCheckpoints(blocks)
  const end = checkpoints.at(-1)?.number ?? 0
  const [parent, ...headers] = rollup.blocks.slice(tip.number, end + 1).map(({ header }) => header)
  const [first, ...rest] = headers.map((header) => modelBlockProof(parent!.ref, header, submitter).statement.leaves[0])
  if (first === undefined) return undefined
  const statement = new Statement({ from: parent!.ref, leaves: [first, ...rest] })
  const { id: system } = modelProofSystems[firstSystemOf(plan)]
  const claim = {
    system,
    keys: keysOnL1(systems, system),
    from: tip.hash,
    leaves: statement.leaves,
    mergers: [],
    path: []
  }
  return { statement, submitter, system, tooFew: 0, mergers: [], checkpoints, ancestry: [], proof: modelProofOf(claim) }
}

/** Parks an update, and replaces it whenever further blocks wait. At the fault's end, the rival cancels it. */
export const parkUpdates = Effect.fnUntraced(function*(run: Run, fault: FaultOf<"ParkedUpdate">) {
  const chain = yield* ModelChain
  const ledger = yield* ModelLedger
  const sender = simulatedAccount(100_000 + fault.at)
  let parked = ""
  let maxFeePerGas = 100n * (yield* Ref.get(chain.gasPrice))
  const send = Effect.fnUntraced(function*(call: ModelCall, maxPriorityFeePerGas: bigint) {
    maxFeePerGas *= 2n
    const fields = { sender, nonce: nonceIn(yield* chain.head, sender), gas: modelGas(call), call }
    yield* Effect.orDie(chain.send(rawOf(new ModelTransaction({ ...fields, maxFeePerGas, maxPriorityFeePerGas }))))
  })
  const park = Effect.gen(function*() {
    const update = rivalUpdate(run, yield* chain.blocks, yield* ledger.rollup, sender)
    if (update === undefined || update.proof === parked) return
    parked = update.proof
    run.journal.write("RIVAL", `parks an update to block ${update.statement.to.number}`)
    yield* send({ kind: "update", update }, 0n)
  })
  yield* Effect.repeat(park, { schedule: Schedule.spaced("1 second"), until: () => run.journal.now >= endOf(fault) })
  yield* send({ kind: "nothing" }, 1n)
})
