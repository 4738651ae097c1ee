/** Runs the three programs on a platform, kills them, and expects them to settle blocks. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert } from "@effect/vitest"
import { Effect, Logger, Record } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { machineMebibytes } from "../../../src/platform/process/MachineMemory.ts"
import { temporaryFolder } from "../examples/guideShell.ts"
import { startContainer } from "./container.ts"
import { image, imageMounts } from "./image.ts"
import { openNetwork } from "./network.ts"
import { deployed } from "./rollup.ts"
import { until } from "../../support/until.ts"

/** Starts the three programs at new addresses, on the volumes of any earlier start. */
const startAll = ({ base, folder, network, platform, rollup }) =>
  Effect.all(Record.fromIterableWith(["validator", "post", "node"], (program) => [
    program,
    Effect.gen(function*() {
      const stated = platform.prepare(program, join(folder, program), { ...rollup, proxy: network.proxy })
      const place = yield* network.attach(stated.port)
      network.routes.set(`${program}.example`, place.door)
      const mounts = [...base, ...stated.mounts, rollup.chainMount]
      return { ...stated, ask: place.ask, ...yield* startContainer(place, { ...stated, mounts }) }
    })
  ]))

const logsOf = (programs) => Object.entries(programs).map(([name, { log }]) => `\n${name}:\n${log()}`).join("")

/** Fails with the programs' logs if the wait is in vain, and at once if a program ends. */
const waitFor = Effect.fnUntraced(function*(programs, holds) {
  const hasEnded = () => Object.values(programs).some((program) => program.hasEnded())
  const held = yield* Effect.isSuccess(
    Effect.sandbox(until(String(holds), () => hasEnded() || holds(), { every: "500 millis" }))
  )
  assert.isTrue(held && !hasEnded(), `${holds}${logsOf(programs)}`)
})

const expectAnswers = Effect.fnUntraced(function*(programs, { ask, names, probes }) {
  for (const path of ["/", ...probes]) yield* waitFor(programs, async () => (await ask(path)).status === 200)
  for (const name of [undefined, ...names]) {
    assert.match((yield* Effect.promise(() => ask("/metrics", name))).body, /^# TYPE /m)
  }
})

const expectWithinLimit = ({ mebibytes, processes }) => {
  const all = processes().join("")
  const peak = [...all.matchAll(/^VmHWM:\s*(\d+)/gm)].reduce((sum, [, kibibytes]) => sum + kibibytes / 1_024, 0)
  assert.isAbove(peak, 0)
  assert.isBelow(peak, mebibytes)
}

const expectCommandsInside = Effect.fnUntraced(function*({ args: [, config], exec, mebibytes }) {
  const offered = `require("${image.package}/dist/platform/process/MachineMemory.js").machineMebibytes()`
  assert.strictEqual(Number.parseInt(yield* exec("node", "--print", offered)), Math.min(mebibytes, machineMebibytes()))
  assert.include(yield* exec("lignum", "jobs", "retry", "none", config), "no job")
})

export const settlesOn = (platform, mountsIn = imageMounts) =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const network = yield* openNetwork
    const [base, rollup] = yield* Effect.all([mountsIn(join(folder, "image")), deployed], { concurrency: 2 })
    network.routes.set("l1.example", rollup.l1Port)
    const start = startAll({ base, folder, network, platform, rollup })

    rollup.growTo(4)
    const killed = yield* start
    yield* waitFor(killed, () => readFileSync(join(folder, "node/tmp/requests.log"), "utf8").includes(`"block":`))
    yield* Effect.forEach(Object.values(killed), ({ stop }) => stop("SIGKILL"))

    rollup.growTo(8)
    const programs = yield* start
    // The killed node had another host name, and must not keep its job until its lease expires.
    const hosts = async () => JSON.parse((await programs.node.ask("/api/v1/state")).body).work.hosts
    yield* waitFor(programs, async () => programs.node.log().includes("ProofMade") && (await hosts()).length > 0)
    assert.lengthOf(yield* Effect.promise(hosts), 1)
    const settled = async () => JSON.parse((await programs.post.ask("/status")).body).rollup.settling.settledBlock
    yield* waitFor(programs, async () => await settled() === 8)
    for (const program of Object.values(programs)) {
      yield* expectAnswers(programs, program)
      expectWithinLimit(program)
      yield* waitFor(programs, () => !program.processes().join("").includes("(zombie)"))
    }
    yield* expectCommandsInside(programs.node)
    assert.sameMembers([...network.asked], ["l1.example", "validator.example"])
    assert.notMatch(logsOf(killed) + logsOf(programs), /read-only|permission denied|cannot write|defect/i)
    assert.deepStrictEqual(yield* Effect.forEach(Object.values(programs), ({ stop }) => stop("SIGTERM")), [0, 0, 0])
  }).pipe(Effect.scoped, Effect.provide([NodeServices.layer, Logger.layer([])]))
