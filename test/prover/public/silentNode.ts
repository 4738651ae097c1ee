/** The configuration of a real node whose L1 and ledger never answer. Its settler has a state all the same. */
import { Context, Effect, Exit, FileSystem, Layer, Scope } from "effect"
import { join } from "node:path"
import { l1Accounts } from "../../../src/devnet/Chain.ts"
import * as ModelProofs from "../../../src/laboratory/ModelProofs.ts"
import { writePrivateFile } from "../../../src/platform/config/PrivateFile.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { Prover } from "../../../src/prover/index.ts"
import { least, leastJoin } from "../node/configurations.ts"

export const proofSystem = ModelProofs.layer()

export const silentNode = Effect.gen(function*() {
  const fs = yield* FileSystem.FileSystem
  const folder = yield* fs.makeTempDirectoryScoped()
  const at = (name) => join(folder, name)
  const url = `http://127.0.0.1:${(yield* freePorts(1))[0]}`
  const groth16 = { id: 1, verifier: leastJoin.vault, verifyingKeys: ModelProofs.modelVerifyingKeys("groth16", "") }
  yield* fs.writeFileString(
    at("addresses.json"),
    JSON.stringify({ ...leastJoin, chainId: 31_337, proofSystems: { groth16 } })
  )
  yield* writePrivateFile(at("l1.key"), l1Accounts.proverKey)
  const l1 = { url, addressesFile: at("addresses.json"), keyFile: at("l1.key") }
  return { at, config: { ...least, data: at("data"), l1, ledger: { url }, proving: {}, api: { port: 0 } } }
})

/** Starts a node. Returns its services, and what stops it. */
export const start = Effect.fnUntraced(function*(config, system = proofSystem) {
  const scope = yield* Scope.fork(yield* Effect.scope)
  const services = yield* Scope.provide(Layer.build(Prover.layer(config, { proofSystem: system })), scope)
  return { get: (service) => Context.get(services, service), stop: Scope.close(scope, Exit.void) }
})
