import { assert, it } from "@effect/vitest"
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { packClone, shellIn } from "./user.ts"

it("`npm pack` gives the same bytes in another folder and time zone", async ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-pack-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const { tarball } = await packClone(join(folder, "first"))
  await packClone(join(folder, "second"))
  await shellIn(join(folder, "second")).run(`rm ${tarball} && TZ=Asia/Tokyo npm pack --silent`)
  // If they differ, this says where.
  await shellIn(folder).run(`for name in first second; do tar -xzf $name/${tarball} -C $name; done; diff -r {first,second}/package`)
  assert.isTrue(readFileSync(join(folder, "first", tarball)).equals(readFileSync(join(folder, "second", tarball))))
})
