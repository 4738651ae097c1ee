import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { expect, it } from "vitest"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { joinsLeaves } from "../../../src/domain/contracts/Stretches.ts"
import { readDraft } from "../../../src/laboratory/market/Draft.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { readDocument } from "../../../src/platform/config/ConfigurationFile.ts"
import { settingOf } from "./markets.ts"

it("a deployed rollup of an earlier release is simulated with its own vault, and with that vault's gas", async () => {
  const reading = readDocument(`${import.meta.dirname}/../../e2e/promises/formats/3/booked/rollup.json`)
  const draft = await Effect.runPromise(Effect.provide(Effect.flatMap(reading, readDraft), NodeServices.layer))
  const setting = settingOf(1, { l1: { fork: "Amsterdam" } }, {}, builtInSystems.ultrahonk)
  const { gas, rollup } = marketOf({ ...setting, draft, terms: draft.terms })
  expect([rollup.parameters.market.leadTime > 0, joinsLeaves(rollup.parameters)]).toEqual([true, false])
  expect(gas).toMatchObject({ booking: 150_000n, block: 11_400n })
})
