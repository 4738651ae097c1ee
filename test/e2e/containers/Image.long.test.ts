// @module-tag realtime
// @module-tag internet
// @module-tag buildah
/** buildah builds the Dockerfile. Its base is a STAND-IN: Debian 12, with the bundled Node and this machine's npm. */
import { assert, beforeAll, it } from "@effect/vitest"
import { Effect } from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { openNamespace } from "../../support/internet/Namespace.ts"
import { until } from "../../support/until.ts"
import { expectSoundReport, packClone, shellIn, smallDevnet } from "../install/user.ts"
import { startContainer } from "./container.ts"
import { image } from "./image.ts"
import * as kubernetes from "./kubernetes.ts"
import { settlesOn } from "./settlesOn.ts"

let root, shell

beforeAll(async () => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-image-"))
  const { commit } = await packClone(join(folder, "clone"))
  shell = shellIn(folder, { env: { BUILDAH_ISOLATION: "chroot" } })
  root = await shell.run(`
    buildah() { command buildah --root "$PWD/images" --runroot "$PWD/run" --storage-driver vfs "$@"; }
    debootstrap --variant=minbase --include=libatomic1 bookworm base
    cp '${process.execPath}' base/usr/local/bin/node
    cp -r "$(dirname "$(realpath "$(type -P npm)")")/.." base/usr/local/lib/npm
    ln -s ../lib/npm/bin/npm-cli.js base/usr/local/bin/npm
    cp /etc/ssl/certs/ca-certificates.crt base/etc/
    printf 'cafile=/etc/ca-certificates.crt\\nregistry=%s\\n' "$(npm config get registry)" > base/usr/local/etc/npmrc
    buildah from --name base scratch
    buildah add base base /
    buildah config --env PATH=${image.env.PATH} base
    buildah commit --rm base "$(sed -n 's/^ARG BASE=//p' clone/Dockerfile)"
    buildah build --pull-never --build-arg COMMIT=${commit} --tag lignum clone
    buildah mount "$(buildah from --pull-never lignum)"`)
  return () => rmSync(folder, { recursive: true })
})

it("has every file of the npm package, but no broken link and no program that it never runs", async () => {
  await shell.run(`tar -tzf clone/*.tgz | cut -d / -f 2- | env -C ${root}${image.package} xargs ls > /dev/null`)
  const unused = "-xtype l -o -name tsc -o -name forge -o -path '*/bin/node'"
  assert.strictEqual(await shell.run(`find ${root}${image.package} ${unused}`), "")
  assert.strictEqual(await shell.run(`find ${root}${image.package} -type f -name bb | wc -l`), "1")
})

it.live("settles a Groth16 proof as its own user, with a read-only root", () =>
  Effect.gen(function*() {
    const mounts = [`${root}/usr:/usr:ro`, ...["/tmp", image.workdir].map((path) => `${root}${path}:${path}:rw`)]
    const [user, group] = image.user
    const args = `${smallDevnet} --until-updates 1`.split(" ")
    const container = { args, env: {}, mounts, user, groups: [group], mebibytes: 8_192 }
    const { hasEnded, log } = yield* startContainer(yield* openNamespace, container)
    yield* until("the devnet ends", hasEnded, { within: "15 minutes" })
    assert.include(expectSoundReport(log().match(/^\{.*/m)?.[0] ?? log())[0], { system: "groth16" })
  }))

it.live("runs the pods of ops/kubernetes", () => settlesOn(kubernetes, () => Effect.succeed([`${root}/usr:/usr:ro`])))
