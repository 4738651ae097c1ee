/** The limits that the flags of `join` give, and what they change of a stored consent. */
import { Option } from "effect"
import { parseEther } from "viem/utils"
import { expect, it } from "vitest"
import { obtainConsent } from "../../../src/cli/join.ts"
import { configOverridesFromFlags } from "../../../src/cli/join/flags.ts"
import { run } from "../../support/files.ts"
import { account, join, proverWith } from "../launch/newProver.ts"

it.each([
  ["`--yes` keeps", { yes: true }, "0.7"],
  ["`--max-bond` raises", { maxBond: parseEther("4") }, "4"],
  ["`--max-bond` lowers", { maxBond: parseEther("0.1") }, "0.1"]
])("%s the stored bound of a bond, and nothing else changes", async (_, flags, bound) => {
  const stored = { account: account.address, provers: join.provers, maxBond: parseEther("0.7"), nonce: 3, enough: 9n }
  const prover = proverWith("no such folder", stored)
  const returned = await run(obtainConsent(prover, { bond: parseEther("3"), nonce: 5 }, flags))
  const expected = { ...stored, maxBond: parseEther(bound) }
  expect([returned, prover.bondFile.value]).toEqual([expected, expected])
})

it.each([
  ["`--yes` accepts no keys and no command", { yes: true }, {}],
  ["`--daily-budget` is passed on in wei", { dailyBudget: 730n }, { "settling.dailyBudget": "730 wei" }],
  ["`--development-keys` accepts such keys", { developmentKeys: true }, { "proving.developmentKeys": "true" }],
  ["`--accept-command` passes on its code", { acceptCommand: Option.some("c0de") }, { "proving.acceptCommand": "c0de" }]
])("%s", (_, flags, expected) => {
  const unset = { fields: {}, provingKeys: [], developmentKeys: false, acceptCommand: Option.none() }
  expect(configOverridesFromFlags({ ...unset, ...flags })).toEqual(expected)
})
