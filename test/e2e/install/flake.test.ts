/** What `flake.nix` expects of the lock file. `nix.long.test.ts` builds it. */
import { assert, it } from "@effect/vitest"
import lock from "../../../package-lock.json" with { type: "json" }
import manifest from "../../../package.json" with { type: "json" }
import { textOf } from "../documents/pages.ts"

const flake = textOf("flake.nix")
const placesWhere = (holds) => Object.keys(lock.packages).filter((place) => place !== "" && holds(lock.packages[place]))

it.each([["x64", "amd64"], ["arm64", "arm64"]])("the flake names only locked packages for %s", (cpu, arch) => {
  const text = flake.replaceAll("${cpu}", cpu).replaceAll("${arch}", arch)
  const named = text.match(/node_modules\/(@[\w-]+\/|node-)[\w.-]+/g)
  assert.include(named, `node_modules/node-linux-${cpu}`)
  assert.containsAllKeys(lock.packages, named)
})

it("each package has a hash, and needs no install script, because the flake only unpacks it", () => {
  const foreign = placesWhere(({ integrity, link, resolved }) => !integrity?.startsWith("sha512-") || link || resolved)
  assert.isEmpty(foreign, "the flake fetches packages by name and version, so install these from the registry")
  const denied = Object.keys(manifest.allowScripts).filter((name) => manifest.allowScripts[name] === false)
  assert.sameMembers(placesWhere((entry) => entry.hasInstallScript), denied.map((name) => `node_modules/${name}`))
})
