/**
 * What a validator needs to keep up with a busy chain: time, CPU, memory, disk and line.
 */
import { Array, Number } from "effect"
import { statSync } from "node:fs"
import { join } from "node:path"
import { lignum, until } from "../chain/Programs.ts"
import { type LoggedRequest, readRequests } from "../rig/StandIn.ts"
import type { Act } from "./Act.ts"
import { Committee, type Download } from "./Committee.ts"
import type { ChainShape, MockNode } from "./MockNode.ts"

const quickChain: ChainShape = { period: 250, gas: 4e6, witnessBytes: 50_000, roundTrip: 50 }

/** Three blocks fill a batch. */
const likeBase: ChainShape = { period: 2_000, gas: 40e6, witnessBytes: 10e6, roundTrip: 0 }
const blocks = 30
const batches = Array.range(1, blocks / 3)

const jsonBytes = ({ witness }: MockNode): number => blocks * witness.length

const isProof = ({ outcome, request }: LoggedRequest): boolean => request === "prove" && outcome === "done"

const bytesOf = (downloads: ReadonlyArray<Download>): number => Number.sumAll(downloads.map(({ bytes }) => bytes))

/** A validator catches up with three minutes of quick blocks, with their witnesses, from a distant node. */
export const distantNode: Act = () =>
  Committee.run(1, quickChain, async (committee) => {
    const backlog = 720
    const began = performance.now()
    await committee.addBlocks(backlog)
    const pace = backlog * quickChain.period / (performance.now() - began)
    const { connections, requests } = committee.node
    return [
      { id: "validator-pace", value: pace, unit: "times the chain's", atLeast: 3 },
      { id: "requests-per-connection", value: requests / connections.size, unit: "requests", atLeast: 10 }
    ]
  })

/** A validator gets 30 large blocks at once, and then four times as many, whose JSON has 1,200 MB. */
export const largeWitnesses: Act = () =>
  Committee.run(1, likeBase, async (committee) => {
    const { node, programs } = committee
    const idle = committee.usage()
    await committee.addBlocks(blocks)
    const short = committee.usage()
    const cpu = short.cpuMillis - idle.cpuMillis
    const plain = +await programs.run([process.execPath, join(import.meta.dirname, "plainCopy.ts"), node.url, blocks])
    const stored = Number.sumAll(batches.map((batch) => statSync(committee.fileOf(0, batch)).size))
    await committee.addBlocks(4 * blocks)
    const { peakMiB } = committee.usage()
    return [
      { id: "witness-bytes-stored", value: stored / jsonBytes(node), unit: "of the JSON's", atMost: 0.5 },
      { id: "validator-cpu-per-block", value: cpu / blocks, unit: "ms" },
      { id: "validator-cpu", value: cpu / plain, unit: "times a plain copy's, aiming at 2" },
      { id: "validator-peak-memory", value: short.peakMiB, unit: "MiB" },
      // The garbage collector's timing moves a peak by some tens of MiB.
      { id: "peak-memory-with-fourfold-backlog", value: peakMiB / short.peakMiB, unit: "times as much", atMost: 1.25 }
    ]
  })

/** A real node with one worker proves 30 large blocks, whose witnesses four validators have. */
export const downloads: Act = () =>
  Committee.run(4, likeBase, async (committee) => {
    const { downloads: all, node, programs } = committee
    await committee.addBlocks(blocks)
    programs.start("prover", lignum("node --config node.json --proving-keys keys --proving-workers 1"))
    const proofs = () => readRequests(programs.at("keys")).filter(isProof)
    await until("the proofs", async () => proofs().length >= batches.length, 900)
    const shares = committee.urls.map((_, i) => bytesOf(all.filter(({ validator }) => validator === i)) / bytesOf(all))
    const early = proofs().filter(({ block, until: end }) => {
      return all.some(({ batch, began }) => batch === block! + 1 && began < end!)
    })
    return [
      { id: "witness-bytes-sent", value: bytesOf(all) / jsonBytes(node), unit: "of the JSON's", atMost: 0.5 },
      { id: "largest-share-of-four-validators", value: Math.max(...shares), unit: "of the bytes", atMost: 0.5 },
      { id: "downloads-during-the-proof-before", value: early.length, unit: "of 10", atLeast: batches.length - 1 }
    ]
  })
