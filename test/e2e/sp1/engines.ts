/**
 * The real command `lignum-sp1`, with the STAND-INS of `examples/sp1/prover/examples/stand-in` for GPUs and for a
 * service.
 */
import { Effect } from "effect"
import { spawn } from "node:child_process"
import fs from "node:fs"
import { connect } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { keccak256 } from "viem"
import { generatePrivateKey } from "viem/accounts"
import { startRig } from "../../../bench/rig/Rig.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { scratchFolder } from "../../../src/platform/files/ScratchFolder.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { until } from "../../support/until.ts"
import { bin, build, makeKeys, run } from "./tools.ts"

export const standIn = join(bin, "sp1-stand-in")

/** With `LIGNUM_TEST_BUILT`, the tests use the programs that are there. */
export const buildEngines = () => {
  if (process.env.LIGNUM_TEST_BUILT === undefined)
    run(join(packageRoot, "examples/sp1/build.sh"), "prover", "stand-in", "programs", "tests")
}

/** Sets variables for the commands that start from now on, until the scope closes. */
export const setVariables = (variables) =>
  Effect.acquireRelease(
    Effect.sync(() => Object.assign(process.env, variables)),
    () => Effect.sync(() => Object.keys(variables).forEach((name) => delete process.env[name]))
  )

/** The folder by which a test steers a stand-in, with a proving-key folder of the program `counter`. */
export const openStage = Effect.fnUntraced(function*(...options) {
  const folder = yield* scratchFolder(tmpdir())
  const at = (name) => join(folder, name)
  fs.writeFileSync(at("events"), "")
  // A real proof takes half an hour, so it is kept with the builds.
  fs.mkdirSync(join(build, "stand-in-proofs"), { recursive: true })
  fs.symlinkSync(join(build, "stand-in-proofs"), at("proofs"))
  makeKeys(at("keys"), "counter", "--rules", "0x", ...options.length === 0 ? ["--quick"] : options)
  const [filesPort] = yield* freePorts(1)
  yield* setVariables({ STAND_IN: folder, STAND_IN_FILES: String(filesPort), SP1_STAND_IN: "1" })
  const events = (kind) =>
    fs.readFileSync(at("events"), "utf8").split("\n").slice(0, -1).map(JSON.parse).filter(({ event }) => event === kind)
  return {
    at,
    keys: at("keys"),
    events,
    set: (name) => fs.writeFileSync(at(name), ""),
    clear: (name) => fs.rmSync(at(name), { force: true }),
    seen: (kind, count) =>
      until(`the stand-in has ${count} times ${kind}`, () => events(kind).length >= count, { within: "5 minutes" })
  }
})

/** What a confined stand-in needs to reach its stage, and a command to reach the service's files. */
export const allowStage = (keys) => ({
  allowWrite: [join(keys, ".."), join(build, "stand-in-proofs")],
  allowVariables: ["STAND_IN"],
  allowPorts: [Number(process.env.STAND_IN_FILES)]
})

/** Gives the next command a new key at the service. */
export const newKey = ({ at }) => {
  const key = generatePrivateKey()
  fs.writeFileSync(at(`${key.slice(2, 10)}.key`), `${key}\n`, { mode: 0o600 })
  return setVariables({ SP1_KEY_FILE: at(`${key.slice(2, 10)}.key`) })
}

const isOpen = (port) =>
  new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1", () => socket.end(() => resolve(true))).on("error", () => resolve(false))
  })

/**
 * Starts a `network` or a `cluster`, and returns its URL. One PROVE is worth one ETH, so that the stand-in's costs are
 * wei.
 */
export const startService = Effect.fnUntraced(function*(stage, kind, variables = {}) {
  const [port] = yield* freePorts(1)
  yield* Effect.acquireRelease(
    Effect.sync(() => spawn(standIn, [kind, port], { stdio: "inherit", env: { ...process.env, ...variables } })),
    (child) => Effect.sync(() => child.kill("SIGKILL"))
  )
  yield* until("the service listens", Effect.promise(() => isOpen(port)))
  const url = `http://127.0.0.1:${port}`
  const network = { SP1_NETWORK_URL: url, SP1_MAX_PRICE: "0.505", SP1_ETH_PER_PROVE: "1" }
  yield* setVariables(kind === "network" ? network : { SP1_CLUSTER_URL: url, SP1_CLUSTER_PRICE: "0.1" })
  yield* newKey(stage)
  return url
})

/** A rollup whose every block adds 1 to the counter. */
export const startCounter = Effect.fnUntraced(function*({ keys }, checkpointInterval) {
  const genesis = { hashing: "keccak256", stateRoot: toHex32(0n), transactionsRoot: keccak256("0x01") }
  const rig = yield* startRig({ prover: keys, rollup: { genesis, checkpointInterval } })
  const startNodes = (count, { config = {}, ...options } = {}) =>
    rig.startNodes(count, { ...options, config: { ...config, proving: { ...config.proving, ...allowStage(keys) } } })
  return { ...rig, startNodes, addBlocks: (count) => rig.addBlocks(count, () => ({ gas: 1n, data: "0x01" })) }
})

export const alarmsOf = (node) => Effect.map(node.state, (state) => state.node.alarms)

/** Leaves out the warning that every node gives under root. */
export const warningsOf = ({ log }) =>
  log.filter(({ code, level }) => level !== "INFO" && code !== "ProgramUnconfined").map(({ message }) => message)
