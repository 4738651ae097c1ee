/**
 * Scenarios in which the contracts change or differ from their rules, or a peer cheats.
 */
import { Effect, Schedule } from "effect"
import { BlockNumber } from "../../../../src/domain/Amount.ts"
import { HexBytes, toHex32 } from "../../../../src/domain/Hash.ts"
import { Proof } from "../../../../src/domain/Proof.ts"
import { proofMessage } from "../../../../src/prover/gossip/Messages.ts"
import { MemoryNetwork } from "../../../../src/laboratory/MemoryGossip.ts"
import { ModelLedger } from "../../../../src/laboratory/ModelLedger.ts"
import { modelBlockProof, modelProofSystems } from "../../../../src/laboratory/ModelProofs.ts"
import { simulatedAccount } from "../../../../src/laboratory/Simulation.ts"
import { logged } from "../Reports.ts"
import { firstSystemOf } from "../World.ts"
import { type Episode, episodes, lasting, noUpdate } from "./Episode.ts"
import type { Stage } from "./Stage.ts"

const stranger = simulatedAccount(1)

/** The vault holds one wei less than its events say (RW-7). */
const vaultDiffers = (): Episode => ({
  quirks: (honest) => ({
    factsAt: (...asked) =>
      Effect.map(honest.factsAt(...asked), (facts) => ({ ...facts, ether: facts.ether && facts.ether - 1n }))
  }),
  alarms: ["MoneyDiffers"],
  // The node cannot tell a faulty vault from a faulty provider.
  mayRaise: ["ProviderFailing"],
  within: 3
})

/** The node's books expect credit for a stranger, which L1 does not pay (RW-7). */
const creditDiffers = (stage: Stage): Episode => {
  const sql = stage.sql
  const own = `"account":"${stage.node.operator.account}"`
  const other = `"account":"${stranger}"`
  const swap = (from: string, to: string) => sql`UPDATE expected_credits SET body = replace(body, ${from}, ${to})
    WHERE hash IN (SELECT hash FROM outgoing WHERE state = 'pending' OR ${from === other})`
  const tamper = Effect.forkScoped(Effect.repeat(Effect.orDie(swap(own, other)), Schedule.spaced("5 seconds")))
  return { fault: Effect.andThen(lasting(Effect.void, swap(other, own)), tamper), alarms: ["MoneyDiffers"], within: 10 }
}

/** The state update has other keys than the node (ST-11). */
const otherKeys = (): Episode => ({
  quirks: () => ({ takesProofs: () => Effect.succeed(false) }),
  alarms: ["ProofsNotTaken"],
  within: 1
})

/** The validators name a successor (ST-10). */
const successorNamed = ({ chain, node }: Stage): Episode => ({
  fault: Effect.forkScoped(Effect.delay(
    chain.amend((state, now) => ({
      state: {
        ...state,
        office: { ...state.office, named: { stateUpdate: stranger, systems: state.systems, dueAt: now + 604_800n } }
      },
      effects: [{ _tag: "SuccessorNamed", successor: stranger, dueAt: now + 604_800n }]
    })),
    "25 seconds"
  )),
  alarms: ["SuccessorNamed"],
  reaction: Effect.sync(() => {
    const isRight = node.alarms.some(({ cause }) => cause._tag === "SuccessorNamed" && cause.takesProofs)
    return isRight ? undefined : "it does not say that the successor takes its proofs"
  }),
  alarmsStay: true,
  within: 2
})

/** The validators switch the first proof system off, and the second takes over (ST-11). */
const verifierOff = (stage: Stage): Episode => {
  const { id: system } = modelProofSystems.groth16
  const switchOff = stage.chain.amend((state) => ({
    state: { ...state, systems: new Map([...state.systems].filter(([id]) => id !== system)) },
    effects: [{ _tag: "VerifierSwitchedOff", system }]
  }))
  return {
    fault: Effect.forkScoped(Effect.delay(switchOff, "25 seconds")),
    reaction: noUpdate(stage),
    mayRaise: ["ProofsNotTaken"],
    within: 10
  }
}

/** A peer sends wrong proofs of the newest block. The node stores none, and disconnects it (OC-1). */
const forgedProofs = (stage: Stage): Episode => {
  const { node, run: { journal, plan } } = stage
  const forge = Effect.gen(function*() {
    const [parent, newest] = (yield* (yield* ModelLedger).rollup).blocks.slice(-2).map(({ header }) => header)
    const honest = modelBlockProof(parent!.ref, newest!, stranger, firstSystemOf(plan))
    const bytes = HexBytes.make(toHex32(BigInt(Math.floor(journal.now))))
    return proofMessage(new Proof({ statement: honest.statement, system: honest.system, bytes }))
  })
  return {
    fault: Effect.gen(function*() {
      const { publish } = yield* (yield* MemoryNetwork).join("stranger")
      yield* Effect.forkScoped(
        Effect.delay(Effect.repeat(Effect.flatMap(forge, publish), Schedule.spaced("3 seconds")), "31 seconds")
      )
    }),
    reaction: Effect.sync(() =>
      logged({ journal, node }, "PeerCutOff").length === 1 ? undefined : "it keeps the stranger"
    ),
    within: 3,
    afterwards: Effect.map(node.operator.store.proofsBeyond(BlockNumber.make(0)), (proofs) => {
      const isForged = proofs.some(({ statement }) => statement.leaves.some(({ prover }) => prover === stranger))
      return isForged ? "it has stored a forged proof" : undefined
    })
  }
}

export const rollupScenarios = episodes({
  vaultDiffers,
  creditDiffers,
  otherKeys,
  successorNamed,
  verifierOff,
  forgedProofs
})
