// @module-tag realtime
/** A new prover whose password comes from systemd. */
import { expect, it, onTestFinished, vi } from "vitest"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { isKeystore } from "../../src/chains/l1/account/Keystore.ts"
import { leastJoin } from "../prover/node/configurations.ts"
import { lignumHere } from "./lignum.ts"

it.each(["variable", "flag"])("a sealed password in a %s encrypts the key, and its path is not stored", async (way) => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-sealed-"))
  onTestFinished(() => (vi.unstubAllEnvs(), rmSync(folder, { recursive: true })))
  const at = (name) => join(folder, name)
  writeFileSync(at("join.json"), JSON.stringify(leastJoin))
  writeFileSync(at("l1-password"), "a sealed password", { mode: 0o600 })
  if (way === "flag") vi.stubEnv("CREDENTIALS_DIRECTORY", folder)
  else vi.stubEnv("LIGNUM_L1_PASSWORD_FILE", at("l1-password"))
  const files = ["--join", at("join.json"), "--config", at("prover.json"), "--l1-key-file", at("l1.key")]
  const flag = way === "flag" ? ["--l1-password-file", at("l1-password")] : []
  const { code, stderr } = await lignumHere(["init", ...files, "--l1", "https://l1.example", ...flag])
  expect(code, stderr).toBe(0)
  expect(isKeystore(readFileSync(at("l1.key"), "utf8"))).toBe(true)
  expect(readFileSync(at("prover.json"), "utf8")).not.toContain("password")
}, 60_000)
