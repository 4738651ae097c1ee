import { parseEther, parseGwei } from "viem"
import { expect, it } from "vitest"
import {
  chooseBound,
  nextDeploymentStep,
  proposeBound,
  requiredQuestion
} from "../../../src/domain/launch/Deploying.ts"

const at = (baseFee: string) => ({ baseFee: parseGwei(baseFee), priorityFee: parseGwei("1") })
const work = { gas: 15_000_000n, funds: parseEther("0.05") }
const bound = proposeBound(work, at("1"))
const usual = {
  bound,
  work,
  market: at("1"),
  maxFeePerGas: parseGwei("100"),
  balance: parseEther("10"),
  forProver: parseEther("0.4"),
  firstDay: parseEther("0.5")
}

it.for([
  ["pays at the agreed price", {}, { _tag: "Pay" }],
  ["pays at five times the base fee", { market: at("5") }, { _tag: "Pay" }],
  ["waits in a spike, although it has the ether", { market: at("60") }, { _tag: "AboveBound" }],
  ["keeps its price when little is left", { market: at("20"), work: { ...work, gas: 1n } }, { _tag: "AboveBound" }],
  [
    "waits if the file raises the funds",
    { work: { ...work, funds: parseEther("1") } },
    { _tag: "AboveBound", cap: 0n }
  ],
  ["obeys the account's own limit", { maxFeePerGas: parseGwei("1") }, { _tag: "AboveFeeLimit" }],
  ["asks for a day's ether", { balance: 0n }, { _tag: "WaitForEther", amount: parseEther("0.9") }],
  ["goes on with less than that", { balance: parseEther("0.6") }, { _tag: "Pay" }]
])("the deployment %s", ([, changes, step]) => {
  expect(nextDeploymentStep({ ...usual, ...changes })).toMatchObject(step)
})

it("no price that a bound allows exceeds it, and the suggested bound ends a wait", () => {
  for (const gwei of ["0.001", "1", "7", "40", "99"]) {
    const waiting = nextDeploymentStep({ ...usual, market: at(gwei) })
    const maxCost = waiting.sufficient ?? bound.maxCost
    const step = nextDeploymentStep({ ...usual, market: at(gwei), bound: { ...bound, maxCost } })
    expect(step._tag).toBe("Pay")
    expect(step.maxFeePerGas * work.gas + work.funds).toBeLessThan(maxCost)
  }
})

it.for([
  ["new", undefined, false, "values"],
  ["deployed", undefined, false, "values"],
  ["new", { hasBound: true, isForSameValues: true }, false, undefined],
  ["new", { hasBound: true, isForSameValues: false }, true, "values"],
  ["new", { hasBound: false, isForSameValues: false }, false, "values"],
  ["begun", { hasBound: true, isForSameValues: false }, false, undefined],
  ["begun", { hasBound: false, isForSameValues: false }, false, "bound"],
  ["begun", { hasBound: false, isForSameValues: false }, true, undefined],
  ["deployed", { hasBound: false, isForSameValues: false }, false, undefined]
])("a %s deployment with the consent %j and a flag (%s) asks about: %s", ([stage, stored, isBoundNamed, question]) => {
  expect(requiredQuestion({ stage, stored, isBoundNamed })).toBe(question)
})

it.for([
  [{}, 9n],
  [{ stored: 2n }, 2n],
  [{ stored: 2n, isTyped: true }, 9n],
  [{ stored: 2n, named: 5n }, 5n],
  [{ stored: 2n, named: 1n, isTyped: true }, 1n]
])("only a typed answer or a flag changes a stored bound: %o", ([sources, chosen]) => {
  expect(chooseBound({ proposed: 9n, isTyped: false, ...sources })).toBe(chosen)
})
