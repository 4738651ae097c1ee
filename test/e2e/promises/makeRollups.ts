/**
 * Stores what a revision's sequencer, validator, `post`, `deploy` and `propose` write, in `formats/NUMBER`. It needs
 * git and sqlite3:
 *
 *     npx node test/e2e/promises/makeRollups.ts 3 1622caf2
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Schema } from "effect"
import { execFile } from "node:child_process"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { promisify } from "node:util"
import { toHex } from "viem"
import { mnemonicToAccount } from "viem/accounts"
import { Header } from "../../../src/domain/Block.ts"
import { provePossession } from "../../../src/domain/QuorumCertificate.ts"
import { runMain } from "../../../src/platform/process/RunMain.ts"
import { genesis, validators } from "../../rollup/counter.ts"
import { until } from "../../support/until.ts"
import { checkoutOf } from "./checkout.ts"
import { counting, openStage, saveRollup } from "./storedRollup.ts"

const [format, revision] = process.argv.slice(2)
if (revision === undefined) throw new Error("usage: makeRollups.ts NUMBER REVISION")

const team = mnemonicToAccount("test test test test test test test test test test test junk")

const prepare = Effect.fnUntraced(function*(checkout) {
  const stage = yield* openStage()
  const usual = { l1: { url: stage.l1, chainId: 31_337, keyFile: "l1.key" }, proofSystems: [{ keys: "keys" }], checkpointInterval: 2 }
  const run = (args) => promisify(execFile)(process.execPath, [join(checkout, "src/main.ts"), ...args], { cwd: stage.folder })
  stage.addKeys(checkout)
  writeFileSync(stage.at("l1.key"), toHex(team.getHdKey().privateKey), { mode: 0o600 })
  return {
    ...stage,
    library: yield* Effect.promise(() => import(join(checkout, "src/rollup/index.ts"))),
    lignum: (words, ...more) => Effect.promise(async () => (await run([...words.split(" "), ...more])).stdout),
    configure: (fields) => writeFileSync(stage.at("rollup.json"), JSON.stringify({ ...usual, ...fields }, undefined, 2))
  }
})

const checkpointed = (view, number) =>
  until(`L1 has checkpoint ${number}`, view.present, { holds: ({ beyond }) => beyond.at(-1)?.checkpoint.number === number })

/** Four blocks have checkpoints, a fifth has none, and the input 8 waits. */
const saveSequencer = Effect.fnUntraced(function*(checkout) {
  const stage = yield* prepare(checkout)
  const { at, configure, ledger, library, lignum } = stage
  configure({
    genesis: { ...Schema.encodeSync(Header)(genesis), hashing: "keccak256" },
    validators: validators.map((pair) => ({ publicKey: pair.publicKey, possession: provePossession(pair) })),
    blockGas: 100,
    blockTime: "500 millis",
    ledger: { url: ledger }
  })
  yield* lignum("deploy --config rollup.json")
  yield* Effect.scoped(Effect.gen(function*() {
    const execute = (state, inputs) => counting.execute(state, inputs.filter((input) => input < 8n))
    const { present, submit, view } = yield* library.startSequencer(at("rollup.json"), { ...counting, execute })
    yield* Effect.forEach([3n, 4n, 5n, 6n, 7n, 8n], submit)
    yield* checkpointed(view, 4)
    yield* until("block 5 is made", present, { holds: ({ header }) => header.number === 5 })
  }))
  yield* saveRollup(format, "sequencer", stage)
})

/** Five batches have witnesses, and two of them checkpoints. An upgrade is proposed and approved. */
const saveValidator = Effect.fnUntraced(function*(checkout) {
  const stage = yield* prepare(checkout)
  const { at, chain, configure, l1, ledger, library, lignum, port, setHeight, source } = stage
  const fields = { source: { kind: "command" }, validators: ["validator.json"], blockGas: 22_000, blockTime: "12 seconds" }
  writeFileSync(at("validator.json"), yield* lignum("validator create --key-file validator.key --url", ledger))
  configure(fields)
  setHeight(100)
  yield* lignum("deploy --config rollup.json --source", source)
  yield* Effect.scoped(Effect.gen(function*() {
    const listen = { host: "127.0.0.1", port }
    yield* library.startValidator({ join: at("join.json"), source, l1, data: at("data"), keyFile: at("validator.key"), listen })
    const { view } = yield* library.postRollup(at("rollup.json"), { ...listen, port: 0 })
    setHeight(104)
    yield* checkpointed(view, 2)
    setHeight(110)
    yield* checkpointed(view, 4)
    yield* until("batch 5 has a witness", async () => (await fetch(`${ledger}/witness-file?block=5`)).ok)
    // The programs store their view of L1 once it is final.
    yield* Effect.promise(() => chain.mine({ blocks: 70 }))
    yield* Effect.sleep("20 seconds")
  }))
  configure({ ...fields, parameters: { idleFallback: "4 hours" } })
  yield* lignum("propose upgrade --config rollup.json --out proposal.json")
  const approve = "validator approve proposal.json --key-file validator.key --join join.json --yes --l1"
  writeFileSync(at("approval.json"), yield* lignum(approve, l1))
  yield* saveRollup(format, "validator", stage)
})

runMain(
  Effect.gen(function*() {
    const checkout = yield* checkoutOf(revision)
    yield* Effect.scoped(saveSequencer(checkout))
    yield* Effect.scoped(saveValidator(checkout))
  }).pipe(Effect.provide(NodeServices.layer))
)
