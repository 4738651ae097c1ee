/**
 * Does without Nix what `nix build` does with the package of `flake.nix`. The phases come from that file. The rest stands
 * in for nixpkgs: the fetching of tarballs, `importNpmLock` with its hook, `makeWrapper`, and this machine's Node and loader.
 */
import { assert } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { createHash } from "node:crypto"
import { readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { shellIn } from "./user.ts"

const read = (name) => readFileSync(join(packageRoot, name), "utf8")
const flake = read("flake.nix")
const [manifest, lock] = ["package.json", "package-lock.json"].map((name) => JSON.parse(read(name)))

const filterObject = (object, keep) => Object.fromEntries(Object.entries(object).filter(([name, value]) => keep(name, value)))
const mapObject = (object, change) => Object.fromEntries(Object.entries(object).map(([name, value]) => [name, change(name, value)]))

const unused = new RegExp(`^${/isUnused = place: builtins.match "(.+)" place/.exec(flake)[1]}$`)
const kept = filterObject(lock.packages, (place) => place !== "" && !unused.test(place))
const wanted = filterObject(
  kept,
  (_, { cpu = [process.arch], libc = ["glibc"], os = ["linux"] }) => os.includes("linux") && cpu.includes(process.arch) && libc.includes("glibc")
)

const reduced = ({ optionalDependencies, ...root }) => ({
  ...root,
  dependencies: { ...root.dependencies, ...filterObject(optionalDependencies, (name) => `node_modules/${name}` in wanted) }
})

/** Fetches each package as the flake does, and checks its hash. Returns the files by their places in the lock file. */
const fetchTarballs = async (store, programs) => {
  const nameAt = (place) => wanted[place].name ?? place.split("node_modules/").at(-1)
  const specs = new Set(Object.entries(wanted).map(([place, { version }]) => `${nameAt(place)}@${version}`))
  await shellIn(store, { programs }).run(`npm pack --silent ${[...specs].join(" ")}`)
  return mapObject(wanted, (place, { integrity, version }) => {
    const file = join(store, `${nameAt(place).replace("@", "").replace("/", "-")}-${version}.tgz`)
    assert.strictEqual(`sha512-${createHash("sha512").update(readFileSync(file)).digest("base64")}`, integrity, place)
    return `file:${file}`
  })
}

/** Writes the two files of `importNpmLock`, which name tarballs in the place of versions. */
const importNpmLock = (build, tarballs) => {
  const root = reduced(manifest)
  for (const kind of ["dependencies", "devDependencies"]) root[kind] = mapObject(root[kind], (name) => tarballs[`node_modules/${name}`])
  const packages = mapObject(kept, (place, entry) => ({ ...entry, resolved: tarballs[place] }))
  writeFileSync(join(build, "package.json"), JSON.stringify(root))
  writeFileSync(join(build, "package-lock.json"), JSON.stringify({ ...lock, packages: { "": reduced(lock.packages[""]), ...packages } }))
}

/** The text of one of the package's phases, with Nix's expressions replaced. */
const phase = (name, values) => {
  const text = new RegExp(`pname = "lignum";[^]*?${name} = ''\\n([^]*?)'';`).exec(flake)[1]
  return text.replaceAll(/\$\{([^}]+)\}/g, (_, expression) => values[expression] ?? assert.fail(`no value for ${expression}`))
}

export const hasPatchelf = spawnSync("patchelf", ["--version"]).status === 0

const standIns = `runHook() { :; }
makeWrapper() {
  test "$3" = --add-flags && test $# = 4
  mkdir -p "$(dirname "$2")" && printf '#!/bin/sh\\nexec %s %s "$@"\\n' "$1" "$4" > "$2" && chmod +x "$2"
}
${hasPatchelf ? "" : `patchelf() { test -x "$3"; }`}`

/** Builds the sources in `src` into the folder `out`. The build has an empty cache of npm, and may not use the registry. */
export const buildLikeNix = async ({ commit, folder, out, src }) => {
  const [store, build] = [join(folder, "store"), join(folder, "build")]
  const programs = [dirname(process.execPath)]
  const tarballs = await fetchTarballs(store, programs)
  const env = { src, out, npm_config_offline: "true", npm_config_cache: join(folder, "npm") }
  const shell = shellIn(build, { programs, env })
  await shell.run("git -C $src archive HEAD | tar -x")
  importNpmLock(build, tarballs)

  const loader = join(store, "ld.so")
  symlinkSync(await shell.run("ldd \"$BASH\" | grep -o '/[^ ]*/ld-linux[^ ]*' | tail -n 1"), loader)
  const arch = process.arch === "x64" ? "amd64" : process.arch
  const values = { arch, commit, libgcc: store, loader, nodejs: dirname(programs[0]), "manifest.version": manifest.version }
  const phases = ["buildPhase", "installPhase", "installCheckPhase"].map((name) => phase(name, values))
  await shell.run([standIns, "npm install --ignore-scripts", "npm rebuild --ignore-scripts", ...phases].join("\n"))
}
