/**
 * The settings of one host of an operator.
 */
import { type Redacted, Runtime, Schema } from "effect"
import type { KeyFile } from "../../chains/l1/account/AccountKey.ts"
import type { ClusterConfig } from "../node/NodeConfig.ts"
import type { MachineProving } from "../node/OperatorSettings.ts"
import type { KeyPlaces } from "../node/ProgramSafety.ts"

/** Settings that differ between hosts. */
export interface HostSettings
  extends Pick<ClusterConfig, "listen" | "roles" | "cores" | "memory" | "sizes" | "drainWithin">
{
  readonly database: Redacted.Redacted<string>
  /** Unique among the operator's hosts. */
  readonly name: string
  /** Host name at which the others reach this one, if it differs from `listen`. */
  readonly advertise?: string | undefined
  /** Folder in which the host publishes its address while it runs. Default: none. */
  readonly data: string | undefined
  readonly proving: MachineProving
  /**
   * The key of the operator's L1 account. A control host that joins needs it, unless the operator has a remote signer.
   */
  readonly l1?: KeyFile | undefined
  /** Where a host with a configuration has its secrets. Default: `data` and `l1`. */
  readonly places?: KeyPlaces
}

/** The host cannot run with these settings. Nothing was changed. The message says how to fix it. */
export class HostUnfit extends Schema.TaggedError<HostUnfit>()("HostUnfit", { reason: Schema.String }) {
  override readonly [Runtime.errorExitCode] = 2

  override get message() {
    return this.reason
  }
}
