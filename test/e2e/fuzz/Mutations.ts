/**
 * Changes to valid messages: to what they say, and to their bytes. Each is drawn from a random sequence of its own, so
 * that a case keeps the others when one of them is left out.
 */
import { getAddress } from "viem/utils"
import { fieldOrder } from "../../../src/domain/Hash.ts"
import type { SeededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { type Json, jsonOf, type Member, print, raw, string } from "./Json.ts"

export const pick = <A>(random: SeededRandom, from: ReadonlyArray<A>): A => from[random.integer(from.length)]!

/** Numbers on both sides of what fits into a type, a field of the protocol or a JavaScript number. */
const boundaries = [31n, 32n, 53n, 63n, 64n, 96n, 128n, 255n, 256n].flatMap((
  bits
) => [(1n << bits) - 1n, 1n << bits, (1n << bits) + 1n])
  .concat(0n, 1n, 2n, 10n, 65_535n, 65_536n, fieldOrder - 1n, fieldOrder)

const boundary = (random: SeededRandom): bigint => pick(random, boundaries) * (random.chance(1, 6) ? -1n : 1n)

/** Numbers that JavaScript keeps exactly. */
const exact = [2n ** 53n - 1n, 2n ** 53n - 1n, 2n ** 53n - 2n, 2n ** 32n, 2n ** 31n, 1_000_000n, 1n, 0n]

const oddNumbers = [
  "-0",
  "0.5",
  "-1.5",
  "1e21",
  "1e400",
  "-1e400",
  "5e-324",
  "1.7976931348623157e308",
  "9007199254740993.0"
]

/** Names that mean something to JavaScript objects. */
const names = [
  "__proto__",
  "constructor",
  "prototype",
  "toString",
  "valueOf",
  "hasOwnProperty",
  "toJSON",
  "then",
  "length",
  "_tag",
  "0",
  ""
]

const oddTexts = [
  "",
  " ",
  "0x",
  "0X00",
  "0x0",
  "-0",
  "+1",
  "1e3",
  "1.5",
  " 1",
  "1 ",
  "1n",
  "0b1",
  "１２",
  "NaN",
  "Infinity",
  "-Infinity",
  "null",
  "undefined",
  "\0",
  "\n",
  "\r\n",
  "\ud800",
  "\udc00x",
  "\u202e",
  "𝟙",
  "e\u0301",
  "%s%n",
  "${x}",
  "'; DROP TABLE jobs; --",
  "../../etc/passwd",
  ...names
]

const digits = "0123456789abcdef"
const randomHex = (random: SeededRandom, length: number): string => {
  let text = ""
  while (text.length < length) text += random.below(1n << 256n).toString(16).padStart(64, "0")
  return text.slice(0, length)
}

const hexWord = (random: SeededRandom): string =>
  random.chance(1, 3) ? randomHex(random, 64) : BigInt.asUintN(256, boundary(random)).toString(16).padStart(64, "0")

/** Another hexadecimal text: one digit or a word of 32 bytes differs, or its length. */
const changeHex = (random: SeededRandom, text: string): string => {
  const length = text.length - 2
  if (length === 40 && random.chance(2, 3)) return getAddress(`0x${randomHex(random, 40)}`)
  if (length === 64 && random.chance(2, 3))
    return `0x${random.chance(1, 2) ? `00${randomHex(random, 62)}` : hexWord(random)}`
  const at = 2 + random.integer(Math.max(length, 1))
  switch (random.integer(6)) {
    case 0:
      return text.slice(0, at) + pick(random, [...digits]) + text.slice(at + 1)
    case 1:
      return text.slice(0, at)
    case 2:
      return text + randomHex(random, 2 * (1 + random.integer(40)))
    case 3:
      return `0x${text.slice(2).toUpperCase()}`
    default: {
      // The arguments of a call stand behind four bytes that name its function.
      const start = 2 + (length % 64 === 8 ? 8 : 0) + 64 * random.integer(Math.max(1, Math.floor(length / 64)))
      return text.slice(0, start) + hexWord(random) + text.slice(start + 64)
    }
  }
}

const changeText = (random: SeededRandom, text: string): string => {
  if (/^0x[0-9a-fA-F]*$/.test(text) && random.chance(4, 5)) return changeHex(random, text)
  if (/^-?\d+$/.test(text) && random.chance(4, 5)) {
    return random.chance(1, 3) ? String(BigInt(text) + pick(random, [1n, -1n, BigInt(text)])) : String(boundary(random))
  }
  // As in "30 seconds", or an address with a port.
  if (/\d/.test(text) && random.chance(2, 3))
    return text.replace(/\d+/, () => random.chance(1, 4) ? pick(random, oddNumbers) : String(boundary(random)))
  const at = random.integer(text.length + 1)
  switch (random.integer(5)) {
    case 0:
      return text.slice(0, at) + text.slice(at + 1 + random.integer(8))
    case 1:
      return text.slice(0, at) + pick(random, oddTexts) + text.slice(at)
    case 2:
      return text.slice(0, at) + String.fromCharCode(random.integer(0x300)) + text.slice(at + 1)
    default:
      return pick(random, oddTexts)
  }
}

/** What decoders are given beside a sample to make cases of. */
export interface Surroundings {
  /** Parts of valid messages, and values that mean something to this decoder. */
  readonly donors: ReadonlyArray<Json>
  /** Bytes that a case may have, roughly. */
  readonly longest: number
}

/** Something of any type. */
const anything = (random: SeededRandom, { donors }: Surroundings): Json => {
  switch (random.integer(8)) {
    case 0:
      return raw(pick(random, ["null", "true", "false", "[]", "{}", "[[]]", `{"":{}}`, "[null]"]))
    case 1:
      return raw(String(boundary(random)))
    case 2:
      return raw(pick(random, oddNumbers))
    case 3:
      return string(String(boundary(random)))
    case 4:
      return string(pick(random, oddTexts))
    case 5:
      return string(`0x${hexWord(random)}`)
    default:
      return pick(random, donors)
  }
}

/** Something that is as large or as deep as a message may be. */
const vast = (random: SeededRandom, json: Json, { longest }: Surroundings): Json => {
  const times = (text: string) => Math.ceil((longest * (1 + random.integer(4))) / 4 / Math.max(text.length + 1, 2))
  if (json.kind === "array" && json.items.length > 0 && random.chance(1, 2)) {
    return { kind: "array", items: Array.from({ length: times(print(json)) }, () => json.items).flat() }
  }
  switch (random.integer(6)) {
    case 0: {
      const [open, close] = pick(random, [["[", "]"], [`{"a":`, "}"], [`{"__proto__":`, "}"]] as const)
      const depth = Math.ceil(times(open + close))
      return raw(`${open.repeat(depth)}0${close.repeat(depth)}`)
    }
    case 1:
      return raw("9".repeat(times("")))
    case 2:
      return string(pick(random, ["9", "0", "f", " ", "\\", "é", "a "]).repeat(times("")))
    case 3:
      return string(`0x${pick(random, ["00", "ff", "7f"]).repeat(times("9"))}`)
    case 4: {
      const text = print(json)
      return { kind: "array", items: Array.from({ length: times(text) }, () => json) }
    }
    default: {
      const text = json.kind === "object" ? "" : print(json)
      return {
        kind: "object",
        members: Array.from(
          { length: times(`"123456":${text}`) },
          (_, i): Member => [String(i), json.kind === "object" ? raw("0") : json]
        )
      }
    }
  }
}

const changeMembers = (
  random: SeededRandom,
  members: ReadonlyArray<Member>,
  around: Surroundings
): ReadonlyArray<Member> => {
  if (members.length === 0) return [[pick(random, names), anything(random, around)]]
  const at = random.integer(members.length)
  const other = random.integer(members.length)
  const [name, value] = members[at]!
  switch (random.integer(6)) {
    case 0:
      return members.toSpliced(at, 1)
    case 1:
      return [...members, [name, anything(random, around)]]
    case 2:
      return members.with(at, [random.chance(1, 2) ? pick(random, names) : changeText(random, name), value])
    case 3:
      return [...members, [pick(random, names), anything(random, around)]]
    case 4:
      return members.map(([each], i) => [each, members[i === at ? other : i === other ? at : i]![1]])
    default:
      return members.toReversed()
  }
}

const changeItems = (random: SeededRandom, items: ReadonlyArray<Json>, around: Surroundings): ReadonlyArray<Json> => {
  const at = random.integer(items.length + 1)
  switch (random.integer(7)) {
    case 0:
      return items.slice(0, at)
    case 1:
      return items.toSpliced(at, 1)
    case 2:
      return items.toReversed()
    case 3:
      return [...items, ...items]
    case 4:
      return items.flatMap((item, i) => i === at ? Array.from({ length: 1 + random.integer(70) }, () => item) : [item])
    case 5:
      return items.toSpliced(at, 0, anything(random, around))
    default:
      return items.length < 2
        ? []
        : items.with(at % items.length, items[(at + 1) % items.length]!).with(
          (at + 1) % items.length,
          items[at % items.length]!
        )
  }
}

/** The JSON inside of a text, as databases and envelopes have it. */
const within = (text: string): Json | undefined => {
  if (!/^\s*[[{]/.test(text)) return undefined
  try {
    return jsonOf(JSON.parse(text))
  } catch {
    return undefined
  }
}

const changeHere = (random: SeededRandom, json: Json, around: Surroundings): Json => {
  if (random.chance(1, 60)) return vast(random, json, around)
  if (random.chance(1, 8)) return anything(random, around)
  switch (json.kind) {
    case "object":
      return { kind: "object", members: changeMembers(random, json.members, around) }
    case "array":
      return { kind: "array", items: changeItems(random, json.items, around) }
    case "string":
      return string(changeText(random, json.value))
    case "raw": {
      const whole = /^-?\d+$/.test(json.text)
      if (!whole || random.chance(1, 8)) return anything(random, around)
      const number = BigInt(json.text)
      return raw(
        String(
          pick(random, [
            () => number + pick(random, [1n, -1n, 2n, number]),
            () => pick(random, exact),
            () => boundary(random)
          ])()
        )
      )
    }
  }
}

/** Places of a document that hold one value. */
const leavesIn = (json: Json): number => {
  if (json.kind === "object") return json.members.reduce((sum, [, value]) => sum + leavesIn(value), 0)
  if (json.kind === "array") return json.items.reduce((sum, item) => sum + leavesIn(item), 0)
  const inside = json.kind === "string" ? within(json.value) : undefined
  return inside === undefined ? 1 : leavesIn(inside)
}

/** A value of the same type on the edge of what fits. */
const edgeOf = (random: SeededRandom, json: Json): Json => {
  if (json.kind === "raw")
    return raw(
      /^-?\d/.test(json.text)
        ? String(pick(random, [...exact, ...exact, -1n, 2n ** 53n]))
        : pick(random, ["true", "false", "null"])
    )
  if (json.kind !== "string") return json
  if (/^\d+$/.test(json.value)) return string(String(boundary(random)))
  if (/^\d+ [a-z]+$/.test(json.value))
    return string(
      pick(random, [
        "0 seconds",
        "1 nano",
        "1 millis",
        "Infinity",
        "-1 seconds",
        "1000000 weeks",
        "9007199254740991 millis"
      ])
    )
  return string(json.value.startsWith("0x") ? changeHex(random, json.value) : changeText(random, json.value))
}

/** Changes one value and leaves all else as it is, so that nothing refuses the message before the value is used. */
export const changeValue = (random: SeededRandom, json: Json): Json => {
  let left = random.integer(Math.max(leavesIn(json), 1))
  const walk = (at: Json): Json => {
    if (left < 0) return at
    if (at.kind === "object") return { kind: "object", members: at.members.map(([name, value]) => [name, walk(value)]) }
    if (at.kind === "array") return { kind: "array", items: at.items.map(walk) }
    const inside = at.kind === "string" ? within(at.value) : undefined
    if (inside !== undefined) return string(print(walk(inside)))
    return left-- === 0 ? edgeOf(random, at) : at
  }
  return walk(json)
}

/**
 * Changes one place of a document. The way there is drawn step by step, so that a long list does not hide the fields
 * beside it.
 */
export const changeStructure = (random: SeededRandom, json: Json, around: Surroundings): Json => {
  if (json.kind === "object" && json.members.length > 0 && random.chance(5, 6)) {
    const at = random.integer(json.members.length)
    const [name, value] = json.members[at]!
    return { kind: "object", members: json.members.with(at, [name, changeStructure(random, value, around)]) }
  }
  if (json.kind === "array" && json.items.length > 0 && random.chance(3, 4)) {
    const at = random.integer(json.items.length)
    return { kind: "array", items: json.items.with(at, changeStructure(random, json.items[at]!, around)) }
  }
  const inside = json.kind === "string" && random.chance(9, 10) ? within(json.value) : undefined
  return inside === undefined
    ? changeHere(random, json, around)
    : string(print(changeStructure(random, inside, around)))
}

/** Changes bytes whatever they mean: flips, cuts, repeats, inserts, or goes on with another message. */
export const changeBytes = (random: SeededRandom, bytes: Uint8Array, other: Uint8Array): Uint8Array => {
  const at = random.integer(bytes.length + 1)
  const length = 1 + random.integer(pick(random, [1, 8, 64, 1_024]))
  const before = bytes.subarray(0, at)
  const after = bytes.subarray(at)
  switch (random.integer(7)) {
    case 0: {
      const flipped = Uint8Array.from(bytes)
      if (at < flipped.length) flipped[at]! ^= 1 << random.integer(8)
      return flipped
    }
    case 1: {
      const changed = Uint8Array.from(bytes)
      if (at < changed.length)
        changed[at] = pick(random, [
          0x00,
          0xff,
          0x7f,
          0x80,
          0x0a,
          0x0d,
          0x22,
          0x2c,
          0x5c,
          0x5d,
          0x7b,
          random.integer(256)
        ])
      return changed
    }
    case 2:
      return before
    case 3:
      return Buffer.concat([before, after.subarray(length)])
    case 4:
      return Buffer.concat([before, after.subarray(0, length), after])
    case 5:
      return Buffer.concat([before, Buffer.from(randomHex(random, 2 * length), "hex"), after])
    default:
      return Buffer.concat([before, other.subarray(random.integer(other.length + 1))])
  }
}
