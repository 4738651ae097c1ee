import { once } from "node:events"
import { createServer } from "node:http"
import { brotliCompressSync, gzipSync } from "node:zlib"
import { expect, it, onTestFinished } from "vitest"
import { postRpc } from "../../../src/chains/l1/providers/RpcPost.ts"
import { gzipFetch } from "../../../src/platform/net/GzipFetch.ts"

const serve = async (handle) => {
  const server = createServer(handle)
  await once(server.listen(0, "127.0.0.1"), "listening")
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${server.address().port}`
}

const answer = JSON.stringify({ jsonrpc: "2.0", id: 1, result: "0x1", padding: "x".repeat(1_000) })
const ask = (url, signal = AbortSignal.timeout(3_000)) => postRpc(url, { method: "eth_chainId" }, { signal })
const encoded = (name, bytes) => serve((_, response) => response.setHeader("content-encoding", name).end(bytes))

it("an L1 provider's gzip is decoded, and its Brotli is not", async () => {
  expect(await ask(await encoded("gzip", gzipSync(answer)))).toBe("0x1")
  await expect(ask(await encoded("br", brotliCompressSync(answer)))).rejects.toThrow("it answers in Brotli")
})

it("a redirect keeps the request, and shows no password to another server", async () => {
  const other = await serve((request, response) =>
    request.pipe(response.setHeader("seen", `${request.headers.authorization}`))
  )
  const url = await serve((_, response) => response.writeHead(307, { location: other }).end())
  const response = await gzipFetch(url, { method: "POST", body: "text", headers: { authorization: "secret" } })
  expect([await response.text(), response.headers.get("seen")]).toEqual(["text", "undefined"])
})

it("endless redirects end", async () => {
  const url = await serve((_, response) => response.writeHead(302, { location: "/" }).end())
  expect((await gzipFetch(url)).status).toBe(302)
})

it.each([["its headers", () => {}], ["its body", (_, response) => response.write("{")]])(
  "an answer that stalls in %s times out",
  async (_, handle) => await expect(ask(await serve(handle), AbortSignal.timeout(200))).rejects.toThrow("timed out")
)
