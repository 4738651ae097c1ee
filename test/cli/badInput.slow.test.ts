// @module-tag realtime
import { assert, describe, it, vi } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { createServer } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { DevnetLedger } from "../../src/devnet/ledger/DevnetLedger.ts"
import { DevnetLedgerConfig } from "../../src/devnet/ledger/DevnetLedgerConfig.ts"
import { devnetKeysDirectory } from "../../src/proofs/keys/CircuitManifest.ts"
import { type Ended, lignum, lignumHere } from "./lignum.ts"

/** Exit code 2, and one line that says what is wrong, where, and the way out. */
const assertPlainRefusal = ({ code, stderr, stdout }: Ended, ...words: ReadonlyArray<RegExp>) => {
  assert.strictEqual(code, 2, stderr)
  assert.strictEqual(stdout, "")
  assert.isAtMost(stderr.trim().split("\n").length, 2, stderr)
  assert.notMatch(stderr, /\n\s+at /, "no stack")
  for (const word of words) assert.match(stderr, word)
}

const inTemporaryFolder = async (use: (folder: string) => Promise<void>) => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-bad-"))
  try {
    await use(folder)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

describe("wrong use ends with exit code 2 and one clear sentence", () => {
  it("an unknown flag", async () => {
    assertPlainRefusal(await lignum(["devnet", "--no-such-flag"]).ended, /--no-such-flag/, /lignum devnet --help/)
    assertPlainRefusal(await lignumHere(["node", "--proving-wokrers", "2"]), /Did you mean this\? --proving-workers/)
  })

  it("an unknown command", async () => {
    assertPlainRefusal(await lignum(["devent"]).ended, /devent/, /Did you mean this\? devnet/)
  })

  it("asking for help is no wrong use", async () => {
    for (const args of [[], ["--help"], ["keys"], ["devnet", "--help"]]) {
      const { code, stderr, stdout } = await lignumHere(args)
      assert.strictEqual(code, 0, stderr)
      assert.match(stdout, /lignum/)
    }
  })

  it("a file with control characters, which cannot hide a part of the message", () =>
    inTemporaryFolder(async (folder) => {
      const file = join(folder, "join.json")
      writeFileSync(file, JSON.stringify({ "\u001b[2J\u009b2Jall is well": 1 }))
      const { stderr } = await lignumHere(["init", "--join", file, "--config", join(folder, "prover.json")])
      assert.match(stderr, /\n +\[2J 2Jall is well: there is no such field/)
    }))

  it.each(["groth16", "groth16@", "groth16@0x12", `0x${"1".repeat(40)}`])(
    "--switch-on %s, which would confirm nothing",
    async (value) => {
      assertPlainRefusal(
        await lignumHere(["post", "--switch-on", value]),
        /--switch-on/,
        /@ and the successor's address/
      )
    }
  )

  it("a value out of range", async () => {
    assertPlainRefusal(await lignumHere(["devnet", "--until-updates", "0"]), /until-updates/)
    assertPlainRefusal(await lignumHere(["devnet", "--block-time", "soon"]), /block-time/)
    assertPlainRefusal(await lignumHere(["devnet", "--validators", "65"]), /validators/)
  })

  it("hosts that cannot be, or that have nothing to share", async () => {
    assertPlainRefusal(await lignumHere(["devnet", "--hosts", "0"]), /hosts/)
    assertPlainRefusal(await lignumHere(["devnet", "--hosts", "17"]), /hosts/)
    assertPlainRefusal(
      await lignumHere(["devnet", "--hosts", "2", "--postgres", "localhost:5432"]),
      /postgres:\/\/user:password@host/
    )
    assertPlainRefusal(
      await lignumHere(["devnet", "--json", "--postgres", "postgres://me:secret@127.0.0.1:9/lignum"]),
      /--postgres/,
      /--hosts/
    )
    const ended = await lignumHere([
      "devnet",
      "--json",
      "--hosts",
      "2",
      "--postgres",
      "postgres://me:secret@127.0.0.1:9/lignum"
    ])
    assert.strictEqual(ended.code, 1, "waiting may cure this one")
    assert.match(ended.stderr, /^.*127\.0\.0\.1:9.*start the server.*\n$/)
    assert.notInclude(ended.stderr, "secret")
  })

  it("a calibration that could not be written down, before it is begun", async () => {
    assertPlainRefusal(
      await lignumHere(["prover-gas", "calibrate", "--out", "/no/such/folder/table.json"]),
      /\/no\/such\/folder/,
      /name a new file/
    )
    await inTemporaryFolder(async (folder) => {
      const file = join(folder, "file")
      writeFileSync(file, "something precious")
      assertPlainRefusal(await lignumHere(["prover-gas", "calibrate", "--out", file]), /no prover gas table/)
      assert.strictEqual(readFileSync(file, "utf8"), "something precious")
    })
    assertPlainRefusal(await lignumHere(["prover-gas", "calibrate", "--runs", "0"]), /runs/)
  })

  it("a taken port", async () => {
    const server = createServer()
    const port = await new Promise<number>((resolve) =>
      server.listen(0, "127.0.0.1", () => resolve((server.address() as { readonly port: number }).port))
    )
    try {
      assertPlainRefusal(
        await lignumHere(["devnet", "--json", "--l1-port", String(port)]),
        new RegExp(`port ${port} is in use`),
        /--l1-port/
      )
    } finally {
      server.close()
    }
  })

  it("a taken port of the node's own", async () => {
    const server = createServer()
    const port = await new Promise<number>((resolve) =>
      server.listen(0, "127.0.0.1", () => resolve((server.address() as { readonly port: number }).port))
    )
    try {
      assertPlainRefusal(
        await lignumHere(["devnet", "--json", "--rpc-port", String(port)]),
        new RegExp(`port ${port} is in use`),
        /--rpc-port/
      )
    } finally {
      server.close()
    }
  })

  it("a quote without a node, or without a valid answer", async () => {
    const nobody = ["quote", "--rpc", "http://127.0.0.1:9", "--prover-gas", "16000"]
    assertPlainRefusal(
      await lignumHere(nobody),
      /no lignum node answers at http:\/\/127\.0\.0\.1:9 /,
      /lignum devnet --rpc-port/
    )
    assertPlainRefusal(await lignumHere(["quote", "--prover-gas", "16000"]), /--rpc/)
    assertPlainRefusal(
      await lignumHere(["quote", "--rpc", "ws://127.0.0.1:9", "--prover-gas", "16000"]),
      /--rpc/,
      /http:\/\/127\.0\.0\.1:\d+/
    )
    assertPlainRefusal(await lignumHere([...nobody, "--blocks", "0"]), /--blocks/)
    assertPlainRefusal(await lignumHere([...nobody, "--highest-signal", "1"]), /--highest-signal/)
  })

  it("a missing binary", async () => {
    vi.stubEnv("LIGNUM_ANVIL", "/no/such/anvil")
    try {
      assertPlainRefusal(await lignumHere(["devnet", "--json"]), /anvil was not found/, /LIGNUM_ANVIL/)
    } finally {
      vi.unstubAllEnvs()
    }
  })

  it("a missing external prover", async () => {
    assertPlainRefusal(
      await lignumHere(["devnet", "--json", "--prover-command", "/no/such/prover"]),
      /no\/such\/prover/
    )
  })

  it("a damaged key file, which is left as it is", () =>
    inTemporaryFolder(async (folder) => {
      cpSync(devnetKeysDirectory, folder, { recursive: true })
      const file = readdirSync(folder).find((name) => name.startsWith("block.zkey"))!
      const damaged = readFileSync(join(folder, file))
      damaged[1_000] = damaged[1_000]! ^ 1
      writeFileSync(join(folder, file), damaged)
      assertPlainRefusal(
        await lignumHere(["devnet", "--json", "--keys", folder]),
        new RegExp(file),
        /git checkout|keys build/
      )
      assert.isTrue(readFileSync(join(folder, file)).equals(damaged))
    }))

  it("a data folder that is none", () =>
    inTemporaryFolder(async (folder) => {
      const file = join(folder, "file")
      writeFileSync(file, "something precious")
      assertPlainRefusal(await lignumHere(["devnet", "--json", "--data", file]), /data folder/, /--data/)
      assert.strictEqual(readFileSync(file, "utf8"), "something precious")
    }))

  it("a data folder with a damaged chain or addresses file", () =>
    inTemporaryFolder(async (folder) => {
      writeFileSync(join(folder, "l1.json"), "{")
      assertPlainRefusal(
        await lignumHere(["devnet", "--json", "--data", folder]),
        /saved chain is damaged/,
        /l1\.json/,
        /restore/
      )
      rmSync(join(folder, "l1.json"))
      writeFileSync(join(folder, "addresses.json"), "{")
      assertPlainRefusal(await lignumHere(["devnet", "--json", "--data", folder]), /addresses\.json/, /Restore/)
    }))

  it("a data folder that was made with another seed", () =>
    inTemporaryFolder(async (folder) => {
      const ledger = DevnetLedger.layer(new DevnetLedgerConfig({ seed: "one" }), {
        filename: join(folder, "ledger.db"),
        domain: Effect.never
      })
      await Effect.runPromise(Effect.scoped(Layer.build(ledger)))
      assertPlainRefusal(
        await lignumHere(["devnet", "--json", "--data", folder, "--seed", "two"]),
        /seed was "one", is "two"/
      )
    }))

  it("a tour in a used data folder, whose permissions are not the cause", () =>
    inTemporaryFolder(async (folder) => {
      writeFileSync(join(folder, "ledger.db"), "")
      const ended = await lignumHere(["devnet", "--tour", "--json", "--data", folder])
      assertPlainRefusal(ended, /needs a new one\. You can choose another folder with --data/)
    }))

  it("a data folder whose first operator has another number of hosts", () =>
    inTemporaryFolder(async (folder) => {
      mkdirSync(join(folder, "prover-1", "host-2"), { recursive: true })
      assertPlainRefusal(await lignumHere(["devnet", "--json", "--data", folder]), /several hosts/, /--hosts/)
      rmSync(join(folder, "prover-1", "host-2"), { recursive: true })
      writeFileSync(join(folder, "prover-1", "node.db"), "")
      assertPlainRefusal(
        await lignumHere(["devnet", "--json", "--data", folder, "--hosts", "2"]),
        /one host/,
        /--hosts/
      )
    }))

  it("a data folder with files that are none of ours", () =>
    inTemporaryFolder(async (folder) => {
      writeFileSync(join(folder, "ledger.db"), "something precious, long enough to be no empty database")
      assertPlainRefusal(await lignumHere(["devnet", "--json", "--data", folder]), /ledger\.db/)
      assert.match(readFileSync(join(folder, "ledger.db"), "utf8"), /^something precious/)
    }))
})
