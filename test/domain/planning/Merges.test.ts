import { assert, describe, it } from "@effect/vitest"
import type { Piece } from "../../../src/domain/forest/Forest.ts"
import { ProofId, toHex32 } from "../../../src/domain/Hash.ts"
import { MergePieces, rulerRank, seamOf } from "../../../src/domain/planning/Merges.ts"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"

const piece = (from: number, to: number, id = 1_000 * from + to): Piece => ({
  id: ProofId.make(toHex32(BigInt(id))),
  from,
  to
})
const rangesOf = (atoms: ReadonlyArray<{ readonly from: number; readonly to: number }>) =>
  atoms.map(({ from, to }) => [from, to])

const piecesOf = (most: number, ...pieces: ReadonlyArray<Piece>): MergePieces<Piece> =>
  fill(new MergePieces(most), pieces)
/** For a proof system that adds three blocks to a proof at once. */
const appending = (...pieces: ReadonlyArray<Piece>): MergePieces<Piece> => fill(new MergePieces(8, 3), pieces)

const fill = (all: MergePieces<Piece>, pieces: ReadonlyArray<Piece>): MergePieces<Piece> => {
  for (const one of pieces) all.add(one)
  return all
}

describe("OC-3: merges that fit together", () => {
  it("a mark's rank is how often 2 divides it, and a range's seam is its mark of highest rank", () => {
    assert.deepStrictEqual([1, 2, 3, 4, 6, 8, 96].map(rulerRank), [0, 1, 0, 2, 1, 3, 5])
    for (let from = 0; from < 40; from++) {
      for (let to = from + 2; to < 60; to++) {
        const marks = Array.from({ length: to - from - 1 }, (_, i) => from + 1 + i)
        assert.strictEqual(
          seamOf({ from, to }),
          marks.reduce((best, mark) => rulerRank(mark) > rulerRank(best) ? mark : best)
        )
      }
      assert.strictEqual(seamOf({ from, to: from + 1 }), from + 1, "a block stands for itself")
    }
  })

  it("aligned pairs are merged, also next to missing pieces", () => {
    const blocks = [1, 2, 4, 5, 6, 7, 8].map((number) => piece(number - 1, number))
    assert.deepStrictEqual(rangesOf(piecesOf(8, ...blocks).within(0)), [[0, 2], [4, 6], [6, 8]])
    assert.deepStrictEqual(rangesOf(piecesOf(8, piece(0, 2), piece(2, 4), piece(4, 6), piece(6, 7)).within(0)), [[
      0,
      4
    ]])
  })

  it("the last block of a led run needs one merge, if blocks come one by one", () => {
    const pieces = new MergePieces<Piece>(128, 0, 128, true)
    const mergesAfter = (number: number): number => {
      pieces.add(piece(number - 1, number))
      for (let merges = 0;; merges++) {
        const [next] = pieces.within(0)
        if (next === undefined) return merges
        pieces.add(piece(next.from, next.to))
      }
    }
    const merges = Array.from({ length: 128 }, (_, i) => mergesAfter(i + 1))
    assert.deepStrictEqual([merges.at(-1), merges.reduce((sum, each) => sum + each)], [1, 127])
  })

  it.each([
    ["an open race", 0, 8, undefined, ["0-2 2-4 4-6 6-8", "0-4 4-8", "0-8"]],
    ["a led run", 0, 8, true, ["0-2 2-4 4-6", "0-4", "0-6", "0-7", "0-8"]],
    ["a later led run", 16, 8, true, ["16-18 18-20 20-22", "16-20", "16-22", "16-23", "16-24"]],
    ["the rest of a led run", 3, 8, true, ["4-6", "3-6", "3-7", "3-8"]],
    ["a led run of six blocks", 0, 6, true, ["0-2 2-4", "0-4", "0-5", "0-6"]]
  ])("the rounds of merges in %s, if all blocks are proven at once", (_, tip, runBlocks, isLed, expected) => {
    const pieces = new MergePieces(8, 0, runBlocks, isLed)
    for (let from = tip; from < tip + 8; from++) pieces.add(piece(from, from + 1))
    const rounds = []
    for (let merges = pieces.within(tip); merges.length > 0; merges = pieces.within(tip)) {
      rounds.push(merges.map(({ from, to }) => `${from}-${to}`).join(" "))
      for (const { from, to } of merges) pieces.add(piece(from, to))
    }
    assert.deepStrictEqual(rounds, expected)
  })

  it("nothing is merged across the largest range, nor beyond what waits for its neighbour", () => {
    assert.deepStrictEqual(rangesOf(piecesOf(4, piece(2, 4), piece(4, 6)).within(0)), [])
    assert.deepStrictEqual(
      rangesOf(piecesOf(8, piece(8, 12), piece(12, 13)).within(8)),
      [],
      "block 14 is about to come"
    )
  })

  it("a tip in the middle of a range is merged to its end, and so is a foreign piece", () => {
    assert.deepStrictEqual(rangesOf(piecesOf(8, piece(5, 6), piece(6, 8)).within(5)), [[5, 8]])
    assert.deepStrictEqual(rangesOf(piecesOf(8, piece(0, 3), piece(3, 4)).within(0)), [[0, 4]])
  })

  it("a covered window becomes one proof by one merge less than it has pieces, in any order and with any pieces", () => {
    for (let seed = 0; seed < 400; seed++) {
      const random = seededRandom("merges", seed)
      const tip = random.integer(12)
      const ends: Array<number> = []
      for (let at = tip; at < 16; at = ends.at(-1)!)
        ends.push(Math.min(16, at + 1 + random.integer(seed % 2 === 0 ? 1 : 5)))
      const waiting = ends.map((to, i) => piece(i === 0 ? tip : ends[i - 1]!, to))
      const pieces = new MergePieces<Piece>(16, 0, 16, seed % 4 < 2)
      let merges = 0
      while (!pieces.isWhole(tip, 16)) {
        const possible = pieces.within(tip)
        if (waiting.length > 0 && (possible.length === 0 || random.chance(1, 2)))
          pieces.add(waiting.splice(random.integer(waiting.length), 1)[0]!)
        else {
          assert.isNotEmpty(possible, `nothing goes on with ends ${ends.join()}`)
          const { from, to } = possible[random.integer(possible.length)]!
          pieces.add(piece(from, to))
          merges++
        }
      }
      assert.strictEqual(merges, ends.length - 1)
    }
  })

  it("of two proofs of a range the one with the lower id is merged, whichever came first; what the ledger dropped is forgotten", () => {
    const low = piece(0, 1, 1)
    const high = piece(0, 1, 2)
    const right = piece(1, 2)
    for (const order of [[low, high, right], [high, right, low]]) {
      const pieces = piecesOf(4, ...order)
      assert.strictEqual(pieces.within(0)[0]!.parts[0].id, low.id)
      pieces.truncate(1)
      assert.deepStrictEqual(pieces.within(0), [])
      pieces.add(right)
      pieces.forget(1)
      assert.isFalse(pieces.isWhole(0, 1))
      assert.isTrue(pieces.isWhole(1, 2))
    }
  })

  it("where one merge adds several blocks, the first piece of a range grows by as many as that", () => {
    const block = (number: number) => piece(number - 1, number)
    const next = (...pieces: ReadonlyArray<Piece>) =>
      appending(...pieces).within(0).map(({ parts }) => parts.map(({ to }) => to))
    assert.deepStrictEqual(next(block(1), block(2), block(3)), [], "block 4 is about to come")
    assert.deepStrictEqual(next(block(1), block(2), block(3), block(4), block(5)), [[1, 2, 3, 4]])
    assert.deepStrictEqual(next(piece(0, 4), block(1), block(5), block(6), block(7), block(8)), [[4, 5, 6, 7]])
    assert.deepStrictEqual(next(piece(0, 7), block(8), block(9)), [[7, 8]], "no merge crosses the end of the range")
    assert.deepStrictEqual(next(piece(0, 4), block(5), piece(5, 8)), [[4, 5]], "another prover has merged what follows")
    assert.deepStrictEqual(next(piece(0, 5), piece(5, 8)), [[5, 8]])
    assert.deepStrictEqual(
      next(piece(0, 5), piece(5, 9)),
      [],
      "a piece that crosses the end of the range is not merged"
    )
    assert.deepStrictEqual(next(piece(0, 8), block(8)), [])
    assert.deepStrictEqual(
      next(piece(0, 4), piece(4, 12)),
      [],
      "no merge crosses the end of the range, whatever strangers merge"
    )
    assert.deepStrictEqual(next(piece(0, 7), block(8), piece(7, 9)), [[7, 8]])
    assert.deepStrictEqual(
      next(piece(0, 4), block(5), piece(4, 7), block(8)),
      [[4, 7]],
      "a proof of several blocks is worth more than one of them"
    )
  })
})
