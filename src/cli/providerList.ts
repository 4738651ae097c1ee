/**
 * The value of `--l1`: one provider, or several with commas between them.
 */
import { Schema } from "effect"
import { HttpUrl } from "../chains/JoinFile.ts"
import { urlsOf } from "../chains/l1/Providers.ts"

const isUrl = Schema.is(HttpUrl)

export const ProviderList = Schema.String.check(
  Schema.makeFilter((text: string) => urlsOf(text).every(isUrl) || "an address like http://127.0.0.1:8545")
)
