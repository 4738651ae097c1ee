// @module-tag realtime
/** A command that stays running. Its processes are real, and the time is virtual. */
import { assert, describe, it } from "@effect/vitest"
import { Clock, Duration, Effect, Exit, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { spawn } from "node:child_process"
import fs from "node:fs"
import path from "node:path"
import { stringToHex } from "viem"
import { timeLimitOf, withTimeLimit } from "../../../src/prover/jobs/TimeLimit.ts"
import { isRunning } from "../../support/processes.ts"
import { MachineTime } from "../../laboratory/universe/MachineTime.ts"
import { alice, bob, headers, quiet, withBytes } from "../fixture.ts"
import { inRealTime, start, witness } from "./resident.ts"

describe("a command that stays running", () => {
  it.effect("starts with the first request, once for 100, and its start-up counts against no request", () =>
    Effect.gen(function*() {
      const { events, prove, remove, seen, starts, write } = yield* start({
        timeouts: { prove: "10 seconds", silence: "5 seconds" }
      })
      remove("ready")
      assert.deepStrictEqual(events("start"), [])
      const first = yield* Effect.forkChild(prove())
      yield* seen("start")
      yield* TestClock.adjust("20 seconds")
      write("ready")
      yield* Fiber.join(first)
      for (let i = 1; i < 100; i++) yield* prove()
      assert.deepStrictEqual([starts("prove").length, starts("verify").length, events("prove").length], [1, 1, 100])
      assert.deepStrictEqual(fs.readdirSync(path.resolve(events("prove")[0].output, "../..")), [])
    }))

  it.effect("keeps its proofs when the wall clock is set forward", () =>
    Effect.gen(function*() {
      const time = new MachineTime(yield* Clock.Clock)
      yield* Effect.gen(function*() {
        const { prove, seen, starts } = yield* start({}, 2)
        const long = yield* Effect.forkChild(prove("hang"))
        yield* seen("prove")
        time.error = 86_400_000
        yield* prove("good", 2)
        assert.deepStrictEqual([long.pollUnsafe(), starts("prove").length], [undefined, 1])
        yield* Effect.forkChild(Fiber.interrupt(long))
        yield* seen("cancel")
      }).pipe(Effect.provideService(Clock.Clock, time.clock))
    }))

  it.effect("says what it waits for while the command is not ready", () =>
    Effect.gen(function*() {
      const { notes, prove, remove, seen } = yield* start()
      remove("ready")
      yield* Effect.forkChild(prove())
      yield* seen("start")
      yield* TestClock.adjust("20 seconds")
      assert.match(notes.join(), /is not ready yet, and may take 10m.*flush its output/)
    }))

  it.effect("RW-3: merges, binds the mergers, and puts the tree's shape before the final proof", () =>
    Effect.gen(function*() {
      const { events, merge, mergersOf, mergeWork, prove, proveForL1, verify } = yield* start()
      const right = yield* merge(yield* prove("good", 2), yield* prove("good", 3), bob, quiet)
      const proof = yield* merge(yield* prove(), right, alice, quiet)
      assert.deepStrictEqual([mergeWork, mergersOf(proof)], [true, [bob, alice]])
      assert.deepStrictEqual(events("merge")[1].statement.merges, [0, 0, 2])
      assert.strictEqual(yield* proveForL1({ submitter: bob, proof, ancestry: undefined }, quiet), "0x00000201")
      const stolen = withBytes(proof, proof.bytes.replace(bob.slice(2).toLowerCase(), alice.slice(2).toLowerCase()))
      assert.match((yield* Effect.flip(verify(stolen))).reason, /it is wrong/)
      assert.match(
        (yield* Effect.flip(verify(withBytes(proof, proof.bytes.replace("0x000002", "0x000101"))))).reason,
        /it is wrong/
      )
      assert.match(
        (yield* Effect.flip(verify(withBytes(proof, proof.bytes.replace("0x000002", "0x020000"))))).reason,
        /more proofs than there are/
      )
      assert.match((yield* Effect.flip(verify(withBytes(proof, "0x00")))).reason, /tree/)
    }))

  it.effect("gives `encode` a part for each block if it does not merge", () =>
    Effect.gen(function*() {
      const { events, merge, mergersOf, prove, proveForL1 } = yield* start({ merges: false })
      const proof = yield* merge(yield* prove(), yield* prove("good", 2), bob, quiet)
      assert.strictEqual(yield* proveForL1({ submitter: bob, proof, ancestry: undefined }, quiet), "0x02")
      assert.deepStrictEqual([mergersOf(proof), events("merge")], [[], []])
    }))

  it.effect("is told apart by its faults, and proves again after each", () =>
    Effect.gen(function*() {
      const { events, prove, starts } = yield* start()
      for (
        const [data, reason, retry, restarts] of [
          ["refuse", /^it breaks a rule$/, false, 0],
          ["large", /4294967296 bytes, and `maxProofBytes` in .* allows at most 60000/, false, 0],
          ["fail", /resident failed to prove: out of GPU memory/, true, 0],
          ["wrong", /does not accept its own proof/, true, 0],
          ["unfit", /does not fit the request/, true, 0],
          ["missing", /wrote no file/, true, 0],
          ["crash", /exit code 3, last words: out of luck/, true, 1],
          ["garbage", /logs belong on standard error\): Proof generated./, true, 1],
          ["endless", /a line of more than/, true, 1],
          ["stranger", /request 999, which was never made/, true, 1]
        ] as const
      ) {
        yield* prove()
        const before = starts("prove").length
        const error = yield* Effect.flip(prove(data))
        assert.match(error.reason, reason)
        yield* prove()
        assert.deepStrictEqual([error.retry, starts("prove").length - before], [retry, restarts], data)
      }
      assert.strictEqual(starts("prove").filter(({ pid }) => isRunning(pid)).length, 1)
      assert.deepStrictEqual(fs.readdirSync(path.resolve(events("prove")[0].output, "../..")), [])
    }))

  it.live("is restarted if it closes its output", () =>
    Effect.gen(function*() {
      const { prove } = yield* start()
      assert.match((yield* Effect.flip(prove("close"))).reason, /closed its standard output/)
      yield* prove()
    }))

  it.effect("is started after ever longer pauses while it fails to start", () =>
    Effect.gen(function*() {
      const { prove, remove, warnings, write } = yield* start()
      write("broken")
      assert.match((yield* Effect.flip(prove())).reason, /exit code 3/)
      for (const [count, pause] of [[2, "1 second"], [3, "2 seconds"], [4, "0 seconds"]] as const) {
        yield* inRealTime("the node has warned", () => warnings.length === count)
        yield* TestClock.adjust(pause)
      }
      assert.deepStrictEqual(warnings.map((warning) => /again (.*?):/.exec(warning)![1]), [
        "now",
        "in 1s",
        "in 2s",
        "in 4s"
      ])
      remove("broken")
      yield* TestClock.adjust("4 seconds")
      yield* prove()
    }))

  it.effect("fails its request, and pauses, if it breaks the protocol as soon as it is ready", () =>
    Effect.gen(function*() {
      const { prove, warnings, write } = yield* start()
      write("chatty")
      assert.match((yield* Effect.flip(prove())).reason, /Welcome!/)
      yield* inRealTime("the node has warned twice", () => warnings.length === 2)
      assert.match(warnings[1]!, /again in 1s/)
    }))

  it.effect("hangs if it is silent, but not while an earlier request makes progress", () =>
    Effect.gen(function*() {
      const { prove, proveBlock, seen, starts, write } = yield* start({ timeouts: { silence: "10 seconds" } }, 2)
      const stages: Array<string> = []
      const first = yield* Effect.forkChild(
        proveBlock(witness("slow"), alice, ({ stage }) => Effect.sync(() => stages.push(stage)))
      )
      yield* seen("prove")
      const queued = yield* Effect.forkChild(Effect.flip(prove("hang")))
      yield* seen("prove", 2)
      yield* TestClock.adjust("9 seconds")
      write("progress")
      yield* inRealTime("the proof is halfway", () => stages.includes("halfway"))
      yield* TestClock.adjust("9 seconds")
      write("finish")
      yield* Fiber.join(first)
      assert.strictEqual(starts("prove").length, 1)
      yield* TestClock.adjust("10 seconds")
      assert.match((yield* Fiber.join(queued)).reason, /silent for 10s; `timeouts.silence`/)
      yield* prove()
    }))

  it.effect.each([
    ["the manifest's limit, which then doubles", undefined, [10, 20, 40]],
    ["`proving.timeLimit`, even above the manifest's limit", Duration.seconds(25), [25]]
  ])("ND-4: gets for a job's proof %s", ([, configured, limits]) =>
    Effect.gen(function*() {
      const system = yield* start({ timeouts: { prove: "10 seconds" } })
      const earlier = []
      for (const seconds of limits) {
        const limit = { subject: "block 1", ...timeLimitOf(configured, system, earlier) }
        const attempt = yield* Effect.forkChild(Effect.flip(withTimeLimit(limit, quiet, () => system.prove("hang"))))
        yield* TestClock.adjust(earlier.length < 2 ? 0 : "1 second")
        yield* system.seen("prove", earlier.length + 1)
        yield* TestClock.adjust(Duration.seconds(seconds))
        earlier.push(yield* Fiber.join(attempt))
        assert.include(earlier.at(-1).reason, `${seconds}s without progress; \`proving.timeLimit\` can allow more`)
        if (configured === undefined)
          yield* inRealTime("the node has warned", () => system.warnings.length === earlier.length)
        else yield* TestClock.adjust("1 minute")
      }
    }))

  it.effect("OC-4: is told to cancel, and is restarted if it ignores that", () =>
    Effect.gen(function*() {
      const { events, prove, seen, starts } = yield* start()
      for (
        const [data, cancels, wait, processes] of [["hang", 1, "0 seconds", 1], ["deaf", 2, "1 minute", 2]] as const
      ) {
        const proving = yield* Effect.forkChild(prove(data))
        yield* inRealTime("the command has the witness", () => events("prove").at(-1)?.witness.data === data)
        yield* Fiber.interrupt(proving)
        yield* seen("cancel", cancels)
        yield* TestClock.adjust(wait)
        yield* prove()
        assert.strictEqual(starts("prove").length, processes)
      }
    }))

  it.effect("is replaced after three answers `failed` in a row, and when the node suspects it", () =>
    Effect.gen(function*() {
      const { events, prove, restart, starts, verify } = yield* start()
      for (const data of ["fail", "fail", "good", "fail", "fail", "fail"]) yield* Effect.exit(prove(data))
      const proof = yield* prove()
      yield* restart("prover")
      yield* prove()
      const requests = starts("prove").map(({ pid }) => events("prove").filter((event) => event.pid === pid).length)
      assert.deepStrictEqual(requests, [6, 1, 1])

      const verified = events("verify").length
      yield* Effect.andThen(restart("verifier"), verify(proof))
      assert.deepStrictEqual([starts("verify").length, events("verify").length], [2, verified + 1])
    }))

  it.effect("is replaced after three failures of one kind, although other requests succeed", () =>
    Effect.gen(function*() {
      const { merge, prove, starts } = yield* start()
      const parts = [yield* prove("good", 2), yield* prove("good", 3)]
      for (let i = 0; i < 3; i++) yield* Effect.andThen(Effect.flip(prove("fail")), merge(...parts, bob, quiet))
      assert.lengthOf(starts("prove"), 2)
    }))

  it.effect("is replaced after `recycleAfter` proofs, once the open ones are done", () =>
    Effect.gen(function*() {
      const { events, prove, seen, starts, write } = yield* start({ recycleAfter: 2 }, 2)
      const slow = yield* Effect.forkChild(prove("slow"))
      yield* seen("prove")
      yield* prove()
      const rest = yield* Effect.forkChild(Effect.all([prove(), prove(), prove()], { concurrency: 3 }))
      write("finish")
      yield* Fiber.join(slow)
      yield* Fiber.join(rest)
      assert.deepStrictEqual(
        starts("prove").map(({ pid }) => events("prove").filter((event) => event.pid === pid).length),
        [2, 2, 1]
      )
      assert.strictEqual(starts("verify").length, 1)
    }))

  it.effect("OC-1: blames nobody for a proof that crashes or hangs the verifier, and verifies the others", () =>
    Effect.gen(function*() {
      const { events, prove, seen, starts, verify } = yield* start()
      const proof = yield* prove()
      const check = (text: string) => verify(withBytes(proof, `0x00${stringToHex(text).slice(2)}`))
      const [crash, other] = yield* Effect.all([Effect.exit(check("crash")), Effect.flip(check("wrong!"))], {
        concurrency: 2
      })
      assert.isTrue(Exit.hasDies(crash))
      assert.strictEqual(other.reason, "it is wrong")
      const before = events("verify").length
      const hang = yield* Effect.forkChild(Effect.exit(check("hang")))
      yield* seen("verify", before + 1)
      const next = yield* Effect.forkChild(prove("good", 2))
      yield* seen("prove", 2)
      yield* TestClock.adjust("29 seconds")
      yield* TestClock.adjust("1 second")
      assert.isTrue(Exit.hasDies(yield* Fiber.join(hang)))
      yield* Fiber.join(next)
      assert.strictEqual(starts("prove").length, 1)
    }))

  it.live("leaves no process and no file when the node is killed", () =>
    Effect.gen(function*() {
      const { events, keys, seen } = yield* start()
      const source = (file: string) => JSON.stringify(path.resolve(import.meta.dirname, "../../../src", file))
      const script = `
        import { Effect } from "effect"
        import { openCommand } from ${source("proofs/command/CommandProofs.ts")}
        import { rangeClaim } from ${source("proofs/MergedProofs.ts")}
        const keys = ${JSON.stringify(keys)}
        const leaf = { blockHash: "${headers[1]!.hash}", prover: "${alice}", proverFees: 1n, proverGas: 1n }
        await Effect.runPromise(Effect.scoped(Effect.gen(function*() {
          const allowed = { allowRead: [${JSON.stringify(import.meta.dirname)}], allowWrite: [keys] }
          const { prover: { verify } } = yield* openCommand({ keys, workers: 1, ...allowed })
          yield* verify({ statement: rangeClaim(leaf.blockHash, [leaf]), proof: Buffer.from("hang") })
        })))`
      const node = yield* Effect.acquireRelease(
        Effect.sync(() => spawn(process.execPath, ["--input-type=module", "--eval", script], { stdio: "inherit" })),
        (child) => Effect.sync(() => child.kill("SIGKILL"))
      )
      yield* seen("verify")
      const [{ pid, proof }] = events("verify")
      assert.isTrue(fs.existsSync(proof))
      node.kill("SIGKILL")
      yield* inRealTime(
        "the command and its folder are gone",
        () => !isRunning(pid) && !fs.existsSync(path.resolve(proof, "../.."))
      )
    }))

  it.effect("must be named by the manifest if the command merges", () =>
    Effect.gen(function*() {
      assert.match(
        (yield* Effect.flip(start({ protocol: 1 }))).message,
        /"protocol": 2, which `merges` and `recycleAfter` need/
      )
    }))
})
