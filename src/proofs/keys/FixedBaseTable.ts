/**
 * Multiplies the generator of a group by many scalars. A table of the generator's multiples replaces all doublings, so
 * each product takes 32 additions at most.
 */
import type { Curve, CurveCommand } from "snarkjs"

const scalarSize = 32
/** Multiples for each byte of a scalar: the byte's value selects one. */
const row = 256

/**
 * Makes the table for a group.
 *
 * @param curve BN254, single-threaded: other threads would need copies of the table and of each step.
 * @returns multiplies by scalars, which are not in Montgomery form, and returns affine points
 */
export const fixedBaseTable = async (curve: Curve, name: "G1" | "G2") => {
  const group = curve[name]
  const jacobian = group.zero.length
  const affine = jacobian * 2 / 3
  const call = (operation: string, ...params: Extract<CurveCommand, { cmd: "CALL" }>["params"]): CurveCommand => ({
    cmd: "CALL",
    fnName: `${name.toLowerCase()}m_${operation}`,
    params
  })

  const entries = scalarSize * row
  /** Entry `value` of row `i` is `value · 256^i` times the generator. Variable 1 is the row's first multiple. */
  const fillRow = (_: unknown, i: number): ReadonlyArray<CurveCommand> => {
    const entry = (value: number) => ({ var: 0, offset: (i * row + value) * jacobian })
    return [
      ...Array.from({ length: row - 1 }, (_, value) => call("addMixed", entry(value), { var: 1 }, entry(value + 1))),
      call("addMixed", entry(row - 1), { var: 1 }, { var: 2 }),
      call("toAffine", { var: 2 }, { var: 1 })
    ]
  }
  const [table] = await curve.tm.queueAction([
    { cmd: "ALLOCSET", var: 0, buff: new Uint8Array(entries * jacobian) },
    { cmd: "ALLOCSET", var: 1, buff: group.toAffine(group.one) },
    { cmd: "ALLOC", var: 2, len: jacobian },
    ...Array.from({ length: scalarSize }, fillRow).flat(),
    call("batchToAffine", { var: 0 }, { val: entries }, { var: 0 }),
    { cmd: "GET", out: 0, var: 0, len: entries * affine }
  ])

  return async (scalars: Uint8Array): Promise<Uint8Array> => {
    const count = scalars.length / scalarSize
    const additions: Array<CurveCommand> = []
    for (const [i, value] of scalars.entries()) {
      if (value === 0) continue
      const sum = { var: 1, offset: Math.floor(i / scalarSize) * jacobian }
      additions.push(call("addMixed", sum, { var: 0, offset: (i % scalarSize * row + value) * affine }, sum))
    }
    const [points] = await curve.tm.queueAction([
      { cmd: "ALLOCSET", var: 0, buff: table! },
      { cmd: "ALLOCSET", var: 1, buff: new Uint8Array(count * jacobian) },
      ...additions,
      call("batchToAffine", { var: 1 }, { val: count }, { var: 1 }),
      { cmd: "GET", out: 0, var: 1, len: count * affine }
    ])
    return points!
  }
}
