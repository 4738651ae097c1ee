import { Clock, Context, Effect } from "effect"
import { expect, it } from "vitest"
import { SettledTags } from "../../../src/rollup/rpc/SettledTags.ts"

/** What an L1 block can open: the batch that ends with the true chain's block of this height. */
const readingAt = (l1Block, height) => ({
  l1Block: { number: BigInt(l1Block) },
  header: height === undefined ? undefined : { hash: `header ${height}`, number: 1, transactionsRoot: `true ${height}` }
})

/** Opens the tags over a STAND-IN for a node that follows `node.fork`. The clock shows `node.millis`. */
const open = () => {
  const node = { fork: "true", millis: 7_000, isSilent: false, checks: 0, searches: 0 }
  const source = {
    findBlock: (hash) => Effect.sync(() => (node.searches++, Number(hash.split(" ")[1]))),
    block: (
      height
    ) => (node.checks++, node.isSilent ? Effect.never : Effect.succeed({ hash: `${node.fork} ${height}` }))
  }
  const clock = {
    monotonicTimeNanosUnsafe: () => BigInt(node.millis) * 1_000_000n,
    sleep: () => node.isSilent ? Effect.void : Effect.never
  }
  const tags = new SettledTags(source, Context.make(Clock.Clock, clock))
  const resolve = async (tag) => {
    const { failure, success } = await tags.resolve(tag)
    return failure ?? success.height
  }
  return { node, resolve, tags }
}

const unknown = (tag, reason) => expect.stringMatching(`^lignum cannot tell which block is ${tag}: .*${reason}`)
const notRead = (tag) => unknown(tag, "have not answered yet")

it.each([
  ["no reading", {}, [notRead("finalized"), notRead("safe")]],
  ["only a safe L1 block", { safe: [0, 30] }, [notRead("finalized"), 30]],
  ["only a finalized L1 block", { finalized: [0, 20] }, [20, 20]],
  ["a newer safe L1 block", { finalized: [8, 20], safe: [9, 30] }, [20, 30]],
  ["a newer finalized L1 block", { finalized: [9, 30], safe: [8, 20] }, [30, 30]],
  ["a finalized L1 block that opens nothing", { finalized: [8], safe: [9, 0] }, [unknown("finalized", "no batch"), 0]]
])("finalized and safe with %s", async (_, readings, expected) => {
  const { resolve, tags } = open()
  for (const [tag, reading] of Object.entries(readings)) tags.onReading(tag, readingAt(...reading))
  expect([await resolve("finalized"), await resolve("safe")]).toEqual(expected)
})

it("a tag is unknown while it would be below its highest block, whatever the other tag's block is", async () => {
  const { resolve, tags } = open()
  const answers = []
  for (const height of [20, 30, 29, 29, 30]) {
    tags.onReading("safe", readingAt(9, height))
    answers.push(await resolve("safe"))
  }
  const takenBack = unknown("safe", "only up to block 29, but this tag has already named block 30")
  expect(answers).toEqual([20, 30, takenBack, takenBack, 30])
  tags.onReading("finalized", readingAt(8, 10))
  expect(await resolve("finalized")).toBe(10)
})

it("a passed check serves later calls for less than a second, and the height is searched only once", async () => {
  const { node, resolve, tags } = open()
  tags.onReading("safe", readingAt(9, 30))
  await resolve("safe")
  tags.onReading("safe", readingAt(10, 30))
  Object.assign(node, { fork: "other", millis: 7_999 })
  expect([await resolve("safe"), node.checks]).toEqual([30, 1])
  node.millis = 8_000
  expect([await resolve("safe"), node.checks, node.searches]).toEqual([unknown("safe", "another fork"), 2, 1])
})

it("the check after a call is always new, and its failure ends the reuse of the check before", async () => {
  const { node, resolve, tags } = open()
  tags.onReading("safe", readingAt(9, 30))
  const { confirm } = (await tags.resolve("safe")).success
  expect((await confirm()).failure).toBeUndefined()
  node.fork = "other"
  expect([(await confirm()).failure, await resolve("safe")]).toEqual(Array(2).fill(unknown("safe", "another fork")))
  node.fork = "true"
  expect(await resolve("safe")).toBe(30)
})

it("a tag is unknown if the node does not answer", async () => {
  const { node, resolve, tags } = open()
  tags.onReading("safe", readingAt(9, 30))
  node.isSilent = true
  expect(await resolve("safe")).toEqual(unknown("safe", "has not answered within 10 seconds"))
})
