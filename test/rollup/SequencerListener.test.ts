import { expect, it } from "@effect/vitest"
import { loopbackOf } from "../../src/rollup/sequencer/Sequencer.ts"

it.for([
  ["http://team.example:4700", 4700],
  ["http://team.example", 80],
  ["https://team.example:4700", 4700],
  ["https://team.example/ledger", 4600],
  ["https://team.example,http://standby.example:4700", 4600]
])("the sequencer of %s listens on loopback at port %i", ([url, port]) => {
  expect(loopbackOf(url)).toEqual({ host: "127.0.0.1", port })
})
