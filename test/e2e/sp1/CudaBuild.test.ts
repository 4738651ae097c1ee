/** `build.sh cuda` with STAND-INS for its tools, which note their calls. */
import { spawnSync } from "node:child_process"
import fs from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { packageRoot } from "../../../src/platform/process/Folders.ts"

const linker = (program) => `printf '#!/bin/sh\\n${program}' > "$3"; /bin/chmod +x "$3"`
const workingTools = {
  nvcc: `echo "Cuda compilation tools, release 13.0, V13.0.88"`,
  "g++": linker("true"),
  gcc: "",
  go: "",
  make: "",
  micromamba: "",
  install: "",
  cmake: "echo cmake version 3.22.1",
  cargo: `echo "$CUDA_PATH $CMAKE $*" >> "$SP1_BUILD/calls"`
}

const build = (changes) => {
  const folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "lignum-cuda-")))
  onTestFinished(() => fs.rmSync(folder, { recursive: true }))
  const bin = join(folder, "toolkit/bin")
  fs.mkdirSync(bin, { recursive: true })
  for (const [name, script] of Object.entries({ ...workingTools, ...changes })) {
    if (script !== undefined) fs.writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  }
  for (const name of ["bash", "dirname", "mkdir", "realpath", "touch"]) fs.symlinkSync(`/bin/${name}`, join(bin, name))
  fs.writeFileSync(join(folder, "calls"), "")
  const { status, stderr } = spawnSync(join(packageRoot, "examples/sp1/build.sh"), ["cuda"], {
    env: { PATH: bin, SP1_BUILD: folder },
    encoding: "utf8"
  })
  return { status, stderr, calls: fs.readFileSync(join(folder, "calls"), "utf8").replaceAll(folder, "").split("\n") }
}

it("builds the server first, with the toolkit of nvcc and a CMake of its own", () => {
  const { calls, status } = build({})
  expect(status).toBe(0)
  expect(calls[0]).toMatch(/^\/toolkit \/cmake\/bin\/cmake install .* sp1-gpu-server@/)
  expect(calls.join()).toContain("--package lignum-sp1")
})

it.each([
  [{ make: undefined }, "make is not on the PATH"],
  [{ "g++": undefined }, "g++ is not on the PATH"],
  [{ nvcc: "echo release 11.8" }, "needs CUDA 12 or later"],
  [{ nvcc: `[ $1 = --version ] && echo release 13.0` }, "nvcc cannot compile with this machine's g++"],
  [{ "g++": "false" }, "Set CUDA_PATH"],
  [{ "g++": linker("false") }, "LD_LIBRARY_PATH"]
])("stops before any build with %o", (changes, reason) => {
  expect(build(changes)).toEqual({ status: 1, stderr: expect.stringContaining(reason), calls: [""] })
})
