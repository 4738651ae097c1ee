/** When a validator may still sign a proposal. */
import { assert, it } from "@effect/vitest"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { progressOf, proposalOf } from "../../../src/rollup/decisions/DecisionProgress.ts"
import { prover } from "../../domain/builders.ts"

const registry = {
  address: prover(1),
  chainId: 1,
  now: 1_000,
  inOffice: prover(2),
  named: zeroAddress,
  namings: 0,
  validators: { epoch: 0n }
}
const proposal = proposalOf(registry, { kind: "successor", contract: prover(3), namings: 0 }, 60)

it.each([
  ["is open in its last second", { now: 1_059 }, "open"],
  ["is void once its time is over", { now: 1_060 }, "void"],
  ["is void on another chain", { chainId: 2 }, "void"],
  ["is void for other validators", { validators: { epoch: 1n } }, "void"],
  ["is void after another naming", { namings: 1 }, "void"]
])(
  "a proposal %s",
  (_, change, state) => assert.strictEqual(progressOf(proposal, { ...registry, ...change }, false).is, state)
)
