/**
 * `lignum authorise`: lets a prover's account vouch for the hints of a node that does not have the account's key
 * (OC-3).
 */
import { Console, Effect, Option } from "effect"
import { Command, Flag } from "effect/cli"
import { join } from "node:path"
import { loadIdentity } from "../prover/gossip/libp2p/Identity.ts"
import { publicHintKey, vouch, voucherData } from "../prover/gossip/HintSignature.ts"
import { readAccountKey } from "../chains/l1/account/AccountKey.ts"
import { readDeployment } from "../chains/l1/contracts/Deployment.ts"
import { openSigner } from "../chains/l1/account/Signer.ts"
import { keepLimits } from "../prover/node/NodeConfig.ts"
import { identityFile, makeDataFolder } from "../prover/node/NodeFiles.ts"
import { hintDomain, hintSecretOf } from "../prover/node/Ports.ts"
import { configuration, readConfiguration } from "./support/configuration.ts"
import * as Shared from "./support/sharedFlags.ts"

export const authorise = Command.make(
  "authorise",
  {
    ...configuration,
    keyFile: Shared.accountKeyFile.pipe(
      Flag.withDescription("Sign with the key in this file (default: print what to sign)"),
      Flag.optional
    )
  },
  Effect.fn(function*({ keyFile, ...flags }) {
    const config = yield* readConfiguration(flags)
    const { data, l1 } = config
    const domain = hintDomain(yield* readDeployment(l1.addressesFile))
    yield* makeDataFolder(data)
    yield* keepLimits(config)
    const key = publicHintKey(hintSecretOf(yield* openSigner(l1), yield* loadIdentity(join(data, identityFile))))
    if (Option.isSome(keyFile))
      return yield* Console.log(vouch(domain, key, yield* readAccountKey({ keyFile: keyFile.value })))
    const voucher = voucherData(domain, key)
    // Wallets want the domain's type, too.
    const EIP712Domain = [
      { name: "name", type: "string" },
      { name: "version", type: "string" },
      { name: "chainId", type: "uint256" },
      { name: "verifyingContract", type: "address" }
    ]
    const typed = {
      ...voucher,
      domain: { ...voucher.domain, chainId: Number(voucher.domain.chainId) },
      types: { EIP712Domain, ...voucher.types }
    }
    yield* Console.log(JSON.stringify(typed, null, 2))
  })
).pipe(
  Command.withExamples([
    {
      command: "lignum authorise --config prover.json",
      description: "Print the typed data (EIP-712) to sign with the account's wallet"
    },
    {
      command: "lignum authorise --config prover.json --account-key-file account.key",
      description: "Sign with a key file, and print the signature"
    }
  ])
)
