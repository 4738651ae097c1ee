import { Schema } from "effect"

/** Decodes a value from parsed JSON. A field that the schema lacks is lost. */
export const fromJson = (schema, json) => Schema.decodeUnknownSync(Schema.toCodecJson(schema))(json)

/** Encodes a value as JSON text, and decodes it again. A field that the schema lacks is lost, or fails. */
export const throughJson = (schema, value) => {
  const codec = Schema.fromJsonString(Schema.toCodecJson(schema))
  return Schema.decodeSync(codec)(Schema.encodeSync(codec)(value))
}
