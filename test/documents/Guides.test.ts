/** Every command in a guide is run by a test, or is listed here with the reason why it is not. */
import { describe, expect, it } from "vitest"
import manifest from "../../package.json" with { type: "json" }
import { blocksIn, commandsOf, pages, textOf } from "./pages.ts"

/** These tests read a guide's `sh` blocks, and fail if they leave out a command. */
const followed = {
  "docs/devnet.md": "test/examples/Guides.test.ts",
  "docs/operating.md": "test/examples/Guides.test.ts",
  "docs/simulate.md": "test/examples/Guides.test.ts",
  "docs/your-own-rollup.md": "test/e2e/package.test.ts",
  "examples/bridge/README.md": "test/examples/Bridge.test.ts",
  "examples/evm/README.md": "test/examples/Evm.test.ts",
  "examples/python/README.md": "test/examples/PythonRollup.test.ts",
  "examples/zkvm/README.md": "test/zkvm/nodes.ts"
}

const tarball = `./lignum-${manifest.version}.tgz`
const ptau = "--ptau powersOfTau28_hez_final_20.ptau"

/** The commands of the other guides, by what runs them. */
const listed = {
  "README.md": {
    "run by .ci/run": ["npm ci", "npm test"],
    "run by test/examples/Guides.test.ts": ["npm start"]
  },
  "docs/install.md": {
    "run by test/install/npm.test.ts": [
      "npm init --yes",
      "npm install git+REPOSITORY",
      `npm install ${tarball}`,
      `npm install --global ${tarball}`,
      `npm install --omit=optional ${tarball}`,
      "npm rebuild",
      "npx lignum --version",
      "lignum --version"
    ]
  },
  "docs/ceremony.md": {
    "NOT RUN at this size, which takes hours; test/ceremony runs the same steps for small circuits": [
      "lignum keys start --slots 16 --depth 10 --chain-id 7001 --max-headers 64 " +
      `--contributor Ada --contributor Ben --contributor Cleo --beacon "Ethereum block 24000000" ${ptau} --output start.tar`,
      `lignum keys contribute start.tar --name Ada ${ptau} --output ada.tar`,
      `lignum keys contribute ada.tar --name Ben ${ptau} --output ben.tar`,
      `lignum keys beacon cleo.tar --value VALUE ${ptau} --output beacon.tar`,
      `lignum keys finish beacon.tar ${ptau} --directory keys`,
      `lignum keys verify --directory keys ${ptau} --contribution HASH`
    ]
  },
  "examples/counter/README.md": {},
  "ops/README.md": {
    "run as commands of docs/operating.md, where prover.json is the default": [
      "lignum check deployment join.json --l1 https://l1.example --as-prover",
      "lignum init --join join.json --l1 https://l1.example",
      "lignum balance --config prover.json",
      "lignum register --config prover.json",
      "lignum doctor --config prover.json"
    ],
    "NOT RUN, because they need root and systemd": [
      "sudo useradd --system --home-dir /var/lib/lignum --create-home lignum",
      "sudo cp -rL join.json keys /var/lib/lignum/",
      "sudo chown -R lignum: /var/lib/lignum",
      "sudo -u lignum -H bash",
      "cd",
      "exit",
      "sudo mkdir -p /etc/credstore.encrypted",
      "systemd-ask-password -n | sudo systemd-creds encrypt --name=l1-password - /etc/credstore.encrypted/l1-password",
      "cd \"$(npm root --global)/lignum/ops\"",
      "sudo install -D -m 644 lignum.env /etc/lignum/lignum.env",
      "sudo install -m 644 lignum.service /etc/systemd/system/",
      "sudo systemctl enable --now lignum",
      "journalctl --follow --unit lignum"
    ]
  }
}

const isData = ({ language }) => ["json", "text"].includes(language)

describe("the guides", () => {
  it.each(Object.entries(followed))("%s has its commands where %s finds them", (guide, test) => {
    const name = guide.startsWith("examples/") ? `folder: "${guide.split("/")[1]}"` : guide
    expect(textOf(test)).toContain(name)
    const languages = blocksIn(textOf(guide)).filter((block) => !isData(block)).map(({ language }) => language)
    expect(new Set(languages)).toEqual(new Set(["sh"]))
  })

  it.each(Object.entries(listed))("%s has only the listed commands", (guide, groups) => {
    const commands = blocksIn(textOf(guide)).filter((block) => !isData(block)).flatMap(({ text }) => commandsOf(text))
    expect(new Set(commands)).toEqual(new Set(Object.values(groups).flat()))
  })

  it("include every example", () => {
    expect(pages.filter((page) => page.startsWith("examples/") && !(page in followed || page in listed))).toEqual([])
  })
})
