/**
 * The account that signs a node's L1 transactions. Its key is in a file, or behind a remote signer.
 */
import { Effect, Option, type Redacted, Redacted as Secret, Schema } from "effect"
import type { LocalAccount } from "viem"
import { privateKeyToAccount } from "viem/accounts"
import { toAddress } from "../../../domain/Hash.ts"
import { readPrivateFile } from "../../../platform/config/PrivateFile.ts"
import { readAccountKey } from "./AccountKey.ts"
import { keystoreAddress } from "./Keystore.ts"
import { SignatureMissing } from "../L1.ts"
import { type RemoteSigner, remoteAccount } from "./RemoteSigner.ts"

/** The part of a configuration that sets the signing account. */
export interface SignerConfig {
  readonly keyFile?: string | undefined
  readonly passwordFile?: string | undefined
  readonly signer?: RemoteSigner | undefined
}

/** The configuration does not say which account signs. */
export class SignerUnclear extends Schema.TaggedError<SignerUnclear>()("SignerUnclear", { reason: Schema.String }) {
  override get message() {
    return this.reason
  }
}

export interface Signer {
  readonly account: LocalAccount
  /** The account's key, unless it is behind a remote signer. */
  readonly key: Redacted.Redacted<`0x${string}`> | undefined
}

/**
 * Opens the signing account of a configuration: reads its key file, or creates an account for its remote signer without
 * contacting it. Fails if the configuration sets both, or neither.
 */
export const openSigner = Effect.fnUntraced(function*({ keyFile, passwordFile, signer }: SignerConfig) {
  if (signer !== undefined && keyFile !== undefined)
    return yield* new SignerUnclear({
      reason: "both `l1.keyFile` and `l1.signer` set the account that sends transactions: remove one of them"
    })
  if (signer !== undefined) return { account: remoteAccount(signer), key: undefined } satisfies Signer as Signer
  if (keyFile === undefined)
    return yield* new SignerUnclear({
      reason:
        "no account can send transactions: set `l1.keyFile` to the file of its key, or `l1.signer` to a remote signer"
    })
  const key = yield* readAccountKey({ keyFile, passwordFile })
  return { account: privateKeyToAccount(Secret.value(key)), key } satisfies Signer as Signer
})

/** Reads the address of a configuration's signing account. Needs no password if the key's file has the address. */
export const readSignerAddress = Effect.fnUntraced(function*(config: SignerConfig) {
  const named = config.keyFile === undefined || config.signer !== undefined
    ? Option.none()
    : keystoreAddress(Secret.value(yield* readPrivateFile(config.keyFile)))
  return Option.isSome(named) ? named.value : toAddress((yield* openSigner(config)).account.address)
})

/** Runs a signing function, and fails with `SignatureMissing` if a remote signer does. Any other error is a defect. */
export const trySign = <A>(sign: () => Promise<A>): Effect.Effect<A, SignatureMissing> =>
  Effect.tryPromise({ try: sign, catch: (error) => error }).pipe(
    Effect.catch((error) => error instanceof SignatureMissing ? Effect.fail(error) : Effect.die(error))
  )
