/**
 * What a devnet says at its start: where it can be reached, and whose keys anyone may use.
 */
import { Effect, FileSystem, type PlatformError, Redacted } from "effect"
import { join } from "node:path"
import { l1Account, mnemonic } from "../Chain.ts"
import { type DevnetConfig, l1ChainId, maxOperators } from "../DevnetConfig.ts"
import { joinFile } from "../Joining.ts"
import { operatorName } from "../Operator.ts"

interface Reachable {
  readonly config: Pick<DevnetConfig, "operators">
  readonly url: string
  readonly ledger: { readonly url: string }
  readonly pages: ReadonlyArray<string>
  readonly folder: string
}

/** What the devnet uses anvil's accounts for, in their order. */
const accountRoles = (operators: number): ReadonlyArray<string> => [
  "deploys the contracts, posts checkpoints",
  ...Array.from({ length: maxOperators }, (_, index) => index < operators ? operatorName(index) : "free"),
  "fills the protocol reserve"
]

const accountsFile = (folder: string): string => join(folder, "accounts.txt")

export const writeAccounts = Effect.fnUntraced(function*(
  { config, folder }: Reachable
): Effect.fn.Return<void, PlatformError.PlatformError, FileSystem.FileSystem> {
  const lines = accountRoles(config.operators.length).map((role, index) => {
    const { account, privateKey } = l1Account(index)
    return `(${index}) ${account.address}  ${Redacted.value(privateKey)}  ${role}\n`
  })
  yield* (yield* FileSystem.FileSystem).writeFileString(
    accountsFile(folder),
    `mnemonic: ${mnemonic}\n\n${lines.join("")}`
  )
})

/** Lines for a new user of the devnet. */
export const welcomeLines = (
  { config: { operators }, folder, ledger, pages, url }: Reachable
): ReadonlyArray<string> => [
  "",
  ...pages.map((page, index) => `${index === 0 ? "watch it" : "        "}  ${page}  ${operatorName(index)}`),
  `L1        ${url}, chain ${l1ChainId}`,
  `ledger    ${ledger.url}`,
  `to join   ${joinFile(folder)}`,
  ...operators.length < maxOperators ? [`free key  ${Redacted.value(l1Account(operators.length + 1).privateKey)}`] : [],
  `all keys  ${accountsFile(folder)}`,
  ""
]
