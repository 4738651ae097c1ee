// @module-tag realtime
/** The recoveries of docs/rollup/decisions.md on the real contracts, each up to the next settled block. */
import { assert } from "@effect/vitest"
import { Schema } from "effect"
import { writeFileSync } from "node:fs"
import { createServer } from "node:http"
import { onTestFinished } from "vitest"
import { Header } from "../../../src/domain/Block.ts"
import { Batch } from "../../../src/domain/source/Batch.ts"
import { readHeadAndFees } from "../../../src/rollup/posting/PostingGetters.ts"
import { entries, word } from "../deciding.ts"
import { batchesUpTo, checkpointOf, root } from "../validator/model.ts"
import { deployed, fees, withSource } from "./deployed.ts"
import { createSafe, execute } from "./safe.ts"

const ether = 10n ** 18n
const real = batchesUpTo(6)
const fork = batchesUpTo(6, 1)

/** Serves the real batches as a validator and as a sequencer do. Returns its URL. */
const serveChain = () =>
  new Promise((resolve) => {
    const server = createServer(({ url }, response) => {
      const batches = Schema.encodeSync(Schema.Array(Batch))(real.slice(Number(url.split("=")[1])))
      const lines = batches.map(({ header }) => `${JSON.stringify(header)}\n`).join("")
      response.end(url.startsWith("/batches") ? JSON.stringify(batches) : lines)
    })
    onTestFinished(() => void server.close())
    server.listen(0, "127.0.0.1", () => resolve(`http://127.0.0.1:${server.address().port}`))
  })

const fieldsOf = (batch, changes) => {
  const { parent: _, ...fields } = checkpointOf(root, batch)
  return { ...fields, ...changes }
}
const leafOf = ({ header }) => ({
  blockHash: header.hash,
  proverFees: header.proverFees,
  proverGas: header.proverGasUsed
})

const withLedger = async () => ({ ledger: { url: await serveChain() } })

deployed(
  "ST-11: approvers of a recovery from a false tip see the header of the block that L1 takes",
  withLedger,
  async (its) => {
    const { approving, at, certify, json, ok, pass, proposing, refused, sent } = its
    await certify(fieldsOf(real[2], { blockHash: fork[2].header.hash }))
    await certify(fieldsOf(real[3], { stateRoot: word(7) }))
    await certify(fieldsOf(real[4]))
    assert.isTrue(await its.settle(1, undefined, 2, { ...leafOf(real[1]), blockHash: word(666) }))
    await pass("switch-off", "stand-in")

    const before = await sent()
    assert.include(await refused(proposing("upgrade", "--resume-at", "1")), `blockHash ${fork[2].header.hash}`)
    assert.include(await refused(proposing("upgrade", "--resume-at", "3")), `the checkpoint states ${word(7)}`)
    assert.strictEqual(await sent(), before)

    await ok(proposing("upgrade", "--resume-at", "4"))
    const proposal = json("proposal.json")
    const withHeader = (header) => {
      writeFileSync(at("proposal.json"), JSON.stringify({ ...proposal, decision: { ...proposal.decision, header } }))
    }
    const reviewing = ["review", at("proposal.json"), ...its.joined]
    withHeader(Schema.encodeSync(Header)(fork[4].header))
    for (const command of [reviewing, [...approving(0), "--yes"]]) {
      assert.include(await refused(command), "does not fit the header in the proposal")
    }
    // As in a file of version 0.4.0.
    withHeader(undefined)
    assert.include(await ok(reviewing), `state root ${real[4].header.stateRoot}`)

    const { deciding, shown } = await pass("upgrade", "--successor", proposal.decision.contract)
    assert.deepStrictEqual(json("proposal.json").decision.header, Schema.encodeSync(Header)(real[4].header))
    assert.include(shown, `transactions root ${real[4].header.transactionsRoot}`)
    assert.include(shown, "skips 0.000000000000021 ETH of prover fees and 21 prover gas")
    await its.passDays(7)
    await its.insisting(deciding)
    await certify(fieldsOf(real[5]))
    assert.isTrue(await its.settle(5, undefined, 5, leafOf(real[5])))
    const isOpen = async (hash) => (await its.read(await its.active(), "boundary", hash))[0]
    assert.deepStrictEqual([await isOpen(word(666)), await isOpen(real[5].header.hash)], [false, true])
  }
)

const governedSource = async (its) => {
  return { ...withSource, validators: [{ ...entries[0], url: await serveChain() }], governor: await createSafe(its) }
}

deployed(
  "RW-9: the review of a recovery names false totals and debts, and a poster reads the same debt",
  governedSource,
  async (its) => {
    const { at, certify, chain, json, ok, proposing } = its
    const review = async (block) => {
      await ok(proposing("upgrade", "--resume-at", block))
      return ok(["review", at("proposal.json"), ...its.joined])
    }
    await certify(fieldsOf(fork[1], { totalProverFees: 1_000n * ether }))
    assert.isTrue(await its.settle(1, undefined, 1, { ...leafOf(fork[1]), proverFees: 1_000n * ether }))
    await certify(fieldsOf(real[2]))
    await certify(fieldsOf(real[3], { totalProverFees: 1_500n * ether }))
    const shown = await review("2")
    const { stateRoot, transactionsRoot: hash } = real[2].header
    assert.match(
      shown,
      new RegExp(`of batch 2 as true[^]*L2 block number 2\\s+L2 block hash ${hash}\\s+L2 state root ${stateRoot}`)
    )
    assert.match(shown, /already settled 999.99\d+ ETH[^]*1 confirmed this batch/)
    assert.match(
      await review("3"),
      /skips 500 ETH[^]*0 confirmed[^]*totalProverFees is 15\d{20} on L1 and 21000 there[^]*OWES 1000 ETH[^]*acceptedDebt/
    )

    await execute(its, at("proposal.json"))
    await its.passDays(7)
    await ok(["decide", at("proposal.json"), ...its.config])
    await certify(fieldsOf(real[4], { totalProverFees: 1_500n * ether + fees }))
    assert.isTrue(await its.settle(4, undefined, 4, { ...leafOf(real[4]), proverFees: fees }))
    const disowned = async () => {
      return (await readHeadAndFees(chain, json("join.json"), await chain.getBlockNumber({ cacheTime: 0 }))).disowned
    }
    assert.deepStrictEqual(
      [await its.read(its.vault, "owed"), await disowned()],
      [1_000n * ether + fees, 1_000n * ether]
    )
    await its.send({ ...its.vault, functionName: "fund", value: 1_000n * ether })
    assert.strictEqual(await disowned(), 0n)
  }
)

deployed("CP-4: after a thief's switch-off, an upgrade allows the revert of its unprovable block", {}, async (its) => {
  const { ok, pass, send } = its
  const kept = await its.register(1)
  assert.isTrue(await its.settle(1))
  const unprovable = await its.certify({ ...fieldsOf(fork[2]), totalProverFees: 2n * fees })
  await pass("switch-off", "stand-in")
  its.edit({ validators: [entries[1]] })
  await pass("hand-over")
  const announce = async () => send({ ...await its.active(), functionName: "announceRevert" })
  await its.passDays(2)
  assert.include(await announce().catch(String), "ST11_NoVerifier")

  await ok(its.proposing("upgrade"))
  const deciding = ["decide", (await its.approve(1)).file, ...its.config]
  await ok(deciding)
  await its.passDays(7)
  await its.insisting(deciding)
  await its.passDays(1)
  await announce()
  await its.passDays(1 / 48)
  await send({ ...await its.active(), functionName: "revertUnproven", args: [kept, unprovable] })
  await its.register(2, 1)
  assert.isTrue(await its.settle(2))
})
