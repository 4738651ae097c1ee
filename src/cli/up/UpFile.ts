/**
 * `up.json`: what the team has allowed `lignum up` to pay, and the progress of the payments.
 */
import { Schema } from "effect"
import { Address } from "../../domain/Hash.ts"
import { Anchor } from "../launch/reorgs.ts"
import { Ether } from "../launch/StoredFile.ts"

export const upFile = "up.json"

/** The content of `up.json`. Version 0.11.0 wrote only `prover`. */
export const UpRecord = Schema.Struct({
  /** Absent until `prover.json` has lost the values that version 0.11.0 copied into it. */
  format: Schema.optionalKey(Schema.Literal(2)),
  /** The balance that this machine's prover may get, for a bond of `maxBond` and its gas. */
  prover: Ether,
  maxBond: Schema.optionalKey(Ether),
  /** The prover's account and its nonce before the transfer. */
  recipient: Schema.optionalKey(Schema.Struct({ account: Address, nonce: Schema.Int })),
  deployment: Schema.optionalKey(Schema.Struct({ maxCost: Ether, gas: Schema.BigIntFromString })),
  /** A hash of what the team has agreed to deploy. */
  values: Schema.optionalKey(Schema.String),
  /** What a deployment needs to resume after a reorg: the text of its `deployment.json`, and its payments. */
  begun: Schema.optionalKey(Schema.Struct({ started: Schema.Json, reserve: Ether, advance: Ether })),
  /** An L1 block at which the deployment was complete. */
  anchor: Schema.optionalKey(Anchor)
})
export type UpRecord = typeof UpRecord.Type
