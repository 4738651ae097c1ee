// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import fs from "node:fs/promises"
import os from "node:os"
import path from "node:path"
import { mainnet } from "viem/chains"
import { afterAll } from "vitest"
import { l1Accounts } from "../../../../src/devnet/Chain.ts"
import { defaultParameters } from "../../../../src/domain/contracts/ProtocolParameters.ts"
import * as Anvil from "../../../../src/devnet/anvil/Anvil.ts"
import { buildContracts } from "../../../../src/chains/l1/contracts/ContractBuild.ts"
import { deploy } from "../../../../src/rollup/creation/Deploy.ts"
import { writeDeployment } from "../../../../src/chains/l1/contracts/Deployment.ts"
import { readVerifierCode } from "../../../../src/rollup/creation/VerifierCode.ts"
import { devnetGenesis, DevnetLedgerConfig } from "../../../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { devnetValidatorRegistration } from "../../../../src/devnet/ledger/Validators.ts"
import type { KeyReport } from "../../../../src/proofs/keys/CircuitKeys.ts"
import { packCeremony, unpackCeremony } from "../../../../src/proofs/keys/ceremony/CeremonyFile.ts"
import { type CeremonyRecord, contributionHash } from "../../../../src/proofs/keys/ceremony/CeremonyRecord.ts"
import { makePowersOfTau } from "../../../../src/proofs/keys/DevelopmentPowersOfTau.ts"
import { type Ended, lastLine, lignumHere } from "../../../cli/lignum.ts"
import { inFolder, running } from "../../../cli/nodeProcess.ts"
import { otherCircuits, ownCircuit, smallCircuits, smallPower } from "../../circuits/smallCircuits.ts"

/** Sizes of this test alone, because compiled circuits are kept by their sizes. */
const sizes = ["--slots", "1", "--depth", "2", "--chain-id", "4242", "--max-headers", "13"]
const people = ["Ada", "Ben", "Cleo"] as const
const source = "Ethereum block 24000000"
const value = "5eed".repeat(16)

let folder: string
let ptau: string
const at = (name: string) => path.join(folder, name)

const keys = (verb: string, ...args: ReadonlyArray<string>) =>
  lignumHere(["keys", verb, ...args, "--ptau", ptau], { settings: smallCircuits })

/** Runs a command that must succeed, and answers what it prints. */
const done = async (running: Promise<Ended>): Promise<string> => {
  const { code, stderr, stdout } = await running
  assert.strictEqual(code, 0, stderr)
  return stdout
}

/** Starts a ceremony in `file` with three contributors. */
const startIn = (file: string, ...more: ReadonlyArray<string>) =>
  keys(
    "start",
    ...sizes,
    ...people.flatMap((name) => ["--contributor", name]),
    "--beacon",
    source,
    "--out",
    at(file),
    ...more
  )

/** Exit code 2, and a message that names the file and says what to do. */
const assertRefused = ({ code, stderr, stdout }: Ended, file: string, ...words: ReadonlyArray<RegExp>) => {
  assert.strictEqual(code, 2, stderr + stdout)
  assert.include(stderr, at(file))
  for (const word of words) assert.match(stderr, word)
}

/** The hash that each person wrote down. */
const written = new Map<string, string>()
/** What each step said, by the file that it wrote. */
const said: Record<string, string> = {}

beforeAll(async () => {
  folder = await fs.mkdtemp(path.join(os.tmpdir(), "lignum-ceremony-"))
  ptau = at("small.ptau")
  await Effect.runPromise(makePowersOfTau({ power: smallPower, file: ptau }))
  said["0.tar"] = await done(startIn("0.tar", "--other-ptau"))
  for (const [index, name] of people.entries()) {
    const next = `${index + 1}.tar`
    const words = await done(
      keys("contribute", at(`${index}.tar`), "--name", name, "--statement", `by ${name}`, "--out", at(next))
    )
    said[next] = words
    written.set(name, /The hash of your contribution is ([0-9a-f]{64})\n/.exec(words)![1]!)
  }
  said["4.tar"] = await done(keys("beacon", at("3.tar"), "--value", `0x${value}`, "--out", at("4.tar")))
  await fs.writeFile(at("ada.txt"), `I contributed ${written.get("Ada")} and destroyed the machine. -- signed, Ada`)
  said["keys"] = await done(keys("finish", at("4.tar"), "--directory", at("keys"), "--attestation", at("ada.txt")))
})

afterAll(() => fs.rm(folder, { recursive: true, force: true }))

describe("a ceremony of three people, by its commands", () => {
  it("each step says what it did, whose turn is next and what to run", () => {
    assert.match(
      said["0.tar"]!,
      /Started a ceremony(.|\n)*send .*0\.tar to Ada, who runs\n.*keys contribute .*0\.tar --name "Ada"/
    )
    assert.match(
      said["1.tar"]!,
      /added the contribution of Ada(.|\n)*send .*1\.tar to Ben, who runs\n.*keys contribute .*1\.tar --name "Ben"/
    )
    assert.match(said["3.tar"]!, /When Ethereum block 24000000 is public, run\n.*keys beacon .*3\.tar/)
    assert.match(said["4.tar"]!, /added the beacon(.|\n)*keys finish .*4\.tar/)
    for (const word of [...people, ...written.values(), value, "not of the public ceremony"])
      assert.include(said["4.tar"]!, word)
    assert.match(said["keys"]!, /publish the folder.*\n.*keys verify --directory .*keys/)
  })

  it("finds a contribution in a file by its hash", async () => {
    const ended = await keys("check", at("4.tar"), "--contribution", written.get("Ben")!, "--json")
    assert.strictEqual((lastLine(ended) as CeremonyRecord).ceremony.beacon.value, value)
  })

  it("yields keys that say all of it, and that anyone can verify", async () => {
    const verified = await keys("verify", "--directory", at("keys"), "--contribution", written.get("Cleo")!, "--json")
    assert.strictEqual(verified.code, 0, verified.stderr)
    const { circuits, manifest } = lastLine(verified) as KeyReport
    assert.isTrue(circuits.every(({ setupVerified }) => setupVerified))
    assert.isFalse(manifest.developmentOnly)
    assert.isUndefined(manifest.powersOfTau.published)
    assert.match(manifest.why, /3 people contributed.*Ada, Ben, Cleo.*maker must be trusted/)
    assert.deepStrictEqual(manifest.ceremony!.beacon, { source, value })
    assert.deepStrictEqual(
      manifest.ceremony!.contributors.map(({ hash, name, statement }) => [name, hash, statement]),
      people.map((name) => [name, written.get(name), `by ${name}`])
    )
    assert.match(manifest.ceremony!.contributors[0]!.attestation!, /destroyed the machine/)
    assert.deepStrictEqual(manifest.circuits.block.contributions.map(({ name }) => name), [...people, "beacon"])
  })

  it("yields keys that deployment and node take where money is real", () =>
    inFolder(async (node, config) => {
      const addresses = path.join(node, "addresses.json")
      await Effect.runPromise(
        Effect.gen(function*() {
          const { url } = yield* Anvil.start({ port: 0, chainId: mainnet.id })
          const ledger = new DevnetLedgerConfig({})
          const { header } = devnetGenesis(ledger).block
          const deployment = yield* deploy({
            url,
            chainId: mainnet.id,
            account: l1Accounts.sequencer,
            contracts: yield* buildContracts(),
            genesis: header,
            validators: devnetValidatorRegistration(ledger),
            verifiers: [yield* readVerifierCode(at("keys"))],
            parameters: defaultParameters
          })
          yield* writeDeployment(addresses, deployment)
        }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
      )

      const json = JSON.parse(await fs.readFile(config, "utf8"))
      await fs.writeFile(config, JSON.stringify({ ...json, proving: { ...json.proving, keys: at("keys") } }))
      const { child, ended } = await running(config)
      child.kill("SIGTERM")
      assert.deepStrictEqual(await ended, [0, null])
    }))
})

it("a ceremony for a rollup's own circuit takes its file at each step", async () => {
  const circuit = at("own.circom")
  await fs.writeFile(circuit, ownCircuit("parentHash * blockHash === prover;"))
  const step = (verb: string, ...args: ReadonlyArray<string>) => done(keys(verb, ...args, "--circuit", circuit))
  const plan = ["--contributor", "Ada", "--contributor", "Ben", "--beacon", source]
  const started = await step("start", "--max-headers", "13", ...plan, "--other-ptau", "--out", at("own-0.tar"))
  assert.match(started, /keys contribute .*own-0\.tar --name "Ada" --circuit own\.circom --ptau PTAU/)
  await step("contribute", at("own-0.tar"), "--name", "Ada", "--out", at("own-1.tar"))
  assert.match((await keys("check", at("own-1.tar"))).stderr, /keys are for own\.circom.*--circuit/)
  await step("contribute", at("own-1.tar"), "--name", "Ben", "--out", at("own-2.tar"))
  await step("beacon", at("own-2.tar"), "--value", value, "--out", at("own-3.tar"))
  await step("finish", at("own-3.tar"), "--directory", at("own-keys"))
  await step("verify", "--directory", at("own-keys"))
  await fs.writeFile(circuit, ownCircuit("parentHash * blockHash === proverFees;"))
  assertRefused(
    await keys("check", at("own-3.tar"), "--circuit", circuit),
    "own-3.tar",
    /block circuit is not the one of .*own\.circom/
  )
})

describe("a ceremony refuses", () => {
  /** Writes a changed copy of a ceremony file, as an attacker would: everything in it fits together again. */
  const forge = async (
    from: string,
    to: string,
    change: (record: CeremonyRecord, unpacked: string) => CeremonyRecord | Promise<CeremonyRecord>
  ) => {
    const unpacked = await fs.mkdtemp(at("forge-"))
    await packCeremony(
      at(to),
      await change(await Effect.runPromise(unpackCeremony(at(from), unpacked)), unpacked),
      unpacked
    )
  }
  const withBeacon = (
    record: CeremonyRecord,
    beacon: Partial<CeremonyRecord["ceremony"]["beacon"]>
  ): CeremonyRecord => ({
    ...record,
    ceremony: { ...record.ceremony, beacon: { ...record.ceremony.beacon, ...beacon } }
  })
  const contribute = (file: string, name: string, settings = smallCircuits) =>
    lignumHere(["keys", "contribute", at(file), "--name", name, "--out", at("never.tar"), "--ptau", ptau], {
      settings
    })

  it("a skipped contribution", async () => {
    assertRefused(await contribute("1.tar", "Cleo"), "1.tar", /Ben comes before Cleo/, /Ask Ben for the file/)
    assertRefused(
      await keys("beacon", at("2.tar"), "--value", value, "--out", at("never.tar")),
      "2.tar",
      /Cleo has not contributed/
    )
    await forge("2.tar", "skipped.tar", (record) => ({
      ...record,
      ceremony: {
        ...record.ceremony,
        contributors: record.ceremony.contributors.map((each) => each.name === "Ada" ? { name: "Ada" } : each)
      }
    }))
    assertRefused(await keys("check", at("skipped.tar")), "skipped.tar", /a contributor was left out/)
  })

  it("a file that comes again, and a person whom the ceremony does not list", async () => {
    assertRefused(await contribute("1.tar", "Ada"), "1.tar", /Ada has already contributed/, /Send it to Ben/)
    assertRefused(await contribute("4.tar", "Cleo"), "4.tar", /already contributed/)
    assertRefused(await contribute("1.tar", "Mallory"), "1.tar", /Mallory is not among/, /Ada, Ben, Cleo/)
    assertRefused(
      await keys("beacon", at("4.tar"), "--value", value, "--out", at("never.tar")),
      "4.tar",
      /has its beacon already/
    )
    assertRefused(await keys("finish", at("3.tar"), "--directory", at("never")), "3.tar", /no beacon yet/)
  })

  it("an exchanged contribution: the contributor's hash finds it", async () => {
    assertRefused(
      await keys("verify", "--directory", at("keys"), "--contribution", "0".repeat(64)),
      "keys",
      /does not contain the contribution/
    )
    await done(keys("contribute", at("0.tar"), "--name", "Ada", "--statement", "by Ada", "--out", at("other-1.tar")))
    assertRefused(
      await keys("check", at("other-1.tar"), "--contribution", written.get("Ada")!),
      "other-1.tar",
      /does not contain the contribution/,
      /Tell the others/
    )
  })

  it("exchanged keys, even if the file's own hashes fit them", async () => {
    await forge("2.tar", "exchanged.tar", async (record, unpacked) => {
      const other = await fs.mkdtemp(at("other-"))
      const { circuits } = await Effect.runPromise(unpackCeremony(at("1.tar"), other))
      await fs.copyFile(path.join(other, "block.zkey"), path.join(unpacked, "block.zkey"))
      return {
        ...record,
        circuits: { ...record.circuits, block: { ...record.circuits.block, provingKey: circuits.block.provingKey } }
      }
    })
    assertRefused(
      await contribute("exchanged.tar", "Cleo"),
      "exchanged.tar",
      /block key does not contain the contribution "Ben"/,
      /Ask Ben for the file again/
    )
  })

  it("a changed beacon: its source before it is drawn, its value afterwards", async () => {
    await forge("2.tar", "source.tar", (record) => withBeacon(record, { source: "Ethereum block 1" }))
    assertRefused(
      await contribute("source.tar", "Cleo"),
      "source.tar",
      /the plan or the contribution of Ada was changed/
    )

    await forge("2.tar", "hidden.tar", (record) => {
      const changed = withBeacon(record, { source: "Ethereum block 1" })
      const contributors = changed.ceremony.contributors.map((each, index) =>
        each.hash === undefined ? each : { ...each, hash: contributionHash(changed, index) }
      )
      return { ...changed, ceremony: { ...changed.ceremony, contributors } }
    })
    assertRefused(
      await keys("check", at("hidden.tar"), "--contribution", written.get("Ben")!),
      "hidden.tar",
      /does not contain the contribution/
    )

    await forge("4.tar", "value.tar", (record) => withBeacon(record, { value: "0".repeat(64) }))
    assertRefused(
      await keys("finish", at("value.tar"), "--directory", at("never")),
      "value.tar",
      /does not contain the contribution "beacon"/
    )
  })

  it("another circuit than that of the contributor's own sources", async () => {
    assertRefused(
      await contribute("1.tar", "Ben", otherCircuits),
      "1.tar",
      /block circuit is not the one of this checkout/,
      /do not contribute/
    )
  })

  it("a file that is cut short, damaged, or none of a ceremony", async () => {
    const whole = await fs.readFile(at("1.tar"))
    await fs.writeFile(at("short.tar"), whole.subarray(0, whole.length >> 1))
    await fs.writeFile(at("flipped.tar"), whole.with(whole.length >> 1, whole[whole.length >> 1]! ^ 1))
    assertRefused(await contribute("short.tar", "Ben"), "short.tar", /cut short/, /Copy it again/)
    assertRefused(await contribute("flipped.tar", "Ben"), "flipped.tar", /damaged/, /Copy it again/)
    assertRefused(await contribute("small.ptau", "Ben"), "small.ptau", /no ceremony file/)
    assertRefused(await contribute("absent.tar", "Ben"), "absent.tar", /no such file/)
  })

  it("other powers of tau, and unpublished ones unless all trust them", async () => {
    const other = at("other.ptau")
    await Effect.runPromise(makePowersOfTau({ power: smallPower, file: other }))
    const ended = await lignumHere(["keys", "check", at("1.tar"), "--ptau", other], { settings: smallCircuits })
    assertRefused(ended, "other.ptau", /started with other powers of tau/, /Pass that file/)
    assertRefused(
      await startIn("never.tar"),
      "small.ptau",
      /not powersOfTau28_hez_final_04\.ptau of the public ceremony/,
      /--other-ptau/
    )
  })

  it("a plan with one person twice, or a beacon without a public source", async () => {
    const start = (contributors: ReadonlyArray<string>, beacon: string) =>
      keys(
        "start",
        ...sizes,
        ...contributors.flatMap((name) => ["--contributor", name]),
        "--beacon",
        beacon,
        "--out",
        at("never.tar")
      )
    assert.match((await start(["Ada", "Ada"], source)).stderr, /different names/)
    assert.match((await start(["Ada", "Ben"], "a coin")).stderr, /number of a round or block/)
  })

  it("an attestation of more than 1 MB", async () => {
    await fs.writeFile(at("long.txt"), `${written.get("Ada")} `.padEnd(2 ** 20 + 1))
    const ended = await keys("finish", at("4.tar"), "--directory", at("never"), "--attestation", at("long.txt"))
    assertRefused(ended, "long.txt", /larger than 1 MB/)
  })

  it("to write over a file", async () => {
    assertRefused(await startIn("0.tar", "--other-ptau"), "0.tar", /never overwritten/)
    assert.isFalse((await fs.readdir(folder)).some((name) => name.startsWith("never")))
  })
})
