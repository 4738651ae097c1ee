/** Every command in a page's shell blocks is run by a test, or is listed here with the reason why it is not. */
import { globSync } from "node:fs"
import { describe, expect, it } from "vitest"
import manifest from "../../../package.json" with { type: "json" }
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { blocksOf, guideBlocks } from "./guideBlocks.ts"
import { blocksIn, commandsOf, pages, textOf } from "./pages.ts"

/** These tests read a guide's `sh` blocks, and fail if they leave out a command. */
const followed = {
  "docs/reference/api.md": "test/e2e/guides/Operator.heavy.test.ts",
  "docs/rollup/ceremony.md": "test/e2e/guides/Ceremony.heavy.test.ts",
  "docs/rollup/deployment.md": "test/e2e/guides/Validators.heavy.test.ts",
  "docs/start/devnet.md": "test/e2e/examples/Guides.heavy.test.ts",
  "docs/prover/money.md": "test/e2e/guides/Operator.heavy.test.ts",
  "docs/prover/hosts.md": "test/e2e/guides/Operator.heavy.test.ts",
  "docs/prover/join.md": "test/e2e/examples/Guides.heavy.test.ts",
  "docs/prover/maintenance.md": "test/e2e/examples/Guides.heavy.test.ts",
  "docs/prover/providers.md": "test/e2e/guides/Operator.heavy.test.ts",
  "docs/rollup/real-proofs.md": "test/e2e/guides/RealProofs.long.test.ts",
  "docs/rollup/sequencer.md": "test/e2e/guides/Team.heavy.test.ts",
  "docs/rollup/simulate.md": "test/e2e/documents/Simulations.slow.test.ts",
  "docs/rollup/up.md": "test/cli/up/Runbooks.long.test.ts",
  "docs/rollup/testnet.md": "test/e2e/testnet/Page.long.test.ts",
  "docs/rollup/your-own-rollup.md": "test/e2e/package.heavy.test.ts",
  "examples/bls12-381/README.md": "test/e2e/examples/Bls.heavy.test.ts",
  "examples/bridge/README.md": "test/e2e/examples/Bridge.long.test.ts",
  "examples/cometbft/README.md": "test/e2e/examples/CometBft.long.test.ts",
  "examples/ether-bridge/README.md": "test/e2e/ether-bridge/Bridge.heavy.test.ts",
  "examples/evm/README.md": "test/e2e/examples/Evm.heavy.test.ts",
  "examples/op-stack/README.md": "test/e2e/op-stack/settling.ts",
  "examples/python/README.md": "test/e2e/examples/PythonRollup.heavy.test.ts",
  "ops/README.md": "test/e2e/guides/Service.heavy.test.ts"
}

const [tarball, lean] = ["lignum", "lignum-lean"].map((name) => `./${name}-${manifest.version}.tgz`)

const { effect, vitest } = manifest.devDependencies
const testTools = [`effect@${effect}`, `@effect/vitest@${effect}`, `vitest@${vitest}`]

/** The commands of the other guides, by what runs them. */
const listed = {
  "README.md": {
    "run by test/cli/up/Journey.long.test.ts, with flags in the place of answers": [
      "lignum configure --url http://team.example:4600",
      "lignum up --source http://127.0.0.1:9545",
      "lignum join LINK --l1 https://l1.example"
    ],
    "run by test/e2e/examples/Guides.heavy.test.ts": ["npm ci && npm start"]
  },
  "docs/start/virtual-time.md": {
    "run by test/e2e/install/library.heavy.test.ts": [`npm install ${lean} ${testTools.join(" ")}`, "npx vitest run"]
  },
  "docs/start/applications.md": {
    "run by test/e2e/ether-bridge/proveAtFinalized.ts, with that rollup's URLs": [
      "lignum rpc --join LINK --l1 https://l1.example --source http://127.0.0.1:9545",
      "lignum locate HASH --join LINK --l1 https://l1.example --source http://127.0.0.1:9545"
    ],
    "asked by test/rollup/locate/LinkPage.slow.test.ts, in a browser": [
      "curl 'http://team.example:4600/locate?block=HASH'"
    ],
    "not run, because lignum does not install cast": ["cast block finalized --rpc-url http://127.0.0.1:4545"]
  },
  "docs/start/install.md": {
    "run by test/e2e/install/npm.heavy.test.ts": [
      "npm init --yes",
      `npm install ${tarball}`,
      `npm install --global ${tarball}`,
      "npx lignum --version",
      "lignum --version"
    ],
    "run by test/e2e/install/library.heavy.test.ts": [`npm install ${lean}`]
  },
  "packaging/README.md": {
    "run by test/e2e/install/npm.heavy.test.ts": [
      "npm init --yes",
      "npm install git+REPOSITORY",
      `npm install --omit=optional ${tarball}`,
      "npx lignum --version"
    ]
  },
  "docs/rollup/costly-blocks.md": {
    "run by test/e2e/evm/Split.heavy.test.ts, with other batches and nodes": [
      `lignum terms change --schedule capped --in "2 hours"`,
      "lignum check source --join LINK --source http://127.0.0.1:9545",
      "lignum terms change --schedule none --from-batch 413 --replace"
    ]
  },
  "docs/rollup/sources.md": {
    "run by test/e2e/evm/Split.heavy.test.ts, with another node": ["lignum check source --source http://127.0.0.1:9545"]
  },
  "docs/rollup/terms.md": {
    "run by test/cli/join/Link.slow.test.ts": ["lignum terms accept --join LINK"],
    "run by test/rollup/watch/Votes.slow.test.ts, with another floor": [`lignum terms change --ceiling "0.001 gwei"`],
    "run by test/cli/configure.slow.test.ts and test/e2e/promises/Terms.heavy.test.ts, with other values": [
      `lignum terms change --price "0.01 gwei" --in "2 hours"`,
      "lignum terms show"
    ]
  },
  "docs/rollup/rehearsal.md": {
    "run by test/e2e/install/npm.heavy.test.ts": ["lignum devnet --source http://127.0.0.1:9545"]
  },
  "docs/rollup/watch.md": {
    "run by test/rollup/watch/Watch.slow.test.ts": ["lignum watch --join LINK --l1 https://l1.example --once"],
    "run by test/e2e/guides/Service.heavy.test.ts": [
      "lignum watch --join LINK --l1 https://l1.example --port 4700"
    ]
  },
  "docs/prover/your-prover.md": {
    "run by test/e2e/sp1/Checks.long.test.ts, with other paths, and stand-ins for GPUs and the service": [
      "SP1_BUILD=/opt/sp1 examples/sp1/build.sh prover",
      "export PATH=/opt/sp1/bin:$PATH",
      "export SP1_GPU=0,1,2,3",
      "export SP1_NETWORK_URL=https://rpc.mainnet.succinct.xyz SP1_KEY_FILE=$PWD/service.key",
      "export SP1_MAX_PRICE=1 SP1_ETH_PER_PROVE=0.0002",
      "lignum check prover keys --ledger https://rollup.example --l1 https://l1.example",
      `lignum check prover keys --ledger https://rollup.example --l1 https://l1.example --budget "0.001 ETH"`
    ],
    "NOT RUN: they need the internet, or CUDA": [
      "mkdir -p /opt/sp1/circuit",
      "curl -fL https://sp1-circuits.s3-us-east-2.amazonaws.com/v6.1.0-groth16.tar.gz | tar -xz -C /opt/sp1/circuit",
      "export SP1_CIRCUIT=/opt/sp1/circuit",
      "SP1_BUILD=/opt/sp1 examples/sp1/build.sh cuda"
    ],
    "NOT RUN: they download and build another project": [
      "sudo apt install git build-essential cmake nasm m4 xz-utils wget",
      "git clone --recurse-submodules https://github.com/iden3/rapidsnark",
      "cd rapidsnark",
      "./build_gmp.sh host",
      "make host"
    ]
  },
  "docs/rollup/proof-systems.md": {
    "run by test/e2e/package.heavy.test.ts": ["lignum keys build --circuit counter.circom --directory keys"],
    "run by test/e2e/guides/Operator.heavy.test.ts": ["lignum check prover keys --ledger http://127.0.0.1:4600"],
    "run by test/proofs/honk/OwnRulesMerged.long.test.ts, with a setup for development": [
      "lignum keys build --circuit rules.nr --crs crs --directory keys"
    ],
    "NOT RUN: it needs the internet. test/proofs/honk/SetupFetch.slow.test.ts downloads from a server of its own": [
      "lignum crs fetch --directory crs"
    ]
  }
}

/** Their commands start the tests themselves. `Commands.test.ts` checks that the scripts exist. */
const aboutTests = ["CONTRIBUTING.md", "docs/contributor/testing.md", "examples/sp1/README.md"]

/**
 * Their commands need an incident. `Commands.test.ts` checks each one's flags, and `guides/Lifecycle.long.test.ts`
 * plays the rollup's.
 */
const runbooks = [
  "docs/prover/keys.md",
  "docs/prover/troubleshooting.md",
  "docs/rollup/decisions.md",
  "docs/rollup/recovery.md"
]

const testnet = "docs/rollup/testnet.md"

const shellBlocksOf = (page) =>
  blocksIn(textOf(page)).filter(({ language }) => ["", "bash", "console", "sh", "shell"].includes(language))
const commandsIn = (page) => shellBlocksOf(page).flatMap(({ text }) => commandsOf(text))

describe("the guides", () => {
  it("the first test in virtual time is one that runs", () => {
    const [{ text }] = blocksIn(textOf("docs/start/virtual-time.md")).filter(({ language }) => language === "ts")
    const [imports, ...test] = text.split("\n\n")
    for (const part of [imports, test.join("\n\n")]) expect(textOf("examples/testing/setting.test.ts")).toContain(part)
  })

  it("the README's lines of a test are from one that runs", () => {
    const [{ text }] = blocksIn(textOf("README.md")).filter(({ language }) => language === "ts")
    expect(textOf("examples/testing/setting.test.ts").replaceAll(/^ +/gm, "")).toContain(text.trim())
  })

  it.each(Object.entries(followed))("%s has its commands where %s finds them", (guide, test) => {
    const name = guide.startsWith("examples/") ? `folder: "${guide.split("/")[1]}"` : guide
    expect(textOf(test)).toContain(name)
    expect(new Set(shellBlocksOf(guide).map(({ language }) => language))).toEqual(new Set(["sh"]))
  })

  it.each(Object.keys(guideBlocks))(
    "%s has each block under the heading where its test looks, and no other",
    (page) => {
      const all = blocksIn(textOf(page)).filter(({ language }) => language === "sh").map(({ text }) => text)
      expect(Object.values(blocksOf(page)).toSorted()).toEqual(all.toSorted())
    }
  )

  it("have the headings that the tests of runbooks and of installations look up", () => {
    const patterns = ["test/e2e/guides/lifecycle/*.ts", "test/e2e/install/*.ts", "test/cli/up/Runbooks.long.test.ts"]
    const tests = globSync(patterns, { cwd: packageRoot })
    const wanted = tests.flatMap((test) => textOf(test).match(/(?<=\b(?:section|commandsOf)\(")[^"]+/g) ?? [])
    const headings = pages.flatMap((page) => textOf(page).match(/(?<=^#+ ).*/gm) ?? [])
    expect(wanted.length).toBeGreaterThan(10)
    expect(wanted.filter((heading) => !headings.includes(heading))).toEqual([])
  })

  it.each(Object.entries(listed))("%s has only the listed commands", (guide, groups) => {
    expect(new Set(commandsIn(guide))).toEqual(new Set(Object.values(groups).flat()))
  })

  it.each(aboutTests)("%s has only commands of npm", (page) => {
    expect(commandsIn(page).filter((command) => !/^npm (ci|run|start|test)\b/.test(command))).toEqual([])
  })

  it("a team reads at most 1,500 words, and types two commands, until a stranger can join", () => {
    const [introduction] = textOf("README.md").split("\n## How it works")
    const [installing] = textOf("docs/start/install.md").split("### The lean package")
    expect([introduction, installing, textOf(testnet)].join(" ").split(/\s+/).length).toBeLessThanOrEqual(1_500)
    expect(commandsIn(testnet).map((command) => command.split(" ")[1])).toEqual(["configure", "up", "join"])
  })

  it("the way on to real proofs has no more commands than the testnet", () => {
    expect(commandsIn("docs/rollup/real-proofs.md").length).toBeLessThanOrEqual(commandsIn(testnet).length)
  })

  it("include every page that has commands", () => {
    // The reference has the help's examples, which `Commands.test.ts` parses.
    const known = new Set([
      "docs/reference/commands.md",
      ...Object.keys(followed),
      ...Object.keys(listed),
      ...aboutTests,
      ...runbooks
    ])
    expect(pages.filter((page) => !known.has(page) && commandsIn(page).length > 0)).toEqual([])
  })
})
