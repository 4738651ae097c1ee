// @module-tag realtime
/**
 * The guides show the values that the sample chain really gets. After a failure, copy the new values into the page,
 * and correct the prose around them.
 */
import { beforeAll, describe, expect, it } from "@effect/vitest"
import { Effect, Struct } from "effect"
import { matchesGlob } from "node:path"
import example from "../../../examples/sample-chain/rollup.json" with { type: "json" }
import { evmWitnessCap } from "../../../src/domain/source/BatchCap.ts"
import { hasGo } from "../../support/go.ts"
import { amountsIn, expectAmounts, expectPhrases, expectSamples, roundsTo } from "./figures.ts"
import { pages, textOf } from "./pages.ts"
import { followGuides } from "./sampleChain.ts"

/** The second column of a printed line. */
const valueOf = (output, name) => new RegExp(`^ *${name}  +(.+?)(  |$)`, "m").exec(output)[1]

const etherOf = (output, name) => parseFloat(valueOf(output, name))

const dayAtTenGwei = (output) => etherOf(output, "prover fees") + 10 * etherOf(output, "L1 gas")

/** The minutes of a line like `up to 1 h 22 min`. */
const minutesOf = (output, name) => {
  const [, hours = 0, minutes] = /(?:(\d+) h )?(\d+) min/.exec(valueOf(output, name))
  return 60 * hours + Number(minutes)
}

/** The cells of a table's row, after the first. */
const rowOf = (page, start) => {
  const row = textOf(page).split("\n").find((line) => line.startsWith(`| ${start}`))
  return row.split("|").slice(2, -1).map((cell) => cell.trim())
}

const expectRounded = (cells, values) => {
  const matches = cells.map((cell, index) => roundsTo(values[index], cell.split(" ")[0]))
  expect(matches, `${cells} should be ${values}`).toEqual(values.map(() => true))
}

describe.skipIf(!hasGo)("the sample chain", () => {
  let printed, rollup, prover, deployed, settling
  beforeAll(async () => {
    ;({ deployed, printed, prover, rollup, settling } = await Effect.runPromise(Effect.scoped(followGuides)))
  })

  it("has the values of examples/sample-chain", () => {
    const particular = ["$schema", "l1", "validators", "governor", "bootstrap", "source"]
    expect(Struct.omit(example, particular)).toEqual(Struct.omit(rollup, particular))
    expect(JSON.parse(textOf("examples/sample-chain/keys/manifest.json")).maxBlockGas).toBe(evmWitnessCap)
  })

  it("gets the verdict, the permanent values and the next step in at most 300 words", () => {
    expect(printed.briefConfigure).toMatch(/cost a day[^]*never change[^]*is ready[^]*lignum deploy/)
    expect(printed.briefDeploy).toMatch(/can be deployed[^]*never change[^]*cost to deploy[^]*link: http\S+#\w{32}/)
    expect(printed.oneProvider).toMatch(/is ready[^]*Send the account [\d.]+ ETH[^]*lignum register[^]*a day beyond/)
    expect(printed.termsShown).toMatch(/cost a day[^]*Validators with these terms/)
    for (const output of [printed.briefConfigure, printed.briefDeploy, printed.oneProvider, printed.termsShown]) {
      // A command names a wait only if the machine is slow.
      const words = output.replaceAll(/^waiting for .*/gm, "").trim().split(/\s+/)
      expect(words.length, output).toBeLessThanOrEqual(300)
    }
  })

  it("prints the guides' samples", () => {
    expectSamples("docs/rollup/costs.md", printed.configure)
    expectSamples("docs/rollup/fields.md", printed.configure)
    expectSamples("docs/rollup/costly-blocks.md", printed.configure)
    expectSamples("docs/prover/money.md", printed.price)
    expectSamples("docs/rollup/terms.md", printed.terms)
  })

  it("gives a prover the bond and the limits that its guides state", () => {
    const { bond } = deployed
    const { dailyBudget, grossDailyBudget } = prover.settling
    const cautious = ["dailyBudget", "grossDailyBudget"].map((name) => valueOf(printed.cautious, `settling.${name}`))
    expectPhrases("docs/prover/money.md", [
      ...Object.entries(prover.settling).map(([name, value]) => `"${name}": "${value}"`),
      `a bond of ${bond}`,
      `budgets of ${cautious.join(" and ")}`,
      `last to ${/keep up only to (\S+ gwei)/.exec(printed.oneProvider)[1]}`,
      `within ${deployed.leaderProofTime}`,
      `earns ${valueOf(printed.rivals, "earned")}, and so loses ${/a loss of (\S+ ETH)/.exec(printed.rivals)[1]}`
    ])
    const budgets = `spend ${grossDailyBudget} a day on gas, and ${dailyBudget}`
    expectPhrases("docs/prover/join.md", [`--max-bond "${bond}"`, budgets])
  })

  it("gives a node the defaults of sampleDefaults.json, from which the reference is made", () => {
    const defaults = { settling: { ...settling, ...prover.settling } }
    return expect(`${JSON.stringify(defaults, undefined, 2)}\n`).toMatchFileSnapshot("sampleDefaults.json")
  })

  it("costs, and lets users wait, as the tables say", () => {
    const chains = [printed.configure, printed.quiet, printed.patient]
    const expectRow = (start, read, name) => {
      expectRounded(rowOf("docs/rollup/costs.md", start), chains.map((chain) => read(chain, name)))
    }
    expectRow("prover fees", etherOf, "prover fees")
    expectRow("L1 gas a day", etherOf, "L1 gas")
    expectRow("a day in all, at 1 gwei", etherOf, "cost a day")
    expectRow("a day in all, at 10 gwei", dayAtTenGwei)
    expectRow("a day in all, at 100 gwei", etherOf, "cost in a spike")
    expectRow("[the worst day]", etherOf, "worst day")
    expectRow("longest settlement latency", minutesOf, "settlement latency")
    expectRow("the same with an absent leader", minutesOf, "absent leader")

    const expectTarget = (start, read, name) => {
      const values = [printed.configure, printed.hurried].map((chain) => read(chain, name))
      expectRounded(rowOf("docs/rollup/costs.md", start), values)
    }
    expectTarget("latency under steady traffic", minutesOf, "settlement latency")
    expectTarget("latency with an absent leader", minutesOf, "absent leader")
    expectTarget("gas on L1 in a day", etherOf, "L1 gas a day")
    expectTarget("cost of a day at 1 gwei", etherOf, "cost a day")
    expectTarget("cost of a day at 100 gwei", etherOf, "cost in a spike")

    const expectHeadline = (start, read, name) => {
      expectRounded(rowOf("README.md", start), [printed.configure, printed.quiet].map((chain) => read(chain, name)))
    }
    expectHeadline("A day, at a base fee of 1 gwei", etherOf, "cost a day")
    expectHeadline("A day, at 100 gwei", etherOf, "cost in a spike")
    expectHeadline("[The worst day]", etherOf, "worst day")
    expectHeadline("Settlement latency", minutesOf, "settlement latency")
    expectHeadline("The same if", minutesOf, "absent leader")

    const gasOf = (chain) => ["open race", "led runs"].map((rule) => parseFloat(valueOf(chain, rule)))
    expectRounded(rowOf("docs/rollup/alternatives.md", "L1 gas a day"), gasOf(printed.configure))
    expectRounded(rowOf("docs/rollup/alternatives.md", "the same with a million"), gasOf(printed.quiet))
  })

  it("has the headline amounts of the guides", () => {
    const twoDigits = (output, name) => `${Number(etherOf(output, name).toPrecision(2))} ETH`
    const day = twoDigits(printed.configure, "cost a day")
    const once = twoDigits(printed.deploy, "cost to deploy")
    expectPhrases("docs/rollup/costs.md", [`costs ${day} a day`, `costs ${once} once`])
    expectPhrases("docs/rollup/fields.md", [
      `\`market.leadTime\` | ${minutesOf(printed.deploy, "lead time")} minutes`,
      `\`market.signalIdle\` | ${deployed.signalIdle}`
    ])
  })

  it("has every other amount of ether that the guides state", () => {
    const { configure } = printed
    const batch = etherOf(configure, "prover fees") / Number(valueOf(configure, "batches a day").replace(",", ""))
    const run = 128 * batch
    const computed = {
      pots: [batch, run, ...[0.6, 0.15, 0.1, 0.05].map((share) => share * run)],
      atTenGwei: [configure, printed.quiet, printed.patient].map(dayAtTenGwei),
      // The bond above which `register` wants consent, the examples of a day's gas and of a worker's cost,
      // and the defaults of `prover.json`.
      others: [1, 5, 4.5, 0.00025, 0.01, 0.1, 0.05]
    }
    const known = [...amountsIn(Object.values(printed).join("\n")).map(Number), ...Object.values(computed).flat()]
    const guides = "docs/{start/how-it-works,prover/{join,money},rollup/{costs,deployment,fields}}.md"
    for (const page of ["README.md", ...pages.filter((each) => matchesGlob(each, guides))]) expectAmounts(page, known)
  })
})
