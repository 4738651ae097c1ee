// @module-tag realtime
import { assert } from "@effect/vitest"
import { copyFileSync, existsSync, writeFileSync } from "node:fs"
import { readHeadAndFees } from "../../../src/rollup/posting/PostingGetters.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { entries } from "../deciding.ts"
import { deployed, fees, freshNode, parametersSeenWith, prover, team, withSource } from "./deployed.ts"

deployed(
  "CP-3: three of four validators hand over",
  { ...withSource, validators: entries.slice(0, 4) },
  async (its) => {
    const { approve, approving, at, checking, config, deploying, edit, joined, json, ok, proposing, refused, sent } =
      its
    assert.include(await refused(proposing("hand-over")), "active already")
    edit({ validators: entries.slice(1), l1: { ...its.configuration.l1, keyFile: undefined } })
    assert.include(await refused(["propose", "hand-over", ...config, "--out", at("0.key")]), "is no proposal")
    await ok(proposing("hand-over"))
    edit({ validators: entries.slice(1) })
    assert.include(await refused(deploying), "lignum propose hand-over")

    assert.match(
      await refused(approving(0)),
      /leaves 0x\w{40} \S+9000 \(your key\)[^]*joins .*9004[^]*so 1 key may be lost[^]*add --yes\n$/
    )
    assert.include(await refused(approving(4)), "not an active validator")
    assert.include(await refused(["review", at("join.json"), ...config]), "join.json is not a proposal")
    const [a, b, c] = [await approve(0), await approve(1), await approve(3)].map(({ file }) => file)
    const before = await sent()
    assert.match(await refused(["decide", a, b, b, ...config]), /the same validator's[^]*2 of 4 .* needs 3/)
    const said = await ok(["decide", c, at("proposal.json"), a, b, ...joined, "--l1-key-file", at("deployer.key")])
    assert.match(said, /left out \S+proposal.json/)
    assert.include(await ok(["decide", a, b, c, ...config]), "already")

    const join = json("join.json")
    assert.deepStrictEqual(join.ledger.url, entries.slice(1).map(({ url }) => url))
    assert.match(
      await ok([...deploying, "--log-level", "debug"]),
      /governor +none +3 of 4 validators must sign, so 1 key may be lost/
    )
    assert.include(await ok(checking()), "the governor: none, so the validators decide")
    assert.include(await refused(proposing("governor", "--to", team)), "cannot get one")
    assert.deepStrictEqual([json("join.json"), await sent()], [join, before + 1])
    for (const validators of [entries.slice(0, 4), entries.slice(2)]) {
      edit({ validators })
      assert.include(await refused(deploying), "lignum propose hand-over")
    }
    await its.register(1, 1, 2, 3)
    assert.isTrue(await its.settle(1))
  }
)

deployed("ST-10: an upgrade installs another program, and pays no block twice", withSource, async (its) => {
  const {
    approve,
    approving,
    at,
    checking,
    config,
    deploying,
    edit,
    json,
    ok,
    program,
    proposing,
    refused,
    sent,
    url
  } = its
  const first = await its.active()
  const old = json("join.json")
  for (const number of [1, 2]) await its.register(number)
  assert.isTrue(await its.settle(1))
  const before = await sent()
  edit({ proofSystems: program(2), parameters: { bond: "2 ETH" } })
  assert.match(await refused(proposing("upgrade")), /bond is .* No upgrade can change that/)
  edit({ proofSystems: program(2), parameters: { idleFallback: "3 hours" } })
  assert.include(await refused(deploying), "lignum propose upgrade")
  const manifest = json("keys-2/manifest.json")
  writeFileSync(at("keys-2/manifest.json"), JSON.stringify({ ...manifest, verifyingKeys: `0x${"3".repeat(64)}` }))
  assert.match(
    await its.refused(proposing("upgrade")),
    /states the verifying keys 0x3+, but its verifier reports 0x0+2/
  )
  writeFileSync(at("keys-2/manifest.json"), JSON.stringify(manifest))
  for (const _ of [1, 2]) assert.notInclude(await ok(proposing("upgrade")), "but its verifier reports")

  assert.include(await refused([...approving(0), "--yes", "--keys", at("keys-1")]), "not created from any of your")
  const { file, shown } = await approve(0, "--keys", at("keys-2"))
  assert.match(
    shown,
    /own code[^]*skips no proof[^]*keys 0x0+2\n.*0x0+1\n.*your stand-in keys\n.*idleFallback .* 5h to 3h/
  )
  const deciding = ["decide", file, ...config]
  for (const _ of [1, 2]) assert.match(await ok(deciding), /again between[^]*fetch the new keys/)
  const next = json("join.next.json")
  assert.deepStrictEqual(json("join.json"), old)
  await ok(checking("join.next.json"))
  assert.deepStrictEqual(await freshNode(url, next), { tip: 1, proves: false })

  await its.passDays(7)
  copyFileSync(at("addresses.json"), at("old.json"))
  for (const _ of [1, 2]) await ok(deciding)
  assert.deepStrictEqual([json("join.json"), await sent(), existsSync(at("join.next.json"))], [next, before + 4, false])
  assert.include(await ok(checking()), "those of the successor")
  assert.deepStrictEqual(await parametersSeenWith(url, old), next.rollup.parameters)
  assert.include(await refused(checking("old.json")), "writes the new join.json")
  // As if a stranger had installed the successor.
  copyFileSync(at("old.json"), at("addresses.json"))
  await ok(deploying)
  assert.deepStrictEqual([json("join.json"), json("addresses.json").proofSystems], [next, next.proofSystems])

  assert.deepStrictEqual([await its.settle(1), await its.settle(2, first), await its.settle(2)], [false, false, true])
  assert.deepStrictEqual([await its.read(its.vault, "unallocated"), await its.read(its.vault, "owed")], [0n, 0n])
  assert.deepStrictEqual(await freshNode(url, next), { tip: 2, proves: true })
  assert.deepStrictEqual(await freshNode(url, old), { tip: 2, proves: false })
})

deployed(
  "ST-11: a switch-off, a withdrawal, and a successor that resumes at a checkpoint",
  { ledger: undefined },
  async (its) => {
    const { approve, at, checking, deploying, json, ok, pass, proposing, refused } = its
    for (const number of [1, 2]) await its.register(number)
    assert.include(await refused(proposing("switch-off", "groth16")), "one of these: stand-in")
    assert.match(
      (await pass("switch-off", "stand-in")).shown,
      /proofs of stand-in[^]*the last verifier[^]*no key may be lost.\nWARNING/
    )
    assert.isFalse(await its.settle(1))
    assert.include(await ok(deploying), "WARN one lost validator key stops the rollup for ever")
    assert.include(await ok(checking()), "stand-in is switched off")

    const withdrawn = await pass("upgrade", "--resume-at", "1")
    assert.match(
      withdrawn.shown,
      /SKIPS PROOFS.*block, 0,.*block 1 [^]*BLOCK IS UNKNOWN[^]*DISOWNS ALL EARLIER BLOCKS[^]*may accept any proof/
    )
    const { contract } = json("proposal.json").decision
    assert.include(await ok(checking()), `${contract} will skip the proofs up to checkpoint 1`)
    assert.match(
      (await lignumHere(["watch", ...its.joined, "--once"])).stdout,
      /skips\s+the\s+proofs\s+up\s+to\s+block\s+1/
    )
    assert.include((await pass("upgrade", "--withdraw")).shown, `WITHDRAWAL: the named successor ${contract}`)
    assert.include(await refused(withdrawn.deciding), "stale")

    // The same code, with a storage that lignum's constructor has not written.
    await its.chain.setCode({ address: team, bytecode: await its.chain.getCode({ address: contract }) })
    const proposal = json("proposal.json")
    const decision = { kind: "successor", contract: team, namings: 2, created: [{ contract, fromBlock: 0 }] }
    writeFileSync(at("proposal.json"), JSON.stringify({ ...proposal, decision }))
    assert.include(await refused(its.approving(0)), "was not created as lignum creates it")
    await its.chain.setCode({ address: team, bytecode: "0x60605ff3" })
    assert.include((await approve(0)).shown, "UNKNOWN CODE")

    const late = await pass("upgrade", "--successor", contract)
    assert.include(late.shown, "SKIPS PROOFS")
    await its.passDays(14)
    assert.include(await refused(late.deciding), "the time to install")
    const { deciding } = await pass("upgrade", "--successor", contract)
    await its.passDays(7)
    await its.insisting(deciding)
    assert.include(await ok(proposing("wind-down", "--to", prover)), "BRIDGES CAN OPEN NO BLOCK")
    assert.isTrue(await its.settle(2))
    assert.deepStrictEqual(await freshNode(its.url, json("join.json")), { tip: 2, proves: true })

    await its.chain.setCode({ address: contract, bytecode: `${await its.chain.getCode({ address: contract })}00` })
    assert.include(await ok(proposing("upgrade")), `bridges go on believing ${contract}`)
  }
)

const market = { highestBaseFee: "100 gwei", gas: { update: 400_000, block: 20_000 } }

deployed("a wind-down returns all that no prover has earned", { market }, async (its) => {
  const { chain, checking, deploying, json, ok, pass, proposing, refused, sent, vault, wallet } = its
  for (const number of [1, 2]) await its.register(number)
  assert.isTrue(await its.settle(1))
  const held = await chain.getBalance(vault)
  const credit = await its.read(vault, "creditOf", prover)
  assert.include(await refused(proposing("wind-down", "--to", vault.address)), "takes no ether")
  const stopped = await pass("wind-down", "--to", team)
  await pass("upgrade", "--withdraw")
  assert.include(await refused(stopped.deciding), "stale")
  const { deciding, shown } = await pass("wind-down", "--to", team)
  assert.include(shown, `WARNING: on this L1, ${team} is an address at which nothing is deployed`)
  assert.match(shown, /WIND-DOWN[^]*0x2{40} gets all[^]*unproven blocks 0.01 ETH/)
  await its.passDays(7)
  assert.match(
    await its.insisting(deciding),
    /has a checkpoint of block 2, and has settled only up to 1[^]*never withdraw/
  )
  const left = await chain.getBalance(vault)
  assert.isBelow(Number(left - credit), 256)
  assert.strictEqual(await chain.getBalance({ address: team }), held - left)
  assert.strictEqual(await its.read(vault, "creditOf", prover), credit)

  const before = await sent()
  for (const command of [deciding, deploying, checking()]) assert.include(await ok(command), "wound the rollup down")
  assert.strictEqual(await sent(), before)
  assert.deepStrictEqual(await freshNode(its.url, json("join.json")), { tip: 1, proves: false })
  const posting = await readHeadAndFees(chain, json("join.json"), await chain.getBlockNumber({ cacheTime: 0 })).catch(
    String
  )
  assert.match(posting, /nothing is posted or paid/)
  for (const functionName of ["fund", "fundSettlement"]) {
    const hash = await wallet.writeContract({ ...vault, functionName, value: fees })
    await chain.waitForTransactionReceipt({ hash, pollingInterval: 20 })
    assert.include(await ok(deciding), "paid out 0.01 ETH")
  }
})
