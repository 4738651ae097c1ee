/**
 * Recorded base fees as columns of numbers. As objects, a year of L1's blocks would take several times the memory.
 */
import { type BaseFees, type FeeSeries, lastUpTo } from "./FeeSeries.ts"

/** The checks of a file and its summary look at no more rows. The simulation uses all. */
const mostOutlined = 100_000

export class FeeColumns {
  /** In seconds since 1970, and in wei. A fee is at most 10^15, so a number holds it exactly. */
  readonly #times: Array<number> = []
  readonly #fees: Array<number> = []

  add(at: number, fee: number): void {
    this.#times.push(at)
    this.#fees.push(fee)
  }

  get length(): number {
    return this.#times.length
  }

  /** The rows by time, and then by fee. */
  sorted(isWanted: (row: number) => boolean): FeeColumns {
    const times = this.#times
    const fees = this.#fees
    const order = new Uint32Array(this.length).map((_, row) => row).filter(isWanted)
    order.sort((one, other) => times[one]! - times[other]! || fees[one]! - fees[other]!)
    const sorted = new FeeColumns()
    for (const row of order) sorted.add(times[row]!, fees[row]!)
    return sorted
  }

  /** All rows of a short file. Of a long one, evenly spaced rows, the last one, and the one with the highest fee. */
  get outline(): FeeSeries {
    const stride = Math.ceil(this.length / mostOutlined)
    const peak = this.#fees.indexOf(this.#fees.reduce((highest, fee) => Math.max(highest, fee)))
    return this.#times.flatMap((at, row) => {
      const isKept = row % stride === 0 || row === peak || row === this.length - 1
      return isKept ? [{ at, baseFee: BigInt(this.#fees[row]!) }] : []
    })
  }

  /** The fees from a time on. Of rows with one time, the highest holds. */
  from(start: number): BaseFees {
    const times = this.#times
    return (second) => {
      const time = Math.max(start + second, times[0]!)
      return BigInt(this.#fees[lastUpTo(times.length, (row) => times[row]! <= time)]!)
    }
  }
}
