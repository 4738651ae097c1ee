import { assert, describe, it } from "vitest"
import { refusalOf } from "../../../src/platform/monitor/RequestGuard.ts"

describe("a node that listens on all interfaces", () => {
  const hostNames = ["0.0.0.0", "Prover.example"]

  it.for(["localhost:7710", "10.0.0.7:7710", "[fd00::7]:7710", "prover.example", "PROVER.example:8443", undefined])(
    "answers a request for %s",
    (host) => {
      assert.isUndefined(refusalOf({ host }, hostNames))
    }
  )

  it.for(["evil.example:7710", "prover.example.evil.example", "evil.prover.example", "127.0.0.1.evil.example", "["])(
    "refuses a request for %s",
    (host) => {
      assert.include(refusalOf({ host }, hostNames)?.cure, "`api.hostNames`")
    }
  )
})
