/**
 * An upgrade of the verifying keys: the validators put a state update with other keys in office (ST-10).
 */
import type { FaultOf } from "./Plan.ts"

export const keysAfter = ({ at }: FaultOf<"KeyUpgrade">): string => ` of second ${at}`
