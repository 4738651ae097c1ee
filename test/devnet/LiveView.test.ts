import { assert, describe, it } from "@effect/vitest"
import { stripVTControlCharacters } from "node:util"
import type { SettlingSection } from "../../src/prover/api/NodeState.ts"
import { emptyPicture, type News, paint } from "../../src/devnet/Feed.ts"
import { renderFrame } from "../../src/devnet/LiveView.ts"
import { startingState, state } from "../prover/api/states.ts"
import { prover } from "../domain/builders.ts"

const [first, second] = [prover(1), prover(2)]

describe("ND-5: the live view of a devnet", () => {
  const settler = (account: typeof first, settling: Partial<typeof SettlingSection.Type>): News => ({
    _tag: "Node",
    account,
    change: { event: "state", data: { ...startingState, settling: { ...state.settling!, ...settling } } }
  })
  const frameOf = (...news: ReadonlyArray<News>): ReadonlyArray<string> => {
    const picture = news.reduce(paint, emptyPicture([{ name: "prover-1", account: first }, { name: "prover-2", account: second }]))
    return stripVTControlCharacters(renderFrame(picture, { title: "", now: 5_000, since: 0, columns: 200, log: [] })).split("\n")
  }

  it("says what each settler does, with operators by their names and times from now", () => {
    const lines = frameOf(
      settler(first, { activity: `only ${second} may submit in its turn` }),
      settler(second, { activity: "lets others go first with blocks 1 to 3", until: 7_000 })
    )
    assert.isTrue(lines.some((line) => /^settler +prover-1 +only prover-2 may submit/.test(line)), lines.join("\n"))
    assert.isTrue(lines.some((line) => /^ +prover-2 +lets others go first with blocks 1 to 3, for 2 s at most/.test(line)), lines.join("\n"))
  })

  it("has a line for redundancy turns only while an operator has one", () => {
    assert.isFalse(frameOf().some((line) => line.startsWith("turns")))
    const lines = frameOf(settler(second, { redundancy: { activity: "gathering proofs of blocks 1 to 3", endsAt: 9_000 } }))
    assert.isTrue(lines.some((line) => /^turns +prover-2 +gathering proofs of blocks 1 to 3/.test(line)), lines.join("\n"))
  })
})
