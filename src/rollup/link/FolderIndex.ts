/**
 * Decides which files of a team's proving-key folder a link brings, and hashes them (LK-9). Anyone with the link can
 * fetch these files, so a file that may be a secret stays behind.
 */
import { Effect, Predicate } from "effect"
import { existsSync, readdirSync, readFileSync, type Stats, statSync } from "node:fs"
import { join, normalize } from "node:path"
import {
  findClash,
  hashFile,
  type IndexedFile,
  type IndexedFolder,
  isPortableName,
  maxFiles,
  maxFolderBytes,
  sizeOf
} from "../../chains/link/KeyIndex.ts"
import { followLinks, isNamedLikeSecret, isWithin } from "../../platform/files/ResolveInside.ts"
import { readCommandManifest, readManifestDocument } from "../../proofs/command/CommandManifest.ts"
import { teamsFile } from "../../proofs/command/Measurement.ts"
import { verifierSourceFile } from "../../proofs/honk/HonkManifest.ts"
import { readKeyFolder } from "../../proofs/KeyFolder.ts"

interface Selection {
  /** The paths of the files that travel, relative to the folder. */
  readonly names: ReadonlyArray<string>
  /** The files and folders that stay behind, each with the reason. */
  readonly leftOut: ReadonlyMap<string, string>
}

/** The size up to which a file may be a private key, a keystore or a token. */
const maxSecretBytes = 16 * 1_024

/** The names of settings that hold a credential. */
const credentialName =
  /(private|api|deployer|signer|wallet|l1|eth)\w{0,20}?.?key|\bkey\b|secret|token|password|bearer/.source

/** A credential has a digit, so that a program's `token = readToken()` is none. An address is none either. */
const credential = /(?!0x[\da-f]{40}\b)(?=[\w+/-]*\d)[\w+/-]{16}/.source

const secretContents: ReadonlyArray<RegExp> = [
  // A bare private key, a key in PEM, and an encrypted keystore.
  /^\s*(0x)?[\da-f]{64}\s*$|PRIVATE KEY-----|"ciphertext"\s*:/i,
  // A setting, a flag or a header with a credential.
  new RegExp(`(${credentialName})(\\w{0,20}["']?\\s*[:=]\\s*| +)["']?${credential}`, "i"),
  // A provider's URL that ends in its key.
  /:\/\/[^\s/"']+\/v\d\/(?=[\w-]*\d)[\w-]{20,40}(?![\w/.-])/,
  // A URL with a password.
  /:\/\/[^\s/:@"'`$]+:[^\s/@"'`$]+@/
]

/** Whether only its owner may read a file. */
const isPrivate = ({ mode }: Stats): boolean => (mode & 0o044) === 0

/** Whether the name of one file or folder suggests a secret. */
const suggestsSecret = (part: string): boolean =>
  isNamedLikeSecret(part) || /secret|toxic|entropy|mnemonic|(^|\.)(env|token)$/i.test(part)

/** Returns why a file or folder stays behind, judged by its path alone. Undefined if the path gives no reason. */
const objectionToName = (name: string): string | undefined => {
  // A link's target may lie in a folder that stays behind, so every part of the path counts.
  const parts = name.split("/")
  if (parts.some((part) => part.startsWith("."))) return "is hidden"
  if (parts.some(suggestsSecret)) return "is named like a secret"
  return parts.some((part) => /^__pycache__$|\.(log|ptau|tmp|bak)$/.test(part)) ? "is a leftover" : undefined
}

/** Returns why a file's mode or content suggests a secret. Undefined if neither does. */
const objectionToContent = (path: string, manifest: Stats): string | undefined => {
  const stats = statSync(path)
  if (stats.size > maxSecretBytes) return undefined
  // Under a strict umask, every file is private, and the mode says nothing.
  if (isPrivate(stats) && !isPrivate(manifest)) return "only its owner may read"
  const content = readFileSync(path, "latin1")
  return secretContents.some((pattern) => pattern.test(content)) ? "seems to hold a secret" : undefined
}

/** Returns the path below the folder at which an entry really lies. Throws unless that is a plain file in the folder. */
const resolveFile = (folder: string, name: string): string => {
  const target = followLinks(join(folder, name))
  if (!isWithin(target, folder)) throw new Error(`${name} is a link to ${target}, outside the folder. Copy it in`)
  if (statSync(target, { throwIfNoEntry: false })?.isFile() !== true) {
    throw new Error(`${name} is neither a plain file nor a link to one. Replace it by a copy, or remove it`)
  }
  return target.slice(folder.length + 1)
}

/** Selects the files of a command's folder, which may need any of them. Throws if an entry cannot travel. */
const selectAll = (folder: string): Selection => {
  const manifest = statSync(join(folder, "manifest.json"))
  const names: Array<string> = []
  const leftOut = new Map<string, string>()
  const visit = (parent: string): void => {
    for (const entry of readdirSync(join(folder, parent), { withFileTypes: true })) {
      const name = join(parent, entry.name)
      let objection = objectionToName(name)
      if (objection === undefined && !entry.isDirectory()) {
        const target = resolveFile(folder, name)
        objection = objectionToName(target) ?? objectionToContent(join(folder, target), manifest)
      }
      if (objection !== undefined) leftOut.set(name, objection)
      else if (entry.isDirectory()) visit(name)
      else if (names.push(name) > maxFiles) throw new Error(`it has over ${maxFiles} files. Bundle its program`)
    }
  }
  visit("")
  return { names, leftOut }
}

/** Returns the value of each field `file` in a manifest, at any depth. */
const filesNamedIn = (json: unknown): ReadonlyArray<string> => {
  if (Predicate.hasProperty(json, "file") && Predicate.isString(json.file)) return [json.file]
  return Predicate.isObject(json) ? Object.values(json).flatMap(filesNamedIn) : []
}

/** Selects the files of Groth16 or UltraHonk keys. Their manifest lists them, so no file of a ceremony travels. */
const selectListed = (folder: string, manifest: unknown): Selection => {
  const optional = [teamsFile, verifierSourceFile].filter((name) => existsSync(join(folder, name)))
  const names = ["manifest.json", ...optional, ...new Set(filesNamedIn(manifest))]
  for (const name of names) resolveFile(folder, name)
  return { names, leftOut: new Map() }
}

/** Hashes the selected files. Throws if they exceed a limit of the index, or if a file in `needed` stays behind. */
const hashSelection = async (
  folder: string,
  { leftOut, names }: Selection,
  needed: ReadonlyArray<string>
): Promise<ReadonlyArray<IndexedFile>> => {
  for (const [name, objection] of leftOut) {
    if (!needed.some((word) => isWithin(normalize(word), name))) continue
    throw new Error(
      `its manifest needs ${name}, which ${objection}. If that is no secret, change its name, mode or form`
    )
  }
  const odd = names.find((name) => !isPortableName(name)) ?? findClash(names)
  if (odd !== undefined) {
    throw new Error(`the name ${odd} does not work on every machine. Use ASCII, and let it differ by more than case`)
  }
  const found = names.toSorted().map((name) => {
    const { mode, size } = statSync(join(folder, name))
    return { name, size, isExecutable: (mode & 0o100) !== 0 }
  })
  if (sizeOf(found) > maxFolderBytes) throw new Error(`it has over ${maxFolderBytes / 2 ** 30} GiB`)
  return Array.fromAsync(found, async (file) => ({ ...file, sha256: await hashFile(join(folder, file.name)) }))
}

/** Returns a folder's entry in an index, and what stays behind. Fails with the reason if the folder cannot travel. */
export const indexFolder = Effect.fnUntraced(function*(
  path: string
): Effect.fn.Return<{ readonly entry: IndexedFolder } & Pick<Selection, "leftOut">, Error> {
  const { system, verifyingKeys } = yield* readKeyFolder(path)
  const folder = followLinks(path)
  const { json } = yield* readManifestDocument(path)
  const command = ["groth16", "ultrahonk"].includes(system) ? undefined : yield* readCommandManifest(path)
  const needed = command === undefined ? [] : ["manifest.json", command.verifier, ...command.command ?? []]
  return yield* Effect.tryPromise({
    try: async () => {
      if (["rollup.json", "join.json", "prover.json"].some((name) => existsSync(join(folder, name)))) {
        throw new Error("it also has the files of a rollup or a prover. Give the proving keys a folder of their own")
      }
      const selection = command === undefined ? selectListed(folder, json) : selectAll(folder)
      const files = await hashSelection(folder, selection, needed)
      return { entry: { system, verifyingKeys, files }, leftOut: selection.leftOut }
    },
    catch: (error) => error as Error
  })
})
