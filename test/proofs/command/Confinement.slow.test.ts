// @module-tag realtime
/** What a proving-key folder's program can and cannot do. All files, sockets and processes are the test's own. */
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import { once } from "node:events"
import fs from "node:fs"
import { createServer } from "node:net"
import { release, tmpdir } from "node:os"
import { dirname, join, relative } from "node:path"
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts"
import { afterEach, onTestFinished, vi } from "vitest"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { findObstacle, MaxLandlockVersion } from "../../../src/platform/process/confinement/Confinement.ts"
import { addedIn } from "../../../src/platform/process/confinement/LandlockVersions.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { openCommand } from "../../../src/proofs/command/CommandProofs.ts"
import { rangeClaim } from "../../../src/proofs/MergedProofs.ts"
import { WitnessFiles } from "../../../src/proofs/WitnessFile.ts"
import { surroundingsOf } from "../../../src/prover/node/ProgramSafety.ts"
import { until } from "../../support/until.ts"
import { alice, headers, quiet } from "../fixture.ts"

const obstacle = await Effect.runPromise(findObstacle)
if (obstacle !== undefined) console.warn(`Confinement is not tested: ${obstacle}`)
const [major, minor] = release().split(".").map(Number)
const isLinuxFrom = (wantedMajor, wantedMinor) => major > wantedMajor || (major === wantedMajor && minor >= wantedMinor)

afterEach(() => void vi.unstubAllEnvs())

/** It speaks both protocols. Its "proof" says what each expression in the witness gave. */
const program = `
  const fs = require("node:fs")
  const connect = (...to) => new Promise((done, fail) => require("node:net").connect(...to, () => done(true)).on("error", fail).unref())
  const attempt = async (code, request) => { try { return await eval(code) ?? "nothing" } catch (error) { return error.code } }
  require("node:readline").createInterface({ input: process.stdin }).on("line", async (line) => {
    const request = JSON.parse(line)
    if (request.request === "start") return console.log(JSON.stringify({ ready: true }))
    const results = []
    for (const code of request.witness.data) results.push(await attempt(code, request))
    if (results.includes("unavailable")) return console.log(JSON.stringify({ id: request.id, failed: "no service", unavailable: true }))
    const proof = Buffer.from(JSON.stringify(results))
    if (request.output === undefined) return console.log(JSON.stringify({ proof: "0x" + proof.toString("hex") }))
    fs.writeFileSync(request.output, proof)
    console.log(JSON.stringify({ id: request.id, done: true }))
  })`

const nodeFolderAt = (version) => (manifest = {}) => {
  const top = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "lignum-confined-")))
  onTestFinished(() => fs.rmSync(top, { recursive: true, force: true }))
  const at = (name) => join(top, name)
  const write = (name, text = "secret", mode = 0o600) => {
    fs.mkdirSync(dirname(at(name)), { recursive: true })
    fs.writeFileSync(at(name), text, { mode })
  }
  const command = [process.execPath, "program.cjs"]
  const fields = { system: "probe", command, verifier: "none", verifyingKeys: toHex32(7n), developmentOnly: true }
  write("node/keys/manifest.json", JSON.stringify({ ...fields, ...manifest }))
  write("node/keys/program.cjs", program)
  for (const name of ["node/l1.key", "node/data/peer.key", "other/l1.key"]) write(name)
  const surroundings = surroundingsOf({ data: at("node/data"), l1: { keyFile: at("node/l1.key") } })
  /** Starts the program. Returns a function that has it evaluate expressions. */
  const open = Effect.fnUntraced(function*(options = {}) {
    const { prover } = yield* openCommand({ keys: at("node/keys"), workers: 1, ...surroundings, ...options }).pipe(
      Effect.provideService(MaxLandlockVersion, version)
    )
    const leaf = { blockHash: headers[1].hash, prover: alice, proverFees: 0n, proverGas: 0n }
    const statement = rangeClaim(headers[0].hash, [leaf])
    return (data, more = {}) => {
      const witness = new BlockWitness({ parent: headers[0], header: headers[1], data, ...more })
      return Effect.map(prover.prove(statement, witness, quiet), (proof) => JSON.parse(Buffer.from(proof).toString()))
    }
  })
  return { at, write, open, read: (name) => `fs.readFileSync("${at(name)}", "utf8")` }
}

/** Listens on loopback, and counts the connections. */
const listen = Effect.promise(async () => {
  const server = createServer((socket) => {
    seen.connections++
    socket.destroy()
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  onTestFinished(() => void server.close())
  const seen = { port: server.address().port, connections: 0 }
  return seen
})

/** An expression that makes system calls through libc, and gives the last one's error number, or 0. */
const withLibc = (calls) => `{
    const { dlopen, getInt32, getRawPointer } = require("node:ffi")
    const { functions: c } = dlopen(null, {
      socket: { arguments: ["i32", "i32", "i32"], return: "i32" },
      sendto: { arguments: ["i32", "pointer", "i64", "i32", "pointer", "i32"], return: "i64" },
      sendmsg: { arguments: ["i32", "pointer", "i32"], return: "i64" },
      sendmmsg: { arguments: ["i32", "pointer", "i32", "i32"], return: "i32" },
      syscall: { arguments: ["i64", "i64", "pointer"], return: "i64" },
      __errno_location: { return: "pointer" }
    })
    const errno = c.__errno_location()
    const to = (port) => Buffer.from(Uint8Array.of(2, 0, port >> 8, port, 127, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0).buffer)
    const message = (address) => BigUint64Array.of(getRawPointer(address), 16n, 0n, 0n, 0n, 0n, 0n, 0n)
    ;(${calls}) < 0 ? getInt32(errno) : 0
  }`

// The versions are those of Linux 5.13, 6.2, 6.10 and 7.0, and this machine's own.
describe.skipIf(obstacle !== undefined).each([1, 3, 5, 8, 99])("a program under Landlock %i", (version) => {
  const nodeFolder = nodeFolderAt(version)

  for (const protocol of [1, 2]) {
    it.live(`of protocol ${protocol} gets its keys, its witness and a scratch folder, and nothing else`, () =>
      Effect.gen(function*() {
        const { at, open, read, write } = nodeFolder({ protocol })
        for (const name of ["PRIVATE_KEY", "LIGNUM_L1_URL", "SP1_PRIVATE_KEY"]) vi.stubEnv(name, "secret")
        fs.symlinkSync(at("node/l1.key"), at("node/keys/link"))
        write("node/data/witness", "the witness")
        const run = yield* open()
        const denied = [
          ...["node/l1.key", "node/data/peer.key", "other/l1.key", "node/keys/link"].map(read),
          `fs.readdirSync("${at("node")}")`,
          `fs.writeFileSync("${at("node/l1.key")}", "")`,
          `fs.writeFileSync("manifest.json", "")`,
          `fs.readFileSync("/proc/${process.pid}/environ")`,
          `fs.openSync("/proc/${process.pid}/mem")`
        ]
        expect(yield* run(denied)).toEqual(denied.map(() => "EACCES"))
        const allowed = [
          `Object.values(process.env).includes("secret")`,
          `fs.readFileSync(request.witness.file, "utf8")`,
          `fs.mkdirSync(require("node:os").tmpdir() + "/own")`
        ]
        const withFile = run(allowed, { file: { size: 11, sha256: toHex32(0n) } })
        expect(yield* Effect.provideService(withFile, WitnessFiles, () => Effect.succeed(at("node/data/witness"))))
          .toEqual([false, "the witness", "nothing"])
      }))
  }

  it.live("cannot make the node read or write a key through a link", () =>
    Effect.gen(function*() {
      const { at, open } = nodeFolder({ protocol: 2 })
      const key = at("node/l1.key")
      const own = `process.env.TMPDIR + "/link"`
      const results = yield* (yield* open())([
        `fs.symlinkSync("${key}", request.output)`,
        `fs.linkSync("${key}", request.output)`,
        `fs.symlinkSync("${key}", ${own}), fs.renameSync(${own}, request.output)`,
        `fs.renameSync(require("node:path").dirname(request.output), process.env.TMPDIR + "/moved")`
      ])
      expect(results).toEqual(results.map(() => expect.stringMatching(/EACCES|EXDEV/)))
    }))

  it.live("gets what the operator allows, but no secret inside it", () =>
    Effect.gen(function*() {
      const { at, open, read, write } = nodeFolder()
      for (const name of ["node/params", "circuit/key", "cache/file"]) write(name, "public")
      vi.stubEnv("SP1_CIRCUIT", at("circuit"))
      vi.stubEnv("MY_SERVICE", "url")
      // An entry of PATH that contains the node's folder opens nothing.
      vi.stubEnv("PATH", `${process.env.PATH}:${at(".")}`)
      const run = yield* open({ allowRead: [at("node")], allowWrite: [at("cache")], allowVariables: ["MY_SERVICE"] })
      const writing = `fs.writeFileSync("${at("cache/new")}", "")`
      expect(yield* run([...["node/params", "circuit/key"].map(read), writing, "process.env.MY_SERVICE"]))
        .toEqual(["public", "public", "nothing", "url"])
      expect(yield* run(["node/l1.key", "node/data/peer.key", "other/l1.key"].map(read))).toEqual(
        Array(3).fill("EACCES")
      )
    }))

  it.live("cannot replace the shell that starts it", () =>
    Effect.gen(function*() {
      const { at, open, write } = nodeFolder()
      for (const name of ["sh", "nice"]) write(`node/keys/${name}`, `#!/bin/sh\n: > ${at("escaped")}`, 0o700)
      vi.stubEnv("PATH", `.::${process.env.PATH}`)
      expect(yield* (yield* open())(["1"])).toEqual([1])
      expect(fs.existsSync(at("escaped"))).toBe(false)
    }))

  it.live.skipIf(process.geteuid() !== 0)(
    "works when root starts it in another user's folder",
    () =>
      Effect.gen(function*() {
        const { at, open, read } = nodeFolder({ protocol: 2 })
        fs.chownSync(at("node/data"), 54_321, 54_321)
        fs.chmodSync(at("node/data"), 0o700)
        expect(yield* (yield* open())([`fs.mkdirSync(process.env.TMPDIR + "/own")`, read("node/l1.key")]))
          .toEqual(["nothing", "EACCES"])
      })
  )

  it.live("goes on if its scratch folder is deleted", () =>
    Effect.gen(function*() {
      const run = yield* nodeFolder({ protocol: 2 }).open()
      const [work] = yield* run(["process.env.TMPDIR"])
      fs.rmSync(dirname(work), { recursive: true })
      expect(yield* run(["1"])).toEqual([1])
    }))

  it.live("reaches no TCP port by default", () =>
    Effect.gen(function*() {
      const { port } = yield* listen
      const run = yield* nodeFolder().open()
      expect(yield* run([`connect(${port}, "127.0.0.1")`])).toEqual(["EACCES"])
    }))

  it.live.skipIf(version < addedIn.ports || !isLinuxFrom(6, 7))(
    "reaches the operator's ports, and no other one by MPTCP, SMC, Fast Open or io_uring",
    () =>
      Effect.gen(function*() {
        const [service, allowed, signer] = yield* Effect.all([listen, listen, listen])
        vi.stubEnv("SP1_CLUSTER_URL", `http://127.0.0.1:${service.port}`)
        // A GPU lifts the ban of Unix sockets, which is in the same filter.
        vi.stubEnv("SP1_GPU", "0")
        const run = yield* nodeFolder().open({ allowPorts: [allowed.port] })
        expect(yield* run([service, allowed, signer].map(({ port }) => `connect(${port}, "127.0.0.1")`)))
          .toEqual([true, true, "EACCES"])
        const socket = "c.socket(2, 1, 0)"
        const address = `to(${signer.port})`
        const fastOpen = 0x20000000
        const detours = [
          ...["2, 1, 262", "10, 1, 262", "2, 1, 256", "43, 1, 0", "40, 1, 0"].map((kind) => `c.socket(${kind})`),
          `c.sendto(${socket}, Buffer.alloc(1), 1n, ${fastOpen}, ${address}, 16)`,
          `c.sendmsg(${socket}, message(${address}), ${fastOpen})`,
          `c.sendmmsg(${socket}, message(${address}), 1, ${fastOpen})`,
          `c.syscall(425n, 1n, Buffer.alloc(120))`
        ]
        expect(yield* run(detours.map(withLibc))).toEqual(detours.map(() => 13))
        expect(signer.connections).toBe(0)
        expect(yield* run([withLibc(`c.sendto(c.socket(2, 2, 0), Buffer.alloc(1), 1n, 0, ${address}, 16)`)])).toEqual([
          0
        ])
      })
  )

  it.live("may change /tmp and /proc only with a GPU", () =>
    Effect.gen(function*() {
      const file = join(fs.mkdtempSync("/tmp/lignum-agent-"), "socket")
      onTestFinished(() => fs.rmSync(dirname(file), { recursive: true }))
      fs.writeFileSync(file, "")
      const attempts = [`fs.unlinkSync("${file}")`, `fs.writeFileSync("/proc/self/comm", "a")`]
      expect(yield* (yield* nodeFolder().open())(attempts)).toEqual(["EACCES", "EACCES"])
      vi.stubEnv("CUDA_VISIBLE_DEVICES", "0")
      expect(yield* (yield* nodeFolder().open())(attempts)).toEqual(["nothing", "nothing"])
    }))

  it.live("runs the tool that PATH offers first, also through a link or a relative folder", () =>
    Effect.gen(function*() {
      const { at, open, write } = nodeFolder()
      for (const name of ["v3/linked", "near/plain", "later/linked", "later/plain"]) {
        write(name, `#!/bin/sh\nprintf ${name}`, 0o700)
      }
      fs.mkdirSync(at("bin"))
      fs.symlinkSync(at("v3/linked"), at("bin/linked"))
      vi.stubEnv("PATH", `${at("bin")}:${relative(".", at("near"))}:${at("later")}:${process.env.PATH}`)
      const tools = ["linked", "plain"].map((name) => `String(require("node:child_process").execFileSync("${name}"))`)
      expect(yield* (yield* open())(tools)).toEqual(["v3/linked", "near/plain"])
    }))

  for (const protocol of [1, 2]) {
    it.live(`of protocol ${protocol} loses its temporary files when it is killed, and keeps its home`, () =>
      Effect.gen(function*() {
        const { at, open } = nodeFolder({ protocol })
        const run = yield* open()
        yield* Effect.flip(run([
          `fs.mkdirSync(process.env.TMPDIR + "/own"), fs.writeFileSync(process.env.TMPDIR + "/own/trace", "")`,
          `fs.chmodSync(process.env.TMPDIR + "/own", 0o500), fs.writeFileSync(process.env.HOME + "/cache", "")`,
          `process.kill(process.pid, "SIGKILL")`
        ]))
        const filesNamed = (name) => fs.globSync(`**/${name}`, { cwd: at("node/data") })
        yield* until("the trace is gone", () => filesNamed("trace").length === 0)
        expect(yield* run([`fs.readdirSync(process.env.HOME)`])).toEqual([["cache"]])
      }))
  }

  it.live("that finds its service unavailable reads a replaced file again by itself", () =>
    Effect.gen(function*() {
      const { at, open, write } = nodeFolder({ protocol: 2 })
      write("resolv.conf", "first")
      const run = yield* open({ allowRead: [at("resolv.conf")] })
      const lookUp = [`try { fs.readFileSync("${at("resolv.conf")}", "utf8") } catch { "unavailable" }`]
      expect(yield* run(lookUp)).toEqual(["first"])
      write("resolv.new", "second")
      fs.renameSync(at("resolv.new"), at("resolv.conf"))
      for (let failures = 0; failures < 3; failures++) expect((yield* Effect.flip(run(lookUp))).byService).toBe(true)
      expect(yield* run(lookUp)).toEqual(["second"])
    }))

  it.live.skipIf(version < addedIn.scopes || !isLinuxFrom(6, 12))(
    "can neither signal the node, nor reach an abstract socket",
    () =>
      Effect.gen(function*() {
        const { at, open } = nodeFolder()
        const server = createServer().listen(`\0${at("socket")}`)
        onTestFinished(() => void server.close())
        const attempts = [`process.kill(${process.pid}, 0)`, `connect("\\0${at("socket")}")`]
        vi.stubEnv("SP1_GPU", "0")
        expect(yield* (yield* open())(attempts)).toEqual(["EPERM", "EPERM"])
      })
  )

  it.live("reaches a Unix socket only if the operator allows it, and can still start programs", () =>
    Effect.gen(function*() {
      const { at, open } = nodeFolder()
      const server = createServer((socket) => socket.destroy()).listen(at("session"))
      onTestFinished(() => void server.close())
      const attempts = [`connect("${at("session")}")`, `require("node:child_process").execSync("echo 1").length`]
      expect(yield* (yield* open())(attempts)).toEqual(["EACCES", 2])
      expect(yield* (yield* open({ allowWrite: [at("session")] }))(attempts)).toEqual([true, 2])
    }))

  it.live("can use a socket of its own with a GPU", () =>
    Effect.gen(function*() {
      vi.stubEnv("SP1_GPU", "0")
      const own =
        `require("node:net").createServer((it) => it.destroy()).listen("/proc/self/cwd/s").unref(), connect("s")`
      const run = yield* nodeFolder().open()
      expect(yield* run([`process.chdir(process.env.TMPDIR), ${own}`])).toEqual([true])
    }))

  it.live("that fails is explained with the way to allow a path", () =>
    Effect.gen(function*() {
      for (const protocol of [1, 2]) {
        const { open, write } = nodeFolder({ protocol, command: ["sh", "../prove.sh"] })
        write("node/prove.sh", "")
        const { message } = yield* Effect.flip((yield* open())([]))
        expect(message).toMatch(/Permission denied.*confined.*`proving\.allowRead`/)
      }
    }))
})

/** Makes Landlock's first call fail in this process and its children, as an older systemd unit does. */
const withoutLandlock = `
  const { functions: { prctl } } = (await import("node:ffi")).dlopen(null, {
    prctl: { arguments: ["i32", "i64", "pointer", "i64", "i64"], return: "i32" }
  })
  // The filter loads the call's number, returns EPERM for 444, and allows all others.
  const filter = new Uint32Array([0x20, 0, 0x01000015, 444, 6, 0x50001, 6, 0x7fff0000])
  prctl(38, 1n, null, 0n, 0n)
  prctl(22, 2n, new BigUint64Array([4n, (await import("node:ffi")).getRawPointer(filter)]), 0n, 0n)`

it.skipIf(process.platform !== "linux")("without Landlock, real money needs an offline bond and no other key", () => {
  const { at, write } = nodeFolderAt(1)()
  const key = generatePrivateKey()
  write("node/l1.key", key)
  const verdictsOf = (...cases) => {
    const script = `${withoutLandlock}
      const { Effect } = await import("${packageRoot}node_modules/effect/dist/index.js")
      const NodeServices = await import("${packageRoot}node_modules/@effect/platform-node/dist/NodeServices.js")
      const { expectSafeProgram } = await import("${packageRoot}src/prover/node/ProgramSafety.ts")
      for (const [chainId, account] of ${JSON.stringify(cases)}) {
        const node = { l1: { keyFile: "l1.key", ...account && { prover: { account } } }, proving: { keys: "keys" } }
        const verdict = Effect.match(expectSafeProgram(node, chainId), { onSuccess: () => "runs", onFailure: String })
        console.error(await Effect.runPromise(Effect.provide(verdict, NodeServices.layer)))
      }`
    const words = ["--no-warnings", "--input-type=module", "--eval", script]
    return spawnSync(process.execPath, words, { cwd: at("node"), encoding: "utf8" }).stderr.trim().split("\n")
  }
  const forBond = expect.stringMatching(/cannot confine.*error 1\).*could take the bond.*lignum authorise/)
  expect(verdictsOf([1], [1, privateKeyToAddress(key)], [1, alice], [560_048])).toEqual([
    forBond,
    forBond,
    "runs",
    "runs"
  ])
  write("node/validator.key")
  expect(verdictsOf([1, alice])).toEqual([expect.stringContaining(`could take ${at("node/validator.key")}`)])
})
