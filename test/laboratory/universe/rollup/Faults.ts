/** Makes a fault happen. The chain, the network and L1's providers read the plan themselves. */
import { Effect, Ref, Result } from "effect"
import { seededRandom } from "../../../../src/devnet/ledger/SeededRandom.ts"
import { step } from "../../../../src/domain/contracts/Settlement.ts"
import { generationOf } from "../../../../src/domain/contracts/Registry.ts"
import { errorOf } from "../../../../src/laboratory/ModelExecution.ts"
import { consensusAccount } from "../../../../src/laboratory/ModelConsensus.ts"
import { eventsIn } from "../ChainChecks.ts"
import { sleepUntil } from "../Faults.ts"
import { endOf } from "../Plan.ts"
import { usualGasPrice } from "../World.ts"
import type { Party } from "./Party.ts"
import type { Fault } from "./Plan.ts"
import { schedules } from "./SourceChain.ts"
import { PosterParty } from "./PosterParty.ts"
import type { Signatures } from "./Signatures.ts"
import { steal } from "./Thief.ts"
import { copyFiles, ValidatorParty } from "./ValidatorParty.ts"
import { newKeys, otherTerms, seats, upgraded, type World } from "./World.ts"

/** The decision is taken as given, so that it comes at the planned second. `Team.ts` makes real ones. */
const handOver = ({ keyOf }: World) => (state, at) => {
  const validators = seats.after.map((name) => ({ key: keyOf(name).publicKey, possessionHolds: true }))
  const approved = { certificate: { signers: 0b111n }, signatureHolds: true, validUntil: at + 1n }
  const sender = state.registry.governor ?? consensusAccount
  return Result.getOrThrow(step(state, { _tag: "HandOver", sender, at, validators, ...approved }))
}

/** Amends L1 by a decision, unless the contracts refuse it at that moment. */
const decide = ({ journal, l1 }: World, decisionIn) =>
  l1.amend((state, at) => {
    const approved = { certificate: { signers: 0b111n }, signatureHolds: true, validUntil: at }
    const done = step(state, {
      sender: state.registry.governor ?? consensusAccount,
      at,
      ...approved,
      ...decisionIn(state)
    })
    if (Result.isFailure(done)) journal.write("L1", `refuses the decision: ${errorOf(done.failure)}`)
    return Result.getOrElse(done, () => ({ state, effects: [] }))
  })

const naming = (state) => {
  const systems = new Map([...state.systems].map(([id, system]) => [id, { ...system, keys: newKeys }]))
  return { _tag: "NameSuccessor", successor: { stateUpdate: upgraded, systems } }
}

const earlyRevert = ({ registry, tip }) => {
  return { _tag: "AnnounceEarlyRevert", tipNumber: tip.number, generation: generationOf(registry) }
}

export const playFault = Effect.fnUntraced(
  function*(world: World, parties: ReadonlyArray<Party>, signatures: Signatures, fault: Fault) {
    const { journal, l1, plan } = world
    const hit = parties.filter(({ name }) => fault.parties?.includes(name))
    const validators = parties.filter((party) => party instanceof ValidatorParty)
    const untilEnd = sleepUntil(world, endOf(fault))
    const atBothEnds = (adjust) => Effect.all([adjust, untilEnd, adjust])
    const restart = (some) => Effect.forEach(some, (party) => party.restart(), { concurrency: "unbounded" })
    yield* sleepUntil(world, fault.at)
    journal.write("FAULT", JSON.stringify(fault))
    switch (fault._tag) {
      case "Kill":
      case "OtherFile":
        return yield* atBothEnds(restart(hit))
      case "FeeSpike": {
        const factor = () => Math.max(1, ...world.active("FeeSpike").map((each) => each.factor))
        return yield* atBothEnds(Ref.update(l1.gasPrice, () => usualGasPrice * BigInt(factor())))
      }
      case "LateTerms":
        return world.changes.push({
          ...otherTerms,
          ...world.plan.schedule && { schedule: schedules.later },
          fromBatch: fault.fromBatch
        })
      case "MempoolLost":
        return yield* l1.forget
      case "Reorg": {
        // A hand-over has no transaction here, so no new block could repeat it.
        if (eventsIn((yield* l1.blocks).slice(-fault.depth), "ValidatorSetChanged").length > 0) return
        const random = seededRandom(plan.seed, "reorg", fault.at)
        return yield* l1.reorg(fault.depth, () => random.chance(fault.keptPercent, 100))
      }
      case "Theft":
        return yield* steal(world, validators, fault)
      case "PaymentLimit":
        world.team.dailyPayments = BigInt(fault.milliEther) * 10n ** 15n
        return yield* restart(parties.filter((party) => party instanceof PosterParty))
      case "EarlyRevert":
        return yield* decide(world, earlyRevert)
      case "Upgrade":
        world.team.install = upgraded
        yield* decide(world, naming)
        return yield* restart(parties.filter((party) => party instanceof PosterParty))
      case "HandOver":
        yield* l1.amend(handOver(world))
        yield* untilEnd
        return yield* restart(validators)
      case "Folder": {
        const replace = Effect.fnUntraced(function*(party: ValidatorParty) {
          const files = yield* copyFiles(fault.files, fault.restored ? party.folder : {})
          yield* untilEnd
          yield* party.restart(Effect.sync(() => {
            Object.assign(party.folder, files)
            if ("signed.db" in files) signatures.lose(party.name, fault.restored ? fault.at : 0)
          }))
        })
        return yield* Effect.forEach(hit, replace, { concurrency: "unbounded" })
      }
    }
  }
)
