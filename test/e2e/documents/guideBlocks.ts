/** Finds the `sh` blocks that the guides' tests run. `Guides.test.ts` checks that each of them exists. */
import assert from "node:assert/strict"
import { blocksUnder, textOf } from "./pages.ts"

/** Each block's heading. If the section has several blocks, a pattern selects one. */
export const guideBlocks = {
  "docs/prover/hosts.md": {
    devnet: ["See a cluster survive"],
    addHosts: ["2. Add hosts"],
    dump: ["Back it up", /pg_dump/],
    restore: ["Back it up", /pg_restore/]
  },
  "docs/prover/join.md": {
    join: ["1. Join"],
    watch: ["2. Check that it works", /status/],
    jobs: ["2. Check that it works", /jobs/],
    money: ["3. Collect the first reward"],
    init: ["Step by step", /init/],
    price: ["Step by step", /price/],
    register: ["Step by step", /register/],
    node: ["Step by step", /lignum node/]
  },
  "docs/prover/maintenance.md": {
    follow: ["A new program"],
    backUp: ["Back up and restore"],
    leave: ["Leave", /leave/],
    withdraw: ["Leave", /withdraw/]
  },
  "docs/prover/money.md": {
    price: ["1. Find out whether it pays"],
    rewards: ["4. Keep books"]
  },
  "docs/prover/providers.md": {
    node: ["Proxies"]
  },
  "docs/reference/api.md": {
    read: ["Reading"],
    follow: ["Following"],
    act: ["Acting"],
    quote: ["Fee quotes"]
  },
  "docs/rollup/ceremony.md": {
    begin: ["2. Contribute", /keys start/],
    contribute: ["2. Contribute", /--name Ben/],
    conclude: ["3. Finish"],
    verify: ["4. Verify"]
  },
  "docs/rollup/deployment.md": {
    create: ["1. Gather the validators and the proof system"],
    configure: ["2. Write rollup.json"],
    deploy: ["4. Deploy"],
    check: ["5. Check the result"],
    validate: ["6. Start the validators"]
  },
  "docs/rollup/rehearsal.md": {
    rehearse: ["Rehearse with your L2"]
  },
  "docs/rollup/sequencer.md": {
    restore: ["Restore a backup"],
    post: ["1. Serve the ledger"],
    ask: ["2. Ask for each header"],
    certify: ["3. Have checkpoints signed"]
  },
  "docs/rollup/simulate.md": {
    usual: ["1. Run it"],
    expensive: ["2. Try an expensive week"]
  },
  "docs/rollup/testnet.md": {
    configure: ["1. Configure"],
    up: ["2. Start the rollup"],
    joining: ["3. Add an independent prover"]
  },
  "docs/rollup/up.md": {
    start: ["Operate `lignum up`"]
  },
  "docs/start/devnet.md": {
    devnet: ["1. Start it"],
    report: ["4. Use it in a script"]
  },
  "examples/bls12-381/README.md": {
    build: ["Migrate", /makeKeys/],
    decide: ["Migrate", /propose upgrade/],
    install: ["Migrate", /curl/]
  },
  "examples/bridge/README.md": {
    chain: ["Run it", /anvil/],
    deployment: ["Run it", /umask/],
    programs: ["Run it", /lignum node/],
    use: ["Run it", /user\.ts/]
  },
  "examples/cometbft/README.md": {
    all: ["Run it"],
    pause: ["Break it", /-STOP/],
    resume: ["Break it", /-CONT/]
  },
  "examples/ether-bridge/README.md": {
    play: ["Run it"],
    start: ["Use it as a testnet", /start\.ts/],
    withdraw: ["Use it as a testnet", /withdraw\.ts/],
    check: ["Check the start state"]
  },
  "examples/evm/README.md": {
    build: ["Run it", /go build/],
    chains: ["Run it", /anvil/],
    deployment: ["Run it", /umask/],
    programs: ["Run it", /validator run/],
    traffic: ["Run it", /^node traffic\.ts .*$/]
  },
  "examples/op-stack/README.md": {
    makeKeys: ["Connect a chain", /lignum-sp1 keys/],
    deploy: ["Connect a chain", /lignum deploy/],
    deployGame: ["Connect a chain", /node deploy\.ts/],
    propose: ["Connect a chain", /propose\.ts/]
  },
  "examples/python/README.md": {
    chain: ["Run it", /anvil/],
    deployment: ["Run it", /umask/],
    programs: ["Run it", /lignum post/],
    use: ["Run it", /\/increment/]
  },
  "ops/README.md": {
    givePassword: ["Seal the password"],
    join: ["A prover"],
    up: ["A whole rollup"],
    giveFiles: ["A cluster's host", /useradd/],
    makeKey: ["A cluster's host", /lignum init/],
    register: ["A cluster's host", /lignum register/],
    startNode: ["A cluster's host", /systemctl/],
    startWatcher: ["A rollup's programs"],
    // NOT RUN: they need Docker or Kubernetes. test/e2e/containers runs the programs as the files in ops/ state them.
    buildImage: ["Containers"],
    compose: ["Docker Compose"],
    alias: ["Prepare a node's folder"],
    kubernetes: ["Kubernetes"]
  }
}

/**
 * Returns the `sh` blocks of a page by name. Reading one fails unless the text has exactly one such block.
 *
 * @param text the page, or a part of it, with a test's own values
 */
export const blocksOf = (page: string, text: string = textOf(page)): Record<string, string> => {
  const blocks = {}
  for (const [name, [heading, pattern = /./]] of Object.entries(guideBlocks[page])) {
    const get = () => {
      const found = blocksUnder(text, heading).filter((block) => block.language === "sh" && pattern.test(block.text))
      assert.equal(found.length, 1, `${page} needs one block that matches ${pattern} under "${heading}"`)
      return found[0].text
    }
    Object.defineProperty(blocks, name, { get, enumerable: true })
  }
  return blocks
}
