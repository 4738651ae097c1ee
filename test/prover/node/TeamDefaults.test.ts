import { expect, it } from "vitest"
import { readTeamDefaults } from "../../../src/prover/node/TeamDefaults.ts"
import { whole } from "../../chains/link/whole.ts"
import { run, useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

const read = (fields) => {
  return run(readTeamDefaults(write("team/rollup.json", { l1: {}, proofSystems: [{ keys: "next" }], ...fields })))
}

it("a team's prover takes nothing that rollup.json does not state", async () => {
  expect(await read({ developmentKeys: false })).toStrictEqual({ l1: {}, proving: { keys: [at("team/next")] } })
})

it("a team's prover takes the providers and the password, and never the rollup's key", async () => {
  const url = ["http://a.example", "http://b.example"]
  expect(await read({ l1: { url, keyFile: "l1.key", passwordFile: "~/password" }, developmentKeys: true })).toEqual({
    l1: { url, passwordFile: at("home/password") },
    proving: { keys: [at("team/next")], developmentKeys: true }
  })
})

it("during an upgrade, the existing proving-key folders of join.json come first, each once", async () => {
  for (const folder of ["active", "kept"]) write(`team/${folder}/manifest.json`, {})
  write("team/join.json", { ...whole, proving: { keys: ["deleted", "active", "kept"] } })
  const { proving } = await read({ proofSystems: [{ keys: "next" }, { keys: "kept" }] })
  expect(proving.keys).toEqual(["team/active", "team/kept", "team/next"].map(at))
})

it.each([
  [["/dns4/team.example/tcp/9123", "/dns4/other.example/tcp/9000"], "/ip4/0.0.0.0/tcp/9123"],
  [["team.example:9123"], "/ip4/0.0.0.0/tcp/9123"],
  [["/ip4/127.0.0.1/tcp/9123"], "/ip4/127.0.0.1/tcp/9123"],
  [["/ip6/2001:db8::1/tcp/9123"], "/ip6/::/tcp/9123"]
])("a team's prover is the first of the peers %j, and listens on %s", async (bootstrap, address) => {
  expect((await read({ bootstrap })).gossip).toEqual({ listen: [address] })
})
