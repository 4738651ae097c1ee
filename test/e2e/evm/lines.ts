import { spawn } from "node:child_process"
import { createInterface } from "node:readline"

/** Starts a program that answers each line of JSON with one. It ends with its input. */
export const converseWith = (program, ...words) => {
  const child = spawn(program, words, { stdio: ["pipe", "pipe", "inherit"] })
  const answers = createInterface(child.stdout)[Symbol.asyncIterator]()
  const ask = async (request) => {
    child.stdin.write(`${JSON.stringify(request)}\n`)
    const { done, value } = await answers.next()
    if (done) throw new Error(`${program} has ended`)
    return JSON.parse(value)
  }
  return { ask, end: () => child.stdin.end() }
}
