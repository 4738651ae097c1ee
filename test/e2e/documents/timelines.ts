/** Plays a scenario of `examples/sample-chain` as `lignum simulate` does, and records what L1 sees. */
import { Effect } from "effect"
import { join } from "node:path"
import { scenarioOf } from "../../../src/cli/support/simulateInputs.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { Run } from "../../../src/laboratory/market/PureEngine.ts"
import { readStudy } from "../../../src/laboratory/market/Study.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"

export const sampleFolder = join(packageRoot, "examples/sample-chain")

/** A second of the run as a time of day. The rollup starts at midnight. */
export const clock = (second) => new Date(60_000 * Math.round(second / 60)).toISOString().slice(11, 16)

const sumOf = (credits) => credits.reduce((sum, { amount }) => sum + amount, 0n)

export const play = Effect.fnUntraced(function*(name) {
  const scenario = yield* scenarioOf({ scenario: join(sampleFolder, `${name}.json`) })
  const study = yield* readStudy(join(sampleFolder, "rollup.json"), scenario)
  const [{ setting }] = study.cases
  const market = marketOf(setting)
  const run = new Run(market)
  const { books, chain } = run
  const nameOf = (address) => market.groups.find(({ accounts }) => accounts[0].address === address)?.name
  const updates = []
  const raises = []

  // An update's gas is booked right before its call.
  let gas
  const post = books.post.bind(books)
  books.post = (account, kind, second, amount) => {
    if (kind === "gas") gas = amount
    post(account, kind, second, amount)
  }

  const call = chain.call.bind(chain)
  chain.call = (event) => {
    const [booking] = chain.rota.bookings
    const effects = call(event)
    const { second } = chain
    const raise = effects.find(({ _tag }) => _tag === "MultiplierRaised")
    if (raise !== undefined) raises.push({ second, multiplier: Number(raise.multiplier) / 1e6 })
    if (event._tag !== "SubmitUpdate") return effects
    const credits = effects.filter(({ _tag, account }) => _tag === "Credited" && account === event.sender)
    updates.push({
      second,
      gas,
      tip: chain.state.tip.number,
      submitter: nameOf(event.sender),
      leader: nameOf(booking?.leader),
      pay: sumOf(credits.filter(({ kind }) => kind !== "refund")),
      refund: sumOf(credits.filter(({ kind }) => kind === "refund"))
    })
    return effects
  }

  while (chain.second < market.seconds) run.next()

  const size = market.rollup.checkpointInterval
  const runs = chain.checkpoints.map(({ registeredAt }, index) => {
    const first = index * size + 1
    const last = (index + 1) * size
    const update = updates.find(({ tip }) => tip >= last)
    return { first, last, begin: market.openedAt(first), checkpoint: Number(registeredAt), update }
  })
  return { setting, market, runs, raises, outcome: books.close(0n) }
})
