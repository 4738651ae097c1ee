/**
 * `npm run journey -- [--join FILE --key-file FILE [--l1 URL]]`: plays a new operator, who joins a rollup with a funded
 * account, earns, and leaves. Without `--join`, it starts a devnet. It ends with 1 when a command fails, or when the
 * first reward takes too many.
 */
import { Effect, Redacted } from "effect"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { existsSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout } from "node:timers/promises"
import { parseArgs } from "node:util"
import { privateKeyToAccount } from "viem/accounts"
import { l1Account } from "../../src/devnet/Chain.ts"
import { readPrivateKey } from "../../src/platform/config/PrivateFile.ts"
import { lignum } from "../cli/lignum.ts"
import { startDevnet, startJourney } from "./journey.ts"

const { values } = parseArgs({
  options: { join: { type: "string" }, "key-file": { type: "string" }, l1: { type: "string" } }
})
if (values.join !== undefined && values["key-file"] === undefined) {
  console.error("--join needs --key-file, with the key of an account that has ether for the bond and for gas")
  process.exit(2)
}

const folder = mkdtempSync(join(tmpdir(), "lignum-journey-"))
const ends: Array<() => void> = [() => rmSync(folder, { recursive: true, force: true })]
const end = () => {
  for (const each of ends.toReversed()) each()
}
process.once("SIGINT", () => {
  end()
  process.exit(130)
})

const operatorOf = async (keyFile: string) => {
  const privateKey = await Effect.runPromise(Effect.provide(readPrivateKey(keyFile), NodeServices.layer))
  return { account: privateKeyToAccount(Redacted.value(privateKey)), privateKey }
}

try {
  if (values.join === undefined) ends.push(startDevnet(folder).killAll)
  const joinFile = values.join ?? join(folder, "join.json")
  while (!existsSync(joinFile)) await setTimeout(200)
  const journey = startJourney({
    ...(values["key-file"] === undefined ? l1Account(7) : await operatorOf(values["key-file"])),
    joinFile,
    l1: values.l1,
    folder: mkdtempSync(join(folder, "operator-")),
    run: (words) => lignum(words).ended,
    print: console.log
  })
  const { child } = await journey.earn()
  ends.push(() => void child.stdin.destroy())
  await journey.claim()
  await journey.leave()
} catch (error) {
  console.error(error instanceof Error ? error.message : error)
  process.exitCode = 1
} finally {
  end()
}
