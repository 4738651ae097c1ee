/**
 * `npm run -s op-stack`: a local OP Stack chain goes from deposit to withdrawal. `examples/op-stack/README.md`
 * describes it.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { build } from "../sp1/tools.ts"
import { built } from "./optimism.ts"
import { quickRun } from "./quick.ts"
import { realRun } from "./real.ts"

const standIns = "Provers execute the real program, but their proofs and L1's verifier are STAND-INS."
const modes = {
  "": [quickRun, `The run then takes about 10 minutes. ${standIns}`],
  "--rehearse": [realRun({ isRehearsal: true }), `The run then takes about 5 minutes. ${standIns}`],
  "--prove": [
    realRun({ isRehearsal: false }),
    "The run then takes over an hour, 23 GiB of memory and 15 GB of disk. Its Groth16 keys are for development only. " +
    "If you stop the command, start it again, and it goes on."
  ]
}

const mode = process.argv.slice(2).join(" ")
if (!Object.hasOwn(modes, mode)) {
  console.error("usage: npm run -s op-stack -- [--prove | --rehearse]")
  process.exit(2)
}
const [run, needs] = modes[mode]
console.error(
  `This needs Linux on x86-64, Rust 1.100, Go 1.27, gcc and micromamba. The first build takes about 40 minutes on two cores.
${needs}
${build} keeps SP1's builds, and ${built} has the logs.`
)
NodeRuntime.runMain(run.pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
