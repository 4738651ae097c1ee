// @module-tag realtime
/** Copies of `ops/lignum.service` under a real systemd. Each runs only the node's reservation of memory. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { basename } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { missingForMachine, startMachine } from "../guides/machine.ts"

const missing = missingForMachine()
if (missing !== undefined) console.warn(`The services' turns for memory are not tested, because they need ${missing}.`)

const install = `useradd --system lignum
cd '/mnt/${basename(packageRoot)}'
mkdir -p /opt/lignum/node_modules
cp -r package.json src /opt/lignum/
mount --bind /mnt/node_modules /opt/lignum/node_modules
cat > /opt/lignum/reserve.js <<END
import { Console, Effect } from "effect"
import { machineMebibytes, reserveMemory } from "./src/platform/process/MachineMemory.ts"
const reserving = reserveMemory({ mebibytes: machineMebibytes(), urgent: false, onBusy: Console.log("it waits") })
Effect.runFork(Effect.scoped(Effect.all([reserving, Console.log("it proves"), Effect.sleep("1 hour")])))
END
for name in first second third; do
  sed -E -e '/^(Type|WatchdogSec|LoadCredentialEncrypted)=/d' \\
    -e 's|^ExecStart=.*|ExecStart=/opt/lignum/node_modules/.bin/node /opt/lignum/reserve.js|' \\
    ops/lignum.service > /etc/systemd/system/$name.service
done`

it.live.skipIf(missing !== undefined)(
  "services take turns for memory, although each has a /tmp of its own",
  () =>
    Effect.gen(function*() {
      const { run, start } = yield* startMachine([packageRoot.replace(/\/$/, ""), `${packageRoot}node_modules`])
      yield* run(install)
      const expectStart = Effect.fnUntraced(function*(name, expected) {
        const journal = yield* start(`systemctl start ${name} && journalctl --follow --no-tail --unit ${name}`)
        const found = yield* journal.prints(/it waits|it proves|Failed/)
        assert.strictEqual(found[0], expected, found.input)
        return journal
      })
      yield* expectStart("first", "it proves")
      const second = yield* expectStart("second", "it waits")
      yield* run("systemctl stop first")
      yield* second.prints(/it proves/)
      // By default, systemd deletes a service's runtime folder at its stop, with the other services' locks.
      yield* expectStart("third", "it waits")
    }).pipe(Effect.scoped)
)
