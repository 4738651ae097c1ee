/** The pages of a prover's credits. A request covers 2,000 L1 blocks. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { accountPages } from "../../../../src/chains/l1/accounting/AccountPages.ts"
import { topicsOf } from "../../../../src/chains/l1/logs/EventDecoder.ts"
import { ProvidersFail } from "../../../../src/chains/l1/providers/Provider.ts"
import { account as me, rival } from "../logs/standInL1.ts"
import { pruned, withHistory } from "./modelHistory.ts"

const credit = (at, amount) => ({
  at,
  from: rival,
  events: [["Credited", { number: 1, account: me, kind: 0, amount }]]
})
const claim = (at, amount) => ({ at, from: rival, events: [["Claimed", { account: me, amount }]] })
const story = [credit(200, 3n), claim(300, 3n), credit(500, 9n), credit(2_299, 20n), credit(2_300, 40n)]

const asksForCredits = (kind, details) => kind === "logs" && details.topics[0].includes(topicsOf(["Credited"])[0])

const textOf = ({ creditAfter, creditBefore, from, to, unproven }) =>
  [
    `${from}-${to}: credit ${creditBefore} to ${creditAfter}`,
    ...unproven.map((each) => `unproven ${each.from}-${each.to}`)
  ]
    .join(", ")
const readPages = (history, from, to) =>
  Effect.map(Stream.runCollect(accountPages(history, me, { from, to })), (pages) => pages.map(textOf))

describe("the pages and the blocks that are read for them", () => {
  it.effect.each([
    ["before the deployment", true, 1, 99, [], []],
    ["with an archive, up to a page's end", true, 301, 2_300, ["301-2300: credit 0 to 69"], [301, 2_300]],
    ["with an archive, up to the block before", true, 301, 2_299, ["301-2299: credit 0 to 29"], [301, 2_300]],
    [
      "without an archive, from a page's last block",
      false,
      2_299,
      2_300,
      ["2299-2299: credit 9 to 29", "2300-2300: credit 29 to 69"],
      [300, 3_000]
    ],
    ["without an archive, from the block after", false, 2_300, 2_300, ["2300-2300: credit 29 to 69"], [300, 3_000]]
  ])("%s", ([, isArchive, from, to, expected, blocksRead]) =>
    Effect.gen(function*() {
      const bounds = []
      const fault = (kind, block, details) => {
        if (asksForCredits(kind, details)) bounds.push(details.from, details.to)
        return kind === "creditOf" && block < 3_000 && !isArchive ? pruned : undefined
      }
      const pages = yield* withHistory(story, { fault, head: 3_000 }, (history) => readPages(history, from, to))
      expect([pages, bounds.toSpliced(1, bounds.length - 2)]).toEqual([expected, blocksRead])
    }))
})

it.effect.each([
  ["says that its logs are too many", new ProvidersFail({ failures: [], tooLarge: true })],
  ["keeps refusing its logs", new ProvidersFail({ failures: [] })]
])(
  "the state gives the credit after a block, as unproven, if the provider %s",
  ([, refusal]) =>
    Effect.gen(function*() {
      const fault = (kind, from, details) =>
        asksForCredits(kind, details) && from <= 500 && details.to >= 500 ? refusal : undefined
      const pages = yield* withHistory(story, { fault, head: 500 }, (history) => readPages(history, 500, 500))
      expect(pages).toEqual(["500-500: credit 0 to 9, unproven 500-500"])
    })
)

it.effect("a credit that one provider hides is read from another alone", () =>
  Effect.gen(function*() {
    const honest = yield* withHistory(story, { head: 600 }, ({ client }) => Effect.succeed(client))
    const fault = (kind) => kind === "log" ? "hidden" : undefined
    const pages = yield* withHistory(story, { fault, head: 600 }, (history) => {
      return readPages({ ...history, sources: [history.client, honest] }, 401, 500)
    })
    expect(pages).toEqual(["401-500: credit 0 to 9"])
  }))
