/** A deployed rollup whose blocks a test registers and settles itself. */
import { assert } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import { checkpointRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { L1 } from "../../../src/chains/l1/L1.ts"
import { RollupView } from "../../../src/chains/l1/RollupView.ts"
import { fetchActiveParameters, fetchPayingRules } from "../../../src/chains/l1/upgrades/ActiveParameters.ts"
import { Checkpoint, encodeCheckpoint } from "../../../src/domain/Checkpoint.ts"
import { certifyDigest } from "../../../src/domain/QuorumCertificate.ts"
import { contractsCheck } from "../../../src/prover/checks/L1Checks.ts"
import { layerView } from "../../../src/chains/l1/view/ViewLayer.ts"
import { commandsIn, entries, pairs, word } from "../deciding.ts"
import { account, live } from "../deploying.ts"

export const prover = `0x${"11".repeat(20)}`
export const team = `0x${"22".repeat(20)}`
export const fees = 10n ** 16n

/** Blocks 1, 2, … with a checkpoint each. */
const blocksOf = ({ chain, wallet }, join) => {
  const registry = { address: join.registry, abi: checkpointRegistryAbi }
  const vault = { address: join.vault, abi: rewardVaultAbi }
  const read = (contract, functionName, ...args) => chain.readContract({ ...contract, functionName, args })
  const send = async (call) =>
    chain.waitForTransactionReceipt({ hash: await wallet.writeContract(call), pollingInterval: 20 })
  const active = async () => ({ address: await read(registry, "stateUpdate"), abi: stateUpdateAbi })
  const checkpoints = []
  /** Registers a child of L1's head without paying for it. `signers` are the pairs in the first seats. */
  const certify = async (fields, ...signers) => {
    const checkpoint = new Checkpoint({ parent: await read(registry, "headId"), ...fields })
    const digest = await read(registry, "checkpointDigest", checkpoint.id)
    const keys = (signers.length === 0 ? [0] : signers).map((signer, seat) => [seat, pairs[signer].secretKey])
    const certificate = certifyDigest(digest, new Map(keys))
    const args = [encodeCheckpoint(checkpoint), certificate.signers, certificate.signature]
    await send({ ...registry, functionName: "register", args })
    return checkpoints[checkpoint.number] = args[0]
  }
  const register = async (number, ...signers) => {
    const totals = { totalProverFees: BigInt(number) * fees, totalProverGas: 0n }
    await send({ ...vault, functionName: "fund", value: fees })
    return certify({ number, blockHash: word(number), stateRoot: word(number), ...totals }, ...signers)
  }
  const settle = async (number, contract, checkpoint = number, leaf = {}) => {
    const to = contract ?? await active()
    const [from] = await read(to, "tip")
    const leaves = [{ blockHash: word(number), prover, proverFees: fees, proverGas: 0n, ...leaf }]
    const update = { system: 1, submitter: prover, tooFew: 0, from, leaves, mergers: [], ancestry: [], proof: "0x" }
    const args = [{ ...update, checkpoints: [checkpoints[checkpoint]] }]
    return send({ ...to, functionName: "submit", args, gas: 2_000_000n }).then(({ status }) => status === "success")
  }
  return { active, certify, read, register, registry, send, settle, vault }
}

/** What a node reads that starts with a `join.json`: from events, and from a snapshot. */
export const freshNode = (url, json) => {
  const deployment = Schema.decodeSync(JoinFile)(json)
  return Effect.gen(function*() {
    assert.isUndefined(yield* contractsCheck([url], deployment, deployment.rollup.parameters).look)
    const l1 = yield* L1
    const view = yield* (yield* RollupView).present
    assert.deepStrictEqual([view.differences, view.corrections], [[], 0])
    const snapshot = yield* l1.stateAt(view.block)
    assert.deepStrictEqual([snapshot.tip, snapshot.switchedOff], [view.tip, view.switchedOff])
    return { tip: view.tip.number, proves: yield* l1.takesProofs(1, deployment.proofSystems["stand-in"].verifyingKeys) }
  }).pipe(Effect.provide(layerView({ deployment, url }, account)), Effect.runPromise)
}

/** The parameters by which a node with a `join.json` works, or audits the state update with so many predecessors. */
export const parametersSeenWith = (url, json, predecessors) => {
  const deployment = Schema.decodeSync(JoinFile)(json)
  return Effect.gen(function*() {
    const node = [yield* L1, yield* (yield* RollupView).present, deployment.rollup.parameters]
    const parameters = predecessors === undefined
      ? yield* fetchActiveParameters(...node)
      : (yield* fetchPayingRules(...node, { update: { predecessors } }))[0].parameters
    return Schema.encodeSync(JoinFile.fields.rollup.fields.parameters)(parameters)
  }).pipe(Effect.provide(layerView({ deployment, url }, account)), Effect.runPromise)
}

/** A test with a deployed rollup. Its fields may be a function that first prepares L1. */
export const deployed = (name, fields, test) =>
  live(name, (its) =>
    Effect.promise(async () => {
      const commands = commandsIn(its)
      const own = typeof fields === "function" ? await fields(its) : fields
      const usual = { validators: [entries[0]], proofSystems: commands.program(1), parameters: {}, ...own }
      const edit = (changes) => its.configure({ ...usual, ...changes })
      edit({})
      await commands.ok(commands.deploying)
      const sent = () => Effect.runPromise(its.sent)
      await test({ ...its, ...commands, ...blocksOf(its, commands.json("join.json")), edit, sent })
    }))

const start = { height: 5, hash: word(5), parentHash: word(4), stateRoot: word(9), gas: "0", timestamp: "1" }
export const withSource = { source: { kind: "evm", start }, genesis: undefined, ledger: undefined }
