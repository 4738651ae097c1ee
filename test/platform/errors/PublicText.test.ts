import { expect, it } from "vitest"
import { makePublicText } from "../../../src/platform/errors/PublicText.ts"

const redact = makePublicText({
  own: ["https://l1.internal/v2/secretsecret", "http://l1:8545"],
  published: ["http://10.0.0.9:4600"]
})

it.each([
  ["connect ECONNREFUSED 127.0.0.1:29546", "connect ECONNREFUSED …"],
  ["connect ECONNREFUSED ::1:8545; or [fd00::7]:8545", "connect ECONNREFUSED …; or …"],
  ["getaddrinfo ENOTFOUND geth.svc.local", "getaddrinfo ENOTFOUND …"],
  ["no answer from http://user:word@geth:8545/key.", "no answer from …."],
  ["the provider l1.internal lags, and localhost:9545 too", "the provider … lags, and … too"],
  ["getaddrinfo EAI_FAIL l2.corp", "getaddrinfo EAI_FAIL …"],
  ["open '/home/ann/My Rollup/ledger.db', or ./validator/ledger.db", "open '…', or …"],
  ["port 7720 is in use", "port … is in use"],
  ["cannot open '/srv/team/validator-data/signed.db': EACCES", "cannot open '…': EACCES"],
  ["cannot read /home/ann/keys.", "cannot read …."]
])("a stranger does not see the place in %j", (text, shown) => expect(redact(text)).toBe(shown))

it.each([
  "the validator at 10.0.0.9:4600 does not answer at http://10.0.0.9:4600",
  "since 2027-01-09T12:30:05Z, or 12:30:05, batch 7 has 1.5 ETH in lignum 0.12.0",
  "see docs/rollup/recovery.md#an-l2-node-is-down, /join.json and `l1.url` in rollup.json",
  "Unless L1 itself has stopped, its provider is stuck",
  "pass --restart-at 5:100, for 2/3 of the validators"
])("a stranger sees all of %j", (text) => expect(redact(text)).toBe(text))
