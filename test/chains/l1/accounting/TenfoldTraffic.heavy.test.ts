// @module-tag realtime
import { describe } from "vitest"
import { testEveryForm } from "./inLittleMemory.ts"

describe("the books of two days at ten times the traffic, of the only prover fit into 256 MiB", () =>
  testEveryForm({ days: 2, every: 11 }))
