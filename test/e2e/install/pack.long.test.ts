import { assert, it } from "@effect/vitest"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { cloneInto, shellIn } from "./user.ts"

it("`npm run tarballs` gives the same bytes in another folder, time, time zone and umask, without stray keys", async (test) => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-pack-"))
  test.onTestFinished(() => rmSync(folder, { recursive: true }))
  await cloneInto(join(folder, "origin"))
  const shell = shellIn(folder)
  for (const [clone, umask, zone] of [["one", "022", "UTC"], ["another/folder", "077", "Asia/Tokyo"]]) {
    await shell.run(`umask ${umask} && git clone origin ${clone} && cd ${clone} && ln -s '${packageRoot}/node_modules' .
      for stray in examples/sample-chain/{l1.key,.env} ops/kubernetes/l1.key docs/x.log; do echo ${zone} > $stray; done
      TZ=${zone} npm run --silent tarballs > printed 2>&1
      sha256sum lignum-[0-9]*.tgz lignum-lean-*.tgz | diff - printed`)
  }
  await shell.run("diff one/printed another/folder/printed")
  // No entry records its owner, so another user gets the same bytes, too.
  const owners = await shell.run("ls one/*.tgz | xargs -n 1 tar -tvf | cut -d ' ' -f 2 | sort -u | xargs")
  assert.strictEqual(owners, "0/0")
})
