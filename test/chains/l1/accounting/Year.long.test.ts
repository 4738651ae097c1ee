// @module-tag realtime
import { describe } from "vitest"
import { testEveryForm } from "./inLittleMemory.ts"

describe("the books of a year of one of three provers fit into 256 MiB", () => testEveryForm({ days: 365, every: 321 }))
