// @module-tag realtime
/** Merges by command with real recursion: UltraHonk behind protocol 2, and the contracts on a real chain. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Context, Effect, FileSystem, Layer } from "effect"
import { onTestFinished, vi } from "vitest"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { bytesToHex, concat, encodeAbiParameters, parseEther } from "viem"
import { freshWorld, registerChain, send, settle, updateOf } from "../../../bench/L1World.ts"
import { readSettlements } from "../../../bench/rig/Settlements.ts"
import { rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { compileContract } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import { defaultDevnet } from "../../../src/devnet/DevnetConfig.ts"
import { prepareUltraHonk } from "../../../src/devnet/DevnetProofs.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import * as CommandProofs from "../../../src/proofs/command/CommandProofs.ts"
import { readHonkManifest } from "../../../src/proofs/honk/HonkManifest.ts"
import { readKeyFile } from "../../../src/proofs/keys/CircuitManifest.ts"
import { loadFile, storeInFile } from "../../../src/proofs/ProofFiles.ts"
import { ProofSystem } from "../../../src/proofs/ProofSystem.ts"
import { readVerifierCode } from "../../../src/rollup/creation/VerifierCode.ts"
import { alice, bob, headers, quiet, witnesses } from "../fixture.ts"

const sources = join(import.meta.dirname, "honkCommand")

const writeKeyFolder = Effect.gen(function*() {
  const fs = yield* FileSystem.FileSystem
  const folder = yield* fs.makeTempDirectoryScoped()
  const { keys, setup } = yield* prepareUltraHonk(defaultDevnet.ledger)
  const { maxHeaders, verifier, verifyingKeysHash: verifyingKeys } = yield* readHonkManifest(keys)
  const generated = encodeAbiParameters([{ type: "bytes" }], [bytesToHex(yield* readKeyFile(keys, verifier))])
  yield* fs.writeFileString(
    join(folder, "verifier.hex"),
    concat([yield* compileContract(join(sources, "HonkWorkVerifier.sol")), generated])
  )
  const command = [process.execPath, join(sources, "prover.ts"), keys, setup]
  const manifest = {
    system: "honk-command",
    command,
    protocol: 2,
    merges: true,
    verifier: "verifier.hex",
    verifyingKeys,
    developmentOnly: true,
    maxHeaders
  }
  yield* fs.writeFileString(join(folder, "manifest.json"), JSON.stringify(manifest))
  // The two provers take turns by a lock in the machine's temporary folder.
  vi.stubEnv("TMPDIR", tmpdir())
  onTestFinished(() => void vi.unstubAllEnvs())
  // The command compares its setup with the points that lignum ships.
  const allowRead = [sources, keys, join(packageRoot, "circuits", "crs")]
  return { keys: folder, allowRead, allowWrite: [setup, tmpdir()], allowVariables: ["TMPDIR"] }
})

it.live("RW-3: two provers merge four blocks by command; L1 pays the mergers, and refuses a changed one", () =>
  Effect.gen(function*() {
    const { keys, ...allowed } = yield* writeKeyFolder
    const world = yield* freshWorld("test", headers[0]!, 4, undefined, undefined, yield* readVerifierCode(keys))
    yield* send(world, {
      address: world.deployment.vault,
      abi: rewardVaultAbi,
      functionName: "fund",
      value: parseEther("10")
    })
    const { checkpoints } = yield* registerChain(world, headers[0]!, [headers[4]!])

    const startProver = Effect.suspend(() =>
      Effect.map(Layer.build(CommandProofs.layer({ keys, workers: 1, ...allowed })), Context.get(ProofSystem))
    )
    const ofAlice = yield* startProver
    const ofBob = yield* startProver
    const [one, three] = yield* Effect.forEach(
      [witnesses[0]!, witnesses[2]!],
      (witness) => ofAlice.proveBlock(witness, alice, quiet)
    )
    const [two, four] = yield* Effect.forEach(
      [witnesses[1]!, witnesses[3]!],
      (witness) => ofBob.proveBlock(witness, bob, quiet)
    )
    const left = yield* ofAlice.merge(one!, two!, alice, quiet)
    const right = yield* ofBob.merge(three!, four!, bob, quiet)
    const proof = yield* ofBob.merge(left, right, bob, quiet)
    const bytes = proof.bytes.replace(bob.slice(2).toLowerCase(), alice.slice(2).toLowerCase())
    const stolen = yield* storeInFile({ ...proof, bytes }, yield* loadFile(proof))
    assert.deepStrictEqual(ofAlice.mergersOf(stolen), [alice, alice, bob])
    assert.strictEqual((yield* Effect.flip(ofAlice.verify(stolen))).reason, "it does not verify")

    const update = yield* updateOf(ofAlice, world.l1.account, proof, checkpoints)
    assert.deepStrictEqual(update.mergers, [alice, bob, bob])
    yield* world.l1.dryRun({ kind: "update", update })
    for (const changed of [0, 1, 2]) {
      const mergers = update.mergers.with(changed, changed === 0 ? bob : alice)
      yield* Effect.flip(world.l1.dryRun({ kind: "update", update: { ...update, mergers } }))
    }
    yield* settle(world, update)

    const { credits, tip } = readSettlements(world)
    assert.strictEqual(yield* tip, 4)
    const forMerges = (yield* credits).filter(({ kind }) => kind === "merge")
    const [toAlice, toBob] = [alice, bob].map((merger) =>
      forMerges.reduce((sum, { account, amount }) => account === merger ? sum + amount : sum, 0n)
    )
    assert.isTrue(toAlice! > 0n)
    assert.strictEqual(toBob, 2n * toAlice!)
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
