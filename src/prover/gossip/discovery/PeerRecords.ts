/**
 * libp2p's signed peer records. Every peer sends one when it connects (`identify`), and anyone can pass
 * it on, but none can change its addresses.
 */
import type { Connection, IdentifyResult, Libp2p } from "@libp2p/interface"
import { peerIdFromPublicKey } from "@libp2p/peer-id"
import { PeerRecord, RecordEnvelope } from "@libp2p/peer-record"
import { Effect } from "effect"
import { hash } from "node:crypto"
import { PeerId } from "../ProofGossip.ts"
import type { Listing } from "./AddressBook.ts"

/** The largest record. It has room for some forty addresses. */
export const maxRecordBytes = 1_024

export interface SignedListing extends Listing {
  readonly record: Uint8Array
}

/**
 * Verifies and decodes a signed peer record. Undefined if it is too large or another peer signed it. Rejects if it is
 * malformed or its signature is invalid.
 */
const open = async (record: Uint8Array): Promise<SignedListing | undefined> => {
  if (record.length > maxRecordBytes) return undefined
  const { payload, publicKey } = await RecordEnvelope.openAndCertify(record, PeerRecord.DOMAIN)
  const { multiaddrs, peerId, seqNumber } = PeerRecord.createFromProtobuf(payload)
  if (!peerId.equals(peerIdFromPublicKey(publicKey))) return undefined
  return { peer: PeerId.make(peerId.toString()), addresses: multiaddrs.map(String), sequence: seqNumber, record }
}

/** Reads a record. Undefined unless the peer that it describes has signed it. */
export type RecordReader = (record: Uint8Array) => Effect.Effect<SignedListing | undefined>

/** Number of records whose signatures a node remembers. */
const rememberedRecords = 512

/**
 * Creates a reader that checks each record's signature only once, because peers send the same records in every answer.
 */
export const makeRecordReader = (): RecordReader => {
  const opened = new Map<string, Promise<SignedListing | undefined>>()
  return (record) =>
    Effect.promise(() => {
      const key = hash("sha256", record)
      if (opened.size >= rememberedRecords) opened.clear()
      return opened.getOrInsertComputed(key, () => open(record).catch(() => undefined))
    })
}

/** Collects the record that came with each connection. Peers would blame this node for one that is not valid. */
export const collectRecords = (node: Libp2p): WeakMap<Connection, SignedListing> => {
  const records = new WeakMap<Connection, SignedListing>()
  const collect = async ({ connection, peerId }: IdentifyResult) => {
    const { peerRecordEnvelope } = await node.peerStore.get(peerId)
    const listing = peerRecordEnvelope && await open(peerRecordEnvelope)
    if (listing !== undefined) records.set(connection, listing)
  }
  // A peer without a valid record is not passed on.
  node.addEventListener("peer:identify", ({ detail }) => void collect(detail).catch(() => undefined))
  return records
}
