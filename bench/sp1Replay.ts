/**
 * A REPLAY: one real node sends a recorded SP1 proof to another over libp2p, which verifies it with SP1's
 * real verifier. Then it sends three changed ones. Nothing is proven here, and nothing is settled.
 *
 * The folder of `--inputs` needs `proof.bin`, `program_vk.bin` and `public_values.bin` from
 * crates/verifier/sp1/tests/fixtures of https://github.com/eth-act/ere at 8961a4e, each with `sp1-` before its name.
 */
import { Effect, Schedule } from "effect"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { BadInput, type Bar, type Bench, median } from "./Report.ts"
import { type Rig, startRig } from "./rig/Rig.ts"
import type { RigNode } from "./rig/RigNode.ts"
import { writeStandIn } from "./rig/StandIn.ts"
import type { Verdict } from "./sp1-replay/prover.ts"
import { readRecording, type Recording, type Variant, variants } from "./sp1-replay/Recording.ts"
import { refusalOf, refusals, verifyStark } from "./sp1-replay/Sp1Verifier.ts"

/** What the receiver made of one proof. */
interface Outcome {
  readonly variant: Variant
  readonly refusal: string | undefined
  /** Whether the node accepted the proof. */
  readonly isAccepted: boolean
  readonly bytesReceived: number
  /** The change of the sender's score. */
  readonly points: number
}

/** The recorded proof comes twice, so that three faults do not disconnect the sender. */
const sent: ReadonlyArray<Variant> = ["recorded", "recorded", "changed-bit", "changed-public-values", "appended-bytes"]

/** A change of the score that only a fault explains. The decay of the sender's merits takes at most 10 points. */
const penalty = -11

const readInputs = (folder: string): Recording => {
  let recording: Recording
  try {
    recording = readRecording(folder)
  } catch (error) {
    throw new BadInput(`cannot read the recorded proof: ${(error as Error).message}`)
  }
  const refusal = refusalOf(recording.proof, recording)
  if (refusal !== undefined) throw new BadInput(`${folder} has no valid compressed proof of SP1 6.1: ${refusal}`)
  return recording
}

const makeKeys = (inputs: string) =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const keys = mkdtempSync(join(tmpdir(), "lignum-sp1-replay-"))
      const command = [process.execPath, join(import.meta.dirname, "sp1-replay/prover.ts"), inputs, "node-2"]
      // The limit admits the appended bytes, so that the adapter must refuse them.
      writeStandIn(keys, { manifest: { system: "sp1-replay", command, maxProofBytes: 2_000_000 } })
      writeFileSync(join(keys, "verdicts.log"), "")
      return keys
    }),
    (keys) => Effect.sync(() => rmSync(keys, { recursive: true }))
  )

const readVerdicts = ({ keys }: Rig): ReadonlyArray<Verdict> =>
  readFileSync(join(keys, "verdicts.log"), "utf8").split("\n").slice(0, -1).map((line) => JSON.parse(line))

/** The receiver's view. It has the sender's score only while they are connected. */
const observe = Effect.fnUntraced(function*(receiver: RigNode) {
  const { forest, peers } = yield* Effect.repeat(receiver.state, {
    until: ({ peers }) => peers !== null && peers.connected.length > 0,
    schedule: Schedule.spaced("250 millis")
  })
  const { counters } = yield* receiver.gossip
  return { proofs: forest.proofs, score: peers!.connected[0]!.score, bytes: counters.bytesReceived }
}, Effect.timeoutOrElse({ duration: "2 minutes", orElse: () => Effect.die(new Error("the receiver shows no peer")) }))

const send = Effect.fnUntraced(function*(rig: Rig, receiver: RigNode, variant: Variant) {
  const before = yield* observe(receiver)
  const { hash, number } = yield* rig.addBlock({ gas: 1_000n, data: variant })
  const verdict = () => readVerdicts(rig).find(({ blockHash }) => blockHash === hash)
  yield* rig.until(`the receiver has verified the ${variant} proof`, Effect.sync(() => verdict() !== undefined))

  const outcome = Effect.map(observe(receiver), (after): Outcome => ({
    variant,
    refusal: verdict()!.refusal,
    isAccepted: after.proofs.some(({ to }) => to === number),
    bytesReceived: after.bytes - before.bytes,
    points: Math.round(after.score - before.score)
  }))
  // The node shows the effect of a verdict a moment later.
  const hasEffect = Effect.map(outcome, ({ isAccepted, points }) => isAccepted ? points > 0 : points <= penalty)
  yield* Effect.timeoutOption(rig.until("the verdict has an effect", hasEffect), "30 seconds")
  return yield* outcome
})

const replay = Effect.fnUntraced(function*(inputs: string, progress: (line: string) => void) {
  const rig = yield* startRig({ prover: yield* makeKeys(inputs) })
  const proving = { allowRead: [import.meta.dirname, resolve(inputs)], allowWrite: [rig.keys] }
  const [receiver] = yield* rig.startNodes(2, { config: { work: { strategy: "greedy" }, proving } })
  yield* rig.until(
    "the nodes are connected",
    Effect.sync(() => receiver!.log.some(({ code }) => code === "PeersFound"))
  )
  return yield* Effect.forEach(
    sent,
    (variant) =>
      Effect.tap(
        send(rig, receiver!, variant),
        ({ refusal }) => Effect.sync(() => progress(`${variant}: ${refusal ?? "valid"}`))
      )
  )
}, Effect.scoped)

const barsOf = (runs: ReadonlyArray<ReadonlyArray<Outcome>>, size: number): ReadonlyArray<Bar> => {
  const of = (variant: Variant, value: (outcome: Outcome) => number | boolean): number =>
    median(runs.map((outcomes) => Number(value(outcomes.find((it) => it.variant === variant)!))))
  const refused = (variant: Variant, reason: string): ReadonlyArray<Bar> => [
    {
      id: `${variant}-refused`,
      value: of(variant, (it) => !it.isAccepted && it.refusal === reason),
      unit: "proofs",
      atLeast: 1
    },
    { id: `${variant}-score`, value: of(variant, ({ points }) => points), unit: "points", atMost: penalty }
  ]
  return [
    { id: "recorded-received", value: of("recorded", (it) => it.bytesReceived), unit: "bytes", atLeast: size },
    { id: "recorded-accepted", value: of("recorded", (it) => it.isAccepted), unit: "proofs", atLeast: 1 },
    ...refused("changed-bit", refusals.stark),
    ...refused("changed-public-values", refusals.digest),
    ...refused("appended-bytes", refusals.length)
  ]
}

export const bench: Bench = {
  runs: 1,
  flags: {
    inputs: "the folder with sp1-proof.bin, sp1-program_vk.bin and sp1-public_values.bin: see examples/sp1/README.md"
  },
  measure: async ({ flags, progress, runs }) => {
    if (flags["inputs"] === undefined) throw new BadInput("name the recorded proof's folder with --inputs")
    const inputs = resolve(flags["inputs"])
    const { program, proof } = readInputs(inputs)
    const outcomes = await Effect.runPromise(Effect.replicateEffect(replay(inputs, progress), runs))
    const alone = Object.entries(variants).filter(([, change]) => verifyStark(change(proof), program))
    return {
      bars: barsOf(outcomes, proof.length),
      details: {
        replay: "the proof is recorded and of a test program; nodes, network and verifier are real",
        acceptedByTheVerifierAlone: alone.map(([variant]) => variant),
        outcomes: outcomes[0]
      }
    }
  }
}
