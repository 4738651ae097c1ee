/**
 * Computes the entries of `package.json` that give users the tested versions of indirect dependencies.
 *
 * A lock file cannot do that. npm ignores `npm-shrinkwrap.json` in a tarball and in a git repository, and npm 12
 * ignores it everywhere. Bundled dependencies would be hidden from a user's program, which must import the same
 * Effect as lignum. But npm installs a package's own dependencies first, and reuses them for every range that they
 * satisfy. So lignum names each indirect dependency itself, with an exact version.
 *
 * The pins stand in `optionalDependencies`, so that `dependencies` lists only what the sources import. With
 * `--omit=optional`, npm still installs the pinned version of whatever a required package needs.
 *
 * A peer of lignum is never pinned. The user's project chooses its version, and a pin would add a second copy.
 */
type Versions = Readonly<Record<string, string>>

interface Locked {
  readonly version: string
  readonly dependencies?: Versions
  readonly optionalDependencies?: Versions
  readonly peerDependencies?: Versions
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>
}

/** The `packages` of a lock file, by their folders. */
type Packages = Readonly<Record<string, Locked>>

/** One package's need for another, with the version that the lock file has for it. */
interface Need {
  readonly name: string
  readonly range: string
  readonly version: string
}

/** The optional packages that lignum itself uses. All other optional dependencies are pins. */
export const ownOptional = /^(@aztec\/bb\.js|@foundry-rs\/.+|@noir-lang\/noir_(js|wasm)|node-linux-.+)$/

const only = (versions: Versions | undefined, keep: (name: string) => boolean): Versions =>
  Object.fromEntries(Object.entries(versions ?? {}).filter(([name]) => keep(name)))

const rangesOf = (locked: Locked): Versions => ({
  ...only(locked.peerDependencies, (name) => locked.peerDependenciesMeta?.[name]?.optional !== true),
  ...locked.dependencies,
  ...locked.optionalDependencies
})

/** Finds a package as Node does: in the nearest `node_modules`. */
const folderOf = (packages: Packages, from: string, name: string): string => {
  if (from === "") return `node_modules/${name}`
  const nested = `${from}/node_modules/${name}`
  const parent = from.slice(0, Math.max(from.lastIndexOf("/node_modules/"), 0))
  return nested in packages ? nested : folderOf(packages, parent, name)
}

const needsBelow = (packages: Packages, direct: Versions): ReadonlyArray<Need> => {
  const folders = new Set(Object.keys(direct).map((name) => folderOf(packages, "", name)))
  const needs: Array<Need> = []
  for (const from of folders) {
    for (const [name, range] of Object.entries(rangesOf(packages[from]!))) {
      const folder = folderOf(packages, from, name)
      folders.add(folder)
      needs.push({ name, range, version: packages[folder]!.version })
    }
  }
  return needs
}

export interface Pins {
  readonly optionalDependencies: Versions
  /** A name can have one pin, which goes to its newest version. These older versions are left to their ranges. */
  readonly unpinned: ReadonlyArray<string>
}

export const pinsOf = (packages: Packages): Pins => {
  const { dependencies = {}, optionalDependencies, peerDependencies = {} } = packages[""]!
  const direct = { ...dependencies, ...only(optionalDependencies, (name) => ownOptional.test(name)) }
  const floating = needsBelow(packages, direct)
    .filter(({ name, range, version }) => range !== version && !(name in peerDependencies))
    .toSorted((one, other) => one.version.localeCompare(other.version, "en", { numeric: true }))
  const pinned = { ...Object.fromEntries(floating.map(({ name, version }) => [name, version])), ...direct }
  const sorted = Object.entries(pinned).toSorted(([one], [other]) => one.localeCompare(other, "en"))
  const older = floating.filter(({ name, version }) => pinned[name] !== version)
  return {
    optionalDependencies: only(Object.fromEntries(sorted), (name) => !(name in dependencies)),
    unpinned: [...new Set(older.map(({ name, version }) => `${name}@${version}`))].toSorted()
  }
}
