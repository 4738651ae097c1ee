import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { addressChecks } from "../../../src/prover/checks/AddressCheck.ts"

const server = ["127.0.0.1", "::1", "11.0.0.1"]
const home = ["192.168.1.2"]
const listen = ["/ip4/0.0.0.0/tcp/9000"] as const

const said = (...args: Parameters<typeof addressChecks>) => {
  const [{ caution, remark }] = addressChecks(...args)
  return Effect.runSync(Effect.all({ remark, caution }))
}

it("doctor prints what peers are told, the public address first", () => {
  const remark = "peers are told /ip4/11.0.0.1/tcp/9000, /ip4/127.0.0.1/tcp/9000"
  assert.deepStrictEqual(said({ listen }, server), { remark, caution: undefined })
  const announce = ["/dns4/prover.example/tcp/1"]
  assert.strictEqual(said({ listen, announce }, home).remark, "peers are told /dns4/prover.example/tcp/1")
})

it("doctor says that a node behind NAT cannot be dialled, without a warning", () => {
  const { caution, remark } = said({ listen: ["/ip4/0.0.0.0/tcp/0"] }, home)
  assert.match(remark, /192.168.1.2\/tcp\/<any port>; none is public/)
  assert.isUndefined(caution)
})

it("doctor warns of a public address without a fixed port", () => {
  assert.match(said({ listen: ["/ip4/0.0.0.0/tcp/0"] }, server).caution.cure, /`gossip.listen` to a fixed port/)
})
