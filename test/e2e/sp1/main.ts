/**
 * `npm run -s sp1`: builds `examples/sp1`, and lets nodes settle geth's blocks with it. `examples/sp1/README.md`
 * describes the modes.
 */
import { join } from "node:path"
import { parseArgs } from "node:util"
import { holds, machine, toJson, toTable } from "../../../bench/Report.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { measureAllLoads } from "./loads.ts"
import { mainnetBars } from "./mainnet.ts"
import { quickBars } from "./quick.ts"
import { realRun } from "./real.ts"
import { runEffect } from "./Rollup.ts"
import { scheduleBars } from "./schedules.ts"
import { sepoliaBars } from "./sepolia.ts"
import { bin, build, buildSp1, run, say } from "./tools.ts"

const readArguments = () => {
  try {
    const flag = { type: "boolean" }
    const { positionals, values } = parseArgs({
      options: { quick: flag, cycles: flag, json: flag },
      allowPositionals: true
    })
    if (values.quick && values.cycles) throw new Error("name either --quick or --cycles")
    if (positionals.length > (values.quick || values.cycles ? 1 : 0))
      throw new Error("only --quick and --cycles take a folder, and only one")
    return { ...values, folder: positionals[0] }
  } catch (error) {
    console.error(`${error.message}\nusage: npm run -s sp1 -- [--json] [--quick [FOLDER] | --cycles [FOLDER]]`)
    return process.exit(2)
  }
}

const { cycles, folder, json, quick } = readArguments()
const proves = !quick && !cycles

console.error(
  `This needs Linux on x86-64, Rust 1.100, Go 1.27, gcc and micromamba. The first build takes about 30 minutes on two cores.
${
  proves
    ? "The run then takes about two hours, 23 GiB of memory and 15 GB of disk. Its Groth16 keys are for development only."
    : `The run then takes about ${
      cycles ? 30 : 10
    } minutes. It executes the real programs, but its proofs and their verifier are STAND-INS.`
}
${build} keeps all builds, keys and proofs. If you stop the command, start it again, and it goes on.`
)

const measure = async () => {
  const mainnet = folder === undefined ? async () => [] : mainnetBars(folder, quick ? ["evm", "evm-plain"] : ["evm"])
  buildSp1(proves ? "circuit" : "tests")
  say("building geth")
  run(
    "go",
    "build",
    "-C",
    join(packageRoot, "examples/evm"),
    "-o",
    `${bin}/`,
    "github.com/ethereum/go-ethereum/cmd/geth"
  )
  if (proves) return realRun()
  if (quick) return { bars: [...await quickBars(), ...await mainnet()], details: {} }
  const real = [...await mainnet(), ...folder === undefined ? [] : await sepoliaBars(folder)]
  const loads = Object.entries(await runEffect(measureAllLoads))
  return { bars: [...real, ...loads.flatMap(([file, each]) => scheduleBars(file, each))], details: {} }
}

const measured = await measure().catch((error) => {
  console.error(`The run has failed: ${error.message}`)
  return process.exit(1)
})
console.log(
  (json ? toJson : toTable)(
    proves ? "sp1" : `sp1-${quick ? "quick" : "cycles"}`,
    machine(),
    { runs: 1, seed: 0 },
    measured
  )
)
process.exit(measured.bars.every(holds) ? 0 : 1)
