import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, FileSystem, Schema } from "effect"
import { Deployment } from "../../../src/chains/l1/contracts/Deployment.ts"
import { readKeyFolder } from "../../../src/proofs/KeyFolder.ts"
import { expectKeysOf } from "../../../src/prover/node/ProofPorts.ts"
import { leastJoin } from "./configurations.ts"

it.effect("ST-10: a node starts with the folder of another proof system beside its own, as after a withdrawn upgrade", () =>
  Effect.gen(function*() {
    const fs = yield* FileSystem.FileSystem
    const own = `${import.meta.dirname}/../../../examples/cometbft/keys`
    const other = `${yield* fs.makeTempDirectoryScoped()}/keys`
    yield* fs.copy(own, other)
    const manifest = JSON.parse(yield* fs.readFileString(`${own}/manifest.json`))
    yield* fs.writeFileString(`${other}/manifest.json`, JSON.stringify({ ...manifest, system: "another" }))
    const { system, verifyingKeys } = yield* readKeyFolder(own)
    const proofSystems = { [system]: { id: 1, verifier: leastJoin.vault, verifyingKeys } }
    const deployment = Schema.decodeUnknownSync(Deployment)({ ...leastJoin, chainId: 31_337, proofSystems })
    // The file knows one of the folders, so L1 is not asked.
    const starting = expectKeysOf(
      deployment,
      { contracts: "join.json", url: [] },
      { keys: [other, own], developmentKeys: false }
    )
    assert.strictEqual((yield* Effect.exit(starting))._tag, "Success")
  }).pipe(Effect.provide(NodeServices.layer)))
