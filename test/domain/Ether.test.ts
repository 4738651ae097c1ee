import { expect, it } from "vitest"
import { shortAmount } from "../../src/domain/Ether.ts"

it.each([
  [0n, "0 wei"],
  [999_999n, "999999 wei"],
  [1_254_999_999n, "1.25 gwei"],
  [28_464_948_410n, "28.5 gwei"],
  [-3_000_000_000n, "-3 gwei"],
  [72_354_137_036_160n, "0.0000724 ETH"],
  [575_761_000_000_000n, "0.000576 ETH"],
  [12_345_600_000_000_000_000_000n, "12346 ETH"]
])("shows %s wei as %s", (wei, text) => expect(shortAmount(wei)).toBe(text))
