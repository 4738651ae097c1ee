/** Whoever can write to a node's database must not get the node to sign a stored transaction anew. */
import { assert, it } from "@effect/vitest"
import { keccak256 } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { whyForeign } from "../../../src/chains/l1/account/OwnTransactions.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"

const [node, stranger] = [1n, 2n].map((key) => privateKeyToAccount(toHex32(key)))
const own = { account: node.address, chainId: 1, isNodeCall: ({ data }) => data === "0x01" }
const sound = { type: "eip1559", chainId: 1, nonce: 3, to: stranger.address, data: "0x01" }

const judge = async (changes, by = node) => {
  const raw = await by.signTransaction({ ...sound, ...changes })
  return whyForeign({ raw, hash: keccak256(raw), nonce: 3 }, own)
}

it("a node's call and its cancellation are its own", async () => {
  assert.deepStrictEqual([await judge({}), await judge({ to: node.address, data: "0x" })], [undefined, undefined])
})

it("a stranger's transaction is foreign", async () => assert.match(await judge({}, stranger), /signed by/))

it.each([
  ["is for another chain", { chainId: 2 }, /chain 2/],
  ["has another nonce", { nonce: 4 }, /nonce 4/],
  ["sends ether", { value: 1n }, /1 wei/],
  ["makes another call", { data: "0x02" }, /never makes/],
  ["is empty, but goes to a stranger", { data: "0x" }, /never makes/]
])(
  "the key's own transaction is foreign if it %s",
  async (_, changes, words) => assert.match(await judge(changes), words)
)
