// @module-tag realtime
/** `lignum-sp1` with STAND-INS for SP1's GPU server. No GPU takes part. */
import { beforeAll, describe, expect, it } from "@effect/vitest"
import { Context, Effect, Fiber, Layer, Schema } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import fs from "node:fs"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { WitnessParts } from "../../../src/proofs/command/MissingParts.ts"
import { startLine } from "../../../src/proofs/command/ProtocolLines.ts"
import { WitnessFiles } from "../../../src/proofs/WitnessFile.ts"
import * as CommandProofs from "../../../src/proofs/command/CommandProofs.ts"
import { ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { alice, quiet } from "../../proofs/fixture.ts"
import { isRunning } from "../../support/processes.ts"
import { canBuildSp1 } from "../../support/rust.ts"
import { allowStage, buildEngines, openStage, setVariables, standIn, startCounter, warningsOf } from "./engines.ts"
import { counterChain } from "./headers.ts"

/** SP1 names a server's socket by its card alone, so the tests use cards that no machine has. */
const cards = [9_000, 9_001, 9_002, 9_003]
const useCards = (list) => setVariables({ SP1_GPU: list, SP1_GPU_SERVER: standIn, SP1_GPU_MEMORY: "1000" })
const [witness] = counterChain([Uint8Array.of(1)]).map(Schema.decodeUnknownSync(Schema.toCodecJson(BlockWitness)))
const openProver = ({ keys }) =>
  Effect.map(
    Layer.build(CommandProofs.layer({ keys, workers: 1, ...allowStage(keys) })),
    (built) => Context.get(built, ProofSystem).proveBlock(witness, alice, quiet)
  )

describe.skipIf(!canBuildSp1())("GPUs", { timeout: 3_600_000 }, () => {
  beforeAll(buildEngines, 2 * 3_600_000)

  it.live("four cards prove at once with four lasting servers, and all batches settle after one is killed and one hangs", () =>
    Effect.gen(function*() {
      const stage = yield* openStage()
      yield* useCards(cards.join(", "))
      const rig = yield* startCounter(stage, 8)
      const [node] = yield* rig.startNodes(1)
      stage.set("hold")
      yield* rig.addBlocks(32)
      yield* stage.seen("begin", 4)
      expect(stage.events("begin").map(({ device }) => device).sort()).toEqual(cards)
      expect((yield* node.state).work.hosts).toMatchObject([{ slots: 5, forUpdates: 1 }])
      stage.clear("hold")
      yield* rig.settled(32, "20 minutes")
      expect(stage.events("end").length).toBeGreaterThanOrEqual(50)
      expect([stage.events("start").length, stage.events("setup").length]).toEqual([4, 4])
      const forL1 = stage.events("begin").filter(({ mode }) => mode === "GROTH16")
      expect(new Set(forL1.map(({ device }) => device))).toEqual(new Set([cards[0]]))
      const [killed, hung] = stage.events("start")
      expect(Object.keys(killed.variables).filter((name) => /^SP1_WORKER|CHUNK_THRESHOLD$/.test(name))).toEqual([])

      stage.set("hold")
      const begun = stage.events("begin").length
      yield* rig.addBlocks(8)
      yield* stage.seen("begin", begun + 4)
      process.kill(killed.pid, "SIGKILL")
      stage.set(`hang-${hung.device}`)
      stage.clear("hold")
      yield* rig.settled(40, "10 minutes")
      expect(stage.events("start").slice(4).map(({ device }) => device)).toEqual([killed.device, hung.device])
      expect(warningsOf(node)).toEqual([
        expect.stringMatching(/its server has ended/),
        expect.stringMatching(/its server has hung/)
      ])
      const hasRemains = ({ pid, trace }) => isRunning(pid) || fs.existsSync(trace)
      yield* rig.until("no executor is left", Effect.sync(() => !stage.events("executor").some(hasRemains)))

      yield* node.stop("SIGKILL")
      yield* rig.until(
        "all servers have ended",
        Effect.sync(() => !stage.events("start").some(({ pid }) => isRunning(pid)))
      )
    }))

  it.live("a host starts only the servers that its memory can keep", () =>
    Effect.gen(function*() {
      const stage = yield* openStage()
      yield* setVariables({ SP1_GPU: cards.join(), SP1_GPU_SERVER: standIn })
      fs.writeFileSync(stage.at("memory"), "36000")
      const command = yield* Effect.acquireRelease(
        Effect.sync(() => spawn("lignum-sp1", ["serve"], { cwd: stage.keys, stdio: ["pipe", "pipe", "inherit"] })),
        (child) => Effect.promise(() => once(child.stdin.end() && child, "exit"))
      )
      command.stdin.write(`${startLine("prove", 1, 36_000)}\n`)
      const [ready] = yield* Effect.promise(() => once(command.stdout, "data"))
      yield* stage.seen("setup", 2)
      const kept = Math.max(...stage.events("keep").map(({ mebibytes }) => mebibytes))
      expect(JSON.parse(ready)).toMatchObject({ workers: 2, memory: { resident: kept } })
    }))

  it.live("the confined command starts its dry run", () =>
    Effect.gen(function*() {
      const stage = yield* openStage("--quick", "--dry-run", "evm-dry-run")
      yield* useCards("9000")
      fs.writeFileSync(stage.at("witness"), Uint8Array.of(1))
      const file = { size: 1, sha256: toHex32(0n) }
      const ofSource = new BlockWitness({ ...witness, data: { source: {} }, file })
      const built = yield* Layer.build(CommandProofs.layer({ keys: stage.keys, workers: 1, ...allowStage(stage.keys) }))
      const proving = Context.get(built, ProofSystem).proveBlock(ofSource, alice, quiet).pipe(
        Effect.provideService(WitnessFiles, () => Effect.succeed(stage.at("witness"))),
        Effect.provideService(WitnessParts, () => Effect.die("no part is missing"))
      )
      expect((yield* proving).statement.leaves).toMatchObject([{ blockHash: witness.header.hash }])
    }))

  it.live("a broken card takes no work from the others, and a second node cannot have a card", () =>
    Effect.gen(function*() {
      const stage = yield* openStage()
      stage.set(`broken-${cards[0]}`)
      yield* useCards(cards.slice(0, 2).join())
      const prove = yield* openProver(stage)
      yield* Effect.replicateEffect(prove, 3)
      yield* useCards(String(cards[1]))
      expect((yield* Effect.flip(yield* openProver(stage))).message).toMatch(
        /another node on this machine uses GPU 9001. Stop it, or/
      )
    }))

  it.live("a card that cannot start, a false proof and a cancel each cost one attempt", () =>
    Effect.gen(function*() {
      const stage = yield* openStage()
      stage.set(`broken-${cards[0]}`)
      yield* useCards(String(cards[0]))
      const prove = yield* openProver(stage)
      expect((yield* Effect.flip(prove)).message).toMatch(/GPU 9000: its server has ended/)
      stage.clear(`broken-${cards[0]}`)
      yield* stage.seen("setup", 1)
      stage.set("false-proof")
      expect((yield* Effect.flip(prove)).message).toMatch(/a GPU has made a false proof/)
      yield* stage.seen("setup", 2)
      stage.set("hold")
      yield* Fiber.interrupt(yield* Effect.tap(Effect.forkChild(prove), stage.seen("begin", 2)))
      yield* stage.seen("setup", 3)
      stage.clear("hold")
      yield* prove
    }))
})
