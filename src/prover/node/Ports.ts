/**
 * Builds the ports below a node's roles from its configuration. A single node and a host of a cluster use the same ones.
 */
import type { PrivateKey } from "@libp2p/interface"
import { Array, Context, Effect, Layer, Order, Redacted } from "effect"
import { type LocalAccount, toHex } from "viem"
import { type Condition, NodeUnfit } from "../../domain/Condition.ts"
import { HexBytes, toAddress } from "../../domain/Hash.ts"
import { type HintDomain, HintSigner, isVouched, makeHintSigner, publicHintKey, voucherData } from "../gossip/HintSignature.ts"
import { identityFrom } from "../gossip/libp2p/Identity.ts"
import * as Libp2pGossip from "../gossip/Libp2pGossip.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { type Signer, signed } from "../../chains/l1/account/Signer.ts"
import * as ViemL1 from "../../chains/l1/ViemL1.ts"
import { loadKeys } from "../../proofs/keys/CircuitKeys.ts"
import * as CommandProofs from "../../proofs/command/CommandProofs.ts"
import { unfitKeys } from "../../proofs/keys/DevelopmentKeys.ts"
import * as Groth16 from "../../proofs/groth16/Groth16.ts"
import { readKeyFolder } from "../../proofs/KeyFolder.ts"
import { ProofSystem, systemsContext } from "../../proofs/ProofSystem.ts"
import { ConfigFlags } from "./ConfigFlags.ts"
import { keyFolders, type L1Config, type ProvingConfig } from "./NodeConfig.ts"
import type { MachineProving, OperatorSettings } from "./OperatorSettings.ts"
import { retry } from "../../platform/telemetry/Retry.ts"
import { withVerifyLimit } from "./VerifyLimit.ts"

const unfit = (condition: Condition) => new NodeUnfit({ condition })

/**
 * Refuses keys that the deployed contracts do not verify, and development keys unless deployment and node both allow them.
 *
 * @param contracts where the deployment comes from
 */
export const expectKeysOf = Effect.fnUntraced(function*(
  { chainId, developmentKeys, proofSystems }: Deployment,
  contracts: string,
  proving: Pick<typeof ProvingConfig.Type, "keys" | "developmentKeys">
) {
  for (const keys of keyFolders(proving)) {
    const { developmentOnly, system, verifyingKeys } = yield* readKeyFolder(keys)
    if (proofSystems[system]?.verifyingKeys !== verifyingKeys) return yield* unfit({ _tag: "KeysForeign", keys: `the keys in ${keys}`, contracts })
    const reason = yield* unfitKeys(
      { developmentOnly },
      {
        chainId,
        allowed: developmentKeys && proving.developmentKeys,
        option: developmentKeys
          ? "set `proving.developmentKeys` in the node's configuration"
          : "deploy with `developmentKeys` and set `proving.developmentKeys`"
      }
    )
    if (reason !== undefined) return yield* unfit({ _tag: "KeysUnfit", keys, reason })
  }
})

/** Builds the proof system that a program brings, if it brings one. Refuses one that the contracts do not verify. */
export const ownSystems = Effect.fnUntraced(function*<E>(layer: Layer.Layer<ProofSystem, E> | undefined, deployment: Deployment, contracts: string) {
  if (layer === undefined) return []
  const system = Context.get(yield* Layer.build(layer), ProofSystem)
  if (deployment.proofSystems[system.id]?.verifyingKeys === system.verifyingKeys) return [system]
  return yield* unfit({ _tag: "KeysForeign", keys: `the verifying keys of the proof system ${system.id}`, contracts })
})

/** Builds the proof system of a key folder. */
export const provingSystem = Effect.fnUntraced(function*(
  folder: string,
  { command, niceness, setup = process.env["CRS_PATH"], workers }: Omit<MachineProving, "keys">
) {
  const build = <E>(layer: Layer.Layer<ProofSystem, E>) => Effect.map(Layer.build(layer), Context.get(ProofSystem))
  switch ((yield* readKeyFolder(folder)).system) {
    case "groth16": {
      const keys = yield* loadKeys(folder)
      return yield* build(Groth16.layer({ keys, workers, niceness, ...(command === undefined ? {} : { externalProver: { command } }) }))
    }
    case "ultrahonk": {
      const UltraHonk = yield* Effect.promise(() => import("../../proofs/honk/UltraHonk.ts"))
      return yield* build(UltraHonk.layer({ keys: folder, workers, niceness, ...(setup === undefined ? {} : { setup }) }))
    }
    default:
      return yield* build(CommandProofs.layer({ keys: folder, workers, niceness }))
  }
})

/** Builds the node's proof systems. `expectKeysOf` compares their keys with the contracts'. */
export const provingSystems = (settings: MachineProving) => Effect.forEach(keyFolders(settings), (folder) => provingSystem(folder, settings))

/** Sorts proof systems in the order in which the rollup prefers them, which is that of their ids on L1 (ST-3). Limits their verifications. */
export const inRollupsOrder = Effect.fnUntraced(function*(systems: ReadonlyArray<ProofSystem["Service"]>, { proofSystems }: Deployment) {
  const sorted = Array.sortWith(systems.map(withVerifyLimit), ({ id }) => proofSystems[id]?.id ?? Number.POSITIVE_INFINITY, Order.Number)
  return Array.isReadonlyArrayNonEmpty(sorted) ? systemsContext(sorted) : yield* unfit({ _tag: "KeysMissing" })
})

/** L1, as the operator's account. */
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

/** The rollup that hints refer to. Its first state update names it, also after a successor took office (ST-10). */
export const hintDomain = ({ chainId, stateUpdate }: Deployment): HintDomain => ({ chainId: BigInt(chainId), stateUpdate })

/**
 * The secret from which the key of a node's hints is derived. It is the same on all hosts of an operator and after each restart: the L1 key,
 * or the peer key if the L1 key is behind a remote signer.
 */
export const hintSecretOf = ({ key }: Signer, identity: PrivateKey): Redacted.Redacted<`0x${string}`> => key ?? Redacted.make(toHex(identity.raw))

/** Lets the remote signer vouch for the hint key. Waits until the signer answers, and names who is `waiting`. */
const vouchRemotely = Effect.fnUntraced(function*(
  domain: HintDomain,
  secret: Redacted.Redacted<`0x${string}`>,
  { account }: Signer,
  waiting: string
) {
  const voucher = yield* signed(() => account.signTypedData(voucherData(domain, publicHintKey(secret)))).pipe(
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

/** Returns the prover's authorisation of the node's hints. Fails if it does not match the node's secret, or if the node has none yet. */
export const authorisationOf = Effect.fnUntraced(function*(
  { account, authorisation = HexBytes.make("0x") }: NonNullable<typeof L1Config.Type["prover"]>,
  domain: HintDomain,
  secret: Redacted.Redacted<`0x${string}`> | undefined
) {
  const vouched = { prover: account, voucher: authorisation }
  if (secret !== undefined && isVouched(domain, secret, vouched)) return vouched
  return yield* unfit({ _tag: "HintsNotAuthorised", account, flags: yield* ConfigFlags })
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
  waiting: string
) {
  if (gossip === undefined) return Layer.empty
  const [domain, identity] = [hintDomain(deployment), identityFrom(peerKey)]
  const secret = hintSecretOf(signer, identity)
  let vouched = prover && (yield* authorisationOf(prover, domain, secret))
  return Layer.unwrap(Effect.gen(function*() {
    if (signer.key === undefined) vouched ??= yield* vouchRemotely(domain, secret, signer, waiting)
    const hintSigner = Layer.succeed(HintSigner, makeHintSigner(domain, secret, vouched))
    return Layer.merge(Libp2pGossip.layer({ domain, ...gossip, identity }), hintSigner)
  }))
})
