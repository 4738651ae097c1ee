/**
 * JSON as it is written. Unlike a JavaScript value it can have a name twice, the name `__proto__`, and numbers of any
 * size.
 */

export type Json =
  | { readonly kind: "object"; readonly members: ReadonlyArray<Member> }
  | { readonly kind: "array"; readonly items: ReadonlyArray<Json> }
  | { readonly kind: "string"; readonly value: string }
  /** A number, a literal, or any other text, as it stands in the document. */
  | { readonly kind: "raw"; readonly text: string }

export type Member = readonly [name: string, value: Json]

export const raw = (text: string): Json => ({ kind: "raw", text })
export const string = (value: string): Json => ({ kind: "string", value })

/** What `JSON.stringify` would write for a value. */
export const jsonOf = (value: unknown): Json => {
  if (typeof value === "string") return string(value)
  if (Array.isArray(value)) return { kind: "array", items: value.map(jsonOf) }
  if (typeof value !== "object" || value === null) return raw(JSON.stringify(value) ?? "null")
  if ("toJSON" in value) return jsonOf(JSON.parse(JSON.stringify(value)))
  const members = Object.entries(value).filter(([, each]) => each !== undefined)
  return { kind: "object", members: members.map(([name, each]): Member => [name, jsonOf(each)]) }
}

export const print = (json: Json): string => {
  switch (json.kind) {
    case "raw":
      return json.text
    case "string":
      return JSON.stringify(json.value)
    case "array":
      return `[${json.items.map(print).join(",")}]`
    case "object":
      return `{${json.members.map(([name, value]) => `${JSON.stringify(name)}:${print(value)}`).join(",")}}`
  }
}
