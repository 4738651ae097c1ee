/**
 * A central queue that also merges: a free worker takes the oldest merge whose parts are proven, or else the oldest
 * block.
 */
import TinyQueue from "tinyqueue"
import type { Range } from "../src/domain/planning/Atom.ts"
import { type BlockToProve, mergeTime } from "./RaceModel.ts"

interface Running extends Range {
  readonly endsAt: number
  readonly speed: number
}

/**
 * Returns when each window of `mergeUpTo` blocks has a single proof, in seconds.
 *
 * @param speeds of the workers
 * @param mergeWork the milliseconds of a merge at speed 1
 */
export const mergingQueue = (
  blocks: ReadonlyArray<BlockToProve>,
  speeds: ReadonlyArray<number>,
  mergeUpTo: number,
  mergeWork: number = mergeTime
): ReadonlyArray<number> => {
  const free = new TinyQueue<number>([], (a, b) => b - a)
  const running = new TinyQueue<Running>([], (a, b) => a.endsAt - b.endsAt)
  const merges = new TinyQueue<Range>([], (a, b) => a.to - b.to)
  /** The merges of which one part is proven. */
  const halves = new Set<string>()
  const wholeAt: Array<number> = []
  for (const speed of speeds) free.push(speed)
  let next = 0
  let now = 0

  const finish = ({ endsAt, from, speed, to }: Running): void => {
    free.push(speed)
    const length = 2 * (to - from)
    const start = from - from % length
    if (length > mergeUpTo) wholeAt[from / mergeUpTo] = endsAt / 1_000
    else if (halves.delete(`${start}+${length}`)) merges.push({ from: start, to: start + length })
    else halves.add(`${start}+${length}`)
  }

  while (next < blocks.length || running.length > 0 || merges.length > 0) {
    const arrivesAt = blocks[next]?.arrivesAt ?? Infinity
    if (free.length > 0 && (merges.length > 0 || arrivesAt <= now)) {
      const speed = free.pop()!
      const task = merges.pop() ?? { from: next, to: ++next }
      const work = task.to - task.from > 1 ? mergeWork : blocks[task.from]!.work
      running.push({ ...task, speed, endsAt: now + work / speed })
    } else if (free.length > 0 && arrivesAt < (running.peek()?.endsAt ?? Infinity)) now = arrivesAt
    else {
      const ended = running.pop()!
      now = ended.endsAt
      finish(ended)
    }
  }
  return wholeAt
}
