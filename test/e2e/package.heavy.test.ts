// @module-tag realtime
/** The npm package, unpacked into another project. `test/e2e/install` installs it with npm. */
import { assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect, Result } from "effect"
import { execFileSync, spawnSync } from "node:child_process"
import {
  chmodSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync
} from "node:fs"
import { builtinModules, createRequire } from "node:module"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { ownOptional } from "../../packaging/pins.ts"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { freePorts } from "../../src/platform/net/FreePorts.ts"
import { libp2p, provers, recordModules, viem } from "../cli/loadedModules.ts"
import { followGuide } from "./guide.ts"
import { BlockWitness } from "../../src/domain/BlockWitness.ts"
import { blockInput } from "../../src/proofs/circom/CircuitInputs.ts"
import * as HonkProver from "../../src/proofs/honk/HonkProver.ts"
import { counterBlocks, counterRules } from "../proofs/counter.ts"
import { alice } from "../proofs/fixture.ts"
import { libraryPrograms, packClone, strictly, strictlyInPlace } from "./install/user.ts"

const manifest = JSON.parse(readFileSync(join(packageRoot, "package.json"), "utf8")) as Record<
  string,
  Readonly<Record<string, string>>
>

describe("the npm package", () => {
  let tarball: string
  const folder = mkdtempSync(join(tmpdir(), "lignum-package-"))
  const project = join(folder, "project")
  const installed = join(project, "node_modules", "lignum")

  const run = (program: string, ...args: ReadonlyArray<string>) => {
    return spawnSync(join(project, "node_modules", ".bin", program), args, { cwd: project, encoding: "utf8" })
  }

  beforeAll(async () => {
    const clone = join(folder, "clone")
    tarball = join(clone, (await packClone(clone)).tarball)
    mkdirSync(installed, { recursive: true })
    execFileSync("tar", ["-xzf", tarball, "--strip-components=1", "-C", installed])
    // npm would put the same packages there.
    const modules = join(packageRoot, "node_modules")
    for (const name of readdirSync(modules).filter((name) => name !== ".bin"))
      symlinkSync(join(modules, name), join(project, "node_modules", name))
    mkdirSync(join(project, "node_modules", ".bin"))
    for (const name of readdirSync(join(modules, ".bin")))
      symlinkSync(join(modules, ".bin", name), join(project, "node_modules", ".bin", name))
    symlinkSync(join(installed, manifest["bin"]!["lignum"]!), join(project, "node_modules", ".bin", "lignum"))
    chmodSync(join(installed, manifest["bin"]!["lignum"]!), 0o755)
    return () => rmSync(folder, { recursive: true })
  })

  it("has at most 20 MB, so that nothing large gets in by accident", () => {
    assert.isAtMost(statSync(tarball).size, 20_000_000)
  })

  it.each(["package.json", "schemas/rollup.schema.json", "contracts/src/interfaces/IStateUpdate.sol"])(
    "exports %s",
    (file) => {
      assert.strictEqual(createRequire(join(project, "main.js")).resolve(`lignum/${file}`), join(installed, file))
    }
  )

  it("needs no compiler for its contracts", async () => {
    const { buildContracts } = await import(join(installed, "dist", "chains", "l1", "contracts", "ContractBuild.js"))
    const { contracts } = await Effect.runPromise(
      buildContracts({ directory: folder, onCompile: Effect.die("it compiles") })
    )
    assert.match(contracts.StateUpdate.bytecode, /^0x6/)
  })

  it("names every package that it imports as a dependency", () => {
    const optional = Object.keys(manifest["optionalDependencies"]!).filter((name) => ownOptional.test(name))
    // Only a checkout builds the node's page, with vite.
    const known = new Set([
      ...Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies }),
      ...optional,
      ...builtinModules,
      "vite"
    ])
    const imported = new Set(
      globSync(join(installed, "dist", "**", "*.js")).flatMap((file) =>
        [
          ...readFileSync(file, "utf8").matchAll(
            /^(?:import|export) .*from "([^."][^"]*)"|\bimport\("([^."][^"]*)"\)/gm
          )
        ].map(([, name, dynamic]) => (name ?? dynamic)!)
      )
    )
    const packages = [...imported].filter((name) => !name.startsWith("node:")).map((name) =>
      name.split("/").slice(0, name.startsWith("@") ? 2 : 1).join("/")
    )
    assert.isNotEmpty(packages)
    assert.deepStrictEqual([...new Set(packages)].filter((name) => !known.has(name)), [])
  })

  it("pins all packages that share the version of Effect, so that a project gets only one", () => {
    const { packages } = JSON.parse(readFileSync(join(packageRoot, "package-lock.json"), "utf8")) as {
      readonly packages: Readonly<
        Record<string, { readonly dev?: boolean; readonly peerDependencies?: Readonly<Record<string, string>> }>
      >
    }
    const sharing = Object.entries(packages).flatMap(([place, { dev, peerDependencies }]) =>
      place !== "" && dev !== true && peerDependencies?.["effect"] !== undefined
        ? [place.replace("node_modules/", "")]
        : []
    )
    assert.isNotEmpty(sharing)
    assert.deepStrictEqual(sharing.filter((name) => manifest["dependencies"]?.[name] === undefined), [])
  })

  it.each(["--version", "--help"])("loads neither viem, libp2p nor a prover for %s", (flag) => {
    const { loaded, status } = recordModules(join(installed, "dist", "main.js"), [flag])
    assert.strictEqual(status, 0)
    const sources = loaded(/dist\/command\//).flatMap((url) => {
      const map = new URL(`${url}.map`)
      return existsSync(map) ? JSON.parse(readFileSync(map, "utf8")).sources : []
    })
    assert.include(sources, "../cli/lignum.js")
    assert.deepStrictEqual(
      sources.filter((source) => [viem, libp2p, provers].some((pattern) => pattern.test(source))),
      []
    )
    assert.deepStrictEqual(loaded(/node_modules\/effect\//, viem, libp2p, provers), [])
  })

  it("names the functions in a stack trace of the command, and with source maps their files", () => {
    const tracing = `Error.stackTraceLimit = 50; const { on } = process.stdout
      process.stdout.on = function(...args) { console.error(new Error().stack); return on.apply(this, args) }`
    const traceWith = (...flags) => {
      const args = [
        ...flags,
        "--import",
        `data:text/javascript,${encodeURIComponent(tracing)}`,
        join(installed, "dist", "main.js"),
        "--version"
      ]
      return spawnSync(process.execPath, args, { encoding: "utf8" }).stderr
    }
    assert.match(traceWith(), /at guardStandardStreams .*dist\/command\//)
    assert.match(traceWith("--enable-source-maps"), /dist\/platform\/process\/StandardStreams\.js:\d+/)
  })

  it("has the licences of the packages in the command's bundle", () => {
    const text = readFileSync(join(installed, "dist", "command", "LICENSES.txt"), "utf8")
    const versions = { ...manifest.dependencies, ...manifest.devDependencies }
    for (const name of ["effect", "viem", "libp2p"]) assert.include(text, `== ${name} ${versions[name]}`)
    for (const words of ["Permission is hereby granted", "END OF TERMS AND CONDITIONS"]) assert.include(text, words)
    const licences = new Set(Array.from(text.matchAll(/^== .*\((.*)\)$/gm), ([, licence]) => licence))
    assert.includeMembers(
      ["Apache-2.0", "Apache-2.0 OR MIT", "ISC", "MIT"],
      [...licences],
      "is the new licence compatible with the GPL?"
    )
  })

  it("has the JSON Schemas that its examples name", () => {
    const files = globSync(join(installed, "examples", "**", "{node,rollup}.json"))
    assert.isNotEmpty(files)
    for (const file of files) {
      assert.include(readFileSync(join(file, "..", JSON.parse(readFileSync(file, "utf8")).$schema), "utf8"), "draft-07")
    }
  })

  it("has entry points that type-check under strict, with their declarations, and that run", () => {
    const entries = Object.keys(manifest["exports"]!).filter((entry) => /^\.\/\w+$/.test(entry)).map((entry) =>
      `lignum${entry.slice(1)}`
    )
    assert.deepStrictEqual(entries, ["lignum/abi", "lignum/domain", "lignum/prover", "lignum/rollup", "lignum/testing"])
    const file = join(project, "main.mts")
    writeFileSync(
      file,
      `${entries.map((entry, i) => `import * as entry${i} from "${entry}"`).join("\n")}
const header: entry1.Header["number"] = entry1.BlockNumber.make(1)
const optioned = (options: Parameters<typeof entry4.TestRollup.layer>[0]): import("effect").Layer.Layer<entry4.TestRollup, Error> =>
  entry4.TestRollup.layer(options)
console.log(header, typeof entry2.runNode, typeof entry3.serveLedger)
`
    )
    assert.deepInclude(run("tsc", ...strictly, "--outDir", project, file), { status: 0, stdout: "" })
    assert.strictEqual(
      execFileSync(process.execPath, [join(project, "main.mjs")], { encoding: "utf8" }),
      "1 function function\n"
    )
  })

  it("runs the programs of docs/start/library.md, and the example of tests", () => {
    const [node, tool, start, test] = libraryPrograms(installed)
    const example = readFileSync(join(installed, "examples", "testing", "setting.test.ts"), "utf8")
    const files = {
      "prover.mts": node,
      "follow.mts": tool,
      "start.mts": start,
      "manual.test.mts": test,
      "setting.test.mts": example
    }
    for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text)
    // The test above has checked the declarations.
    assert.deepInclude(run("tsc", ...strictlyInPlace, "--skipLibCheck", ...Object.keys(files)), {
      status: 0,
      stdout: ""
    })
    // All six tests run from the sources, and `install/embed.long.test.ts` runs them from the package.
    const tests = run(
      "vitest",
      "run",
      "--no-isolate",
      "--maxWorkers=1",
      "--no-color",
      "-t",
      "first to L1|partition heals"
    )
    assert.match(tests.stdout, /Tests +2 passed/, tests.stderr)
    const alone = run("node", "prover.mts")
    assert.deepStrictEqual(
      [alone.status, alone.stderr.includes("join.json: the file does not exist")],
      [2, true],
      alone.stderr
    )
  })

  it("proves a block with UltraHonk, from the compressed points that it has", async () => {
    const { makeBlockProver } = await import(join(installed, "dist", "proofs", "honk", "HonkProver.js"))
    const { header, parent } = counterBlocks(3n)[0]
    const input = Result.getOrThrow(
      blockInput(new BlockWitness({ parent, header, data: { counter: 0, increments: 3 } }), alice)
    )
    const signals = [BigInt(parent.hash), BigInt(header.hash), BigInt(alice), header.proverFees, header.proverGasUsed]
    await Effect.runPromise(Effect.scoped(Effect.gen(function*() {
      const packaged = yield* makeBlockProver(counterRules)
      const own = yield* HonkProver.makeBlockProver(counterRules)
      assert.isTrue(yield* own.verify(signals, yield* packaged.prove(yield* packaged.witness(input))))
    })))
  })

  it("docs/rollup/your-own-rollup.md leads from an empty folder to a settled rollup", async () => {
    const guide = join(folder, "guide")
    mkdirSync(guide)
    symlinkSync(join(project, "node_modules"), join(guide, "node_modules"))
    // Other tests may use the guide's ports.
    const ports = new Map(
      (await Effect.runPromise(freePorts(3))).map((port, i) => [["8545", "8080", "8081"][i]!, String(port)])
    )
    const move = (text: string) => text.replaceAll(/\b(8545|8080|8081)\b/g, (port) => ports.get(port)!)
    const example = join(installed, "examples", "counter", "rollup.ts")
    writeFileSync(example, move(readFileSync(example, "utf8")))

    let shown = ""
    await followGuide(join(installed, "docs/rollup/your-own-rollup.md"), {
      folder: guide,
      amend: (text) =>
        move(text)
          // The package lies where npm would put it.
          .replace(/^npm install \S*lignum\S*\n/m, "test -d node_modules/lignum\n")
          // Keys for short ancestry proofs are built in half of the time.
          .replace("counter.circom --directory", "counter.circom --max-headers 1 --directory")
    }, (output) => {
      shown = output
      return (JSON.parse(output) as { readonly settled: number }).settled > 0
    })
    assert.strictEqual((JSON.parse(shown) as { readonly counter: string }).counter, "5")
  })
})
