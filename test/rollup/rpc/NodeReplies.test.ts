import { expect, it } from "vitest"
import { splitJson, splitReplies } from "../../../src/rollup/rpc/NodeReplies.ts"

const take = (text) => splitReplies({ body: Buffer.from(text) }).map(({ field, id, value }) => [id, field, `${value}`])

it.each([0, 2])("splits a list as JSON.parse reads it, with an indentation of %i", (indentation) => {
  const texts = [`"`, `\\`, `\\"`, `\\\\`, `],{"id":`, "ä😀", ""]
  const list = [...texts, ...texts.map((text) => ({ [text]: [text, {}, []] })), null, -1.5, [], [[]]]
  const parts = splitJson(Buffer.from(JSON.stringify(list, null, indentation)))
  expect(Array.from(parts, (part) => JSON.parse(part))).toEqual(list)
})

it.each([
  [`{"result":{"id":5,"error":1},"id":"a"}\n`, [[`"a"`, "result", `{"id":5,"error":1}`]]],
  [` [ {"id":1,"error":null,"result":null} , 7, {"id":2,"error":{}} ]`, [
    ["1", "result", "null"],
    ["2", "error", "{}"]
  ]],
  [`[{"id":1,"result":1},{"id":2,"result":"broken o`, [["1", "result", "1"]]],
  ["<html>502</html>", []],
  ["", []]
])("takes the replies of %s", (text, expected) => expect(take(text)).toEqual(expected))
