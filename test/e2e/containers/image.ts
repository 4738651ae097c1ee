/** What the Dockerfile gives a container. */
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { packClone, shellIn } from "../install/user.ts"

const lastStage = readFileSync(join(packageRoot, "Dockerfile"), "utf8").split(/^FROM /m).at(-1)
const stated = (keyword) => [...lastStage.matchAll(new RegExp(`^${keyword} (.*)`, "gm"))].map(([, rest]) => rest)

export const image = {
  entrypoint: JSON.parse(stated("ENTRYPOINT")[0]),
  user: stated("USER")[0].split(":").map(Number),
  workdir: stated("WORKDIR")[0],
  package: stated("COPY")[0].split(" ").at(-1),
  env: { PATH: "/usr/local/bin:/usr/bin", ...Object.fromEntries(stated("ENV").map((pair) => pair.split("="))) }
}

/** The mounts of a STAND-IN for the image: this machine's /usr, and the package with this checkout's dependencies. */
export const imageMounts = (folder) =>
  Effect.promise(async () => {
    const { tarball } = await packClone(join(folder, "clone"))
    await shellIn(folder).run(`umask 022
      mkdir -p usr/local/bin .${image.package}/node_modules
      tar -xzf clone/${tarball} --strip-components=1 -C .${image.package}
      chmod +x .${image.package}/dist/main.js
      ln -s ${image.package}/dist/main.js usr/local/bin/lignum
      cp '${process.execPath}' usr/local/bin/node`)
    const modules = `${join(packageRoot, "node_modules")}:${image.package}/node_modules:ro`
    return ["/usr:/usr:ro", `${folder}/usr/local:/usr/local:ro`, modules]
  })
