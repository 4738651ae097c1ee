/** A statement's entries and balances, whole, for a prover whose life has every kind of entry. */
import { expect, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { zeroAddress } from "viem"
import { accountPages } from "../../../../src/chains/l1/accounting/AccountPages.ts"
import { findPeriod } from "../../../../src/chains/l1/accounting/Period.ts"
import { readStatement } from "../../../../src/chains/l1/accounting/Statement.ts"
import { topicsOf } from "../../../../src/chains/l1/logs/EventDecoder.ts"
import { ProvidersFail } from "../../../../src/chains/l1/providers/Provider.ts"
import { account as me, contracts, rival } from "../logs/standInL1.ts"
import { bond, pruned, timeOf, withHistory } from "./modelHistory.ts"

const cold = `0x${"56".repeat(20)}`
const payer = `0x${"78".repeat(20)}`
const names = { [me]: "me", [rival]: "rival", [cold]: "cold", [payer]: "payer" }

const credited = (number, amount, kind = 0, account = me) => ["Credited", { number, account, kind, amount }]
const claimed = (amount, account = me) => ["Claimed", { account, amount }]
const paysTo = (receiver) => ["PayoutChanged", { account: me, receiver }]
const debt = (number, creditor) => ["PotShort", { number, proverFees: 150n, pot: 50n, creditor }]
const debtPaid = (amount) => ["DebtPaid", { number: 2, prover: me, amount }]
const mine = (at, gas, ...events) => ({ at, from: me, gas, events })
const foreign = (at, ...events) => ({ at, from: rival, events })

const life = [
  { ...foreign(50), to: me, value: 5_000n },
  { ...mine(101, 10n), to: null, value: 4n },
  { ...mine(300, 11n, ["ProverRegistered", { prover: me }]), to: contracts.provers, value: bond },
  foreign(
    301,
    ["ProverRegistered", { prover: rival }],
    ["RunBooked", { leader: rival }],
    ["Flagged", { prover: rival }]
  ),
  mine(400, 12n, ["StateUpdated", {}], credited(1, 70n), credited(1, 500n, 0, rival), debt(2, me), debt(3, rival), [
    "RunBooked",
    { leader: me }
  ]),
  foreign(500, credited(4, 9n, 1), claimed(500n, rival)),
  { ...mine(2_200, 13n), to: cold, value: 60n, reverts: true },
  { ...foreign(2_200), to: me },
  { ...foreign(2_200), to: cold, value: 8n },
  mine(2_300, 14n, ["AlreadyProven", {}]),
  mine(2_400, 15n, claimed(79n)),
  { ...mine(2_400, 16n), to: me },
  mine(2_600, 17n, paysTo(cold)),
  foreign(2_700, debtPaid(33n), credited(2, 26n)),
  foreign(2_701, debtPaid(67n), credited(2, 53n)),
  foreign(4_200, claimed(79n)),
  { ...mine(4_300, 18n), to: cold, value: 200n },
  mine(4_400, 19n, ["Flagged", { prover: me }]),
  mine(4_410, 20n, ["RunBooked", { leader: me }]),
  { ...mine(4_420, 21n, ["RedundancyProven", {}], credited(5, 5n, 3)), blobGas: 100n },
  mine(4_500, 22n, ["ProverLeft", { prover: me }]),
  mine(4_600, 23n, ["BondReturned", { prover: me, amount: bond }]),
  foreign(5_000, ["Unlogged", { key: `ether ${me}`, amount: 7n }])
]

/** Only an archive shows the entries with a star. */
const entriesOfLife = [
  "* 50 transfer received rival: account 5000",
  "* 101 gas transfer: account -20",
  "* 101 transfer sent: account -4",
  "300 gas registration: account -22",
  "300 bond locked: account -1000, bond 1000",
  "400 gas update: account -24",
  "400 credit leaf 1: vault 70",
  "400 debt recorded 2: owed 80",
  "500 credit merge 4: vault 9",
  "* 2200 gas reverted: account -26",
  "* 2300 gas lost race: account -28",
  "2400 gas claim: account -30",
  "2400 payout to the account me: account 79, vault -79",
  "* 2400 gas cancellation: account -32",
  "* 2600 gas other: account -34",
  "2700 debt paid 2: owed -26",
  "2700 credit leaf 2: vault 26",
  "2701 debt paid 2: owed -53",
  "2701 credit leaf 2: vault 53",
  "4200 payout to another address cold: vault -79",
  "* 4300 gas transfer: account -36",
  "* 4300 transfer sent cold: account -200",
  "4400 gas price vote: account -38",
  "4410 gas booking: account -40",
  "4420 gas redundant proof: account -342",
  "4420 credit redundancy 5: vault 5",
  "4500 gas registration: account -44",
  "4600 gas registration: account -46",
  "4600 bond returned: account 1000, bond -1000",
  "* 5000 transfer internal: account 7",
  "* 5000 debt rounding: owed -1"
]
const all = entriesOfLife.map((line) => line.replace("* ", ""))
const logged = entriesOfLife.filter((line) => !line.startsWith("*"))
const between = (lines, from, to) => lines.filter((line) => parseInt(line) >= from && parseInt(line) <= to)

const lineOf = ({ address, block, change, kind, l1Block, time, type }) => {
  expect(time).toBe(timeOf(l1Block))
  const changes = Object.entries(change).filter(([, wei]) => wei !== 0n).map((each) => each.join(" "))
  return `${[l1Block, type, kind, block, names[address]].filter(Boolean).join(" ")}: ${changes.join(", ")}`
}
const balances = (account, vault, locked, owed) => ({ account, vault, bond: locked, owed })

const read = Effect.fnUntraced(
  function*(from, to, { owner = { prover: me, payer: me }, story = life, ...options } = {}) {
    const lines = []
    const openings = []
    const sink = {
      open: (opening) => Effect.sync(() => openings.push([opening, lines.length])),
      add: (entries) => Effect.sync(() => lines.push(...entries.map(lineOf)))
    }
    const { closing, missing, opening } = yield* withHistory(
      story,
      options,
      (history) => readStatement(history, owner, { from, to }, sink)
    )
    expect(openings).toEqual([[opening, 0]])
    return { opening, lines, closing, missing }
  }
)

const empty = balances(0n, 0n, 0n, 0n)

it.effect.each([
  [1, 5_000, empty, all, balances(4_120n, 5n, 0n, 0n)],
  [1, 99, empty, all.slice(0, 1), balances(5_000n, 0n, 0n, 0n)],
  [51, 50, balances(5_000n, 0n, 0n, 0n), [], balances(5_000n, 0n, 0n, 0n)],
  [101, 101, balances(5_000n, 0n, 0n, 0n), all.slice(1, 3), balances(4_976n, 0n, 0n, 0n)],
  [400, 2_400, balances(3_954n, 0n, bond, 0n), between(all, 400, 2_400), balances(3_893n, 0n, bond, 80n)],
  [401, 2_399, balances(3_930n, 70n, bond, 80n), between(all, 401, 2_399), balances(3_876n, 79n, bond, 80n)],
  [4_421, 4_599, balances(3_203n, 5n, bond, 0n), between(all, 4_421, 4_599), balances(3_159n, 5n, bond, 0n)]
])(
  "with an archive, the blocks %j reconcile to the wei",
  ([from, to, opening, lines, closing]) =>
    Effect.map(read(from, to), (books) => expect(books).toEqual({ opening, lines, closing, missing: [] }))
)

const isState = (kind) => !["block", "receipt", "logs", "log"].includes(kind)
const withoutArchive = (kind, block) => isState(kind) && block < 4_990 ? pruned : undefined
const noState = "the provider keeps no state of that time, so pass an archive with --l1"
const unlogged = "transfers, and the gas of reverts, lost races and cancellations"

it.effect.each([
  [250, 4_700, 0n, 5n],
  [500, 2_700, 70n, 26n],
  [2_701, 4_199, 26n, 79n]
])(
  "without an archive, the logs of the blocks %j give the credit, and the rest is named",
  ([from, to, before, after]) =>
    Effect.map(read(from, to, { fault: withoutArchive }), (books) => {
      expect(books).toEqual({
        opening: balances(null, before, null, null),
        lines: between(logged, from, to),
        closing: balances(null, after, null, null),
        missing: [
          `${unlogged}: ${noState}`,
          `the opening balance of account, bond, owed: ${noState}`,
          `the closing balance of account, bond, owed: ${noState}`
        ]
      })
    })
)

const down = new Error("it is down")
const tooLarge = new ProvidersFail({ failures: [], tooLarge: true })
const failsAt = (kinds, isHit, error = down) => (kind, block, details) =>
  kinds.includes(kind) && isHit(block, details) ? error : undefined
const both = (one, other) => (...request) => one(...request) ?? other(...request)
const hasCrowd = (block, kind = "Credited") => (from, { to, topics }) =>
  from <= block && block <= to && [topics[0]].flat().includes(topicsOf([kind])[0])
const lacksTransactions = (from, to) =>
  `some transactions of L1 blocks ${from} to ${to}: the provider does not give those blocks or states`
const unexplained = (wei, place) => `entries that explain a change of ${wei} wei in the balance of ${place}`

it.effect.each([
  ["a block", 2_201, 2_399, failsAt(["block"], (block) => block === 2_300), [
    lacksTransactions(2_300, 2_300),
    unexplained(-28, "account")
  ]],
  ["a receipt", 2_201, 2_399, failsAt(["receipt"], () => true, "hidden"), [
    lacksTransactions(2_300, 2_300),
    unexplained(-28, "account")
  ]],
  ["the states within a page", 2_201, 2_399, failsAt(["balance"], (block) => block > 2_200 && block < 2_399), [
    lacksTransactions(2_201, 2_399),
    unexplained(-28, "account")
  ]],
  [
    "the state after a page",
    301,
    4_290,
    failsAt(["balance"], (block) => block === 2_300),
    [
      `some ${unlogged}, in L1 blocks 301 to 4290: the provider has the state before them, but kept failing for a later one, so run this again`,
      unexplained(-120, "account")
    ]
  ],
  [
    "the contracts' terms",
    301,
    400,
    failsAt(["shares"], (block) => block === 5_000),
    ["bonds and debts: the provider does not give the contracts' terms", unexplained(80, "owed")]
  ],
  ["the creditors", 301, 400, failsAt(["debtOf"], (block) => block === 5_000), [
    "some debts: the provider does not say whose they are",
    unexplained(80, "owed")
  ]],
  ["the old debts", 2_601, 2_800, failsAt(["owed"], (block) => block === 2_600), [
    `the opening balance of owed: ${noState}`
  ]],
  ["the new debts", 2_601, 2_800, failsAt(["owed"], (block) => block === 2_800), [
    `the closing balance of owed: ${noState}`
  ]],
  ["the last block, for a rounding", 301, 2_800, failsAt(["block"], (block) => block === 2_800), [
    unexplained(-1, "owed")
  ]]
])(
  "names what it lacks if the provider fails for %s",
  ([, from, to, fault, missing]) =>
    Effect.map(read(from, to, { fault }), (books) => expect(books.missing).toEqual(missing))
)

it.effect("calls a registration's bond locked, also if its amount is unknown", () =>
  Effect.gen(function*() {
    const fault = both(withoutArchive, failsAt(["shares"], (block) => block === 5_000))
    const { lines } = yield* read(300, 300, { fault })
    expect(lines.filter((line) => line.includes("bond"))).toEqual(["300 bond locked: "])
  }))

it.effect("counts the missing receipts of a statement without an archive", () =>
  Effect.gen(function*() {
    const { lines, missing } = yield* read(301, 4_405, {
      fault: both(withoutArchive, failsAt(["receipt"], (block) => block !== 500, "hidden"))
    })
    expect(lines).toEqual(between(logged, 301, 4_405).filter((line) => !line.includes("gas")))
    expect(missing[0]).toBe("the gas of up to 6 transactions: the provider gives no receipt")
  }))

it.effect.each([[down, 10], [pruned, 2]])(
  "repeats a failed request: %s",
  ([error, attempts]) =>
    Effect.gen(function*() {
      let asked = 0
      yield* read(4_400, 4_400, { fault: both(withoutArchive, failsAt(["receipt"], () => ++asked, error)) })
      expect(asked).toBe(attempts)
    })
)

it.effect.each([[1, "are one provider's word"], [2, "are only compared between the providers"]])(
  "a block with too many logs is read from the state, with %j providers",
  ([providers, word]) =>
    Effect.gen(function*() {
      const { lines, missing } = yield* read(450, 2_100, {
        providers,
        fault: failsAt(["logs"], hasCrowd(500), tooLarge)
      })
      expect(lines).toEqual(["500 credit not itemised: vault 9"])
      expect(missing).toEqual([
        "the single credits of 1 L1 block, from block 500 on: the provider does not return so many logs",
        expect.stringMatching(`^a proof for the credits from L1 block 450 to \\d+, which ${word}$`)
      ])
    })
)

it.effect("reads paid debts apart from their credits in a block that has too many of both", () =>
  Effect.gen(function*() {
    const hasBoth = (...request) => hasCrowd(2_700)(...request) && hasCrowd(2_700, "DebtPaid")(...request)
    const { lines, missing } = yield* read(2_690, 2_710, { fault: failsAt(["logs"], hasBoth, tooLarge) })
    expect([lines, missing]).toEqual([(yield* read(2_690, 2_710)).lines, []])
    expect(lines).toContain("2700 credit leaf 2: vault 26")
  }))

it.effect("a bond that the logs lack follows from the state", () =>
  Effect.map(read(300, 300, { fault: failsAt(["log"], (block) => block === 300, "hidden") }), ({ lines, missing }) => {
    expect([lines, missing]).toEqual([between(all, 300, 300), []])
  }))

it.effect("counts the gas of a separate paying account, and no transfer between the two", () =>
  Effect.gen(function*() {
    const story = [
      { ...foreign(200), to: me, value: 900n },
      { ...mine(210, 1n), to: payer, value: 300n },
      { ...mine(220, 2n, ["Flagged", { prover: payer }]), from: payer },
      mine(230, 3n, paysTo(payer)),
      foreign(240, credited(1, 70n), credited(1, 5n, 0, payer), claimed(70n)),
      { ...mine(250, 0n), to: me }
    ]
    const owner = { prover: me, payer }
    const lines = [
      "200 transfer received rival: account 900",
      "210 gas transfer: account -2",
      "220 gas price vote: account -4",
      "230 gas other: account -6",
      "240 credit leaf 1: vault 70",
      "240 payout to the account payer: account 70, vault -70",
      "250 gas cancellation: "
    ]
    expect(yield* read(150, 260, { story, owner })).toEqual({
      opening: empty,
      lines,
      closing: balances(958n, 0n, 0n, 0n),
      missing: []
    })
    expect((yield* read(150, 260, { story, owner, fault: withoutArchive })).lines).toEqual([
      lines[2],
      lines[4],
      lines[5]
    ])
  }))

const payout = (at) => foreign(at, credited(1, 3n), claimed(3n))
const changes = (at, receiver) => foreign(at, paysTo(receiver))
const failsForChanges = (from, { topics }) =>
  [topics[0]].flat().length === 1 && topics.length === 2 && !topicsOf(["Claimed"]).includes(topics[0])

it.effect.each([
  [
    "an archive, around a change in the same block",
    [changes(900, cold), payout(1_000), changes(1_000, rival), payout(1_000)],
    { fault: () => {} },
    ["cold", "rival"]
  ],
  ["an archive that fails for the block's logs", [payout(1_000)], {
    fault: failsAt(["logs"], (from, { to }) => from === 1_000 && to === 1_000, pruned)
  }, [undefined]],
  ["the newest state, if nothing has changed since", [changes(200, cold), payout(1_000)], {
    fault: both(withoutArchive, failsAt(["log"], (block) => block === 200, "hidden"))
  }, ["cold"]],
  [
    "the last earlier change",
    [changes(200, rival), changes(300, rival), changes(999, cold), payout(1_000), changes(3_000, rival)],
    {},
    ["cold"]
  ],
  ["a change back to the prover", [changes(200, cold), payout(1_000), changes(1_100, zeroAddress), payout(1_200)], {}, [
    "cold",
    "me"
  ]],
  ["the deployment", [payout(1_000), changes(3_000, cold)], {}, ["me"]],
  ["nothing, if the deployment's logs are gone", [payout(1_000), changes(3_000, cold)], {
    fault: both(withoutArchive, failsAt(["log"], (block) => block === 100, "hidden"))
  }, [undefined]],
  ["nothing, if the search fails", [payout(1_000), changes(3_000, cold)], {
    fault: both(withoutArchive, failsAt(["logs"], failsForChanges, pruned))
  }, [undefined]],
  ["the newest state 50,000 blocks later", [changes(200, cold), payout(1_000)], {
    head: 52_000,
    fault: both(
      failsAt(["payoutOf"], (block) => block < 52_000, pruned),
      failsAt(["log"], (block) => block === 200, "hidden")
    )
  }, ["cold"]],
  ["the logs alone, if that is later still", [changes(200, cold), payout(1_000), changes(9_000, rival)], {
    head: 52_001,
    fault: failsAt(["payoutOf"], (block) => block < 52_001, pruned)
  }, ["cold"]]
])(
  "RW-5: a payout's receiver follows from %s",
  ([, story, options, receivers]) =>
    Effect.map(read(950, 2_000, { story, fault: withoutArchive, ...options }), ({ lines, missing }) => {
      const payouts = lines.filter((line) => line.includes("payout")).map((line) => line.replace(/^\d+ payout /, ""))
      const textOf = (name) =>
        name === "me"
          ? "to the account me: account 3, vault -3"
          : `to ${name ? `another address ${name}` : "an unknown address"}: vault -3`
      expect(payouts).toEqual(receivers.map(textOf))
      expect(missing.some((gap) => gap.startsWith("the receiver of some payouts"))).toBe(receivers.includes(undefined))
    })
)

it.effect("reads only a prover's credits, paid debts and claims unless it is asked for more", () =>
  Effect.gen(function*() {
    const pages = yield* withHistory(
      life,
      {},
      (history) => Stream.runCollect(accountPages(history, me, { from: 401, to: 2_700 }))
    )
    const shown = pages.map((
      { creditAfter, creditBefore, events, from, to }
    ) => [from, to, creditBefore, creditAfter, events.map(({ _tag }) => _tag).join()])
    expect(shown).toEqual([[401, 2_400, 70n, 0n, "Credited,Claimed"], [2_401, 2_700, 0n, 26n, "DebtPaid,Credited"]])
  }))

it.effect.each([
  ["hides a credit", 401, failsAt(["log"], (block) => block === 500, "hidden"), /leaves out or invents logs/],
  [
    "hides the deployment",
    1,
    failsAt(["log"], (block) => block === 100, "hidden"),
    /books of that period: .*`lignum balance`$/
  ],
  [
    "keeps logs since 2 March",
    401,
    failsAt(["logs"], (from) => from < 1_500, pruned),
    /from block 1500 on .*ask for less with --from 2027-03-03$/
  ],
  ["keeps logs since 3 March", 401, failsAt(["logs"], (from) => from < 3_000, pruned), /--from 2027-03-04$/],
  ["keeps only today's logs", 401, failsAt(["logs"], (from) => from < 4_400, pruned), /`lignum balance`$/]
])(
  "gives no statement if the provider %s",
  ([, from, fault, message]) =>
    Effect.map(Effect.flip(read(from, 4_000, { fault })), (error) => expect(error.message).toMatch(message))
)

it.effect.each([
  [{ from: "2027-03-02", to: "2027-03-03" }, () => {}, { from: 1_440, to: 4_319, isOpen: false }],
  [{ from: "2027-03-01" }, () => {}, { from: 1, to: 5_000, isOpen: true }],
  [{ from: "2027-03-01" }, failsAt(["block"], (block) => block < 60, "hidden"), { from: 100, to: 5_000 }],
  [{ from: "2027-03-02" }, failsAt(["block"], (block) => block < 2_000, "hidden"), { _tag: "LogsMissing" }],
  [{ from: "2027-03-03", to: "2027-03-02" }, () => {}, {
    _tag: "DaysRefused",
    message: expect.stringContaining("swap them")
  }]
])(
  "finds the blocks of the days %j",
  ([asked, fault, period]) =>
    withHistory([], { fault }, (history) => findPeriod(history, asked)).pipe(
      Effect.catch(Effect.succeed),
      Effect.map((found) => expect(found).toMatchObject(period))
    )
)
