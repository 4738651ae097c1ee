import { Console, Duration, Effect, Result } from "effect"
import { parseEther } from "viem/utils"
import { expect, it } from "vitest"
import { obtainConsent, pricePlan } from "../../../src/cli/up/consent.ts"
import { planNewRollup } from "../../../src/rollup/config/NewRollupPlan.ts"
import { usualFacts } from "../../rollup/config/resolving.ts"
import { run, useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

const [payer, governor] = ["1", "2"].map((digit) => `0x${digit.repeat(40)}`)
const terms = {
  blockTime: Duration.seconds(30),
  checkpointInterval: 4,
  price: { demand: false },
  parameters: { turnLength: 3_600 }
}

/**
 * Returns the record that `up` stores, or else the flag that it asks a script for, and the printed text.
 *
 * The first offer is 50 gwei. At twice that, 2,400,000 gas and the 600,000 gas of the funding cost 0.3 ETH.
 */
const obtain = async (stored, { flags, nonce = 4, preview, stage = "new", stated, ...changes } = {}) => {
  const plan = {
    stage,
    isMock: false,
    work: { gas: 2_400_000n, funds: parseEther("5") },
    market: { baseFee: 20_000_000_000n, priorityFee: 10_000_000_000n },
    firstDay: { prover: parseEther("0.75") },
    creation: { started: { nonce } },
    rollup: { file: { parameters: { bond: parseEther("0.5") }, source: { start: { height: 71 } } } },
    preview: { l1: { chainId: 77 }, payer, keys: [at("keys")], terms, warnings: [], facts: [], ...preview },
    ...changes
  }
  const config = write("rollup.json", { l1: { url: "http://l1.example" }, checkpointInterval: 4, ...stated })
  let saved
  let printed = ""
  const record = { value: stored, set: (value) => Effect.sync(() => saved = value) }
  const { failure, success } = await run(
    obtainConsent({ config, record }, plan, { yes: false, ...flags }).pipe(
      Effect.provideService(Console.Console, { log: (text) => printed += text }),
      Effect.result
    )
  )
  expect(saved).toEqual(success)
  return { outcome: success ?? failure.message.replace(/^nothing was sent.* add /, ""), printed }
}

const yes = { yes: true }
const bound = (ether, gas = 2_400_000n) => ({ deployment: { maxCost: parseEther(ether), gas } })
const limits = { format: 2, prover: parseEther("0.75"), maxBond: parseEther("0.5"), values: expect.any(String) }
const unbounded = { prover: 9n, values: "other values" }
const bounded = { ...unbounded, ...bound("2", 7n) }
const named = { maxDeployCost: parseEther("3") }
const unused = { unusedGovernor: governor }

it.each([
  ["a first deployment needs consent", undefined, {}, "--yes"],
  ["a flag with a bound gives none", undefined, { flags: named }, "--yes"],
  ["a first consent stores the proposed limits", undefined, { flags: yes }, { ...limits, ...bound("5.3") }],
  ["a flag replaces the proposed bound", undefined, { flags: { ...yes, ...named } }, { ...limits, ...bound("3") }],
  ["a deployed rollup gets no bound", undefined, { stage: "deployed", flags: { ...yes, ...named } }, limits],
  ["`--yes` keeps a stored bound for other values", bounded, { flags: yes }, { ...limits, ...bound("2") }],
  [
    "`--max-bond` replaces the bond, and the prover keeps its 0.25 ETH for gas",
    undefined,
    { flags: { ...yes, maxBond: parseEther("2") } },
    { ...limits, prover: parseEther("2.25"), maxBond: parseEther("2"), ...bound("5.3") }
  ],
  [
    "`--yes` keeps the prover's stored limits for other values",
    { ...bounded, maxBond: 6n },
    { flags: yes },
    { ...limits, prover: 9n, maxBond: 6n, ...bound("2") }
  ],
  ["`--yes` accepts no unused governor", undefined, { flags: yes, preview: unused }, `--accept-unused ${governor}`],
  ["a begun deployment keeps its consent", bounded, { stage: "begun" }, bounded],
  [
    "a flag changes its bound, and not its gas",
    bounded,
    { stage: "begun", flags: named },
    { ...bounded, ...bound("3", 7n) }
  ],
  ["`--yes` gives no missing bound", unbounded, { stage: "begun", flags: yes }, `--max-deploy-cost "5.3 ETH"`],
  ["a flag gives a missing bound", unbounded, { stage: "begun", flags: named }, { ...unbounded, ...bound("3") }]
])("%s", async (_, stored, changes, expected) => {
  expect((await obtain(stored, changes)).outcome).toEqual(expected)
})

it("a consent holds for one file, chain, account and nonce, but for any providers, peers and ledger", async () => {
  const { outcome: stored } = await obtain(undefined, { flags: yes })
  const stated = {
    l1: { url: "http://other.example" },
    bootstrap: ["a.example:1"],
    ledger: { url: "http://a.example" }
  }
  expect(await obtain(stored, { stated })).toEqual({ outcome: stored, printed: "" })
  const previews = [{ l1: { chainId: 78 } }, { payer: governor }].map((preview) => ({ preview }))
  for (const changes of [{ stated: { checkpointInterval: 5 } }, { nonce: 5 }, ...previews])
    expect((await obtain(stored, changes)).outcome).toBe("--yes")
})

it("the question shows the limits, and warns only of mock proofs", async () => {
  const facts = [["l1.dailyPayments", "0.4 ETH", ""], ["a detail", "1", ""]]
  const { printed } = await obtain(undefined, { preview: { facts } })
  expect(printed).toMatch(/limit to deploy +5\.3 ETH.*your prover +0\.75 ETH.*l1\.dailyPayments +0\.4 ETH/s)
  expect(printed).not.toMatch(/WARN|a detail/)
  expect((await obtain(undefined, { isMock: true })).printed).toMatch(/WARN .*mock/)
})

it.each([
  ["the newest final block", "new", {}],
  ["block 71", "new", { height: 71 }],
  ["block 71", "new", { start: {} }],
  ["block 71", "begun", {}]
])("the question names %s as the start of a %s deployment with the source %j", async (start, stage, source) => {
  const permanent = [["starts at", "block 71", ""], ["bond", "0.5 ETH", ""]]
  const { printed } = await obtain(undefined, { stage, stated: { source }, preview: { permanent } })
  expect(printed).toMatch(new RegExp(`starts at +${start}.*bond +0\\.5 ETH`, "s"))
})

it.each([
  ["new", { cost: { gas: 9n } }, false, 9n],
  ["begun", { cost: { gas: 4n } }, true, 4n],
  ["begun", undefined, true, 0n],
  ["deployed", undefined, false, 0n]
])("a %s deployment needs its missing gas, the reserve and the advance", async (stage, creation, isBegun, gas) => {
  if (isBegun) write("deployment.json", {})
  const sizes = {
    blockGas: 50_000,
    blockTime: terms.blockTime,
    checkpointInterval: 4,
    settling: { blocksPerUpdate: 8 }
  }
  const plan = Result.getOrThrow(planNewRollup({ l1: { chainId: 77 }, price: { floor: 3n }, ...sizes }, usualFacts))
  const rollup = { at, file: { reserve: 700n, market: { advance: 30n }, parameters: plan.terms.parameters } }
  const priced = await run(pricePlan({ creation, rollup, preview: { keys: [at("keys")], plan } }))
  expect([priced.stage, priced.work]).toEqual([stage, { gas, funds: 730n }])
})
