import { expect, it } from "vitest"
import { ether, exactAmount, exactEther, gwei, shortAmount } from "../../src/domain/Ether.ts"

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

it.each([
  [ether, 0n, "0 ETH"],
  [ether, 650_436_012_926_100n, "0.00065043 ETH"],
  [ether, 999_999_999_999_999_999n, "0.99999 ETH"],
  [ether, 123_456_789n * 10n ** 15n, "123456 ETH"],
  [ether, 1_820_000n, "0.00182 gwei"],
  [gwei, 7n, "7 wei"],
  [gwei, 1_000_000_007n, "1 gwei"],
  [gwei, 1_234_567_000_000n, "1234.5 gwei"],
  [exactEther, 1n, "0.000000000000000001 ETH"],
  [exactEther, -1_000_000_000_000_000_001n, "-1.000000000000000001 ETH"],
  [exactAmount, 1_094_826_335_735_148n, "0.001094826335735148 ETH"],
  [exactAmount, 2n, "2 wei"]
])("%o shows %s wei as %s", (format, wei, text) => expect(format(wei)).toBe(text))
