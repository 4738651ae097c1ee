/**
 * Checks whether a node can sign its transactions and its hints.
 */
import { Effect, FileSystem, Redacted } from "effect"
import { join } from "node:path"
import type { Condition } from "../../domain/Condition.ts"
import { loadIdentity } from "../gossip/libp2p/Identity.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { isKeystore } from "../../chains/l1/account/Keystore.ts"
import { requireSignerAccount, type RemoteSigner } from "../../chains/l1/account/RemoteSigner.ts"
import { openSigner, trySign } from "../../chains/l1/account/Signer.ts"
import type { NodeConfig } from "../node/NodeConfig.ts"
import { identityFile } from "../node/NodeFiles.ts"
import { authorisationOf, hintDomain, hintSecretOf } from "../node/Ports.ts"
import { readPrivateFile } from "../../platform/config/PrivateFile.ts"
import type { Check } from "./Check.ts"
import { attemptCheck } from "./FileChecks.ts"
import { Unchecked } from "../../platform/errors/Unchecked.ts"

/** Whether the key file is an encrypted keystore with no password file, so the operator must type the password. */
const needsTyping = (
  { keyFile, passwordFile }: NodeConfig["l1"]
): Effect.Effect<boolean, never, FileSystem.FileSystem> => {
  if (keyFile === undefined || passwordFile !== undefined) return Effect.succeed(false)
  return Effect.match(readPrivateFile(keyFile), {
    onSuccess: (text) => isKeystore(Redacted.value(text)),
    onFailure: () => false
  })
}

/** Opens the account as a starting node does, unless the operator would have to type a password. Creates nothing. */
const openAccount = Effect.fnUntraced(function*({ data, gossip, l1 }: NodeConfig, deployment: Deployment) {
  const { prover } = l1
  if (yield* needsTyping(l1)) return
  const signer = yield* openSigner(l1)
  if (gossip === undefined || prover === undefined) return
  const peerKey = join(data, identityFile)
  const secret = (yield* (yield* FileSystem.FileSystem).exists(peerKey))
    ? hintSecretOf(signer, yield* loadIdentity(peerKey))
    : signer.key
  yield* authorisationOf(prover, hintDomain(deployment), secret)
})

export const remoteSignerCheck = (signer: RemoteSigner): Check => ({
  subject: "the remote signer",
  look: Effect.match(trySign(() => requireSignerAccount(signer)), {
    onSuccess: () => undefined,
    onFailure: ({ reason }): Condition => ({ _tag: "SignatureMissing", reason })
  })
})

/** Checks the key's password, the authorisation of hints, and the remote signer. */
export const signerChecks = (
  config: NodeConfig,
  deployment: Deployment
): ReadonlyArray<Check<FileSystem.FileSystem>> => [
  {
    ...attemptCheck("the signing keys", openAccount(config, deployment), "the L1 account"),
    remark: Effect.flatMap(needsTyping(config.l1), (needs) => {
      return needs
        ? new Unchecked({ reason: "the key is encrypted, and `l1.passwordFile` is not set" })
        : Effect.undefined
    })
  },
  ...(config.l1.signer === undefined ? [] : [remoteSignerCheck(config.l1.signer)])
]
