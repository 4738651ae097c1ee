/**
 * Stores what a revision's programs write for a rollup, in `formats/NUMBER`. Without names, it stores all folders.
 * It needs git and sqlite3. These commands made the stored ones:
 *
 *     npx node test/e2e/promises/makeRollups.ts 3 1622caf2 sequencer validator
 *     npx node test/e2e/promises/makeRollups.ts 3 9ba6adc8 terms governed rehearsal
 *     npx node test/e2e/promises/makeRollups.ts 3 d637153c cut led
 *     npx node test/e2e/promises/makeRollups.ts 3 dd3acc85 booked
 *     npx node test/e2e/promises/makeRollups.ts 3 6c81eb69 pending proposed
 *     npx node test/e2e/promises/makeRollups.ts 3 d24dee84 allowance
 *     npx node test/e2e/promises/makeRollups.ts 3 1464653f allowance-0.9.0
 *     npx node test/e2e/promises/makeRollups.ts 3 fc5d78a4 allowance-0.10.0 sequencer-0.10.0 recommended
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Exit, Schema, Scope } from "effect"
import { execFile } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { promisify } from "node:util"
import { createWalletClient, http, toHex } from "viem"
import { mnemonicToAccount } from "viem/accounts"
import { Header } from "../../../src/domain/Block.ts"
import { provePossession } from "../../../src/domain/QuorumCertificate.ts"
import { runMain } from "../../../src/platform/process/RunMain.ts"
import { genesis, validators } from "../../rollup/counter.ts"
import { createSafe, execute } from "../../rollup/decisions/safe.ts"
import { until } from "../../support/until.ts"
import { addSchedule } from "../evm/signedBatches.ts"
import { checkoutOf } from "./checkout.ts"
import { impatientNode, runReleased } from "./released.ts"
import { addBuyer, counting, openStage, rehearsing, saveFolder, saveRollup, team } from "./storedRollup.ts"

const [format, revision, ...names] = process.argv.slice(2)
if (revision === undefined) throw new Error("usage: makeRollups.ts NUMBER REVISION [NAME...]")

const prepare = Effect.fnUntraced(function*(checkout) {
  const stage = yield* openStage()
  const usual = {
    l1: { url: stage.l1, chainId: 31_337, keyFile: "l1.key" },
    proofSystems: [{ keys: "keys" }],
    checkpointInterval: 2
  }
  const run = (args) =>
    promisify(execFile)(process.execPath, [join(checkout, "src/main.ts"), ...args], { cwd: stage.folder })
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
  until(`L1 has checkpoint ${number}`, view.present, {
    holds: ({ beyond }) => beyond.at(-1)?.checkpoint.number === number
  })

/** Four blocks have checkpoints, a fifth has none, and the input 8 waits. */
const saveSequencer = Effect.fnUntraced(function*(checkout, name) {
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
  yield* saveRollup(format, name, stage)
})

const withSource = {
  source: { kind: "command" },
  validators: ["validator.json"],
  blockGas: 22_000,
  blockTime: "12 seconds"
}

/** Deploys a rollup with one validator, which runs beside `post` while `work` does. */
const validating = Effect.fnUntraced(function*(stage, fields, work) {
  const { at, chain, configure, l1, ledger, library, lignum, port, setHeight, source } = stage
  writeFileSync(at("validator.json"), yield* lignum("validator create --key-file validator.key --url", ledger))
  configure({ ...withSource, ...fields })
  setHeight(100)
  yield* lignum("deploy --config rollup.json --source", source)
  const listen = { host: "127.0.0.1", port }
  yield* library.startValidator({
    join: at("join.json"),
    source,
    l1,
    data: at("data"),
    keyFile: at("validator.key"),
    listen
  })
  const posting = yield* Scope.fork(yield* Effect.scope)
  const { view } = yield* Scope.provide(library.postRollup(at("rollup.json"), { ...listen, port: 0 }), posting)
  setHeight(104)
  yield* checkpointed(view, 2)
  yield* work(view, Scope.close(posting, Exit.void))
  // The programs store their view of L1 once it is final.
  yield* Effect.promise(() => chain.mine({ blocks: 70 }))
  yield* Effect.sleep("20 seconds")
}, Effect.scoped)

const witnessed = ({ ledger }, batch) => {
  return until(`batch ${batch} has a witness`, async () => (await fetch(`${ledger}/witness-file?block=${batch}`)).ok)
}

/** Five batches have witnesses, and two of them checkpoints. An upgrade is proposed and approved. */
const saveValidator = Effect.fnUntraced(function*(checkout) {
  const stage = yield* prepare(checkout)
  const { at, configure, l1, lignum, setHeight } = stage
  yield* validating(
    stage,
    {},
    Effect.fnUntraced(function*(view) {
      setHeight(110)
      yield* checkpointed(view, 4)
      yield* witnessed(stage, 5)
    })
  )
  configure({ ...withSource, parameters: { idleFallback: "4 hours" } })
  yield* lignum("propose upgrade --config rollup.json --out proposal.json")
  const approve = "validator approve proposal.json --key-file validator.key --join join.json --yes --l1"
  writeFileSync(at("approval.json"), yield* lignum(approve, l1))
  yield* saveRollup(format, "validator", stage)
})

/** Five batches have compressed witnesses. From batch 3 on, they have four blocks and another price. */
const saveTerms = Effect.fnUntraced(function*(checkout) {
  const stage = yield* prepare(checkout)
  const { ledger, lignum, setHeight } = stage
  yield* validating(
    stage,
    {},
    Effect.fnUntraced(function*(view) {
      const change = "terms change --config rollup.json --from-batch 3 --block-time 24s --block-gas 50000"
      yield* lignum(change, "--price", "200 gwei")
      const shown = lignum("terms show --config rollup.json --json")
      yield* until(`${ledger} has the terms`, shown, { holds: (text) => JSON.parse(text).agreeing === 1 })
      setHeight(116)
      yield* checkpointed(view, 4)
      yield* witnessed(stage, 5)
    })
  )
  yield* saveRollup(format, "terms", stage)
})

/** A Safe has switched the verifier off. Two files wait for its owners: a resumption at batch 2, and a hand-over. */
const saveGoverned = Effect.fnUntraced(function*(checkout) {
  const stage = yield* prepare(checkout)
  const { at, chain, configure, l1, ledger, lignum } = stage
  const sender = { chain, wallet: createWalletClient({ account: team, transport: http(l1) }) }
  const governor = yield* Effect.promise(() => createSafe(sender))
  yield* validating(stage, { governor }, () => witnessed(stage, 2))
  yield* lignum("propose switch-off comet-stand-in --config rollup.json --out switch-off.json")
  yield* Effect.promise(() => execute(sender, at("switch-off.json")))
  yield* lignum("decide switch-off.json --config rollup.json")
  yield* lignum("propose upgrade --resume-at 2 --config rollup.json --out resume.json")
  writeFileSync(at("next.json"), yield* lignum("validator create --key-file next.key --url", ledger))
  configure({ ...withSource, governor, validators: ["next.json"] })
  yield* lignum("propose hand-over --config rollup.json --out hand-over.json")
  yield* saveRollup(format, "governed", stage)
})

/** The chain has paused after block 105. The validator has signed a batch 3 that ends there, which L1 lacks. */
const saveCut = Effect.fnUntraced(function*(checkout) {
  const stage = yield* prepare(checkout)
  const ask = async (question) => (await fetch(`${stage.ledger}/${question}`)).json()
  yield* validating(
    stage,
    {},
    Effect.fnUntraced(function*(_view, stopPosting) {
      yield* stopPosting
      stage.setHeight(105)
      const { head } = yield* until("a cut is offered", () => ask("offer"), {
        holds: ({ checkpoints }) => checkpoints.length > 0,
        within: "2 minutes"
      })
      yield* Effect.promise(() => ask(`signature?parent=${head}&number=3`))
      yield* until("the cut is signed", async () => (await ask("offer")).signedCut?.height === 105)
    })
  )
  yield* saveRollup(format, "cut", stage)
})

/** A rollup with led runs and one registered prover. Its Safe has named a successor, which is not installed yet. */
const saveLed = Effect.fnUntraced(function*(checkout) {
  const stage = yield* prepare(checkout)
  const { at, chain, configure, l1, lignum } = stage
  const sender = { chain, wallet: createWalletClient({ account: team, transport: http(l1) }) }
  const market = { highestBaseFee: "100 gwei", verifierGas: { update: 280_000 }, ledRuns: true }
  const led = { governor: yield* Effect.promise(() => createSafe(sender)), market }
  const prover = mnemonicToAccount("test test test test test test test test test test test junk", { addressIndex: 1 })
  const node = { join: "join.json", data: "prover", proving: { keys: "keys" } }
  yield* validating(stage, led, () => witnessed(stage, 2))
  writeFileSync(at("prover.key"), toHex(prover.getHdKey().privateKey), { mode: 0o600 })
  writeFileSync(at("node.json"), JSON.stringify({ ...node, l1: { url: l1, keyFile: "prover.key" } }))
  yield* lignum("register --config node.json")
  configure({ ...withSource, ...led, parameters: { idleFallback: "4 hours" } })
  yield* lignum("propose upgrade --config rollup.json --out upgrade.json")
  yield* Effect.promise(() => execute(sender, at("upgrade.json")))
  yield* lignum("decide upgrade.json --config rollup.json")
  yield* saveRollup(format, "led", stage)
})

/**
 * A rollup with bookings, and with a gas schedule from batch 3 on. Its only prover has booked the second run. That node
 * was killed with one purchase open.
 */
const saveBooked = Effect.fnUntraced(function*(checkout) {
  const stage = yield* prepare(checkout)
  const { at, folder, l1, ledger, lignum, setHeight } = stage
  const market = { highestBaseFee: "100 gwei", verifierGas: { update: 280_000 }, ledRuns: true }
  const prover = mnemonicToAccount("test test test test test test test test test test test junk", { addressIndex: 1 })
  const node = {
    join: "join.json",
    data: "prover",
    l1: { url: l1, keyFile: "prover.key" },
    api: { port: 0 },
    proving: { keys: "keys", workers: 1 },
    buying: { dailyBudget: "0.1 ETH" },
    settling: { profitableOnly: false, redundancy: false }
  }
  const orders = addBuyer(stage)
  writeFileSync(at("keys/stalled"), "")
  writeFileSync(at("prover.key"), toHex(prover.getHdKey().privateKey), { mode: 0o600 })
  writeFileSync(at("node.json"), JSON.stringify(node))
  const work = Effect.fnUntraced(function*(view) {
    addSchedule(at("keys"), { surcharges: { KZG: 40 } })
    yield* lignum("terms change --config rollup.json --schedule keys --from-batch 3")
    const shown = lignum("terms show --config rollup.json --json")
    yield* until(`${ledger} has the terms`, shown, { holds: (text) => JSON.parse(text).agreeing === 1 })
    setHeight(108, { KZG: "5" })
    yield* checkpointed(view, 4)
    yield* witnessed(stage, 4)
    yield* lignum("register --config node.json")
    const running = yield* runReleased(checkout, folder, ["node", "--config", "node.json"])
    yield* until("a run is booked", view.present, { holds: ({ bookings = [] }) => bookings.length > 0 })
    yield* until("an order is placed", () => orders().length > 0)
    running.kill("SIGKILL")
  })
  yield* validating(stage, { market }, work)
  yield* saveRollup(format, "booked", stage)
})

/**
 * A prover with the file of `init` has settled two batches. A Safe has then decided the upgrade for Amsterdam, which
 * waits for its timelock.
 */
const savePending = Effect.fnUntraced(function*(checkout) {
  const stage = yield* prepare(checkout)
  const { at, chain, configure, folder, l1, lignum } = stage
  const sender = { chain, wallet: createWalletClient({ account: team, transport: http(l1) }) }
  const governor = yield* Effect.promise(() => createSafe(sender))
  const market = { highestBaseFee: "100 gwei", verifierGas: { update: 280_000 }, ledRuns: true }
  const prover = mnemonicToAccount("test test test test test test test test test test test junk", { addressIndex: 1 })
  writeFileSync(at("prover.key"), toHex(prover.getHdKey().privateKey), { mode: 0o600 })
  const work = Effect.fnUntraced(function*(view) {
    yield* lignum("init --join join.json --keys keys --l1-key-file prover.key --l1", l1)
    yield* lignum("register --config prover.json")
    yield* runReleased(checkout, folder, impatientNode)
    yield* until("two batches are settled", view.present, { holds: ({ tip }) => tip.number === 2, within: "5 minutes" })
  })
  yield* Effect.promise(() => chain.setIntervalMining({ interval: 1 }))
  yield* validating(stage, { governor, market }, work)
  configure({ ...withSource, governor, market: { ...market, fork: "Amsterdam" } })
  yield* lignum("propose upgrade --config rollup.json")
  yield* Effect.promise(() => execute(sender, at("proposal.json")))
  yield* lignum("decide proposal.json --config rollup.json")
  yield* saveRollup(format, "pending", stage)
})

/**
 * A rollup with led runs has raised its price from batch 3 on. A prover of `init` has settled four batches, and has
 * drawn the loss on the first two from its allowance.
 */
const saveAllowance = Effect.fnUntraced(function*(checkout, name) {
  const stage = yield* prepare(checkout)
  const { at, chain, folder, l1, ledger, lignum, setHeight } = stage
  const market = { highestBaseFee: "100 gwei", verifierGas: { update: 280_000 }, ledRuns: true, fork: "Amsterdam" }
  const prover = mnemonicToAccount("test test test test test test test test test test test junk", { addressIndex: 1 })
  writeFileSync(at("prover.key"), toHex(prover.getHdKey().privateKey), { mode: 0o600 })
  const work = Effect.fnUntraced(function*(view) {
    yield* lignum("terms change --config rollup.json --from-batch 3 --price", "5000 gwei")
    const shown = lignum("terms show --config rollup.json --json")
    yield* until(`${ledger} has the terms`, shown, { holds: (text) => JSON.parse(text).agreeing === 1 })
    setHeight(108)
    yield* checkpointed(view, 4)
    yield* lignum("init --join join.json --keys keys --l1-key-file prover.key --l1", l1)
    const written = JSON.parse(readFileSync(at("prover.json"), "utf8"))
    const costly = { ...written.work, reservationPrice: "1000 gwei", lossAllowance: "0.1 ETH" }
    writeFileSync(at("prover.json"), JSON.stringify({ ...written, work: costly }, undefined, 2))
    yield* lignum("register --config prover.json")
    yield* runReleased(checkout, folder, impatientNode)
    yield* until("four batches are settled", view.present, {
      holds: ({ tip }) => tip.number === 4,
      within: "5 minutes"
    })
  })
  yield* Effect.promise(() => chain.setIntervalMining({ interval: 1 }))
  yield* validating(stage, { market }, work)
  yield* saveRollup(format, name, stage)
})

/** An upgrade with a mock verifier waits for the validator's review. */
const saveProposed = Effect.fnUntraced(function*(checkout) {
  const stage = yield* prepare(checkout)
  const { at, configure, ledger, lignum, setHeight, source } = stage
  writeFileSync(at("validator.json"), yield* lignum("validator create --key-file validator.key --url", ledger))
  setHeight(100)
  configure(withSource)
  yield* lignum("deploy --config rollup.json --source", `command:${source}`)
  configure({ ...withSource, parameters: { turnLength: "11 minutes" } })
  yield* lignum("propose upgrade --config rollup.json")
  yield* saveRollup(format, "proposed", stage)
})

/** A rollup for a chain like the manual's, as `configure --recommended` writes it. */
const saveRecommended = Effect.fnUntraced(function*(checkout) {
  const stage = yield* prepare(checkout)
  const { at, l1, ledger, lignum, setChain, source } = stage
  writeFileSync(at("validator.json"), yield* lignum("validator create --key-file validator.key --url", ledger))
  setChain({ final: 3_000, gas: 15_000_000, seconds: 2 })
  const answers = ["--l1", l1, "--source", `command:${source}`, "--price", "0.001 gwei", "--governor", team.address]
  yield* lignum("configure validator.json --recommended", ...answers)
  yield* lignum("deploy --config rollup.json --source", `command:${source}`)
  yield* saveRollup(format, "recommended", stage)
})

/** One run has settled an update. The team has then changed the checkpoints' interval from 2 to 3. */
const saveRehearsal = Effect.fnUntraced(function*(checkout) {
  const stage = yield* prepare(checkout)
  const edited = stage.at("rehearsal/rollup.json")
  yield* rehearsing(stage, (words) => stage.lignum(...words))
  writeFileSync(edited, readFileSync(edited, "utf8").replace(`"checkpointInterval": 2`, `"checkpointInterval": 3`))
  saveFolder(format, "rehearsal", { ...stage, folder: stage.at("rehearsal") })
})

const folders = {
  sequencer: saveSequencer,
  validator: saveValidator,
  terms: saveTerms,
  governed: saveGoverned,
  rehearsal: saveRehearsal,
  cut: saveCut,
  led: saveLed,
  booked: saveBooked,
  pending: savePending,
  proposed: saveProposed,
  allowance: saveAllowance,
  "allowance-0.9.0": saveAllowance,
  "allowance-0.10.0": saveAllowance,
  "sequencer-0.10.0": saveSequencer,
  recommended: saveRecommended
}

runMain(
  Effect.gen(function*() {
    const checkout = yield* checkoutOf(revision, "locked")
    const wanted = names.length > 0 ? names : Object.keys(folders)
    for (const name of wanted) yield* Effect.scoped(folders[name](checkout, name))
  }).pipe(Effect.provide(NodeServices.layer))
)
