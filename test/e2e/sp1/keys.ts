/** Mistakes that `lignum-sp1 keys` must refuse, because a proving-key folder is final at deployment. */
import assert from "node:assert/strict"
import { spawnSync } from "node:child_process"
import { join } from "node:path"
import { bin } from "./tools.ts"

const config = { chainId: 1, londonBlock: 0, shanghaiTime: 0, cancunTime: 5 }

const mistakes = [
  [{ cancunTime: undefined }, /has no `config.cancunTime`/],
  [{ pragueTime: 4 }, /`config.cancunTime` must be a number, and at most `config.pragueTime`/],
  [{ praguetime: 6 }, /`config.praguetime` is unknown/],
  [{ bogotaTime: 6 }, /`config.bogotaTime` is unknown/],
  [{ eip158Block: 0, eip170Block: 6 }, /`config.eip170Block` differs/],
  [{ eip158Block: 0, eip170Block: 0 }, /cannot read absent.elf/],
  [{ londonBlock: "0" }, /`config.londonBlock` is no number/],
  [{}, /checksum is wrong/, "0x5FbDB2315678afecb367f032d93F642f64180aa4"],
  [{}, /zero address/, `0x${"0".repeat(40)}`],
  [{}, /cannot read absent.elf/],
  [{}, /could not read these rules/, undefined, join(bin, "op-evm.elf")]
]

export const checkMistakes = (files) => {
  for (
    const [changes, reason, address = "0x5FbDB2315678afecb367f032d93F642f64180aa3", program = "absent.elf"] of mistakes
  ) {
    files.write("mistake.json", { config: { ...config, ...changes } })
    const words = ["keys", "refused", "--program", program, "--genesis", "mistake.json", "--sp1-verifier", address]
    assert.match(spawnSync("lignum-sp1", words, { cwd: files.folder, encoding: "utf8" }).stderr, reason)
  }
}
