/**
 * The messages between provers: verified proofs, and hints about current work.
 *
 * A message is a JSON object in UTF-8 with the members `version` and `kind`. Its size is compared with
 * {@link maxMessageBytes} before parsing. An unknown version is not the sender's fault.
 */
import { Option, Result, Schema } from "effect"
import { BlockNumber } from "../../domain/Amount.ts"
import { Address, Bytes32, HexBytes, ProofId } from "../../domain/Hash.ts"
import { Proof, ProofFile } from "../../domain/Proof.ts"

/** The version of messages and requests that this node supports. */
export const messageVersion = 1

/** The version of announcements and of requests for files. Nodes that know only version 1 ignore them without blame. */
const fileVersion = 2

/** The largest message. A Groth16 proof of 64 blocks, the most in one update, takes 50 kB. */
export const maxMessageBytes = 128 * 1024

/** The maximum number of concurrent proofs that a hint may announce, which is about what one machine can run. */
export const maxCapacity = 64

/** The longest lifetime of a hint, in milliseconds. */
export const maxHintTime = 10 * 60_000

/** A proof for all provers. One with a file is an announcement: the receiver fetches the file. */
export class ProofMessage extends Schema.Class<ProofMessage>("lignum/ProofMessage")(
  Schema.Struct({
    version: Schema.Literals([messageVersion, fileVersion]),
    kind: Schema.Literal("proof"),
    proof: Proof
  }).check(
    Schema.makeFilter(({ proof: { files = [] }, version }) =>
      files.length === (version === fileVersion ? 1 : 0) ||
      "a proof without a file in version 1, or with one file in version 2"
    )
  )
) {}

/**
 * Work in progress: the blocks after `from`, up to `to`. Block numbers are precise enough for advice that expires
 * within minutes.
 */
export const HintedAtom = Schema.Struct({ from: BlockNumber, to: BlockNumber })
  .check(Schema.makeFilter(({ from, to }) => from < to || "it ends before it begins"))
export type HintedAtom = typeof HintedAtom.Type

const Milliseconds = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))

/** The content of a hint before it is signed. */
export const HintFields = {
  prover: Address,
  /** Number of proofs that the prover runs at once. */
  capacity: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: maxCapacity })),
  /** The current work, at most `capacity` atoms. */
  atoms: Schema.Array(HintedAtom).check(Schema.isMaxLength(maxCapacity)),
  /** Milliseconds since 1970. A prover's newest hint replaces all earlier ones. */
  issuedAt: Milliseconds,
  /** Expiry, in milliseconds since 1970. */
  expiresAt: Milliseconds
}
const Hint = Schema.Struct(HintFields)
export type Hint = typeof Hint.Type

/**
 * Announces what a prover is working on, so that others can avoid the same work (OC-3). It is advice, not a lock, and
 * it expires.
 */
export class HintMessage extends Schema.Class<HintMessage>("lignum/HintMessage")({
  version: Schema.Literal(messageVersion),
  kind: Schema.Literal("hint"),
  ...HintFields,
  /** The public key that signs this prover's hints. See `HintSignature.ts`. */
  key: Bytes32,
  /** The signature by which the prover's L1 account vouches for that key. */
  voucher: HexBytes,
  /** The hint's signature by that key. */
  signature: HexBytes
}) {}

/** A prover's signed declaration that a peer is its node. It is signed like a hint. */
export const PeerClaim = Schema.Struct({
  prover: Address,
  peer: Schema.String.check(Schema.isPattern(/^\w{1,64}$/)),
  /** Milliseconds since 1970. A prover's newest claim replaces all earlier ones. */
  issuedAt: Milliseconds,
  key: Bytes32,
  voucher: HexBytes,
  signature: HexBytes
})
export type PeerClaim = typeof PeerClaim.Type

export const GossipMessage = Schema.Union([ProofMessage, HintMessage])
export type GossipMessage = typeof GossipMessage.Type

/** Wraps a proof in a message. */
export const proofMessage = (proof: Proof): ProofMessage =>
  new ProofMessage({ version: proof.files === undefined ? messageVersion : fileVersion, kind: "proof", proof })

/** Whether a message refers to a file that must be fetched. */
export const isAnnouncement = ({ version }: GossipMessage): boolean => version === fileVersion

/** Requests the file of a proof. */
export const FileRequest = Schema.Struct({
  version: Schema.Literal(fileVersion),
  id: ProofId,
  size: ProofFile.fields.size,
  /** Whether the client wants to wait for its turn instead of being referred to other peers. */
  insists: Schema.optionalKey(Schema.Boolean)
})
export type FileRequest = typeof FileRequest.Type

export const fileRequest = ({ files, id }: Proof): FileRequest => ({ version: fileVersion, id, size: files![0].size })

/** The maximum number of peers in a referral, and the bytes that suffice for them. */
export const maxHolders = 8
export const maxReferralBytes = 1_024

/** A busy server's answer: the peers that have got the file from it, or are getting it. */
export const Referral = Schema.Struct({
  version: Schema.Literal(fileVersion),
  holders: Schema.Array(Schema.String).check(Schema.isMaxLength(maxHolders))
})
export type Referral = typeof Referral.Type

/**
 * Requests the proofs that a peer has. Answers are pages, sorted by last block and then by id. Each page starts after
 * the request's position in that order.
 */
export class FetchRequest extends Schema.Class<FetchRequest>("lignum/FetchRequest")({
  version: Schema.Literal(messageVersion),
  /** Requests proofs that end after this block, or at it with an id greater than `afterId`. */
  after: BlockNumber,
  /** The last proof of the previous page. Absent in the first request. */
  afterId: Schema.optionalKey(ProofId)
}) {}

/** Requests all proofs that end after a block. */
export const fetchBeyond = (block: BlockNumber): FetchRequest =>
  new FetchRequest({ version: messageVersion, after: block })

/** Requests the page after a proof. */
export const fetchAfter = ({ id, statement }: Proof): FetchRequest =>
  new FetchRequest({ version: messageVersion, after: statement.to.number, afterId: id })

/** Whether a proof belongs in the answer to a request. */
export const answers = ({ after, afterId }: FetchRequest, { id, statement: { to } }: Proof): boolean =>
  to.number > after || (to.number === after && afterId !== undefined && id > afterId)

/** This node does not support the message's version and ignores it. If there are many, update the node. */
export class UnknownVersion extends Schema.TaggedError<UnknownVersion>()("UnknownVersion", { version: Schema.Int }) {}

/** The bytes are not a valid message. The sender is at fault (OC-1). */
export class MalformedMessage
  extends Schema.TaggedError<MalformedMessage>()("MalformedMessage", { reason: Schema.String })
{}

const Envelope = Schema.Struct({ version: Schema.Int })
const readEnvelope = Schema.decodeUnknownOption(Envelope)

/** Encodes and decodes JSON with a version. */
export const codec = <S extends Schema.Top & { readonly DecodingServices: never; readonly EncodingServices: never }>(
  schema: S,
  versions: ReadonlyArray<number>
) => {
  const wire = Schema.toCodecJson(schema)
  const toJson = Schema.encodeUnknownSync(wire)
  const fromJson = Schema.decodeUnknownResult(wire)
  return {
    encode: (value: S["Type"]): Uint8Array => new TextEncoder().encode(JSON.stringify(toJson(value))),
    decode: (bytes: Uint8Array): Result.Result<S["Type"], UnknownVersion | MalformedMessage> => {
      if (bytes.length > maxMessageBytes) {
        return Result.fail(
          new MalformedMessage({ reason: `it has ${bytes.length} bytes, more than the ${maxMessageBytes} allowed` })
        )
      }
      let json: unknown
      try {
        json = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes))
      } catch {
        return Result.fail(new MalformedMessage({ reason: "it is not JSON" }))
      }
      const envelope = readEnvelope(json)
      if (Option.isNone(envelope)) return Result.fail(new MalformedMessage({ reason: "it has no version" }))
      const { version } = envelope.value
      if (!versions.includes(version)) return Result.fail(new UnknownVersion({ version }))
      return Result.mapError(fromJson(json), ({ message }) => new MalformedMessage({ reason: message.slice(0, 200) }))
    }
  }
}

/** Encodes and decodes messages. */
export const messageCodec = codec(GossipMessage, [messageVersion, fileVersion])

/** Encodes and decodes requests. */
export const requestCodec = codec(FetchRequest, [messageVersion])

/** Encodes and decodes requests for files. */
export const fileRequestCodec = codec(FileRequest, [fileVersion])

/** Encodes and decodes referrals. */
export const referralCodec = codec(Referral, [fileVersion])
