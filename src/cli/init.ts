/**
 * `lignum init`: writes the configuration of a prover's node from a rollup's `join.json`, and makes its L1 key.
 */
import { Console, Effect, FileSystem, Option, Redacted, Result, Schema } from "effect"
import { Command, Flag, Prompt, TerminalCapabilities } from "effect/cli"
import { basename, dirname, relative, resolve } from "node:path"
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts"
import { AmountWithUnit, exactEther, parseAmount } from "../domain/Ether.ts"
import { shellCommand } from "../domain/ShellCommand.ts"
import { type KeyFile, readAccountKey } from "../chains/l1/account/AccountKey.ts"
import { encryptKey, isKeystore } from "../chains/l1/account/Keystore.ts"
import { readNodeConfig } from "../prover/node/NodeConfig.ts"
import { type JoinFile, readJoinFile } from "../chains/JoinFile.ts"
import { urlsOf } from "../chains/l1/Providers.ts"
import { ProviderList } from "./providerList.ts"
import { ConfigurationUnusable, writeJson } from "../platform/config/ConfigurationFile.ts"
import { isDevelopmentChain } from "../proofs/keys/DevelopmentKeys.ts"
import { readNewPassword } from "../platform/config/Password.ts"
import { PrivateFileUnusable, readPrivateFile, writePrivateFile } from "../platform/config/PrivateFile.ts"
import { MarketSection } from "../rollup/MarketTerms.ts"
import { usualFile } from "./configuration.ts"
import { askNewPassword } from "./passwords.ts"
import { faultOfKeys } from "./provingKeys.ts"
import { explainBudgets, explainLimits, explainOneProvider, highestBaseFeeOf, settlingSection } from "./spendingLimits.ts"

/** The node needs an L1 provider, and `join.json` cannot choose one. */
class ProviderMissing extends Schema.TaggedError<ProviderMissing>()("ProviderMissing", { chainId: Schema.Int }) {
  override get message() {
    return `the node needs a provider of chain ${this.chainId} that you trust: name its JSON-RPC address with --l1`
  }
}

/** The address of L1. Undefined if `join.json` has that of a development chain. */
const askForProvider = Effect.fnUntraced(function*({ chainId, l1 }: JoinFile) {
  if (l1.url !== undefined && isDevelopmentChain(chainId)) return undefined
  const missing = new ProviderMissing({ chainId })
  if (!(yield* TerminalCapabilities.TerminalCapabilities).canPrompt) return yield* missing
  const prompt = Prompt.String({
    message: `JSON-RPC address of your L1 provider (chain ${chainId})`,
    validate: (text) => Schema.is(ProviderList)(text) ? Effect.succeed(text) : Effect.fail("an address like https://l1.example")
  })
  return yield* Effect.mapError(Prompt.run(prompt), () => missing)
})

/** The operator's cost for each prover gas. None without a terminal, or if the operator does not know it yet. */
const askForCost = Effect.fnUntraced(function*() {
  if (!(yield* TerminalCapabilities.TerminalCapabilities).canPrompt) return Option.none<bigint>()
  const prompt = Prompt.String({
    message: "Your cost for each prover gas, like \"2 gwei\" (empty: measure it later)",
    validate: (text) => text.trim() === "" ? Effect.succeed(text) : Effect.as(Effect.fromResult(parseAmount(text)), text)
  })
  return Option.flatMap(yield* Effect.option(Prompt.run(prompt)), (text) => Result.getSuccess(parseAmount(text)))
})

/**
 * Makes the L1 key if its file does not exist. Encrypts it if it gets a password.
 *
 * @param worthless whether the account will only have test ether, so that a password would be in the way
 */
const provideKey = Effect.fnUntraced(function*(files: KeyFile, worthless: boolean) {
  const { keyFile, passwordFile } = files
  if (yield* (yield* FileSystem.FileSystem).exists(keyFile)) {
    if (passwordFile !== undefined && !isKeystore(Redacted.value(yield* readPrivateFile(keyFile)))) {
      const cure = "Omit --password-file to keep it so, or name a new file with --key-file."
      return yield* new PrivateFileUnusable({ path: keyFile, reason: "it has a plain key, and init encrypts only keys that it makes", cure })
    }
    return privateKeyToAddress(Redacted.value(yield* readAccountKey(files)))
  }
  const password = passwordFile !== undefined
    ? Option.some(yield* readNewPassword(passwordFile))
    : worthless
    ? Option.none()
    : yield* askNewPassword(keyFile)
  const key = Redacted.make(generatePrivateKey())
  yield* writePrivateFile(keyFile, Option.isSome(password) ? Redacted.make(yield* encryptKey(key, password.value)) : key)
  return privateKeyToAddress(Redacted.value(key))
})

const plainKeyWarning = "The key is not encrypted, so anyone who gets the file or a copy has the account. `--password-file` encrypts a new key."

/** A node that does not know its cost never flags, and then the price does not follow the cost (FM-3). */
const costAdvice = (config: string): string =>
  "The node asks for a higher price only if it knows your cost. To measure and save it, run " +
  `${shellCommand("lignum", "price", "--config", config, "--cost-per-hour", "YOUR_COST", "--save")}.`

export const init = Command.make(
  "init",
  {
    join: Flag.String("join").pipe(Flag.withDescription("The rollup's join.json")),
    config: Flag.String("config").pipe(Flag.withDescription("File to write (default prover.json)"), Flag.withDefault(usualFile)),
    l1: Flag.String("l1").pipe(
      Flag.withSchema(ProviderList),
      Flag.withDescription("JSON-RPC address of L1 (default: ask, or that of a test chain)"),
      Flag.optional
    ),
    keyFile: Flag.String("key-file").pipe(
      Flag.withDescription("L1 key of the node, made if it does not exist (default l1.key)"),
      Flag.withDefault("l1.key")
    ),
    passwordFile: Flag.String("password-file").pipe(
      Flag.withDescription("Password that encrypts this key (default: ask in a terminal)"),
      Flag.optional
    ),
    provingCost: Flag.String("proving-cost").pipe(
      Flag.withSchema(AmountWithUnit),
      Flag.withDescription("Your cost for each prover gas, like \"2 gwei\", for flags on L1"),
      Flag.optional
    ),
    highestBaseFee: Flag.String("highest-base-fee").pipe(
      Flag.withSchema(MarketSection.fields.highestBaseFee),
      Flag.withDescription("Set limits for base fees up to this one (default: the rollup's)"),
      Flag.optional
    )
  },
  Effect.fn(function*({ config, join, keyFile, l1, passwordFile, ...given }) {
    const fs = yield* FileSystem.FileSystem
    if (yield* fs.exists(config))
      return yield* new ConfigurationUnusable({ path: config, reason: "it exists already: delete it, or write another file with --config" })
    const rollup = yield* readJoinFile(join)
    const urls = urlsOf((Option.isSome(l1) ? l1.value : yield* askForProvider(rollup)) ?? [])
    const url = urls.length > 1 ? urls : urls[0]
    const isTest = isDevelopmentChain(rollup.chainId)
    // An operator that has named the provider by a flag gets no further question.
    const asksCost = Option.isNone(given.provingCost) && Option.isNone(l1) && !isTest
    const provingCost = asksCost ? yield* askForCost() : given.provingCost
    const highestBaseFee = highestBaseFeeOf(rollup, Option.getOrUndefined(given.highestBaseFee))
    const settling = settlingSection(rollup, highestBaseFee)
    const files: KeyFile = { keyFile, passwordFile: Option.getOrUndefined(passwordFile) }
    const address = yield* provideKey(files, isTest)
    const from = (path: string) => relative(dirname(resolve(config)), resolve(path))
    // Only its owner may read it, because the provider's address may contain a key.
    yield* writeJson(config, {
      join: from(join),
      // Two configurations in one folder must not share their data.
      data: config.endsWith(".json") ? basename(config, ".json") : `${basename(config)}.data`,
      l1: {
        ...(url === undefined ? {} : { url }),
        keyFile: from(keyFile),
        ...(Option.isNone(passwordFile) ? {} : { passwordFile: from(passwordFile.value) })
      },
      ...(Option.isNone(provingCost) ? {} : { flagging: { provingCost: String(provingCost.value) } }),
      ...(settling === undefined ? {} : { settling })
    }, 0o600)
    const node = yield* readNodeConfig(config)
    const keysFault = yield* faultOfKeys(node, rollup)
    const isEncrypted = isKeystore(Redacted.value(yield* readPrivateFile(keyFile)))
    const limits = highestBaseFee === undefined ? [] : explainLimits(node, rollup, highestBaseFee)
    const oneProvider = isTest ? undefined : explainOneProvider(node)
    yield* Console.log(
      `${config} is ready. The prover's account is ${address}.\n` +
        `Back up ${keyFile}${isEncrypted ? " and its password" : ""} first: no one can restore the account, its bond or its rewards without it.\n` +
        (isEncrypted || isTest ? "" : `${plainKeyWarning}\n`) +
        `1. Send it ${exactEther(rollup.rollup.parameters.bond)} for the bond, and ether for gas: ` +
        `${explainBudgets(node)}.\n` +
        `2. Run ${shellCommand("lignum", "register", "--config", config)}.\n` +
        `3. Run ${shellCommand("lignum", "node", "--config", config)}.` +
        limits.map((line) => `\n${line}`).join("") +
        (oneProvider === undefined ? "" : `\n${oneProvider}`) +
        (Option.isSome(provingCost) ? "" : `\n${costAdvice(config)}`) +
        (keysFault === undefined ? "" : `\n\n${keysFault}\nFix this before you register, because that locks the bond.`)
    )
  })
).pipe(
  Command.withExamples([{ command: "lignum init --join join.json", description: "Write prover.json and l1.key, and say what to do next" }])
)
