/** What CI knows of each slow, heavy and long test file: the folders that it tests, and how it may run. */
import { execFileSync } from "node:child_process"
import { hash } from "node:crypto"
import { readFileSync, statSync } from "node:fs"
import { dirname, join } from "node:path"
import { dependenciesIn } from "./dependencies.ts"
import type { TestFile } from "./selection.ts"

/** The bytes of each file, by its path. */
export type Tree = ReadonlyMap<string, string>

export const readTree = (root: string): Tree => {
  const listed = execFileSync("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"], { cwd: root, encoding: "utf8" })
  const files = listed.split("\0").filter((file) => statSync(join(root, file), { throwIfNoEntry: false })?.isFile())
  return new Map(files.toSorted().map((file) => [file, readFileSync(join(root, file), "latin1")]))
}

/** Stored data opens, nodes of the previous release work beside current ones, and the manual's upgrade works. */
const required = /^test\/e2e\/(promises\/\w+|guides\/Upgrade)\.(slow|heavy)\./

/** The lifecycle runs for an hour. The others build SP1 or an EVM in Rust, which takes a new machine over 20 minutes. */
const manual = /^test\/e2e\/(guides\/Lifecycle|(sp1|evm|op-stack)\/\w+)\.long\./

/** These run a whole chain in real time, and time out beside other tests. */
export const runsAlone = (name: string): boolean => /\/(chain|CometBft|Lifecycle|Page|Tour|NewGenesis)\.long\./.test(name)

/** A test in `test/a/b` tests `src/a/b`, or else `src/a`. These also test the files whose paths begin so. */
export const alsoTested: ReadonlyArray<readonly [tests: RegExp, ...paths: Array<string>]> = [
  [/^test\/(proofs\/(circom|circuits|groth16|honk|keys)\/|e2e\/(merges|guides\/Ceremony))/, "circuits/"],
  [/^test\/(chains\/l1\/contracts|rollup\/(decisions|deploy|refund)|prover\/settlement)\//, "contracts/src/"],
  [/^test\/e2e\/(differential|mutants)\//, "contracts/", "src/domain/contracts/"],
  [/^test\/e2e\/symbolic\//, "contracts/src/", "contracts/symbolic/"],
  [/\/(Fork|ReceiptGas|Receipts|Refunds|Repricing|WholeLife)\./, "contracts/src/", "src/domain/fees/", "src/rollup/refund/"],
  [/^test\/(chains\/l1\/account|rollup\/posting)\//, "src/domain/outbox/"],
  [/^test\/cli\/(loading|main)\./, "src/main.ts", "src/platform/process/", "package"],
  [/^test\/laboratory\/|^examples\/testing\//, "src/laboratory/", "src/domain/", "src/prover/roles/", "src/prover/jobs/"],
  [/^test\/laboratory\/universe\//, "src/rollup/"],
  [/^test\/prover\/roles\//, "src/domain/"],
  [/^test\/e2e\/(sp1\/|(evm|op-stack)\/\w+\.long)/, "examples/sp1/"],
  [/^test\/e2e\/(evm\/|geth\/|examples\/Evm)/, "examples/evm/", "src/rollup/sources/"],
  [/^test\/e2e\/op-stack\//, "examples/op-stack/", "src/rollup/sources/"],
  [/^test\/e2e\/examples\//, "examples/bridge/", "examples/cometbft/", "examples/counter/", "examples/python/"],
  [/\/Bls\./, "examples/bls12-381/"],
  [/^test\/e2e\/(guides\/|examples\/Guides)/, "docs/prover/", "docs/rollup/", "src/cli/"],
  [/guides\/(Lifecycle|Upgrade)\./, "test/e2e/guides/lifecycle/", "src/rollup/", "examples/repair/"],
  [/^test\/e2e\/testnet\//, "docs/rollup/testnet.md", "packaging/", "src/cli/", "src/rollup/", "src/prover/", "src/chains/l1/", "src/domain/fees/"],
  [/^test\/e2e\/(install\/|package\.)/, "packaging/", "package", "flake.", "docs/start/"],
  [/^test\/e2e\/(containers|ops)\//, "Dockerfile", "ops/", "packaging/"],
  [/documents\/Site\./, "site/", "docs/"],
  [/^test\/e2e\/bench\//, "bench/"],
  [/^test\/e2e\/(attacks|chaos|fuzz|shapes|journey|operators)/, "src/prover/"],
  [/^test\/e2e\/(merges|operators|scenarios)/, "src/devnet/"]
]

const digest = (lines: ReadonlyArray<unknown>): string => hash("sha256", lines.join("\n")).slice(0, 12)

export const testFilesIn = (tree: Tree): ReadonlyArray<TestFile> => {
  const sources = [...tree].filter(([path]) => !path.endsWith(".test.ts")).map(([path, text]) => [path, digest([text])])
  const dependenciesOf = dependenciesIn(tree)
  const hashOf = (files): string => digest([...files, ...dependenciesOf(files.map(([path]) => path))])
  const helpers = Map.groupBy(sources, ([path]) => dirname(path))
  const below = (start: string) => sources.filter(([path]) => path.startsWith(start))
  const hashes = new Map<string, string>()
  const hashBelow = (start: string): string => {
    if (!hashes.has(start)) hashes.set(start, hashOf(below(start)))
    return hashes.get(start)!
  }
  const tests = [...tree.keys()].filter((path) => /\.(slow|heavy|long)\.test\.ts$|^examples\/testing\/.*\.test\.ts$/.test(path))
  return tests.map((name) => {
    const [, part, folder] = name.split("/")
    const mirror = helpers.has(`src/${part}/${folder}`) ? `src/${part}/${folder}/` : `src/${part}/`
    const tested = [mirror, ...alsoTested.flatMap(([pattern, ...more]) => pattern.test(name) ? more : [])]
    const inputs = [hashOf([[name], ...helpers.get(dirname(name)) ?? []]), ...tested.map(hashBelow)]
    const deployed = tested.filter((start) => /^(circuits|contracts)\//.test(start))
    const onChain = deployed.length > 0 ? digest(deployed.map((start) => digest(below(start)))) : undefined
    return { name, hash: digest(inputs), onChain, isRequired: required.test(name), isManual: manual.test(name) }
  })
}
