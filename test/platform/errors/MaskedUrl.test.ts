import { assert, it } from "vitest"
import { maskDatabaseUrl, maskUrl } from "../../../src/platform/errors/MaskedUrl.ts"

it.for([
  "postgres://me:4711@host/name",
  "postgres://me:4711#x@host/name",
  "postgres://me:4711/x@host/name",
  "postgres://me:x/4711@host/name",
  "postgres://me:4711@/name?host=/run/postgresql",
  "postgres://me:4711@one:5432,two:5432/name",
  "postgres://me@host/name?password=4711"
])("the password in %s is masked", (url) => {
  assert.notInclude(maskUrl(url), "4711")
  assert.notInclude(maskDatabaseUrl(url), "4711")
})
