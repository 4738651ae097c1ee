import { expect, it } from "vitest"
import { DeploymentDiffers, fixedAmong } from "../../../src/rollup/deploy/DeployedContracts.ts"

const differs = (name) => `${name} is 1 instead of 2`

it.each([
  ["no parameter of StateUpdate", ["idleFallback", "bonusCap", "market.leadTime"], []],
  ["the bond among changeable parameters", ["turnLength", "bond", "targetLag"], ["bond"]],
  ["the redundancy window, which the vault stores", ["redundancyWindow"], ["redundancyWindow"]],
  ["the market's other rules", ["market.minPot", "shares"], ["market.minPot", "shares"]],
  ["a name that only begins like a changeable one", ["bonusCapital"], ["bonusCapital"]]
])("the differences that no upgrade removes include %s", (_, names, fixed) => {
  expect(fixedAmong(names.map(differs).join("; "))).toEqual(fixed.map(differs))
})

it.each([
  ["no decision", undefined, "Deployed contracts cannot be changed. Correct the configuration."],
  ["a hand-over", "hand-over", "This change needs a decision: `lignum propose hand-over` begins it"]
])("a difference that %s can remove names its remedy", (_, decision, remedy) => {
  expect(new DeploymentDiffers({ path: "addresses.json", reason: "it differs", decision }).message).toContain(
    `the contracts in addresses.json are not those of this configuration: it differs. ${remedy}`
  )
})
