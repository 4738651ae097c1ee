// @module-tag realtime
/** The simulator's gas against receipts of the real contracts. `receipts.ts` names the stand-ins. */
import { describe, it } from "vitest"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { compare } from "./compareGas.ts"

describe.each(Object.values(builtInSystems))("the gas with $id is within 5 percent", { timeout: 600_000 }, (system) => {
  it("at checkpoint intervals of 1, 4 and 320", () => compare(system, [[6, 1], [8, 4], [64, 320]]))
})
