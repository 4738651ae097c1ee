/** Programs of an earlier release, each a process that ends with the scope. */
import { Effect } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { cpSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts"
import { mainOf } from "../../support/command.ts"

/** Runs the file of `init`, and settles without waiting for a larger update. */
export const impatientNode = ["node", "--config", "prover.json", "--api-port", "0", "--settling-patience", "2s"]

export const runReleased = (checkout, folder, words) => {
  const command = [mainOf(checkout), ...words, "--log-level", "warn"]
  return Effect.acquireRelease(
    Effect.sync(() => spawn(process.execPath, command, { cwd: folder, stdio: ["ignore", "ignore", "inherit"] })),
    (program) => Effect.promise(async () => program.kill() && once(program, "exit"))
  )
}

export const startReleasedNode = Effect.fnUntraced(function*({ at, chain, folder, l1 }, checkout) {
  const key = generatePrivateKey()
  const settling = { patience: "2 seconds", profitableOnly: false, redundancy: false, revertUnproven: false }
  const config = {
    join: "join.json",
    data: "prover",
    l1: { url: l1, keyFile: "prover.key" },
    api: { port: 0 },
    settling
  }
  writeFileSync(at("prover.key"), key, { mode: 0o600 })
  writeFileSync(at("node.json"), JSON.stringify(config))
  cpSync(join(checkout, "examples/cometbft/keys"), at("keys"), { recursive: true })
  yield* Effect.promise(() => chain.setBalance({ address: privateKeyToAddress(key), value: 10n ** 20n }))
  yield* runReleased(checkout, folder, ["node", "--config", "node.json", "--proving-keys", "keys"])
})
