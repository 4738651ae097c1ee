// @module-tag realtime
import { assert } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { parseEther } from "viem"
import { JoinFile } from "../../src/chains/JoinFile.ts"
import { L1 } from "../../src/chains/l1/L1.ts"
import { layerView } from "../../src/chains/l1/view/ViewLayer.ts"
import { word } from "../rollup/deciding.ts"
import { deployed } from "../rollup/decisions/deployed.ts"
import { account } from "../rollup/deploying.ts"
import { lastLine, lignumHere } from "./lignum.ts"

deployed("RW-9: each statement has what the vault owes, which is exactly what it later credits", {}, async (its) => {
  const { at, certify, send, settle, url, vault } = its
  const run = (command, ...flags) => lignumHere([command, "--config", at("prover.json"), ...flags])
  await run("init", "--join", at("join.json"), "--l1-key-file", at("deployer.key"), "--l1", url)
  const fees = parseEther("1") + 1n
  const register = (number, blocks) =>
    certify({
      number,
      blockHash: word(number),
      stateRoot: word(number),
      totalProverFees: blocks * fees,
      totalProverGas: 0n
    })
  for (const number of [1, 2, 3]) {
    await register(number, BigInt(number))
    assert.isTrue(
      await settle(number, undefined, number, { proverFees: fees, ...number !== 2 && { prover: account.address } })
    )
  }
  // The debts are more than one request away from the head.
  await register(200, 3n)

  const owed = `${parseEther("1.5")}`
  for (const command of ["balance", "claim", "rewards"]) {
    assert.include((await run(command)).stdout, "the vault owes 1.5 ETH more")
    assert.include(lastLine(await run(command, "--json")), { owed })
  }
  assert.include(lastLine(await run("balance", "--json")), { claimable: "0" })
  const ofNode = Effect.flatMap(L1, (l1) => Effect.flatMap(l1.latest, ({ number }) => l1.owedAt(number)))
  const deployment = Schema.decodeSync(JoinFile)(its.json("join.json"))
  assert.strictEqual(
    `${await Effect.runPromise(Effect.provide(ofNode, layerView({ deployment, url }, account)))}`,
    owed
  )
  await send({ ...vault, functionName: "fund", value: 3n * fees })
  assert.include(lastLine(await run("balance", "--json")), { claimable: owed, owed: "0" })
})
