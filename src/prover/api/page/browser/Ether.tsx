import type { VNode } from "preact"
import { ether, exactEther } from "../../../../domain/AmountText.ts"

/** An amount of wei, rounded. Its title has all digits. */
export const Ether = ({ wei }: { readonly wei: bigint | string }): VNode => {
  return <data value={`${wei}`} title={exactEther(BigInt(wei))}>{ether(BigInt(wei))}</data>
}
