/** The headers that the example's source keeps. L1's node is a STAND-IN. */
import { expect, it } from "vitest"
import { encodeFields } from "../../../examples/op-stack/encoding.ts"
import { L1 } from "../../../examples/op-stack/l1.ts"
import { l1Headers } from "./standInNodes.ts"

const headers = l1Headers(4)

it("forgets the header that was used longest ago", async () => {
  const asked = []
  const l1 = new L1(async (_, _method, hash) => {
    asked.push(headers.findIndex((header) => header.hash === hash))
    return headers[asked.at(-1)]
  }, 2)
  for (const number of [0, 1, 0, 2, 0, 1]) await l1.header(headers[number].hash)
  expect(asked).toEqual([0, 1, 2, 1])
})

it("keeps no wrong answer", async () => {
  const answers = [null, headers[2], { ...headers[1], number: "0x7" }, headers[1]]
  const l1 = new L1(async () => answers.shift())
  for (const reason of ["lacks the block", "sends another block", "unknown fork"]) {
    await expect(l1.header(headers[1].hash)).rejects.toThrow(reason)
  }
  expect((await l1.header(headers[1].hash)).rlp).toBe(encodeFields(headers[1]))
})
