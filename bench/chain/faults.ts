/**
 * The acts in which machines die, and validators go wrong.
 */
import { setTimeout as sleep } from "node:timers/promises"
import { toHex32 } from "../../src/domain/Hash.ts"
import { signDigest, validatorKeyPairFrom } from "../../src/domain/QuorumCertificate.ts"
import type { Bar } from "../Report.ts"
import { type Act, differing, none, some } from "./Act.ts"
import type { Network } from "./Network.ts"
import { until } from "./Programs.ts"

/** Waits until both posters have nothing against any validator. */
const allWork = (network: Network): Promise<unknown> =>
  until("four working validators", async () => {
    return [...await network.alarms("post0", "ValidatorFailing"), ...await network.alarms("post1", "ValidatorFailing")]
      .length === 0
  })

/** Machine 0 posts, and has the ledger that the prover reads. */
export const lostMachines: Act = async (network, { missedIntervals }) => {
  const { comet, contracts, programs } = network
  const { rollup: { checkpointInterval }, settling: { maxBlocks } } = contracts.join
  await programs.kill("comet0", "validator0", "post0")
  const withThree = await network.settleMore()

  await programs.kill("comet2", "validator2")
  await network.alarm("post1", "QuorumMissing", network.hostOf(0), network.hostOf(2))
  // The chain goes on before its validators do, so that checkpoints are missed.
  for (const i of [0, 2]) comet.start(i)
  const head = await contracts.head()
  const known = (await contracts.checkpoints()).length
  const missed = head + missedIntervals * checkpointInterval
  await until(
    "the missed intervals",
    async () => (await network.batches(1, missed)).length > 0,
    240 + 3 * (missed - head)
  )
  const withTwo = (await contracts.checkpoints()).length - known

  for (const i of [0, 2]) network.startValidator(i)
  network.startPost(0)
  await until("L1 to catch up", async () => await contracts.tip() >= missed)
  await allWork(network)
  const numbers = (await contracts.checkpoints()).slice(known - 1).map(({ number }) => Number(number))
  const steps = numbers.slice(1).map((number, i) => number - numbers[i]!)
  return [
    some("settled-without-one-machine", withThree, "batches"),
    none("registered-without-two", withTwo, "checkpoints"),
    {
      id: "catching-up",
      value: numbers.findIndex((number) => number >= missed),
      unit: "checkpoints",
      atMost: missedIntervals
    },
    { id: "longest-skip", value: Math.max(...steps), unit: "batches", atMost: maxBlocks }
  ]
}

/** Gives the next blocks of node 3 other states. If earlier ones changed, the validator would stop at once. */
const forkNode = async (network: Network, mark: number): Promise<void> => {
  const from = await network.comet.height() + 3
  network.nodeProxy.change = (answer) => {
    const isForked = Number(/"height":\s*"(\d+)"/.exec(answer)?.[1]) >= from
    return isForked ? answer.replaceAll(/"app_hash":\s*"/g, `"app_hash":"${(0x1000 + mark).toString(16)}`) : answer
  }
}

/** @param firstWrong the first number for which validator 3 has gone wrong */
const leftOut = async (
  network: Network,
  name: string,
  firstWrong: () => Promise<number>
): Promise<ReadonlyArray<Bar>> => {
  const { contracts } = network
  await Promise.any(["post0", "post1"].map((post) => network.alarm(post, "ValidatorFailing", network.hostOf(3))))
  const untilNamed = await contracts.checkpoints()
  const first = await firstWrong()
  await network.settleMore()
  const signed = (await contracts.checkpoints()).filter(({ number, signers }) =>
    number >= first && signers >> 3n === 1n
  )
  network.nodeProxy.change = network.validatorProxy.change = undefined
  await allWork(network)
  return [
    none(`${name}-in-certificates`, signed.length, "checkpoints"),
    {
      id: `${name}-named-within`,
      value: untilNamed.filter(({ number }) => number >= first).length,
      unit: "checkpoints",
      atMost: 1
    }
  ]
}

export const forkedNode: Act = async (network) => {
  const from = await network.contracts.tip()
  await forkNode(network, 0)
  const bars = await leftOut(network, "forked", async () => {
    const own = await network.batches(3, from)
    const right = await network.batches(1, from)
    return own.find(({ header }, i) => header.hash !== right[i]?.header.hash)!.header.number
  })
  const head = await network.contracts.head()
  return [
    ...bars,
    none("differs-after-fork", differing(await network.ledger(3, head), await network.ledger(1, head)), "headers")
  ]
}

export const wrongSignatures: Act = (network) => {
  const signature = signDigest(validatorKeyPairFrom("a stranger").secretKey, toHex32(1n))
  let lastRight = Infinity
  network.validatorProxy.change = (text) => {
    const answer = JSON.parse(text)
    if (answer.signature === undefined) return text
    // The other poster may have the right signature of the first checkpoint already.
    lastRight = Math.min(lastRight, answer.checkpoint.number)
    return answer.checkpoint.number > lastRight ? JSON.stringify({ ...answer, signature }) : text
  }
  return leftOut(network, "wrong-signer", async () => lastRight + 1)
}

/** Asks validator 3 for all that it offers, as a stranger can. */
const collect = async (network: Network, hashes: Map<number, Set<string>>): Promise<void> => {
  for (const { number, parent } of JSON.parse(await network.ask("validator3", "offer")).checkpoints) {
    const answer = await network.ask("validator3", `signature?parent=${parent}&number=${number}`).catch(() => undefined)
    if (answer !== undefined)
      hashes.set(number, new Set([...hashes.get(number) ?? [], JSON.parse(answer).checkpoint.blockHash]))
  }
}

/** L1 stands still for five kills at a time, so that the same numbers are on offer across forks. */
export const kills: Act = async (network, size, random) => {
  const { contracts, programs } = network
  const hashes = new Map<number, Set<string>>()
  const done = new AbortController()
  const stranger = (async () => {
    while (!done.signal.aborted) await collect(network, hashes).catch(() => {}).then(() => sleep(100))
  })()
  await contracts.passTime(20 * size.kills)
  await contracts.client.mine({ blocks: 6 })
  const signedOnForks = async (): Promise<number> => {
    const right = await network.batches(1, 0)
    return [...hashes].filter(([number, all]) => number < right.length && !all.has(right[number]!.header.hash)).length
  }
  try {
    await contracts.client.setIntervalMining({ interval: 0 })
    await forkNode(network, 0)
    await until("a signature on a fork", signedOnForks)
    for (let kill = 0; kill < size.kills; kill++) {
      await contracts.client.setIntervalMining({ interval: kill % 10 < 5 ? 0 : 1 })
      if (random() < 0.8) await until("validator 3", () => network.ask("validator3", "genesis"))
      await sleep(2_500 * random())
      await programs.kill("validator3")
      if (kill % 2 === 1) await forkNode(network, kill)
      else network.nodeProxy.change = undefined
      network.startValidator(3)
    }
  } finally {
    done.abort()
  }
  network.nodeProxy.change = undefined
  await Promise.all([stranger, contracts.client.setIntervalMining({ interval: 1 })])
  await network.settleMore()
  await allWork(network)
  const signed = [...hashes.values()]
  return [
    some("signed-on-a-fork", await signedOnForks(), "numbers"),
    none(`signed-twice-in-${size.kills}-kills`, signed.filter((all) => all.size > 1).length, "numbers")
  ]
}
