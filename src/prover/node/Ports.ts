/**
 * Builds a node's ports to L1 and to its peers. A single node and a host of a cluster use the same ones.
 */
import type { PrivateKey } from "@libp2p/interface"
import { Effect, Layer, Redacted, type Stream } from "effect"
import { type LocalAccount, toHex } from "viem"
import { NodeUnfit } from "../../domain/Condition.ts"
import { HexBytes, toAddress } from "../../domain/Hash.ts"
import {
  type HintDomain,
  HintSigner,
  isVouched,
  makeHintSigner,
  publicHintKey,
  voucherData
} from "../gossip/HintSignature.ts"
import { identityFrom } from "../gossip/libp2p/Identity.ts"
import { defaultLibp2pGossip } from "../gossip/libp2p/Options.ts"
import * as Libp2pGossip from "../gossip/Libp2pGossip.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { type Signer, trySign } from "../../chains/l1/account/Signer.ts"
import * as ViemL1 from "../../chains/l1/ViemL1.ts"
import { ConfigFlags } from "./ConfigFlags.ts"
import type { L1Config } from "./NodeConfig.ts"
import type { OperatorSettings } from "./OperatorSettings.ts"
import { retry } from "../../platform/telemetry/Retry.ts"

/** Builds the L1 service for the operator's account. */
export const l1Port = (
  { prover, sendUrl, url }: Pick<typeof L1Config.Type, "url" | "sendUrl" | "prover">,
  { block, ...contracts }: Deployment,
  signer: LocalAccount
) => {
  const options: ViemL1.ViemL1Options = {
    ...contracts,
    url,
    sendUrl,
    signer,
    deployedAt: block,
    ...(prover === undefined ? {} : { prover: prover.account })
  }
  return ViemL1.layer.pipe(Layer.provide(Layer.succeed(ViemL1.ViemL1Options, options)))
}

/** Returns the signing domain of hints. It is the first `StateUpdate` contract, also after an upgrade (ST-10). */
export const hintDomain = ({ chainId, stateUpdate }: Deployment): HintDomain => ({
  chainId: BigInt(chainId),
  stateUpdate
})

/**
 * The secret from which the key of a node's hints is derived. It is the same on all hosts of an operator and after each
 * restart: the L1 key, or the peer key if the L1 key is behind a remote signer.
 */
export const hintSecretOf = ({ key }: Signer, identity: PrivateKey): Redacted.Redacted<`0x${string}`> =>
  key ?? Redacted.make(toHex(identity.raw))

/**
 * Gets the remote signer's voucher for the hint key. Retries until the signer answers, with an alarm about who is
 * `waiting`.
 */
const vouchRemotely = Effect.fnUntraced(function*(
  domain: HintDomain,
  secret: Redacted.Redacted<`0x${string}`>,
  { account }: Signer,
  waiting: string
) {
  const voucher = yield* trySign(() => account.signTypedData(voucherData(domain, publicHintKey(secret)))).pipe(
    retry({
      what: "get the remote signer's voucher",
      pause: "5 seconds",
      while: ({ answered }) => !answered,
      reportAfter: 0,
      alarm: ({ reason }) => ({ _tag: "SignatureMissing", reason: `${reason}; ${waiting} waits to start` })
    })
  )
  return { prover: toAddress(account.address), voucher: HexBytes.make(voucher) }
})

/**
 * Returns the prover's authorisation of the node's hints. Fails if it does not match the node's secret, or if the node
 * has none yet.
 */
export const authorisationOf = Effect.fnUntraced(function*(
  { account, authorisation = HexBytes.make("0x") }: NonNullable<typeof L1Config.Type["prover"]>,
  domain: HintDomain,
  secret: Redacted.Redacted<`0x${string}`> | undefined
) {
  const vouched = { prover: account, voucher: authorisation }
  if (secret !== undefined && isVouched(domain, secret, vouched)) return vouched
  return yield* new NodeUnfit({ condition: { _tag: "HintsNotAuthorised", account, flags: yield* ConfigFlags } })
})

/**
 * The network of the other provers, and the signer of this node's announcements. A wrong authorisation fails at once.
 * Only the layer waits for a remote signer, so that a cluster's other roles start, and `status` shows the alarm.
 *
 * @param waiting who builds the layer, for the alarm
 */
export const peersPort = Effect.fnUntraced(function*(
  { gossip, l1: { prover }, peerKey }: OperatorSettings,
  deployment: Deployment,
  signer: Signer,
  waiting: string,
  laterBootstrap?: Stream.Stream<ReadonlyArray<string>>
) {
  if (gossip === undefined) return Layer.empty
  const domain = hintDomain(deployment)
  const identity = identityFrom(peerKey)
  const secret = hintSecretOf(signer, identity)
  let vouched = prover && (yield* authorisationOf(prover, domain, secret))
  return Layer.unwrap(Effect.gen(function*() {
    if (signer.key === undefined) vouched ??= yield* vouchRemotely(domain, secret, signer, waiting)
    const hintSigner = Layer.succeed(HintSigner, makeHintSigner(domain, secret, vouched))
    const inbound = gossip.maxInbound ?? defaultLibp2pGossip.inbound
    return Layer.merge(Libp2pGossip.layer({ domain, ...gossip, inbound, identity, laterBootstrap }), hintSigner)
  }))
})
