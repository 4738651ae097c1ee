import { parseEther, parseGwei } from "viem"
import { expect, it } from "vitest"
import {
  chooseBound,
  nextDeploymentStep,
  proposeBound,
  requiredQuestion
} from "../../../src/domain/launch/Deploying.ts"

/** With the payments into the funds, the deployment takes 2 million gas. The first offer at 3 gwei is 7 gwei. */
const at = (baseFee: string) => ({ baseFee: parseGwei(baseFee), priorityFee: parseGwei("1") })
const work = { gas: 1_400_000n, funds: parseEther("0.005") }
const bound = { maxCost: parseEther("0.033"), gas: work.gas }
const usual = {
  bound,
  work,
  market: at("3"),
  maxFeePerGas: parseGwei("100"),
  balance: parseEther("10"),
  forProver: parseEther("0.004"),
  firstDay: parseEther("0.05")
}
const free = { baseFee: 0n, priorityFee: 0n }

it("proposes a bound for twice the first offer, and for at least 1 gwei", () => {
  expect(proposeBound(work, at("3"))).toEqual(bound)
  expect(proposeBound(work, free)).toEqual({ ...bound, maxCost: parseEther("0.007") })
})

const pay = (gwei) => ({ _tag: "Pay", maxFeePerGas: parseGwei(gwei) })
const waitFor = (ether) => ({ _tag: "WaitForEther", amount: parseEther(ether) })
const aboveBound = (price, cap, sufficient) => {
  return { _tag: "AboveBound", price: parseGwei(price), cap: parseGwei(cap), sufficient: parseEther(sufficient) }
}

it.for([
  ["pays at the agreed price", {}, pay("14")],
  ["pays at its cap", { market: at("13") }, pay("14")],
  ["waits in a spike, although it has the ether", { market: at("14") }, aboveBound("15", "14", "0.13")],
  [
    "keeps its cap when little is left",
    { market: at("14"), work: { ...work, gas: 1n } },
    aboveBound("15", "14", "0.13")
  ],
  ["lowers its cap when more is left", { work: { ...work, gas: 3_400_000n } }, pay("7")],
  ["waits if the file raises the funds", { work: { ...work, funds: parseEther("1") } }, aboveBound("4", "0", "1.1")],
  [
    "waits then even for free gas",
    { work: { ...work, funds: parseEther("1") }, market: free },
    aboveBound("0", "0", "1.1")
  ],
  ["pays at the account's own limit", { maxFeePerGas: parseGwei("4") }, pay("4")],
  ["waits above that limit", { maxFeePerGas: 3n }, { _tag: "AboveFeeLimit", price: parseGwei("4"), cap: 3n }],
  ["asks for a day's ether", { balance: parseEther("0.001") }, waitFor("0.053")],
  ["goes on with just the deployment's ether and the prover's", { balance: parseEther("0.02076") }, pay("14")],
  [
    "waits with a wei less",
    { balance: parseEther("0.02076") - 1n, firstDay: 0n },
    { _tag: "WaitForEther", amount: 1n }
  ],
  ["needs no ether for an offer above its cap", { market: at("13"), balance: parseEther("0.03252") }, pay("14")],
  [
    "needs only the prover's ether once L1 has the contracts",
    { work: { ...work, gas: 0n }, balance: usual.forProver },
    pay("14")
  ]
])("the deployment %s", ([, changes, step]) => {
  expect(nextDeploymentStep({ ...usual, ...changes })).toEqual(step)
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
