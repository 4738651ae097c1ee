/**
 * The cost of hearing what other provers work on (OC-3): hints as they come from the network, through every check, into
 * the plan. A whole node over models, in virtual time.
 */
import { Clock, Duration, Effect, Exit, Layer, Logger, Option, Redacted, Stream } from "effect"
import { pad } from "viem"
import { defaultParameters } from "../src/domain/contracts/ProtocolParameters.ts"
import { BlockNumber } from "../src/domain/Amount.ts"
import { toAddress } from "../src/domain/Hash.ts"
import { HintSigner, makeHintSigner } from "../src/prover/gossip/HintSignature.ts"
import { layerNetwork, MemoryNetwork } from "../src/laboratory/MemoryGossip.ts"
import { messageCodec } from "../src/prover/gossip/Messages.ts"
import { ProofGossip } from "../src/prover/gossip/ProofGossip.ts"
import { hintPause } from "../src/prover/roles/exchange/HintJudge.ts"
import { makeOperator } from "../test/laboratory/simulation/EagerOperator.ts"
import { layer } from "../src/laboratory/Simulation.ts"
import { quiet, runVirtual } from "../src/laboratory/VirtualTime.ts"
import { type Bar, type Bench, type BenchOptions, cpuTime, type Measurements, median } from "./Report.ts"

const domain = { chainId: 1n, stateUpdate: toAddress(pad("0x77", { size: 20 })) }
const signerOf = (number: number) =>
  makeHintSigner(domain, Redacted.make(pad(`0x${(number + 1).toString(16)}`, { size: 32 })))

/** Waiting blocks, and the virtual seconds that are measured. */
const blocks = 400
const seconds = 60

/**
 * Milliseconds of CPU that a node uses, with this number of registered provers, of which the first `heard` send hints.
 */
const measureNode = async (seed: string, provers: number, heard: number, hintEvery: number) => {
  const signers = Array.from({ length: provers }, (_, i) => signerOf(i))
  const program = Effect.gen(function*() {
    const { join, shout } = yield* MemoryNetwork
    const node = yield* makeOperator({
      name: "node",
      account: signers[0]!.prover,
      proofs: { blockTime: () => Duration.days(1_000), capacity: 1 }
    })
    const gossip = yield* join("node")
    yield* node.start.pipe(Effect.provideService(ProofGossip, gossip), Effect.provideService(HintSigner, signers[0]))
    yield* Effect.sleep(Duration.seconds(12 * blocks))
    // Signing is the others' work: it is done before the measurement.
    const start = yield* Clock.currentTimeMillis
    const rounds = seconds * 1_000 / hintEvery + 1
    const hints = signers.slice(1, heard).flatMap((signer, i) =>
      Array.from({ length: rounds }, (_, round) => {
        const at = start + round * hintEvery + Math.floor((i / provers) * hintEvery)
        const from = (7 * i + round) % (blocks - 2)
        const atoms = [{ from: BlockNumber.make(from), to: BlockNumber.make(from + 1) }]
        return {
          at,
          name: `peer-${i}`,
          bytes: messageCodec.encode(signer.sign({ capacity: 1, atoms, issuedAt: at, expiresAt: at + 30_000 }))
        }
      })
    ).sort((left, right) => left.at - right.at)
    let before = 0
    let end = start + hintEvery
    const passTo = (time: number) =>
      Effect.flatMap(
        Clock.currentTimeMillis,
        (now) => Effect.andThen(Effect.sleep(Duration.millis(Math.max(time - now, 0))), quiet)
      )
    for (const { at, bytes, name } of hints) {
      // The first round shows the provers' keys.
      if (before === 0 && at >= end) before = cpuTime()
      yield* passTo(at)
      yield* shout(name, bytes)
    }
    if (before === 0) {
      yield* passTo(end)
      before = cpuTime()
    }
    end = start + hintEvery + seconds * 1_000
    yield* passTo(end)
    const spent = cpuTime() - before
    yield* passTo(end + 1_000)
    const accepted = Option.map(yield* Stream.runHead(gossip.changes), ({ counters }) => counters.accepted)
    if (Option.getOrUndefined(accepted) !== hints.length)
      throw new Error(`the node heard ${JSON.stringify(accepted)} of ${hints.length} hints`)
    return spent
  })
  const world = Layer.merge(
    layer({
      seed,
      parameters: defaultParameters,
      provers: signers.map(({ prover }) => prover),
      ledger: { blockTime: Duration.seconds(12), checkpointInterval: 8, length: blocks },
      chain: { emptyBlocks: Duration.minutes(10) }
    }),
    layerNetwork({ seed })
  )
  const exit = await runVirtual(Effect.scoped(program.pipe(Effect.provide(world), Effect.provide(Logger.layer([])))), {
    seed
  })
  if (Exit.isFailure(exit)) throw new Error(String(exit.cause))
  return exit.value
}

/**
 * The share of a core that a node spends on the hints of so many provers, each of which sends one every `pace`
 * milliseconds, in percent.
 */
export const hintShare = async (provers: number, pace: number, seed: string): Promise<number> =>
  (await measureNode(seed, provers, provers, pace) - await measureNode(seed, provers, 0, pace)) / (10 * seconds)

/** A hint for each proof of ten seconds, and as many hints as a node accepts. */
const paces = [{ pace: 10_000, atMost: 5 }, { pace: hintPause, atMost: 10 }]

const measure = async ({ progress, runs, seed }: BenchOptions): Promise<Measurements> => {
  const bars: Array<Bar> = []
  for (const provers of [10, 100])
    for (const { atMost, pace } of paces) {
      progress(`${provers} provers, a hint every ${pace / 1_000} s`)
      const shares: Array<number> = []
      for (let run = 0; run < runs; run++) shares.push(await hintShare(provers, pace, `${seed}/${run}`))
      const value = Number(median(shares).toPrecision(3))
      bars.push({ id: `${provers} provers, a hint every ${pace / 1_000} s`, value, unit: "% of a core", atMost })
    }
  return { bars, details: {} }
}

export const bench: Bench = { runs: 3, measure }
