/** What the validators have told a poster's process. It must send nothing that they have withdrawn. */
import type { Checkpoint } from "../../../../src/domain/Checkpoint.ts"
import type { World } from "./World.ts"

/** The seconds that a poster gets to act on an answer. */
const grace = 2

/** Two of four validators leave no quorum. */
const blocking = 2

/** Only an answer withdraws a batch: it has another batch with that number, or calls the number dropped. */
const withdraws = ({ checkpoints, taken = [], withdrawn = [] }, { blockHash, number }: Checkpoint): boolean =>
  [...taken, ...withdrawn].includes(number) ||
  checkpoints.some((offered) => offered.number === number && offered.blockHash !== blockHash)

export class Withdrawals {
  readonly #world: World
  readonly #poster: string
  /** Each validator's newest answers. Silence replaces none of them. */
  readonly #answers = new Map<string, Array<{ readonly second: number; readonly offer: unknown }>>()

  constructor(world: World, poster: string) {
    this.#world = world
    this.#poster = poster
  }

  hear(validator: string, offer): void {
    const { now } = this.#world.journal
    const answers = [...this.#answers.get(validator) ?? [], { second: now, offer }]
    const known = answers.findLastIndex(({ second }) => second <= now - grace)
    this.#answers.set(validator, answers.slice(Math.max(known, 0)))
  }

  /** Checks a checkpoint at the moment when the poster sends it. */
  check(checkpoint: Checkpoint): void {
    const { journal, seated } = this.#world
    const against = seated().filter((validator) => {
      const answers = this.#answers.get(validator) ?? []
      return answers[0]?.second <= journal.now - grace && answers.every(({ offer }) => withdraws(offer, checkpoint))
    })
    if (against.length < blocking) return
    const sending = `${this.#poster} sends checkpoint ${checkpoint.number}`
    journal.violate("consent", `${sending}, which ${against.join(", ")} have withdrawn`)
  }
}
