import { expect, it } from "@effect/vitest"
import { custom, encodeErrorResult, offchainLookupAbiItem } from "viem"
import { makeClients } from "../../../src/chains/l1/viem/Clients.ts"

it("a contract cannot make a client fetch a URL", async () => {
  const to = `0x${"11".repeat(20)}`
  const args = [to, ["data:text/plain,0x01"], "0x", "0x12345678", "0x"]
  const data = encodeErrorResult({ abi: [offchainLookupAbiItem], args })
  // Only a client that has fetched the URL calls back.
  const request = async ({ params: [call] }) => {
    if (call.data.startsWith("0x12345678")) return "0x01"
    throw Object.assign(new Error("execution reverted"), { code: 3, data })
  }
  const any = custom({ request }, { retryCount: 0 })
  const { reader } = makeClients(1, { any, all: any, poll: any, byRequest: any })
  await expect(reader.call({ to, data: "0x00000000" })).rejects.toThrow("reverted")
})
