/** A source's command for a made-up chain. The file of its argument says how long the chain is, and what goes wrong. */
import { readFileSync, writeFileSync } from "node:fs"
import { createInterface } from "node:readline"

const word = (number) => `0x${number.toString(16).padStart(64, "0")}`

for await (const line of createInterface({ input: process.stdin })) {
  const { from, height, output, request, to } = JSON.parse(line)
  const { answer, exit, final, gas = 100, pause, seconds = 6, usage } = JSON.parse(readFileSync(process.argv[2], "utf8"))
  if (exit) process.exit(exit)
  if (request === "witness") writeFileSync(output, `blocks ${from} to ${to}`)
  const time = seconds * height + (height > pause?.after ? pause.seconds : 0)
  const answers = {
    final: () => ({ height: final, hash: word(final), ...usage && { usage: true, gasLimit: 30_000_000 } }),
    block: () => ({ height, hash: word(height), parentHash: word(height - 1), stateRoot: word(7 * height), gas, timestamp: String(time) }),
    usage: () => ({ usage }),
    witness: () => ({ file: true })
  }
  console.log(answer ?? JSON.stringify(answers[request]()))
}
