import { expect, it } from "@effect/vitest"
import { globSync, readFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { packageRoot } from "../../../../src/platform/process/Folders.ts"

const textOf = (file) => readFileSync(join(packageRoot, file), "utf8")

it("the files for other projects accept later compilers, and import only each other", () => {
  const all = globSync("contracts/src/**/*.sol", { cwd: packageRoot })
  const offered = all.filter((file) => textOf(file).startsWith("// SPDX-License-Identifier: MIT"))
  for (const name of ["ProvenHeader", "KeccakHeader", "WorkVerifier"])
    expect(offered).toContain(`contracts/src/${name}.sol`)
  for (const file of offered) {
    expect(textOf(file), file).toMatch(/^pragma solidity \^0\.8\.\d+;$/m)
    for (const [, path] of textOf(file).matchAll(/from "(\.[^"]+)"/g))
      expect(offered).toContain(join(dirname(file), path))
  }
})
