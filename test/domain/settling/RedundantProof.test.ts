import { assert, describe, expect, it } from "@effect/vitest"
import { Option, Result, Schema } from "effect"
import { BlockNumber, ProverGas, Wei } from "../../../src/domain/Amount.ts"
import { batchUnit } from "../../../src/domain/BatchWords.ts"
import { Leaf } from "../../../src/domain/Proof.ts"
import { Transition, transitionClaim } from "../../../src/domain/contracts/Transition.ts"
import {
  explainTurn,
  isOver,
  maxEarningsOf,
  piecesOf,
  TurnActivity
} from "../../../src/domain/settling/RedundantProof.ts"
import { prover, range, ref } from "../builders.ts"

const me = prover(1)
const winner = prover(2)
const number = BlockNumber.make
const blocks = { first: number(1), last: number(2) }
/** Proofs of one block each: tag 0 is this node's, tag 1 the winner's. */
const proofOf = (block: number, tag: number) => Option.some(range(block - 1, block, tag))

/** An update of two blocks whose second proofs earn 10 and 20 wei. */
const transitionBy = (...provers: readonly [typeof me, typeof me]) => {
  const [first, second] = provers.map((each, i) =>
    new Leaf({ blockHash: ref(i + 1).hash, prover: each, proverFees: Wei.make(100n), proverGas: ProverGas.make(1n) })
  )
  return new Transition({
    from: ref(0),
    system: 1,
    leaves: [first!, second!],
    shares: [Wei.make(10n), Wei.make(20n)],
    holder: me,
    settledAt: 0n
  })
}

describe("RW-4: a redundancy turn", () => {
  const most = (transition: Transition, claim = transitionClaim(transition)) => maxEarningsOf(blocks, transition, claim)

  it("earns the shares of the blocks that others were paid for, at most", () => {
    assert.deepStrictEqual(most(transitionBy(winner, winner)), Result.succeed(30n))
    assert.deepStrictEqual(most(transitionBy(me, winner)), Result.succeed(20n))
  })

  it("is over where nothing can be earned, and where L1 takes no proof of these blocks", () => {
    const states = [
      most(transitionBy(me, me)),
      most(transitionBy(winner, winner), 0n),
      most(transitionBy(winner, winner), 7n)
    ]
    const over = states.flatMap((state) => Result.isFailure(state) && isOver(state.failure) ? [state.failure._tag] : [])
    assert.deepStrictEqual(over, ["AllOwn", "NotClaimable", "NotClaimable"])
  })

  it("needs a proof of each block, one of them this node's own where another was paid", () => {
    const transition = transitionBy(winner, winner)
    const pieces = (first: number | undefined, second: number | undefined) =>
      piecesOf(
        blocks,
        transition,
        [first, second].map((tag, i) => tag === undefined ? Option.none() : proofOf(i + 1, tag))
      )
    assert.deepStrictEqual(pieces(0, undefined), Result.fail({ _tag: "ProofMissing", ...blocks, block: number(2) }))
    assert.deepStrictEqual(
      pieces(undefined, undefined),
      Result.fail({ _tag: "ProofMissing", ...blocks, block: number(1) })
    )
    assert.deepStrictEqual(pieces(1, 1), Result.fail({ _tag: "OnlyCopies", ...blocks }))
    assert.deepStrictEqual(pieces(1, 0), Result.succeed([range(0, 1, 1), range(1, 2, 0)]))
  })

  it("ND-5: goes on while it waits, and says for what", () => {
    const waits: TurnActivity = { _tag: "ProofMissing", ...blocks, block: number(2) }
    assert.isFalse(isOver(waits))
    assert.match(explainTurn(waits), /blocks 1 to 2 waits: there is no proof of block 2/)
  })
})

describe("ND-5: the state of a redundancy turn", () => {
  const subject = "the redundant proof of blocks 5 to 7"
  const state = (_tag, fields) => ({ _tag, first: 5, last: 7, ...fields })

  it.each([
    [state("WindowClosed"), true, `${subject} is not needed: its time is over`],
    [
      state("NotClaimable"),
      true,
      `${subject} is not needed: L1 takes none, or the update was of other blocks than this ledger has`
    ],
    [state("AllOwn"), true, `${subject} would earn nothing: this node proved every block that pays`],
    [
      state("OtherSystemNeeded", { system: "groth16" }),
      true,
      `${subject} must use another proof system than groth16, and this node has no other`
    ],
    [state("Gathering"), false, `gathering proofs for ${subject}`],
    [
      state("ProofMissing", { block: 6 }),
      false,
      `${subject} waits: there is no proof of block 6, and this node cannot make the missing ones in time`
    ],
    [
      state("OnlyCopies"),
      false,
      `${subject} waits: copied leaves earn nothing, and this node can make no proof of its own in time and at a profit`
    ],
    [state("TurnUsed", { confirmed: false }), false, `${subject} is on its way`],
    [state("TurnUsed", { confirmed: true }), false, `${subject} is done`],
    [{ _tag: "Held", subject: "the proof", hold: { _tag: "Done" } }, false, "the proof waits: it is done already"],
    [{ _tag: "Failed", error: "L1Unavailable", message: "L1 did not answer" }, false, "L1 did not answer"]
  ])("$_tag says whether the turn is over, has its own line, and keeps its fields", (activity, over, line) => {
    expect([isOver(activity), explainTurn(activity)]).toEqual([over, line])
    expect(explainTurn(activity, batchUnit)).toBe(line.replaceAll("blocks", "batches").replaceAll("block", "batch"))
    expect(Schema.encodeSync(TurnActivity)(activity)).toEqual(activity)
  })
})
