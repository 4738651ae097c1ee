/**
 * A fixed calculation, to compare CPU times that were measured at different times of a busy machine.
 */
import { poseidon2 } from "../src/domain/Hash.ts"
import { cpuTime } from "./Report.ts"

/**
 * Milliseconds of CPU that a fixed calculation takes now. Other programs on the machine slow down both this and what is
 * measured, so their ratio stays comparable.
 */
export const yardstick = (): number => {
  const before = cpuTime()
  let value = 1n
  for (let i = 0n; i < 250n; i++) value = poseidon2(value, i)
  return cpuTime() - before
}
