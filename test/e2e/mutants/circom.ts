/**
 * Compiles many small variants of the circuits, on this thread and with circom loaded once: loading takes longer than a
 * small circuit.
 */
import fs from "node:fs"
import { createRequire } from "node:module"
import path from "node:path"

interface Runner {
  readonly execute: (program: Uint8Array) => Promise<unknown>
}
const require = createRequire(import.meta.url)
const { CircomRunner, bindings } = require("circom2") as {
  readonly CircomRunner: new(options: object) => Runner
  readonly bindings: object
}
const program = fs.readFileSync(require.resolve("circom2/circom.wasm"))
const loaded = WebAssembly.compile(program)

class LoadedOnce extends CircomRunner {
  compile(): Promise<WebAssembly.Module> {
    return loaded
  }
}

const circomlib = fs.realpathSync(path.dirname(require.resolve("circomlib/package.json")))

/**
 * Compiles `main.circom` of a folder, which includes the folder's circuits, and answers the constraint system's bytes.
 * The witness generator, which takes longer than the rest, is written where it is asked for. Rejects with what circom
 * says.
 */
export const compileHere = async (folder: string, options: { readonly wasm?: boolean } = {}): Promise<Uint8Array> => {
  const said: Array<string> = []
  const writeSync = (
    fd: number,
    bytes: Uint8Array,
    offset = 0,
    length = bytes.byteLength - offset,
    position?: number
  ): number => {
    if (fd !== 1 && fd !== 2) return fs.writeSync(fd, bytes, offset, length, position)
    said.push(Buffer.from(bytes.buffer, bytes.byteOffset + offset, length).toString())
    return length
  }
  const r1cs = path.join(folder, "main.r1cs")
  fs.rmSync(r1cs, { force: true })
  const circom = new LoadedOnce({
    // Simplified no further than where two names stand for one value: counting needs no more.
    args: [
      "/circuits/main.circom",
      "--O1",
      "--r1cs",
      ...(options.wasm === true ? ["--wasm"] : []),
      "-l",
      "/packages",
      "-o",
      "/circuits"
    ],
    env: {},
    preopens: { "/circuits": fs.realpathSync(folder), "/packages/circomlib": circomlib },
    bindings: { ...bindings, fs: { ...fs, writeSync } }
  })
  // circom ends by an exit call whatever the outcome; without a constraint system, it refused the program.
  await circom.execute(program).catch((error: unknown) => said.push(String(error)))
  if (!fs.existsSync(r1cs)) throw new Error(said.join(""))
  return fs.readFileSync(r1cs)
}
