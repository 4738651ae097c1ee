/**
 * Reduces the memory that this process uses.
 */
import { setFlagsFromString } from "node:v8"

/**
 * Makes V8 collect garbage early. The heap may grow by half between collections; on a machine with much memory, Node would let it grow
 * fourfold. The space for new objects stays as large as it was when the program had loaded, so call this after loading.
 */
export const useLittleMemory = (): void => {
  setFlagsFromString("--heap-growing-percent=50")
  setFlagsFromString("--semi-space-growth-factor=1")
}
