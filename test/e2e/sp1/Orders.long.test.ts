// @module-tag realtime
/** Single orders of `lignum-sp1` at STAND-INS for Succinct's network and for a cluster. No real service takes part. */
import { beforeAll, describe, expect, it } from "@effect/vitest"
import { Context, Effect, Fiber, Layer, Schedule, Schema } from "effect"
import { execFileSync } from "node:child_process"
import fs from "node:fs"
import { join } from "node:path"
import { privateKeyToAddress } from "viem/accounts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { toAddress } from "../../../src/domain/Hash.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import * as CommandProofs from "../../../src/proofs/command/CommandProofs.ts"
import { ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { Purse } from "../../../src/proofs/Purse.ts"
import { makeJobPurse } from "../../../src/prover/jobs/JobPurse.ts"
import { blockJob } from "../../../src/prover/jobs/ProofJobs.ts"
import { embeddedStore } from "../../../src/prover/node/EmbeddedStore.ts"
import { openPurchases } from "../../../src/prover/store/Purchases.ts"
import { alice, quiet } from "../../proofs/fixture.ts"
import { canBuildSp1 } from "../../support/rust.ts"
import { until } from "../../support/until.ts"
import { allowStage, buildEngines, openStage, setVariables, standIn, startService } from "./engines.ts"
import { counterChain } from "./headers.ts"
import { configuration, opStackChain } from "./opStack.ts"
import { bin, makeKeys } from "./tools.ts"

const decode = Schema.decodeUnknownSync(Schema.toCodecJson(BlockWitness))
const witnesses = counterChain(Array.from({ length: 40 }, (_, i) => Uint8Array.of(i + 1))).map((each) => decode(each))
const dailyBudget = 10n ** 18n

/** A command with the node's record of purchases. It notes its process id, so that a test can kill it. */
const openBuyer = Effect.fnUntraced(function*({ at, keys }) {
  const manifest = JSON.parse(fs.readFileSync(join(keys, "manifest.json"), "utf8"))
  const command = ["sh", "-c", `echo $$ >> '${at("pids")}'; exec lignum-sp1 serve`]
  fs.writeFileSync(join(keys, "manifest.json"), JSON.stringify({ ...manifest, command }))
  const built = yield* Layer.build(
    Layer.provideMerge(embeddedStore(":memory:"), CommandProofs.layer({ keys, workers: 1, ...allowStage(keys) }))
  )
  const system = Context.get(built, ProofSystem)
  const book = yield* Effect.provideContext(openPurchases({ dailyBudget, atLoss: true }), built)
  /** One attempt at a job. `change` replaces parts of its purse. */
  const attempt = Effect.fnUntraced(function*(witness, { change = (purse) => purse, prover = alice } = {}) {
    const purse = yield* makeJobPurse(book, undefined, yield* blockJob(system, witness, prover))
    return yield* Effect.provideService(system.proveBlock(witness, prover, quiet), Purse, change(purse))
  })
  /** Only the process that proves has the threads that call the service. */
  const isProver = (pid) =>
    fs.globSync(`/proc/${pid}/task/*/comm`).some((file) => fs.readFileSync(file, "utf8").startsWith("tokio"))
  const kill = () => {
    const pids = fs.readFileSync(at("pids"), "utf8").trim().split("\n")
    process.kill(pids.findLast(isProver), "SIGKILL")
  }
  const prove = (witness, options) =>
    Effect.retry(attempt(witness, options), { times: 4, schedule: Schedule.spaced("1 second") })
  return { attempt, prove, kill, system, counted: Effect.map(book.prices, ({ left }) => dailyBudget - left) }
})

const common = [
  "get_balance",
  "get_program",
  "create_artifact",
  "upload",
  "get_nonce",
  "request_proof",
  "get_proof_request_status",
  "download"
]
const calls = {
  network: [...common, "get_proof_request_params", "get_provers_by_uptime", "get_proof_request_details"],
  cluster: common
}

describe.skipIf(!canBuildSp1())("orders", { timeout: 3_600_000 }, () => {
  beforeAll(buildEngines, 2 * 3_600_000)

  for (const kind of ["network", "cluster"]) {
    it.live(`a ${kind} sells each proof once, wherever the command is killed, and whichever message is lost`, () =>
      Effect.gen(function*() {
        const stage = yield* openStage()
        yield* startService(stage, kind)
        const { attempt, counted, kill, prove } = yield* openBuyer(stage)
        const left = [...witnesses]
        const expectOnePurchase = Effect.fnUntraced(function*(fault, disturb) {
          const witness = left.shift()
          yield* disturb(witness)
          yield* prove(witness)
          expect([fault, stage.events("request").length]).toEqual([fault, witnesses.length - left.length])
        })
        const killDuring = (call) => (witness) =>
          Effect.gen(function*() {
            const count = () => stage.events("call").filter((each) => each.call === call).length
            const before = count()
            stage.set(`hold-${call}`)
            const first = yield* Effect.forkChild(Effect.flip(attempt(witness)))
            yield* until(`the service has got ${call}`, () => count() > before)
            kill()
            yield* Fiber.join(first)
            stage.clear(`hold-${call}`)
          })
        const killAt = (step, isStored) => (witness) => {
          const dying = (purse) => (...line) =>
            Effect.andThen(
              isStored ? purse[step](...line) : Effect.void,
              Effect.andThen(Effect.sync(kill), Effect.never)
            )
          return Effect.flip(attempt(witness, { change: (purse) => ({ ...purse, [step]: dying(purse) }) }))
        }
        const setting = (file) => () => Effect.sync(() => stage.set(file))

        yield* expectOnePurchase("create_program", killDuring("create_program"))
        for (const call of calls[kind]) {
          yield* expectOnePurchase(`killed in ${call}`, killDuring(call))
          yield* expectOnePurchase(`lost answer to ${call}`, setting(`lose-${call}`))
        }
        yield* expectOnePurchase("lost request", setting("drop-request_proof"))
        for (const step of ["buy", "correct"]) {
          for (const isStored of [false, true])
            yield* expectOnePurchase(`killed at ${step}, ${isStored}`, killAt(step, isStored))
        }

        const purchases = stage.events("purchase")
        expect(new Set(purchases.map(({ values }) => values)).size).toBe(witnesses.length - left.length)
        const count = purchases.length
        const gas = purchases.reduce((sum, each) => sum + each.gas, 0)
        const charged = kind === "network" ? purchases.reduce((sum, { cost }) => sum + Number(cost), 0) : 1e8 * gas
        // Two orders never reached the cluster, which cannot show that. They count as spent.
        const lost = kind === "cluster" ? 2 : 0
        expect(Number(yield* counted) / charged).toBeCloseTo((count + lost) / count, 2)
      }))

    it.live(`the stand-in for a ${kind} answers the SDK's own client, which signs the same fields`, () =>
      Effect.gen(function*() {
        const stage = yield* openStage()
        const url = yield* startService(stage, kind)
        expect(execFileSync(standIn, ["sdk", kind, url, join(bin, "echo.elf")], { cwd: stage.keys, encoding: "utf8" }))
          .toBe("echo\n")
        yield* (yield* openBuyer(stage)).attempt(witnesses[0])
        const own = ["nonce", "vk_hash", "stdin_uri", "deadline", "cycle_limit", "gas_limit", "public_values_hash"]
        const [sdk, lignum] = stage.events("request").map(({ body }) =>
          Object.entries(body).filter(([field]) => !own.includes(field))
        )
        expect(lignum).toEqual(sdk)
        // A gateway with a list of users checks who uploads.
        if (kind === "cluster")
          expect(stage.events("artifact").at(-1).signer).toBe(stage.events("request")[1].requester)
      }))
  }

  it.live("an invalid block, the L1 key and a cancelled auction cost nothing", () =>
    Effect.gen(function*() {
      const stage = yield* openStage()
      yield* startService(stage, "network")
      const { attempt, counted } = yield* openBuyer(stage)
      expect(yield* Effect.flip(attempt(new BlockWitness({ ...witnesses[0], data: "0x09" })))).toMatchObject({
        retry: false
      })
      const prover = toAddress(privateKeyToAddress(fs.readFileSync(process.env.SP1_KEY_FILE, "utf8").trim()))
      expect((yield* Effect.flip(attempt(witnesses[0], { prover }))).message).toMatch(/has the node's L1 key/)
      expect(stage.events("call")).toEqual([])

      stage.set("no-bids")
      const waiting = yield* Effect.forkChild(attempt(witnesses[0]))
      yield* until(
        "the order waits",
        () => stage.events("call").some(({ call }) => call === "get_proof_request_status")
      )
      expect(yield* counted).toBeGreaterThan(0n)
      yield* Fiber.interrupt(waiting)
      yield* until("it costs nothing", Effect.map(counted, (wei) => wei === 0n))

      stage.set("hold-request_proof")
      const unanswered = yield* Effect.forkChild(attempt(witnesses[0]))
      yield* stage.seen("request", 2)
      yield* Fiber.interrupt(unanswered)
      yield* until("an order without an answer costs nothing", Effect.map(counted, (wei) => wei === 0n))
      for (const fault of ["hold-request_proof", "no-bids"]) stage.clear(fault)
      yield* Effect.sleep("3 seconds")
      expect(stage.events("purchase")).toEqual([])
    }))

  it.live("after a prover has failed an order, only the highly available ones may bid", () =>
    Effect.gen(function*() {
      const stage = yield* openStage()
      yield* startService(stage, "network")
      const { attempt } = yield* openBuyer(stage)
      stage.set("false-proof")
      yield* Effect.flip(attempt(witnesses[0]))
      yield* attempt(witnesses[0])
      yield* attempt(witnesses[1])
      expect(stage.events("bidders").map(({ isNarrow }) => isNarrow)).toEqual([false, true, false])
    }))

  it.live("a proof that is missing for a while is not bought again, and false proofs pause the buying", () =>
    Effect.gen(function*() {
      const stage = yield* openStage()
      yield* startService(stage, "network")
      const { attempt } = yield* openBuyer(stage)
      stage.set("missing")
      expect(yield* Effect.flip(attempt(witnesses[0]))).toMatchObject({
        byService: true,
        reason: expect.stringMatching(/does not deliver it/)
      })
      stage.clear("missing")
      yield* attempt(witnesses[0])
      for (const witness of witnesses.slice(1, 4)) {
        stage.set("false-proof")
        expect((yield* Effect.flip(attempt(witness))).reason).toMatch(/its proof is false/)
      }
      expect(yield* Effect.flip(attempt(witnesses[4]))).toMatchObject({
        byService: true,
        reason: expect.stringMatching(/nothing for an hour/)
      })
      expect(stage.events("purchase").length).toBe(4)
    }))

  for (const kind of ["network", "cluster"]) {
    it.live(`a range proof, which names no prover, ${kind === "network" ? "never goes to the network" : "may go to a cluster"}`, () =>
      Effect.gen(function*() {
        const stage = yield* openStage()
        const keys = stage.at("range")
        makeKeys(keys, "op-stack", "--quick", "--rules", configuration, "--range", join(bin, "echo.elf"))
        yield* startService(stage, kind)
        const { attempt } = yield* openBuyer({ ...stage, keys })
        const proving = attempt(decode(opStackChain(1)[0]))
        if (kind === "network")
          expect((yield* Effect.flip(proving)).message).toMatch(/has a range program, whose proofs name no prover/)
        else yield* Effect.replicateEffect(proving, 2)
        expect(stage.events("purchase").length).toBe(kind === "network" ? 0 : 2)
      }))
  }

  it.live("a real compressed proof of `counter` comes from the service and from a GPU's server, and the node's verifier accepts it", () =>
    Effect.gen(function*() {
      const stage = yield* openStage("--sp1-verifier", "0x5FbDB2315678afecb367f032d93F642f64180aa3")
      const source = fs.readFileSync(join(packageRoot, "examples/sp1/prover/src/step.rs"), "utf8")
      const forSmallHost = [...source.matchAll(/^ +\("(\w+)", "(.+)"\),$/gm)].map(([, name, value]) => [name, value])
      yield* Effect.scoped(Effect.gen(function*() {
        yield* startService(
          stage,
          "cluster",
          Object.fromEntries(forSmallHost.filter(([name]) => !name.startsWith("GAS")))
        )
        const { attempt, system } = yield* openBuyer(stage)
        expect((yield* Effect.flip(attempt(witnesses[1]))).message).toMatch(
          /its proof is false: it is not a compressed proof/
        )
        stage.set("real")
        yield* system.verify(yield* attempt(witnesses[0]))
      }))
      yield* setVariables({ SP1_GPU: "9004", SP1_GPU_SERVER: standIn })
      const { attempt, system } = yield* openBuyer(stage)
      yield* system.verify(yield* attempt(witnesses[0]))
    }))
})
