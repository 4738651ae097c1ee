/**
 * `npm run -s sp1`: builds `examples/sp1`, and lets nodes settle geth's blocks with it. `examples/sp1/README.md` describes both modes.
 */
import { join } from "node:path"
import { parseArgs } from "node:util"
import { holds, machine, toJson, toTable } from "../../../bench/Report.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { mainnetBars } from "./mainnet.ts"
import { quickBars } from "./quick.ts"
import { realRun } from "./real.ts"
import { bin, build, run, say } from "./tools.ts"

const readArguments = () => {
  try {
    const parsed = parseArgs({ options: { quick: { type: "boolean" }, json: { type: "boolean" } }, allowPositionals: true })
    if (parsed.positionals.length > (parsed.values.quick ? 1 : 0)) throw new Error("only --quick takes a folder, and only one")
    return { ...parsed.values, folder: parsed.positionals[0] }
  } catch (error) {
    console.error(`${error.message}\nusage: npm run -s sp1 -- [--json] [--quick [FOLDER]]`)
    return process.exit(2)
  }
}

const { folder, json, quick } = readArguments()

console.error(`This needs Linux on x86-64, Rust 1.95, Go 1.25, gcc and micromamba. The first build takes about 20 minutes on two cores.
${
  quick
    ? "The run then takes about 10 minutes. It executes the real programs, but its proofs and their verifier are STAND-INS."
    : "The run then takes about two hours, 23 GiB of memory and 15 GB of disk. Its Groth16 keys are for development only."
}
${build} keeps all builds, keys and proofs. If you stop the command, start it again, and it goes on.`)

const measure = async () => {
  const recorded = folder === undefined ? undefined : mainnetBars(folder)
  say("building the command, the programs and geth")
  run(join(packageRoot, "examples/sp1/build.sh"), "prover", "programs", quick ? "tests" : "circuit")
  run("go", "build", "-C", join(packageRoot, "examples/evm"), "-o", `${bin}/`, "github.com/ethereum/go-ethereum/cmd/geth")
  return quick ? { bars: [...await quickBars(), ...recorded?.() ?? []], details: {} } : realRun()
}

const measured = await measure().catch((error) => {
  console.error(`The run has failed: ${error.message}`)
  return process.exit(1)
})
console.log((json ? toJson : toTable)(quick ? "sp1-quick" : "sp1", machine(), { runs: 1, seed: 0 }, measured))
process.exit(measured.bars.every(holds) ? 0 : 1)
