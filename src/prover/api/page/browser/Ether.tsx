import type { VNode } from "preact"
import { ether, exactEther } from "../../../../domain/AmountText.ts"

interface EtherProps {
  readonly wei: bigint | string
  /** An amount whose unit it shares, unless its own is larger. */
  readonly beside?: bigint
}

/** An amount of wei, rounded. Its title has all digits. */
export const Ether = ({ beside, wei }: EtherProps): VNode => {
  return <data value={`${wei}`} title={exactEther(BigInt(wei))}>{ether(BigInt(wei), beside)}</data>
}
