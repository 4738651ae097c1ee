/** Finds out which modules a `lignum` process loads. */
import { spawnSync } from "node:child_process"

export const viem = /node_modules\/(viem|ox)\//
export const libp2p = /node_modules\/@?libp2p\//
export const provers = /node_modules\/(snarkjs|ffjavascript|circom2|@aztec|@noir-lang)\/|\/(Groth16|UltraHonk)\.[jt]s$/

const recorder = `
  import { writeSync } from "node:fs"
  import { registerHooks } from "node:module"
  registerHooks({
    load(url, context, next) {
      writeSync(3, url + "\\n")
      return next(url, context)
    }
  })`

/** Runs the file `main` with these words. `loaded` returns the URLs of the modules that match one of the patterns. */
export const recordModules = (main: string, words: ReadonlyArray<string>, cwd?: string) => {
  const args = ["--import", `data:text/javascript,${encodeURIComponent(recorder)}`, main, ...words]
  const ended = spawnSync(process.execPath, args, { cwd, encoding: "utf8", stdio: ["ignore", "pipe", "pipe", "pipe"] })
  const urls = ended.output[3]!.split("\n")
  const loaded = (...patterns: Array<RegExp>) => urls.filter((url) => patterns.some((pattern) => pattern.test(url)))
  return { ...ended, loaded }
}
