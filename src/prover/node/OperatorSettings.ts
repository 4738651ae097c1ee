/**
 * Splits a node's configuration into the operator's settings, which all of its hosts have in common, and those of one
 * machine.
 *
 * The lists have the fields that stay on a machine. A list of the shared fields would silently drop each new one.
 */
import { Schema, Struct } from "effect"
import { Address } from "../../domain/Hash.ts"
import { ApiConfig, L1Config, NodeConfig, ProvingConfig } from "./NodeConfig.ts"

const Bytes = Schema.Uint8ArrayFromHex

const machineProving = [
  "keys",
  "setup",
  "command",
  "acceptCommand",
  "workers",
  "niceness",
  "allowRead",
  "allowWrite",
  "allowVariables",
  "allowPorts"
] as const

/** How one machine proves. */
export type MachineProving = Pick<typeof ProvingConfig.Type, typeof machineProving[number]>

export const OperatorSettings = Schema.Struct({
  /** The account that sends the operator's transactions. */
  account: Address,
  ...Struct.omit(NodeConfig.fields, ["join", "rollupFile", "data", "rpc", "cluster"]),
  l1: Schema.Struct(Struct.omit(L1Config.fields, ["addressesFile", "deployedWithin", "keyFile", "passwordFile"])),
  proving: Schema.Struct(Struct.omit(ProvingConfig.fields, machineProving)),
  /** `token` is the token for actions. */
  api: Schema.Struct({ ...Struct.omit(ApiConfig.fields, ["tokenFile"]), token: Bytes }),
  /** Set if the ledger's blocks are batches of an existing chain. */
  hasSource: Schema.optionalKey(Schema.Literal(true)),
  /** The operator's identity among peers. It does not depend on the host of the proof exchange. */
  peerKey: Bytes
})
export type OperatorSettings = typeof OperatorSettings.Type
