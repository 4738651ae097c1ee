/**
 * What `GET /about` answers: the facts that the link's page shows a visitor, beside those of `/status`.
 */
export interface About {
  /** `null` if the rollup's own sequencer makes the blocks. `chainId` is `null` unless an EVM node has told it. */
  readonly l2: {
    readonly kind: "evm" | "cometbft" | "command"
    readonly chainId: number | null
    readonly startBlock: number
  } | null
  /** The bond in wei, as a decimal string. */
  readonly bond: string
  /** How many milliseconds L1 holds the bond after a prover has left. */
  readonly leaveDelay: number
  /** The fingerprint of the rollup's current link. */
  readonly fingerprint: string
  /** The digest in that link. Absent if this server has no proving-key folder to give out. */
  readonly digest?: string
  /** Whether the fingerprint in the request is of this rollup. `null` if the request has none. */
  readonly isFingerprintValid: boolean | null
  /** What `/locate` takes at this server. */
  readonly locates: "hashes" | "numbers" | null
}
