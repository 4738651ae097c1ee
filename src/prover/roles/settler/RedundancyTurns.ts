/**
 * Uses this node's redundancy turns (RW-4): makes a second proof of blocks that others were paid for, if it earns more than it costs. It uses
 * another proof system than the update if this node has one, so that a flaw in one system does not affect both proofs.
 */
import { Duration, Effect, Option, Result, Stream } from "effect"
import { BlockNumber } from "../../../domain/Amount.ts"
import { BlockRef } from "../../../domain/Block.ts"
import { expectedRedundantGas, type WeighedProof } from "../../../domain/fees/CallGas.ts"
import { Leaf, type Proof, type ProofSystemId } from "../../../domain/Proof.ts"
import { redundantEarnings, Transition } from "../../../domain/contracts/Transition.ts"
import { isOver, mostOf, piecesOf, redundantSubject, type TurnActivity, type TurnBlocks, worthBeforeProving } from "../../../domain/settling/RedundantProof.ts"
import type { ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import { L1, systemIdOf, systemNameOf } from "../../../chains/l1/L1.ts"
import type { RedundancyTurn } from "../../../chains/l1/RollupState.ts"
import { findAny } from "../../../chains/ledger/Failover.ts"
import { type Ledger, LedgerSource, LedgerUnavailable } from "../../../chains/ledger/LedgerSource.ts"
import { allSystems, type ProofSystem } from "../../../proofs/ProofSystem.ts"
import { Store } from "../../store/Store.ts"
import { FeeOptions } from "../fees/FeeController.ts"
import { type Failure, makeOrObstacle } from "../outbox/OrObstacle.ts"
import { Outbox } from "../outbox/Outbox.ts"
import { ProverPool } from "../pool/ProverPool.ts"
import { PlannerOptions, TreePlanner } from "../planner/TreePlanner.ts"
import { shortAmount } from "../../../domain/Ether.ts"

/** L1 has settled these blocks, so the ledger has them at once, unless it lags behind. */
const ledgerTimeout = Duration.seconds(10)

/** The part of the remaining time in which proofs must be ready, in tenths. The rest is for L1. */
const provingShare = 9

/** What this node remembers about a turn while it is open. */
interface Notes {
  /** The update's blocks and the most that a second proof of them can earn, once the ledger has returned them. */
  prize?: { readonly transition: Transition; readonly most: bigint }
  /** Gas and earnings of the finished proof, kept so that it is not built again at every price check. */
  weighed?: { readonly gas: bigint; readonly earned: bigint }
  over?: boolean
}

/**
 * Makes the step that the settler repeats for all open turns. It never sends a transaction that costs more than it earns at the current gas
 * price, and sends nothing after the window has closed.
 *
 * @param say receives the state of a turn (ND-5), and the L1 time in seconds at which it closes
 * @returns the step. Its arguments are the open turns and the L1 time in seconds as of which they are open. It returns whether one is unfinished.
 */
export const makeRedundancy = Effect.fnUntraced(function*(
  { crossSystemRedundancy, redundancyWindow }: Pick<ProtocolParameters, "crossSystemRedundancy" | "redundancyWindow">,
  say: (activity: TurnActivity, closesAt: bigint) => Effect.Effect<void>
) {
  const l1 = yield* L1
  const ledger = yield* LedgerSource
  const store = yield* Store
  const systems = yield* allSystems
  const planner = yield* TreePlanner
  const pool = yield* ProverPool
  const outbox = yield* Outbox
  const { reservationPrice } = yield* PlannerOptions
  const fees = yield* Effect.serviceOption(FeeOptions)

  /** Rebuilds the update's transition from its events and this node's ledger. */
  const transitionOf = Effect.fnUntraced(function*({ from, opened, system, to }: RedundancyTurn) {
    const headersAt = (server: Ledger) =>
      server.blocks(BlockNumber.make(from.number + 1)).pipe(
        Stream.take(to.number - from.number),
        Stream.runCollect,
        Effect.timeoutOption(ledgerTimeout),
        Effect.flatMap(Effect.fromOption),
        Effect.catchTag(
          "NoSuchElementError",
          () => Effect.fail(new LedgerUnavailable({ number: to.number, reason: "the ledger does not have this block yet" }))
        )
      )
    const headers = yield* findAny(ledger, headersAt, (found) => found.at(-1)?.hash === to.hash)
    const [first, ...rest] = headers.map((header, i) =>
      new Leaf({ blockHash: header.hash, prover: opened.provers[i]!, proverFees: header.proverFees, proverGas: header.proverGasUsed })
    )
    return new Transition({
      from,
      system,
      leaves: [first!, ...rest],
      shares: opened.shares,
      holder: opened.holder,
      settledAt: opened.closesAt - BigInt(redundancyWindow)
    })
  })

  /** The proof system for a second proof of an update. Undefined if L1 would take none of this node's (RW-4). */
  const systemFor = (updated: number): ProofSystem["Service"] | undefined =>
    systems.find(({ id }) => systemIdOf(l1, id) !== updated) ?? (crossSystemRedundancy ? undefined : systems[0])

  /** The last proof of each system whose gas L1 has told. */
  const lastWeighed = new Map<ProofSystemId, WeighedProof>()

  /** The operator's cost of proving, in wei per prover gas, as far as the configuration names it. */
  const provingCost = Effect.map(reservationPrice, (price) => Option.getOrUndefined(fees)?.flagging?.costPerGas ?? price)

  /** A proof of one block: this node's existing one, a new one if it earns something, or else the winner's. */
  const proofOf = Effect.fnUntraced(
    function*({ holder, leaves, shares }: Transition, system: ProofSystemId, number: BlockNumber, i: number, patience: Duration.Duration) {
      const { blockHash, prover } = leaves[i]!
      const own = yield* store.blockProof(blockHash, holder, system)
      if (Option.isSome(own)) return own
      const block = new BlockRef({ number, hash: blockHash })
      const prove = planner.proveAgain({ block, system }).pipe(
        Effect.timeoutOption(patience),
        Effect.tap((made) => Option.isSome(made) ? Effect.void : pool.cancel({ blocks: [block], merges: [], reason: "its redundancy turn has ended" })),
        Effect.catch(({ message }) => Effect.as(Effect.logWarning(message), Option.none<Proof>()))
      )
      if (prover === holder || shares[i] === 0n) {
        const known = yield* store.blockProof(blockHash, prover, system)
        return Option.isSome(known) ? known : yield* prove
      }
      const made = yield* prove
      return Option.isSome(made) ? made : yield* store.blockProof(blockHash, prover, system)
    }
  )

  const weigh = (blocks: TurnBlocks, worth: bigint, gas: bigint) => outbox.weigh({ kind: "redundant", subject: redundantSubject(blocks), gas, worth })

  const look = Effect.fnUntraced(function*(turn: RedundancyTurn, timestamp: bigint, blocks: TurnBlocks, notes: Notes): Effect.fn.Return<TurnActivity, Failure> {
    // 1. Is there anything left to do?
    const { opened: { closesAt }, to } = turn
    if (timestamp >= closesAt) return { _tag: "WindowClosed", ...blocks }
    const system = systemFor(turn.system)
    if (system === undefined) return { _tag: "OtherSystemNeeded", ...blocks, system: systemNameOf(l1, turn.system) }
    const sent = yield* store.outgoing("redundant", to.hash)
    if (Option.isSome(sent)) return { _tag: "TurnUsed", ...blocks, confirmed: sent.value.state === "confirmed" }

    // 2. Can a proof earn its gas and its work? Checked before any proving.
    if (notes.prize === undefined) {
      const found = yield* transitionOf(turn)
      const most = mostOf(blocks, found, yield* l1.redundancyClaim(to.hash))
      if (Result.isFailure(most)) return most.failure
      notes.prize = { transition: found, most: most.success }
    }
    const { most, transition } = notes.prize
    const expected = notes.weighed ?? {
      earned: worthBeforeProving(transition, most, yield* provingCost),
      gas: expectedRedundantGas(system.id, transition.leaves.length, lastWeighed.get(system.id))
    }
    yield* weigh(blocks, expected.earned, expected.gas)

    // 3. Get the proofs.
    yield* say({ _tag: "Gathering", ...blocks }, closesAt)
    const patience = Duration.millis((Number(closesAt - timestamp) * 1_000 * provingShare) / 10)
    const gathered = yield* Effect.forEach(
      transition.leaves,
      (_, i) => proofOf(transition, system.id, BlockNumber.make(blocks.first + i), i, patience),
      { concurrency: "unbounded" }
    )
    const pieces = piecesOf(blocks, transition, gathered)
    if (Result.isFailure(pieces)) return pieces.failure
    const [first, ...rest] = pieces.success
    const proof = yield* pool.merge({ parts: [first!, ...rest] })

    // 4. Compare its gas with its earnings.
    const provers = proof.statement.leaves.map(({ prover }) => prover)
    const { shares, total: earned } = redundantEarnings(transition, provers)
    const redundant = {
      transition,
      system: systemIdOf(l1, system.id),
      provers,
      mergers: system.mergersOf(proof),
      proof: yield* pool.proveForL1({ proof })
    }
    const call = { kind: "redundant", redundant } as const
    const gas = yield* Effect.tapErrorTag(
      l1.dryRun(call),
      "CallRefused",
      ({ error }) => error.includes("ProofInvalid") ? pool.refused({ pieces: pieces.success, proof }) : Effect.void
    )
    notes.weighed = { gas, earned }
    lastWeighed.set(system.id, { blocks: provers.length, gas })
    yield* weigh(blocks, earned, gas)

    // 5. Offer it to the outbox.
    const subject = redundantSubject(blocks)
    yield* outbox.offer({
      call,
      key: to.hash,
      subject,
      block: to.number,
      worth: earned,
      expiresAt: closesAt,
      expected: shares.flatMap((share, i) =>
        share === 0n ? [] : [{
          block: BlockNumber.make(blocks.first + i),
          account: transition.holder,
          kind: "redundancy" as const,
          amount: transition.shares[i]!
        }]
      )
    })
    yield* Effect.logInfo(`${subject} earns ${shortAmount(earned)} for ${gas} gas`)
    return { _tag: "TurnUsed", ...blocks, confirmed: false }
  })

  /** By the last block and the L1 block that opened the turn. If L1 drops an update and includes it again, that opens a new turn. */
  const all = new Map<string, Notes>()
  const orObstacle = makeOrObstacle("use its redundancy turn")
  const keyOf = ({ opened, to }: RedundancyTurn) => `${to.hash} ${opened.at.blockHash}`

  return Effect.fnUntraced(function*(turns: ReadonlyArray<RedundancyTurn>, timestamp: bigint) {
    const present = new Set(turns.map(keyOf))
    for (const key of all.keys()) if (!present.has(key)) all.delete(key)
    for (const turn of turns) {
      const notes = all.get(keyOf(turn)) ?? {}
      all.set(keyOf(turn), notes)
      if (notes.over === true) continue
      const blocks = { first: BlockNumber.make(turn.from.number + 1), last: turn.to.number }
      const activity = yield* orObstacle(look(turn, timestamp, blocks, notes))
      notes.over = isOver(activity)
      yield* say(activity, turn.opened.closesAt)
    }
    const isOpen = [...all.values()].some(({ over }) => over !== true)
    // Without an open turn, no failure lasts.
    if (!isOpen) yield* orObstacle(Effect.void)
    return isOpen
  })
})
