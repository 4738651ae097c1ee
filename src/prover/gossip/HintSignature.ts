/**
 * Signs and verifies hints (OC-3). Network identities cost nothing, but a registered prover has a bond. So only the
 * hints of registered provers count, and only for one rollup on one L1.
 *
 * A prover's L1 account signs a voucher for a key by EIP-712, and that key signs the prover's hints. The account then
 * signs only once, so that its own key can stay on another machine. A reader checks the account's signature once per
 * prover. That matters because recovering the account's key takes several milliseconds, and hints are frequent.
 */
import { secp256k1 } from "@noble/curves/secp256k1.js"
import { Context, Redacted } from "effect"
import { createHmac, createPrivateKey, createPublicKey, type KeyObject, sign, verify } from "node:crypto"
import { bytesToHex, hashTypedData, hexToBytes } from "viem/utils"
import { privateKeyToAddress, publicKeyToAddress } from "viem/accounts"
import { type Address, Bytes32, HexBytes, toAddress } from "../../domain/Hash.ts"
import { type Hint, HintMessage, messageVersion, type PeerClaim } from "./Messages.ts"

/** The rollup that hints refer to. */
export interface HintDomain {
  readonly chainId: bigint
  /** The `StateUpdate` contract's address. */
  readonly stateUpdate: Address
}

/** What the prover's account signs to vouch for a hint key. Wallets show it by EIP-712. */
export const voucherData = ({ chainId, stateUpdate }: HintDomain, key: Bytes32) => ({
  domain: { name: "lignum", version: String(messageVersion), chainId, verifyingContract: stateUpdate },
  types: { HintKey: [{ name: "key", type: "bytes32" }] },
  primaryType: "HintKey",
  message: { key }
} as const)

const voucherDigest = (domain: HintDomain, key: Bytes32): Uint8Array =>
  hexToBytes(hashTypedData(voucherData(domain, key)))

/** An account's voucher for a hint key. */
export const vouch = (domain: HintDomain, key: Bytes32, account: Redacted.Redacted<`0x${string}`>): HexBytes => {
  const [recovery, ...rest] = secp256k1.sign(voucherDigest(domain, key), hexToBytes(Redacted.value(account)), {
    prehash: false,
    format: "recovered"
  })
  return HexBytes.make(bytesToHex(Uint8Array.of(...rest, 27 + recovery!)))
}

/**
 * The text that the hint key signs. It includes the prover: otherwise, another prover could vouch for the same key and
 * claim the hint. It includes the rollup, because one key may serve several.
 */
const textOf = (
  { chainId, stateUpdate }: HintDomain,
  { atoms, capacity, expiresAt, issuedAt, prover }: Hint
): Uint8Array =>
  Buffer.from(
    JSON.stringify([
      String(chainId),
      stateUpdate,
      prover,
      capacity,
      atoms.map(({ from, to }) => [from, to]),
      issuedAt,
      expiresAt
    ])
  )

/** The text that the hint key signs to claim a peer. Its first word keeps it apart from every hint. */
const claimText = (
  { chainId, stateUpdate }: HintDomain,
  { issuedAt, peer, prover }: Pick<PeerClaim, "issuedAt" | "peer" | "prover">
): Uint8Array => Buffer.from(JSON.stringify(["peer", String(chainId), stateUpdate, prover, peer, issuedAt]))

/** Recovers the account that made a signature of 65 bytes. Returns undefined if the signature is invalid. */
const recoverAccount = (digest: Uint8Array, signature: HexBytes): Address | undefined => {
  const bytes = hexToBytes(signature)
  const recovery = (bytes[64] ?? 0) - 27
  if (bytes.length !== 65 || (recovery !== 0 && recovery !== 1)) return undefined
  try {
    const key = secp256k1.recoverPublicKey(Uint8Array.of(recovery, ...bytes.subarray(0, 64)), digest, {
      prehash: false
    })
    return toAddress(publicKeyToAddress(bytesToHex(secp256k1.Point.fromBytes(key).toBytes(false))))
  } catch {
    return undefined
  }
}

/** The last valid key of each prover. */
type VouchedKeys = Map<Address, { readonly voucher: string; readonly key: KeyObject }>

const vouchedKeys = new WeakMap<HintDomain, VouchedKeys>()

/**
 * Returns the cache of checked vouchers for a rollup. A check takes milliseconds, so hints and peer claims share it.
 */
export const vouchedKeysOf = (domain: HintDomain): VouchedKeys => {
  return vouchedKeys.getOrInsertComputed(domain, () => new Map())
}

/** Makes a function that checks whether a message is signed by the prover that it contains. */
const makeCheck = <M extends HintMessage | PeerClaim>(
  domain: HintDomain,
  text: (domain: HintDomain, message: M) => Uint8Array,
  known: VouchedKeys = new Map()
): (message: M) => boolean => {
  return (message) => {
    const { key, prover, signature, voucher } = message
    const vouched = known.get(prover)
    const isKnown = vouched?.voucher === key + voucher
    if (!isKnown && recoverAccount(voucherDigest(domain, key), voucher) !== prover) return false
    try {
      const publicKey = isKnown
        ? vouched.key
        : createPublicKey({
          format: "jwk",
          key: { kty: "OKP", crv: "Ed25519", x: hexToBytes(key).toBase64({ alphabet: "base64url", omitPadding: true }) }
        })
      if (!isKnown) known.set(prover, { voucher: key + voucher, key: publicKey })
      return verify(null, text(domain, message), publicKey, hexToBytes(signature))
    } catch {
      // The prover vouched for bytes that are not a valid key.
      return false
    }
  }
}

export const makeHintCheck = (domain: HintDomain, known?: VouchedKeys): (hint: HintMessage) => boolean => {
  return makeCheck<HintMessage>(domain, textOf, known)
}

export const makeClaimCheck = (domain: HintDomain, known?: VouchedKeys): (claim: PeerClaim) => boolean => {
  return makeCheck<PeerClaim>(domain, claimText, known)
}

/** Signs this node's hints. */
export interface HintSigner {
  readonly domain: HintDomain
  readonly prover: Address
  readonly sign: (hint: Omit<Hint, "prover">) => HintMessage
  /** Signs that a peer is the prover's node. */
  readonly claim: (peer: string, issuedAt: number) => PeerClaim
}

/** Without a signer, a node neither sends nor accepts hints. */
export const HintSigner = Context.Reference<HintSigner | undefined>("lignum/HintSigner", {
  defaultValue: () => undefined
})

/** The DER prefix of an Ed25519 private key. The seed follows it. */
const pkcs8 = Buffer.from("302e020100300506032b657004220420", "hex")

/**
 * Derives the key with which a node signs hints from `privateKey`: the key of its L1 account, or its peer key if a
 * remote signer has the L1 key. So the hint key is the same on all hosts and after each restart.
 */
const hintKeyOf = (privateKey: Redacted.Redacted<`0x${string}`>) => {
  const seed = createHmac("sha256", hexToBytes(Redacted.value(privateKey))).update("the key for lignum's hints")
    .digest()
  const secret = createPrivateKey({ key: Buffer.concat([pkcs8, seed]), format: "der", type: "pkcs8" })
  return {
    secret,
    key: Bytes32.make(bytesToHex(Buffer.from(createPublicKey(secret).export({ format: "jwk" }).x!, "base64url")))
  }
}

/** The public hint key that is derived from this secret (see {@link hintKeyOf}). */
export const publicHintKey = (privateKey: Redacted.Redacted<`0x${string}`>): Bytes32 => hintKeyOf(privateKey).key

/** An account that vouches for a node's hint key. */
export interface Vouched {
  readonly prover: Address
  readonly voucher: HexBytes
}

/** Whether an account has vouched for the hint key that is derived from this secret. */
export const isVouched = (
  domain: HintDomain,
  privateKey: Redacted.Redacted<`0x${string}`>,
  { prover, voucher }: Vouched
): boolean => recoverAccount(voucherDigest(domain, publicHintKey(privateKey)), voucher) === prover

/**
 * Makes the signer of a node's hints.
 *
 * @param privateKey the key of the node's L1 account, or its peer key if a remote signer has the L1 key
 * @param vouched the prover that the hints are for. Default: the account of `privateKey`
 */
export const makeHintSigner = (
  domain: HintDomain,
  privateKey: Redacted.Redacted<`0x${string}`>,
  vouched: Vouched = {
    prover: toAddress(privateKeyToAddress(Redacted.value(privateKey))),
    voucher: vouch(domain, publicHintKey(privateKey), privateKey)
  }
): HintSigner => {
  const { key, secret } = hintKeyOf(privateKey)
  const { prover, voucher } = vouched
  return {
    domain,
    prover,
    sign: (fields) => {
      const hint = { ...fields, prover }
      const signature = HexBytes.make(bytesToHex(sign(null, textOf(domain, hint), secret)))
      return new HintMessage({ version: messageVersion, kind: "hint", ...hint, key, voucher, signature })
    },
    claim: (peer, issuedAt) => {
      const claim = { prover, peer, issuedAt }
      return {
        ...claim,
        key,
        voucher,
        signature: HexBytes.make(bytesToHex(sign(null, claimText(domain, claim), secret)))
      }
    }
  }
}
