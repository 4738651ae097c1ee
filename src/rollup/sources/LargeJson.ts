/**
 * Parses JSON of any length. `JSON.parse` needs a string, and Node has none above 512 MiB. Users of a
 * chain can make a block's results or its witness longer than that.
 *
 * A streaming parser would be less code. But on a block's many small events, @streamparser/json takes four times as
 * long.
 */
const byteOf = (character: string): number => character.charCodeAt(0)
const quote = byteOf("\"")
const backslash = byteOf("\\")
const opening = new Set([..."[{"].map(byteOf))
const closing = new Set([..."]}"].map(byteOf))
const separators = new Set([...",:"].map(byteOf))

/** Returns the index of the quote that closes the JSON string at `start`, or one past the buffer if none does. */
const endOfString = (bytes: Buffer, start: number): number => {
  let at = start + 1
  while (at < bytes.length && bytes[at] !== quote) at += bytes[at] === backslash ? 2 : 1
  return at
}

/** The items of the list that opens at `start`, or the keys and values of an object in turn. */
const membersOf = (bytes: Buffer, start: number): ReadonlyArray<Buffer> => {
  const members: Array<Buffer> = []
  let from = start + 1
  let depth = 0
  for (let at = from; at < bytes.length; at++) {
    const byte = bytes[at]!
    if (byte === quote) at = endOfString(bytes, at)
    else if (opening.has(byte)) depth++
    else if (closing.has(byte) && depth-- === 0) return [...members, bytes.subarray(from, at)]
    else if (depth === 0 && separators.has(byte)) {
      members.push(bytes.subarray(from, at))
      from = at + 1
    }
  }
  throw new SyntaxError("the JSON has no end")
}

/**
 * Parses JSON, and splits a list or an object that is too long for one string into its members.
 *
 * @param longest the maximum bytes that become one string
 */
export const parseLargeJson = (bytes: Buffer, longest = 2 ** 28): unknown => {
  const start = bytes.findIndex((byte) => byte > byteOf(" "))
  if (bytes.length <= longest || !opening.has(bytes[start]!)) return JSON.parse(bytes.toString())
  const members = membersOf(bytes, start).map((member) => parseLargeJson(member, longest))
  if (bytes[start] === byteOf("[")) return members
  return Object.fromEntries(members.flatMap((key, i) => i % 2 === 0 ? [[key, members[i + 1]]] : []))
}
