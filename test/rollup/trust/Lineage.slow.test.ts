// @module-tag realtime
/** What a dishonest deployer or governor can put on L1, and what `check deployment` and `review` say about it. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { concat, decodeDeployData, encodeDeployData, getAddress, getContractAddress, pad, size, toHex } from "viem"
import { stateUpdateAbi as abi } from "../../../src/chains/l1/contracts/abi.ts"
import { buildContracts } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import { verifiersCheck } from "../../../src/prover/checks/VerifiersCheck.ts"
import { CreationSearch } from "../../../src/chains/l1/contracts/CreationSearch.ts"
import { lastLine, lignumHere } from "../../cli/lignum.ts"
import { entries, word } from "../deciding.ts"
import { deployed, team, withSource } from "../decisions/deployed.ts"
import { account } from "../deploying.ts"

const build = await Effect.runPromise(buildContracts())
const { bytecode } = build.contracts.StateUpdate

/** Creation code that leaves this code on L1, and does nothing else. */
const leaving = (code) => concat(["0x61", toHex(size(code), { size: 2 }), "0x80600a5f395ff3", code])
/** It answers every call with zeros, which is enough to hold the office. */
const foreign = leaving("0x60605ff3")
/** It answers every call with 1. So it has the keys of the folder `keys-1`, and accepts every proof. */
const acceptsAll = leaving("0x60015f5260205ff3")

const toolsOf = async (its) => {
  const { at, chain, json, registry, send, url, wallet } = its
  const join = json("join.json")
  const [, stranger] = await chain.request({ method: "eth_accounts" })
  const mined = (hash) => chain.waitForTransactionReceipt({ hash, pollingInterval: 20 })
  const create = async (data) => {
    return getAddress(
      (await mined(await wallet.sendTransaction({ account: stranger, data, gas: 16_000_000n }))).contractAddress
    )
  }
  /** A constructor runs the creation code. */
  const createByFactory = async (data) => {
    const from = await create(concat(["0x61", toHex(size(data), { size: 2 }), "0x80600c5f395f5ff000", data]))
    return getContractAddress({ from, nonce: 1n })
  }
  const { data } = await new CreationSearch(chain).from(0, join.stateUpdate)
  const first = decodeDeployData({ abi, bytecode, data }).args
  /** Creates lignum's StateUpdate with the arguments of the first one, except for these. */
  const successor = ({ checkpoint = first[3], vault = first[1], verifiers = first[4] } = {}) => {
    const args = first.with(1, vault).with(3, checkpoint).with(4, verifiers)
    return create(encodeDeployData({ abi, bytecode, args }))
  }
  const name = (contract) => send({ ...registry, functionName: "nameSuccessor", args: [contract, 2n ** 63n, 0n, "0x"] })
  const install = async (contract) => {
    await name(contract)
    await its.passDays(7)
    await send({ ...registry, functionName: "installSuccessor" })
    return contract
  }
  /** Repeats the deployment on an empty L1, with changed transactions. */
  const redeploy = async (change) => {
    const sent = []
    for (let blockNumber = await chain.getBlockNumber({ cacheTime: 0 }); blockNumber > 0n; blockNumber--) {
      sent.unshift(...(await chain.getBlock({ blockNumber, includeTransactions: true })).transactions)
    }
    await chain.request({ method: "anvil_reset", params: [] })
    for (const { from, input, nonce, to, value } of sent) {
      await mined(await wallet.sendTransaction({ account: from, to, value, data: change(input, nonce) }))
    }
  }
  /** The exit code, and the result and reason of each check. */
  const check = async (folders = ["keys-1"]) => {
    const keys = folders.flatMap((folder) => ["--keys", at(folder)])
    const ended = await lignumHere(["check", "deployment", at("join.json"), "--l1", url, "--json", ...keys])
    const results = lastLine(ended).checks.map(({ reason = "", result, severity, subject }) => {
      return [subject, `${result === "ok" ? severity ?? result : result}: ${reason}`]
    })
    return { code: ended.code, ...Object.fromEntries(results) }
  }
  const expectCheck = async (code, subject, pattern, folders) => {
    expect(await check(folders)).toMatchObject({ code, [subject]: expect.stringMatching(pattern) })
  }
  const propose = (file, ...words) => its.ok(["propose", ...words, ...its.config, "--out", at(file)])
  /** Puts a forgery into an honest proposal, whose hint then names later blocks than those of its creation. */
  const expectRefusedReview = async (forged) => {
    await propose("upgrade.json", "upgrade")
    const honest = new RegExp(its.json("successors.json").at(-1).contract.slice(2), "gi")
    const alike = (found) => found === found.toLowerCase() ? forged.slice(2).toLowerCase() : forged.slice(2)
    writeFileSync(at("upgrade.json"), JSON.stringify(its.json("upgrade.json")).replace(honest, alike))
    expect(await its.refused(["review", at("upgrade.json"), ...its.joined])).toContain(
      "was not created as lignum creates it"
    )
  }
  return {
    create,
    createByFactory,
    expectCheck,
    expectRefusedReview,
    install,
    join,
    name,
    propose,
    redeploy,
    successor
  }
}

const governed = (name, test, fields = {}) => {
  deployed(name, { governor: account.address, ...fields }, async (its) => test({ ...its, ...await toolsOf(its) }))
}

governed("a predecessor that the file hides fails the check, and a review names it", async (its) => {
  const { create, expectCheck, install, join, propose, redeploy } = its
  const hidden = await create(foreign)
  await redeploy((data) => data.replace(join.stateUpdate.slice(2).toLowerCase(), hidden.slice(2)))
  await install(join.stateUpdate)
  await expectCheck(2, "the upgrades", `^missing: .*hides its predecessor ${hidden}`)
  expect(await propose("upgrade.json", "upgrade")).toMatch(new RegExp(`WARNING: .*hides its predecessor ${hidden}`))
})

governed(
  "a node's check stops speaking of an upgrade when its successor expires",
  async ({ at, join, name, passDays, successor, url }) => {
    const remark = Effect.flatMap(verifiersCheck(url, join, { keys: [at("keys-1")] }), (check) => check.remark)
    const ask = () => Effect.runPromise(Effect.provide(remark, NodeServices.layer))
    await name(await successor())
    expect(await ask()).toContain("ready for the upgrade")
    await passDays(15)
    expect(await ask()).toBeUndefined()
  }
)

governed("a foreign successor gets a warning from its naming until a resumption disowns it", async (its) => {
  const { create, expectCheck, install, name, propose, successor } = its
  const between = await create(foreign)
  await name(between)
  await expectCheck(0, "the upgrades", `^warning: a decision has named the successor ${between}`)
  await its.passDays(14)
  await expectCheck(0, "the upgrades", "^ok: $")
  await install(between)
  await install(await successor())
  await expectCheck(0, "the upgrades", `^warning: bridges go on believing ${between}`)
  expect(await propose("upgrade.json", "upgrade")).toContain(`WARNING: bridges go on believing ${between}`)

  const totals = { totalProverFees: 0n, totalProverGas: 0n }
  const checkpoint = await its.certify({ number: 1, blockHash: word(1), stateRoot: word(9), ...totals })
  await install(await successor({ checkpoint }))
  await expectCheck(
    0,
    "the upgrades",
    `^ok: .*has skipped the proofs up to checkpoint 1.*${word(9)}.*disowned ${between}`
  )
})

governed("a contract that takes office twice cannot hide the ones before it", async (its) => {
  const twice = await its.install(await its.create(foreign))
  await its.install(twice)
  await its.install(await its.successor())
  await its.expectCheck(2, "the upgrades", "^missing: .*does not lead back")
})

governed("a successor with lignum's code and another creation fails, also without an archive node", async (its) => {
  const { chain, create, expectCheck, install, successor } = its
  const forged = await create(leaving(await chain.getCode({ address: await successor() })))
  await chain.mine({ blocks: 2 })
  await its.expectRefusedReview(forged)
  await install(forged)
  await install(await successor())
  const fault = `^missing: StateUpdate .${forged}. was created by other code`
  await expectCheck(2, "their creation", fault)
  expect(await its.propose("end.json", "wind-down", "--to", team)).toContain(`WARNING: StateUpdate (${forged})`)
  // anvil keeps the states of 256 blocks.
  await chain.mine({ blocks: 300 })
  await expectCheck(2, "their creation", fault)
})

governed(
  "a successor or a verifier from a factory fails, and gets a warning if the provider cannot show that",
  async (its) => {
    const { at, chain, createByFactory, expectCheck, join, name, ok, successor, url } = its
    const verifier = await createByFactory(
      leaving(await chain.getCode({ address: join.proofSystems["stand-in"].verifier }))
    )
    await name(await successor({ verifiers: [verifier] }))
    for (const folders of [["keys-1"], []]) {
      await expectCheck(
        2,
        "the verifiers' code",
        `^missing: the verifier ${verifier} .* was created by another contract`,
        folders
      )
    }

    const forged = await createByFactory(leaving(await chain.getCode({ address: await successor() })))
    await its.expectRefusedReview(forged)
    await its.install(forged)
    await expectCheck(2, "their creation", `^missing: StateUpdate .${forged}. was created by another contract`)

    // anvil keeps the states of 256 blocks.
    await chain.mine({ blocks: 300 })
    await expectCheck(2, "their creation", `^unchecked: the creation of StateUpdate .${forged}. was not found`)
    expect(await ok(["check", "deployment", at("join.json"), "--l1", url, "--keys", at("keys-1"), "--as-prover"]))
      .toMatch(
        /^▲ .*WARNING about their creation.*It remains unverified whether a contract was created with an invented block/m
      )
  }
)

governed("a successor with another vault, or with a verifier under a second id, fails", async (its) => {
  const { chain, create, expectCheck, install, join, name, successor } = its
  const vault = await create(leaving(await chain.getCode({ address: join.vault })))
  await name(await successor({ vault }))
  await expectCheck(2, "the upgrades", `^missing: .*has ${vault} as its .vault`)
  const { verifier } = join.proofSystems["stand-in"]
  await install(await successor({ verifiers: [verifier, verifier] }))
  await expectCheck(2, "their creation", "^missing: .*does not have as proof system 2")
})

governed("a verifier that accepts every proof fails, although it reports the right keys", async (its) => {
  const { checking, expectCheck, redeploy, refused } = its
  await expectCheck(0, "the verifiers' code", "^ok")
  await redeploy((data, nonce) => nonce === 2 ? acceptsAll : data)
  await expectCheck(2, "the verifiers' code", "^missing: .*was not created from their folder")
  expect(await refused(checking())).toContain("✗ the verifiers' code")
  await expectCheck(2, "the verifiers' code", "^unchecked: you gave no proving-key folder", [])
})

governed("such a verifier also fails in a predecessor that has switched it off", async (its) => {
  const { at, create, expectCheck, install, joined, ok, propose, registry, send, successor } = its
  const verifier = await create(acceptsAll)
  // Its creation is then too far from the successor's to be found.
  await its.chain.mine({ blocks: 1_000 })
  const lax = await install(await successor({ verifiers: [verifier] }))
  await send({ ...registry, functionName: "switchOff", args: [lax, 1, 2n ** 63n, 0n, "0x"] })
  await install(await successor())
  await expectCheck(2, "the verifiers' code", `^missing: the verifier ${verifier} of StateUpdate ${lax}`)
  expect(await propose("upgrade.json", "upgrade")).toContain(
    `not checked: you gave no proving-key folder for the verifier ${verifier}`
  )
  expect(await ok(["review", at("upgrade.json"), ...joined, "--keys", at("keys-1")])).toContain(
    `WARNING: the verifier ${verifier}`
  )
})

governed("lignum's own verifier with another creation fails without a proving-key folder", async (its) => {
  const { chain, create, expectCheck, join, name, successor } = its
  const real = await create(concat([build.contracts.UltraHonkVerifier.bytecode, pad(join.vault)]))
  await name(await successor({ verifiers: [real] }))
  await expectCheck(2, "their creation", "^ok", [])
  const forged = await create(leaving(await chain.getCode({ address: real })))
  await name(await successor({ verifiers: [forged] }))
  await expectCheck(2, "their creation", `^missing: UltraHonkVerifier .${forged}. was created by other code`, [])
})

governed("an honest upgrade is checked by its record and by both proving-key folders", async (its) => {
  const { at, chain, deploying, edit, expectCheck, install, json, ok, program, propose } = its
  edit({ proofSystems: program(2) })
  await propose("upgrade.json", "upgrade")
  await chain.mine({ blocks: 1_000 })
  await install(json("successors.json").at(-1).contract)
  await ok(deploying)
  await expectCheck(2, "the verifiers' code", "^unchecked: you gave no proving-key folder", ["keys-2"])
  await expectCheck(0, "the verifiers' code", "^ok", ["keys-1", "keys-2"])
  await expectCheck(2, "the verifiers' code", "^missing: .*other keys than your folder.*pass the current one", [
    "keys-1"
  ])
  await expectCheck(2, "their creation", "^ok", [])
  writeFileSync(at("successors.json"), "[{")
  await expectCheck(2, "their creation", "^unchecked: the creation of StateUpdate .*successors.json", [])
})

governed("the block of a successor that another program has created is recorded, too", async (its) => {
  const contract = await its.successor()
  const fromBlock = Number(await its.chain.getBlockNumber({ cacheTime: 0 }))
  await its.propose("upgrade.json", "upgrade", "--successor", contract)
  expect(its.json("successors.json")).toMatchObject([{ contract, fromBlock }])
  writeFileSync(its.at("successors.json"), "[{")
  expect(await its.propose("upgrade.json", "upgrade", "--successor", contract)).toContain("is not recorded")
})

governed("a file cannot show other validators, or another start, than L1 has", async (its) => {
  const { at, expectCheck, join, registry, send } = its
  const { possession, publicKey } = entries[1]
  await send({ ...registry, functionName: "handOver", args: [publicKey, possession, 2n ** 63n, 0n, "0x"] })
  await expectCheck(0, "the validators", "^warning: .*a hand-over has replaced them")
  const source = { ...join.source, start: { ...join.source.start, stateRoot: word(7) } }
  writeFileSync(at("join.json"), JSON.stringify({ ...join, source }))
  await expectCheck(2, "the first block", "^missing: .*another block than `source.start`")
  writeFileSync(at("join.json"), JSON.stringify({ ...join, block: join.block + 3 }))
  await expectCheck(2, "their creation", "^missing: no transaction")
}, withSource)
