/**
 * Events that the contracts never emitted, one for each kind. Each fits the state of its block as well as it can, so
 * that only a comparison with the contracts shows it to be false.
 */
import * as Events from "../../../../src/chains/l1/logs/Events.ts"
import { BlockRef } from "../../../../src/domain/Block.ts"
import { Checkpoint } from "../../../../src/domain/Checkpoint.ts"
import { generationOf } from "../../../../src/domain/contracts/Registry.ts"
import { epochOf } from "../../../../src/domain/fees/FeeSignal.ts"
import { toAddress, toHex32 } from "../../../../src/domain/Hash.ts"
import { ValidatorSet } from "../../../../src/domain/QuorumCertificate.ts"
import type { ModelBlock } from "../../../../src/laboratory/ModelChain.ts"

const stranger = toAddress(`0x${"66".repeat(20)}`)
const amount = 10n ** 15n

const fieldsAfter = ({ number, state, timestamp }: ModelBlock, earlier: ReadonlyArray<Events.L1Event>) => {
  const { office: { stateUpdate }, parameters, provers, registry } = state
  const last = (tag) => earlier.findLast(({ _tag }) => _tag === tag)
  const { certificate, checkpoint: head } = last("CheckpointRegistered")
  const { epoch, publicKeys } = last("ValidatorSetChanged").validators
  const tip = new BlockRef({ number: state.tip.number, hash: state.tip.hash })
  const behind = earlier.findLast(({ checkpoint }) => checkpoint?.number <= tip.number).checkpoint
  const next = new BlockRef({ number: tip.number + 1, hash: toHex32(BigInt(number)) })
  const prover = provers.order[0]?.prover ?? stranger
  const dueAt = timestamp + 60n
  const reserved = { reserve: "protocol", firstBlock: 1, lastBlock: 1, amount }
  const child = { ...head, parent: head.id, number: head.number + 1, totalProverFees: head.totalProverFees + amount }
  return {
    CheckpointRegistered: { checkpoint: new Checkpoint(child), certificate },
    ValidatorSetChanged: { validators: new ValidatorSet({ epoch, publicKeys: publicKeys.slice(0, 1) }) },
    SchemeNamed: { epoch, scheme: stranger },
    RevertAnnounced: { tip: tip.number, dueAt },
    CheckpointsReverted: {
      generation: generationOf(registry) + 1,
      head: behind.id,
      headNumber: behind.number,
      tip: tip.number
    },
    StateUpdated: { from: tip, to: next, system: 1, submitter: prover, continuedBy: head.id, baseFee: 1n },
    SuccessorNamed: { successor: stranger, dueAt },
    SuccessorInstalled: { predecessor: stateUpdate, successor: stateUpdate },
    VerifierSwitchedOff: { system: 1 },
    Resumed: { to: next },
    Funded: { by: stranger, amount },
    Credited: { block: 1, account: prover, kind: "leaf", amount },
    Reserved: reserved,
    Released: reserved,
    PotShort: { block: 1, proverFees: amount, pot: 0n },
    DebtPaid: { block: 1, prover, amount },
    Claimed: { account: prover, amount },
    UpdatedInTurn: { to: tip.number, turn: 0, holder: prover, submitter: prover, bounty: amount },
    ProverRegistered: { prover: stranger, position: provers.order.length },
    ProverLeft: { prover, moved: stranger, unlocksAt: dueAt },
    BondReturned: { prover, amount },
    Lapsed: { amount },
    TurnMissed: { turn: 0, holder: prover, lost: 1n },
    RedundancyOpened: { to: tip.hash, holder: prover, closesAt: dueAt, provers: [stranger], shares: [amount] },
    RedundancyProven: { to: tip.hash, holder: prover, system: 1, earned: amount },
    Flagged: { epoch: 0n, prover, weight: 1n, gathered: 1n, total: 1n },
    MultiplierRaised: { epoch: epochOf(parameters, timestamp), multiplier: 3_333_333n },
    PetitionCarried: {},
    TopUpsLimited: { limit: amount },
    RunBooked: { booking: { leader: prover, deputy: null, lastBlock: next.number } }
  }
}

export const eventKinds = Events.L1Event.members.map(({ fields }) => fields._tag.schema.literal)

/** An event at the end of a block. It names the block's last transaction, if there is one. */
export const inventedEvent = (kind, block: ModelBlock, chain: ReadonlyArray<ModelBlock>): Events.L1Event => {
  const { hash: blockHash, number, timestamp, transactions } = block
  const at = new Events.L1Position({
    block: number,
    blockHash,
    timestamp,
    transaction: transactions.at(-1)?.hash ?? blockHash
  })
  const earlier = chain.slice(0, number + 1).flatMap(({ events }) => events)
  return new (Reflect.get(Events, kind))({ at, ...fieldsAfter(block, earlier)[kind] })
}
