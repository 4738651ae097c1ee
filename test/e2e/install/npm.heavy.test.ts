// @module-tag realtime
/**
 * The commands of `docs/start/install.md`, in empty folders and with the npm registry. `npm run installs` runs all
 * of them. `npm run heavy` runs those for a tarball.
 */
import { assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { onTestFinished } from "vitest"
import { l1Account } from "../../../src/devnet/Chain.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { minimumNode } from "../../../src/platform/process/NodeChoice.ts"
import {
  expectLockedVersions,
  expectSettlement,
  expectSoundReport,
  libraryPrograms,
  packClone,
  shellIn,
  smallDevnet,
  versionOf
} from "./user.ts"
import { blocksUnder, textOf } from "../documents/pages.ts"
import { hasGo } from "../../support/go.ts"
import { buildGeth } from "../evm/builds.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { blocksOf } from "../documents/guideBlocks.ts"

const isLongForm = process.env.LIGNUM_TEST_INSTALLS === "all"

const node = "26.15.1"
const npm = "11.21.3"

const tsc = join(packageRoot, "node_modules", ".bin", "tsc")

const page = ["docs/start/install.md", "packaging/README.md"]
  .map((path) => readFileSync(join(packageRoot, path), "utf8")).join("\n")

/** The last block of commands in a section. */
const commandsOf = (heading) =>
  [...page.split(`### ${heading}\n`)[1].split("\n#")[0].matchAll(/```sh\n([^]*?)```/g)].at(-1)[1]

/** With default flags, a rehearsal settles the only transfer of a fresh anvil. */
const expectRehearsalOfAnvil = async (shell) => {
  const [port] = await Effect.runPromise(freePorts(1))
  const [from, to] = [0, 1].map((index) => l1Account(index).account.address)
  const transfer = { from, to, value: "0x1" }
  const body = JSON.stringify({ jsonrpc: "2.0", id: 1, method: "eth_sendTransaction", params: [transfer] })
  await shell.run(`trap 'kill $(jobs -p); wait; cat log >&2' EXIT
    '${join(packageRoot, "node_modules", ".bin", "anvil")}' --port ${port} > anvil.log &
    until grep -q Listening anvil.log; do kill -0 $!; sleep 1; done
    node_modules/.bin/lignum devnet --source http://127.0.0.1:${port} 2> log &
    until grep -q 'waiting for the chain to make block 1' log; do kill -0 $!; sleep 1; done
    node --eval 'fetch("http://127.0.0.1:${port}", { method: "POST", headers: { "content-type": "application/json" }, body: ${
      JSON.stringify(body)
    } })'
    until grep -q 'L1 has settled batch 1, up to block 1' log; do kill -0 $!; sleep 1; done`)
  assert.strictEqual(await shell.run("grep -c 'real proofs would need' log"), "1")
  await shell.run("! grep -i witness log | grep WARN")
}

describe("an install", () => {
  let folder, clone, commit, tarball

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "lignum-install-"))
    clone = join(folder, "clone")
    const packed = await packClone(clone)
    commit = packed.commit
    tarball = packed.tarball
    return () => rmSync(folder, { recursive: true })
  })

  describe(`on Node ${node}`, () => {
    let programs

    beforeAll(async () => {
      const tools = join(folder, node)
      await shellIn(tools).run(`npm install --prefix . node-linux-${process.arch}@${node} npm@${npm}`)
      programs = join(tools, "node_modules", ".bin")
      assert.strictEqual(await shellIn(tools, { programs: [programs] }).run("node --version"), `v${node}`)
    })

    /** A shell in a folder that has only the tarball. Global packages go there, too. */
    const newShell = () => {
      const home = mkdtempSync(join(folder, "user-"))
      onTestFinished(() => rmSync(home, { recursive: true }))
      cpSync(join(clone, tarball), join(home, tarball))
      const prefix = join(home, "global")
      return shellIn(home, { programs: [join(prefix, "bin"), programs], env: { npm_config_prefix: prefix } })
    }

    it("from a tarball settles an update, which the manual's program reads, and rehearses a fresh anvil", async () => {
      const shell = newShell()
      assert.strictEqual(await shell.run(commandsOf("From a tarball")), versionOf(commit))
      await expectLockedVersions(shell, isLongForm)
      await shell.run(`cat > settled.mts <<'END'\n${libraryPrograms().at(-1)}END
        '${tsc}' --strict --module nodenext --skipLibCheck --types node --checkers 1 settled.mts`)
      // npx would take the bundled Node.
      const updates = expectSoundReport(
        await shell.run(`node_modules/.bin/lignum ${smallDevnet} --data devnet &
        until node settled.mjs > settled && grep -q '^block [1-9]' settled; do kill -0 $!; sleep 10; done
        kill $!
        wait`)
      )
      assert.include(
        updates.map(({ to, toHash }) => `block ${to} is settled: ${toHash}`),
        await shell.run("cat settled")
      )
      await expectRehearsalOfAnvil(shell)
    })

    if (!isLongForm) return

    it("`npm ci` in a clone prints at most ten lines, and still shows an error", async () => {
      const shell = newShell()
      const install = "env -u npm_config_audit -u npm_config_fund -u npm_config_loglevel npm ci 2>&1"
      assert.isAtMost(Number(await shell.run(`git clone --quiet '${clone}' own && cd own && ${install} | wc -l`)), 10)
      const { stderr } = await shell.attempt("cd own && rm package-lock.json && npm ci")
      assert.match(stderr, /npm error .* can only install with an existing package-lock\.json/)
    })

    it.skipIf(!hasGo)("settles a running geth by docs/rollup/rehearsal.md, and pays both provers", async () => {
      const shell = newShell()
      await shell.run(commandsOf("For the whole machine"))
      const [port] = await Effect.runPromise(freePorts(1))
      const guide = textOf("docs/rollup/rehearsal.md").replaceAll("9545", port)
      const { rehearse } = blocksOf("docs/rollup/rehearsal.md", guide)
      const [{ text: geth }] = blocksUnder(guide, "If you have no L2 yet")
      const wrong = await shell.attempt(rehearse)
      assert.strictEqual(wrong.code, 2)
      assert.match(wrong.stdout, /✗ final block: .*\n +Set --source to a running node/)

      const status = await shell.run(`test ! -e rehearsal
        trap 'kill $(jobs -p); wait; cat log >&2' EXIT
        '${dirname(buildGeth())}'/${geth} --ipcdisable > geth.log 2>&1 &
        until grep -q 'HTTP server started' geth.log; do kill -0 $!; sleep 1; done
        ${rehearse} --json 2> log &
        until grep -q 'prover-1 .*, prover-2 ' log; do kill -0 $!; sleep 1; done
        kill $! && wait $!`)
      const { provers } = JSON.parse(status).rollup
      assert.deepStrictEqual(provers.map(({ earnedWei }) => BigInt(earnedWei) > 0n), [true, true])
      await shell.run(
        "grep -q MOCKS log && ls rehearsal/rollup.json rehearsal/run-1/validator-4.log && ! ls rehearsal/run-1/*.pid"
      )
    })

    it("from git settles an update", async () => {
      const shell = newShell()
      assert.strictEqual(
        await shell.run(commandsOf("From git").replace("REPOSITORY", `file://${clone}`)),
        versionOf(commit)
      )
      await expectLockedVersions(shell, isLongForm)
      await shell.run("npx anvil --version && npx node --version | grep ^v26")
      await expectSettlement(shell, "npx lignum")
    })

    it("gives an older Node one refusal, from `npm ci` and from the command", async () => {
      const shell = newShell()
      await shell.run(commandsOf("For the whole machine"))
      await shell.run(`npm install --prefix old node-linux-${process.arch}@24.24.0`)
      const onOldNode = (command) => shell.attempt(`export PATH="$PWD/old/node_modules/.bin:$PATH"; ${command}`)
      const { code, stderr } = await onOldNode("lignum --version")
      assert.strictEqual(code, 2)
      assert.match(stderr.trim(), /^lignum needs Node 26\.12\.1 or newer, and this is Node 24\.24\.0.*$/)
      const install = await onOldNode(`git clone --quiet '${clone}' own && cd own && npm ci`)
      assert.match(install.stderr, /npm error notsup Required: \{"node":">=26\.12\.1"\}/)
    })

    it("runs a confined proving program on the oldest Node that it accepts", async () => {
      const shell = newShell()
      await shell.run(`npm install --prefix old node-linux-${process.arch}@${minimumNode}`)
      const vitest = `node node_modules/vitest/vitest.mjs run test/proofs/command/Confinement.slow -t "Landlock 99"`
      const onOldest = `export PATH="$PWD/old/node_modules/.bin:$PATH"; node --version; cd '${packageRoot}'; ${vitest}`
      const { code, stderr, stdout } = await shell.attempt(onOldest)
      assert.strictEqual(code, 0, stdout + stderr)
      assert.match(stdout, new RegExp(`^v${minimumNode}\n[^]*passed`))
    })

    it("for the whole machine settles an update", async () => {
      const shell = newShell()
      assert.strictEqual(await shell.run(commandsOf("For the whole machine")), versionOf(commit))
      await expectLockedVersions(shell, isLongForm)
      await expectSettlement(shell, "lignum")
    })

    it("without optional packages does all that needs none, and names what is missing", async () => {
      const shell = newShell()
      const expectRefusal = async (command, reason) => {
        const { code, stderr } = await shell.attempt(command)
        assert.isAbove(code, 0)
        assert.match(stderr, reason)
        assert.notMatch(stderr, /defect|^\s+at /m)
      }
      assert.strictEqual(await shell.run(commandsOf("Without optional packages")), versionOf(commit))
      await expectLockedVersions(shell, isLongForm)
      await shell.run(
        `node --input-type=module --eval 'import "lignum/domain"; import "lignum/prover"; import "lignum/rollup"'`
      )
      await expectRefusal("npx lignum devnet --until-updates 1", /anvil was not found.*--omit=optional/)
      await expectRefusal("npx lignum devnet --proof-system ultrahonk --development-crs", /--omit=optional/)
      const noir = "--circuit node_modules/lignum/examples/counter/rules.nr --crs node_modules/lignum/circuits/crs"
      await expectRefusal(`npx lignum keys build ${noir} --directory keys`, /--omit=optional/)
      await expectSettlement(shell, `LIGNUM_ANVIL='${join(packageRoot, "node_modules", ".bin", "anvil")}' npx lignum`)
    })
  })
})
