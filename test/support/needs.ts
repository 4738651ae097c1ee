/** The tags of tests that need more than Node. Where something is `missing`, vitest skips them. */
import { PostgresMissing, postgresPrograms } from "../../src/devnet/PostgresServer.ts"
import { chromiumMissing, chromiumProgram } from "./Chromium.ts"
import { whyNoInternet } from "./internet/needs.ts"
import { opensslProgram, pgbouncerProgram, whyNotAll } from "./programs.ts"

const unless = (found: unknown, reason: string): string | undefined => found === undefined ? reason : undefined

export const needs = [
  { tag: "postgres", missing: unless(postgresPrograms(), new PostgresMissing().message) },
  { tag: "openssl", missing: unless(opensslProgram(), "They need the program openssl.") },
  { tag: "pgbouncer", missing: unless(pgbouncerProgram(), "They need PgBouncer.") },
  { tag: "browser", missing: unless(chromiumProgram(), chromiumMissing) },
  {
    tag: "addresses",
    missing: process.platform === "linux" ? undefined : "They need many loopback addresses, which only Linux has."
  },
  { tag: "nix", missing: process.arch === "x64" ? whyNotAll("nix", "patchelf") : "They need Linux on x64." },
  { tag: "buildah", missing: whyNotAll("buildah", "debootstrap") },
  { tag: "kubernetes", missing: whyNotAll("etcd", "kube-apiserver", "kube-controller-manager", "kubectl", "openssl") },
  { tag: "compose", missing: whyNotAll("docker-compose") },
  { tag: "actionlint", missing: whyNotAll("actionlint") },
  { tag: "internet", missing: whyNoInternet() }
]
