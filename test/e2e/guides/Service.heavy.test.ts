// @module-tag realtime
/** The commands of ops/README.md, with the npm package and a real systemd. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { execFileSync } from "node:child_process"
import { join } from "node:path"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { textOf } from "../documents/pages.ts"
import { temporaryFolder } from "../examples/guideShell.ts"
import { packClone } from "../install/user.ts"
import { startDevnet } from "./devnet.ts"
import { missingForMachine, startMachine } from "./machine.ts"
import { until } from "../../support/until.ts"
import { blocksOf } from "../documents/guideBlocks.ts"

const missing = missingForMachine()
if (missing !== undefined) console.warn(`The commands of ops/README.md are not tested, because they need ${missing}.`)

const password = "only for this test"

/** Stands in for `npm install --global`, which `test/e2e/install` runs: this checkout has the same dependencies. */
const install = (tarball) => `package="$(npm root --global)/lignum"
mkdir -p "$package/node_modules"
tar -xzf /mnt/files/${tarball} --strip-components=1 -C "$package"
mount --bind /mnt/node_modules "$package/node_modules"
chmod +x "$package/dist/main.js"
ln -sf "$package/dist/main.js" "$(npm prefix --global)/bin/lignum"`

it.live.skipIf(missing !== undefined)(
  "by ops/README.md, systemd runs a node whose key is encrypted, and a watcher",
  () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      const files = join(folder, "files")
      const { tarball } = yield* Effect.promise(() => packClone(files))
      const rollup = yield* startDevnet("real")
      const sent = yield* temporaryFolder
      rollup.sendFiles(sent)
      // Node's `cpSync` leaves a link inside a folder as it is, and the machine may not see where the link leads.
      execFileSync("cp", ["-rL", sent, join(files, "sent")])
      const { run, start } = yield* startMachine([files, join(packageRoot, "node_modules")])
      const [port, watchPort] = yield* freePorts(2)
      yield* run(
        `${
          install(tarball)
        }\necho LIGNUM_API_PORT=${port} >> "$package/ops/lignum.env"\nsed -i s/=4700/=${watchPort}/ "$package/ops/lignum-watch.service"`
      )

      const guide = textOf("ops/README.md").replaceAll("https://l1.example", rollup.l1)
      const { giveFiles, givePassword, makeKey, register, startNode, startWatcher } = blocksOf("ops/README.md", guide)
      yield* run(`cd /mnt/files/sent\n${giveFiles}`)

      // `init` asks for no password on a development chain, so it gets a file with one.
      const [becomeUser, ...asUser] = makeKey.split("\n")
      const shell = yield* start(becomeUser)
      yield* shell.type(`set -e; export LIGNUM_API_PORT=0; (umask 077; echo "${password}" > /tmp/password)`)
      yield* shell.type(`${asUser.join("\n")} --l1-password-file /tmp/password`)
      yield* rollup.fund((yield* shell.prints(/account is .*\nBack up l1.key and its password/))[0])
      yield* shell.type(register)
      assert.match(yield* shell.succeeds, /is registered with a bond/)
      yield* run("rm /tmp/password")

      const terminal = yield* start(`script --quiet --return --command '${givePassword}' /dev/null`)
      yield* terminal.prints(/Password:/)
      yield* terminal.type(password)
      yield* terminal.succeeds

      const journal = yield* start(`trap "journalctl --no-pager" ERR\n${startNode}`)
      yield* journal.prints(/prover 0x\w{40} is running/)
      const metrics = Effect.promise(async () => (await fetch(`http://127.0.0.1:${port}/metrics`)).text())
      yield* until("the node has made a proof", metrics, {
        holds: (text) => /^prover_proving_seconds_total\{.*outcome="made".*\} [\d.]*[1-9]/m.test(text),
        every: "1 second"
      })

      yield* run(`cd /mnt/files/sent\n${startWatcher}`)
      const watched = (path) =>
        Effect.promise(async () => (await fetch(`http://127.0.0.1:${watchPort}/${path}`)).text())
      yield* until("the watcher sees a prover", watched("status"), {
        holds: (text) => JSON.parse(text).rollup?.registeredProvers > 0,
        every: "1 second"
      })
      const [script] = /assets\/[\w-]+\.js/.exec(yield* watched(""))
      assert.include(yield* watched(script), "Waiting ")

      const state = run("systemctl show lignum --property ActiveState,NRestarts,Result")
      assert.sameMembers((yield* state).trim().split("\n"), ["ActiveState=active", "NRestarts=0", "Result=success"])
      yield* run("systemctl stop lignum")
      assert.sameMembers((yield* state).trim().split("\n"), ["ActiveState=inactive", "NRestarts=0", "Result=success"])
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)
