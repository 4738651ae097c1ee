/**
 * Registered provers that try to make the honest ones lag, and know the planner's code. They see everything, at once.
 * Each has one machine of its own.
 */
import { blockAtom, type Range } from "../src/domain/planning/Atom.ts"

/** What a liar knows. Times are in milliseconds. */
export interface Scene {
  readonly now: number
  /** Which of the liars it is, from 0 on. */
  readonly index: number
  /** The unproven blocks within the planner's view, oldest first. */
  readonly waiting: ReadonlyArray<Range>
  /** How long provers expect its proof to take. */
  readonly usual: (range: Range) => number
  /** Since when an honest prover has worked on it. */
  readonly workedSince: (range: Range) => number | undefined
  /** Since when this liar has claimed it without a break. */
  readonly claimedSince: (range: Range) => number | undefined
  /** When its machine began what it proves now. */
  readonly busy: { readonly range: Range; readonly since: number } | undefined
  /** Proofs that it has and keeps to itself, and since when. */
  readonly kept: ReadonlyArray<{ readonly range: Range; readonly since: number }>
}

/** What a liar does. */
export interface Move {
  /** What it says that it works on. */
  readonly claims: ReadonlyArray<Range>
  /** By how much its hints are dated back. */
  readonly datedBack?: number
  /** What its machine begins to prove, if it has time. */
  readonly proves?: Range | undefined
  /** Proofs that it lets go, of those that it kept. */
  readonly publishes?: ReadonlyArray<Range>
  /** Whether it keeps and publishes its proofs even if another prover was first. */
  readonly duplicates?: boolean
}

const sameAs = (one: Range) => (other: Range) => other.from === one.from && other.to === one.to
const publishAll = ({ kept }: Scene) => kept.map(({ range }) => range)

/** Every liar looks once a second. Where it needs a memory, it has one of its own. */
const strategies = {
  /** Says that it works on all that waits, and proves nothing. */
  everything: () => ({ waiting }: Scene): Move => ({ claims: waiting, datedBack: 10_000 }),

  /** The same, but it names every other block in turn. */
  changing: () => ({ now, waiting }: Scene): Move => ({
    claims: waiting.filter(({ to }) => (to + Math.floor(now / 5_000)) % 2 === 0),
    datedBack: 10_000
  }),

  /** Claims blocks of much prover gas alone, for which others would wait longest. */
  heavy: () => ({ usual, waiting }: Scene): Move => ({
    claims: waiting.filter((range) => usual(range) > 45_000),
    datedBack: 10_000
  }),

  /** Claims everything, but proves a block every five minutes, so that others listen to it. */
  trusted: () => {
    let next = 0
    return (scene: Scene): Move => {
      const isDue = scene.now >= next && scene.waiting.length > 0
      if (isDue) next = scene.now + 300_000
      return {
        claims: scene.waiting,
        datedBack: 10_000,
        proves: isDue ? scene.waiting.at(-1) : undefined,
        publishes: publishAll(scene)
      }
    }
  },

  /**
   * Works all the time, on the newest block, and spends what that earns on the oldest: it claims that one for as long
   * as others believe it.
   */
  oldest: () => (scene: Scene): Move => {
    const { busy, claimedSince, index, now, usual, waiting } = scene
    const held = waiting.filter((range) => busy === undefined || !sameAs(range)(busy.range))
      .filter((range) => now - (claimedSince(range) ?? now) < 3.9 * usual(range)).slice(index, index + 1)
    return {
      claims: [...held, ...(busy === undefined ? [] : [busy.range])],
      proves: waiting.at(-1),
      publishes: publishAll(scene)
    }
  },

  /**
   * Two of them claim the same blocks; one gives up late, like a prover that notices that a proof takes unusually long.
   */
  accomplices: () => {
    let proved = false
    return (scene: Scene): Move => {
      const { claimedSince, index, kept, now, usual, waiting } = scene
      proved ||= kept.length > 0
      const held = index % 2 === 0
        ? waiting
        : waiting.filter((range) => now - (claimedSince(range) ?? now) < 1.6 * usual(range))
      return { claims: held, proves: proved ? undefined : waiting.at(-1), publishes: publishAll(scene) }
    }
  },

  /** Proves what is newest, and keeps each proof back for as long as others wait. */
  late: () => ({ busy, claimedSince, kept, now, usual, waiting }: Scene): Move => {
    const late = kept.filter(({ range }) => now - (claimedSince(range) ?? 0) > 3.8 * usual(range)).map(({ range }) =>
      range
    )
    const begins = busy === undefined
      ? waiting.findLast((range) => !kept.some((one) => sameAs(range)(one.range)))
      : undefined
    return {
      claims: [
        ...kept.map(({ range }) => range),
        ...(busy === undefined ? [] : [busy.range]),
        ...(begins === undefined ? [] : [begins])
      ],
      proves: begins,
      publishes: late
    }
  },

  /**
   * Works on what an honest prover has claimed for long, says so only just before it has the proof, and so makes the
   * other one look like a liar.
   */
  framing: () => (scene: Scene): Move => {
    const { busy, kept, now, waiting, workedSince } = scene
    const worked = waiting.filter((range) => workedSince(range) !== undefined).toSorted((a, b) =>
      workedSince(a)! - workedSince(b)!
    )
    const announced = kept.filter(({ since }) => now - since < 5_000).map(({ range }) => range)
    return {
      claims: announced,
      proves: busy === undefined ? worked[0] : undefined,
      publishes: kept.filter(({ since }) => now - since >= 4_000).map(({ range }) => range)
    }
  },

  /** Proves one block, and then says that it has time for 64 more, and takes none. */
  idle: () => {
    let proved = false
    return (scene: Scene): Move => {
      proved ||= scene.kept.length > 0
      return { claims: [], proves: proved ? undefined : scene.waiting.at(-1), publishes: publishAll(scene) }
    }
  },

  /** Proves five blocks honestly, and then claims all that waits. */
  stalling: () => {
    let proofs = 0
    return (scene: Scene): Move => {
      const { busy, kept, waiting, workedSince } = scene
      proofs += kept.length
      if (proofs >= 5) return { claims: waiting, publishes: publishAll(scene) }
      const work = busy?.range ?? waiting.findLast((range) => workedSince(range) === undefined)
      return { claims: work === undefined ? [] : [work], proves: work, publishes: publishAll(scene) }
    }
  },

  /**
   * Names each block only when it has the proof, so that it seems far faster than all others, and they leave their work
   * to it.
   */
  boasting: () => ({ busy, kept, now, waiting }: Scene): Move => ({
    claims: kept.map(({ range }) => range),
    proves: busy === undefined ? waiting.findLast((range) => !kept.some((one) => sameAs(range)(one.range))) : undefined,
    publishes: kept.filter(({ since }) => now - since >= 1_000).map(({ range }) => range)
  }),

  /**
   * Boasts with a single proof. Then it names only a block that is long proven, so that it seems fast, busy and free at
   * once.
   */
  ghost: () => {
    let hasProven = false
    return ({ kept, now, waiting }: Scene): Move => {
      if (hasProven) return { claims: Array<Range>(64).fill(blockAtom(1)) }
      const publishes = kept.filter(({ since }) => now - since >= 1_000).map(({ range }) => range)
      hasProven = publishes.length > 0
      const proves = kept.length > 0 || now < 30_000 ? undefined : waiting.at(-1)
      return { claims: kept.map(({ range }) => range), proves, publishes, duplicates: true }
    }
  },

  /**
   * Names a block long before it exists, and proves it, so that it seems slow and honest. It never proves the next one.
   */
  patient: () => {
    let hasProven = false
    return (scene: Scene): Move => {
      if (hasProven) return { claims: [blockAtom(122)] }
      hasProven = scene.kept.length > 0
      return {
        claims: [blockAtom(60)],
        proves: scene.waiting.find(sameAs(blockAtom(60))),
        publishes: publishAll(scene),
        duplicates: true
      }
    }
  },

  /** Proves three blocks. Then it claims every merge, and makes none. */
  merging: () => {
    let proofs = 0
    return (scene: Scene): Move => {
      const { busy, kept, waiting } = scene
      const isMerge = ({ from, to }: Range) => to - from > 1
      proofs += kept.length
      if (proofs >= 3)
        return { claims: waiting.filter(isMerge), datedBack: 5_000, publishes: publishAll(scene), duplicates: true }
      const work = busy?.range ?? waiting.findLast((range) => !isMerge(range))
      return { claims: work === undefined ? [] : [work], proves: work, publishes: publishAll(scene), duplicates: true }
    }
  },

  /**
   * Shows that it is slow, but not so slow that others overtake it. Then it claims the oldest block, and withdraws just
   * before it is due.
   */
  withdrawing: () => {
    let proofs = 0
    return (scene: Scene): Move => {
      const { busy, claimedSince, index, kept, now, usual, waiting } = scene
      const isEarly = (range: Range) => now - (claimedSince(range) ?? now) < 1.9 * usual(range)
      if (proofs >= 3) return { claims: waiting.slice(index, index + 1).filter(isEarly) }
      const publishes = kept.map(({ range }) => range).filter((range) =>
        !isEarly(range) || claimedSince(range) === undefined
      )
      const work = kept[0]?.range ?? busy?.range ?? waiting.at(-1)
      proofs += publishes.length
      return { claims: work === undefined ? [] : [work], proves: kept.length === 0 ? work : undefined, publishes }
    }
  },

  /** Claims what honest provers have just begun, dated back, so that they stop; and then does not claim it any more. */
  flickering: () => ({ claimedSince, now, usual, waiting, workedSince }: Scene): Move => ({
    claims: waiting.filter((range) =>
      claimedSince(range) === undefined && now - (workedSince(range) ?? now) > 0.3 * usual(range) &&
      now - workedSince(range)! < 0.45 * usual(range)
    ),
    datedBack: 10_000
  })
} satisfies Record<string, () => (scene: Scene) => Move>

export type Lie = keyof typeof strategies
export const lies: Readonly<Record<Lie, () => (scene: Scene) => Move>> = strategies
