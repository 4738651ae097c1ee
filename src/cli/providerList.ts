/**
 * The value of `--l1`: one provider, or several with commas between them.
 */
export { UrlsText as ProviderList } from "../chains/JoinFile.ts"
