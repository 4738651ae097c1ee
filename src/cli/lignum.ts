/**
 * The command tree, `lignum <noun> [<verb>]`. Loading all commands takes seconds, so each command has its own file,
 * which is loaded on demand. The nouns' descriptions are here, so that `lignum --help` needs none of those files.
 */
import { Command } from "effect/cli"

type Subcommand = Command.Command<any, never, {}, unknown, Command.Environment>
type Load = () => Promise<Subcommand>

type Noun =
  | { readonly description: string; readonly load: Load }
  | { readonly description: string; readonly verbs: Readonly<Record<string, Load>> }

/** In the order of an operator's day, then of a rollup's. */
const nouns: Readonly<Record<string, Noun>> = {
  devnet: {
    description: "Run a rollup, its L1 and prover nodes on this machine, until Ctrl-C",
    load: async () => (await import("./devnet.ts")).devnet
  },
  init: {
    description: "Write a prover's configuration from a rollup's join.json",
    load: async () => (await import("./init.ts")).init
  },
  config: {
    description: "Explain a node's configuration: show, fields",
    verbs: {
      show: async () => (await import("./config/show.ts")).configShow,
      fields: async () => (await import("./config/fields.ts")).configFields
    }
  },
  register: {
    description: "Register a prover on L1 with its bond, for turns and hints",
    load: async () => (await import("./register.ts")).register
  },
  node: {
    description: "Run a prover node, or one host of an operator, until it is stopped",
    load: async () => (await import("./node.ts")).node
  },
  status: {
    description: "Show whether a running node is well, and what it does",
    load: async () => (await import("./status.ts")).status
  },
  doctor: {
    description: "Find what keeps a prover's node from working, and how to fix it",
    load: async () => (await import("./doctor.ts")).doctor
  },
  balance: {
    description: "Show a prover's ether, bond and credit on L1",
    load: async () => (await import("./balance.ts")).balance
  },
  rewards: {
    description: "List what L1 has credited to a prover",
    load: async () => (await import("./rewards.ts")).rewards
  },
  claim: {
    description: "Pay out the credit that a prover has earned",
    load: async () => (await import("./claim.ts")).claim
  },
  price: {
    description: "Measure a proof, and derive the lowest price that pays for it",
    load: async () => (await import("./price.ts")).price
  },
  updates: {
    description: "Explain a rollup's state updates on L1",
    verbs: {
      explain: async () => (await import("./updates/explain.ts")).updatesExplain
    }
  },
  jobs: {
    description: "Inspect and repair proof jobs: list, show, retry, forget, replay",
    verbs: {
      list: async () => (await import("./jobs/list.ts")).jobsList,
      show: async () => (await import("./jobs/show.ts")).jobsShow,
      retry: async () => (await import("./jobs/retry.ts")).jobsRetry,
      forget: async () => (await import("./jobs/forget.ts")).jobsForget,
      replay: async () => (await import("./jobs/replay.ts")).jobsReplay
    }
  },
  leave: {
    description: "End a prover's registration on L1, which unlocks its bond later",
    load: async () => (await import("./leave.ts")).leave
  },
  withdraw: {
    description: "Return the bond of a prover that has left to its account",
    load: async () => (await import("./withdraw.ts")).withdraw
  },
  authorise: {
    description: "Let a prover's account vouch for the hints of its node",
    load: async () => (await import("./authorise.ts")).authorise
  },
  configure: {
    description: "Write the rollup.json that settles an existing chain",
    load: async () => (await import("./configure.ts")).configure
  },
  simulate: {
    description: "Find up to which gas price a rollup is live, and what it costs",
    load: async () => (await import("./simulate.ts")).simulate
  },
  deploy: {
    description: "Deploy a rollup's contracts to L1, and write what its provers need",
    load: async () => (await import("./deploy.ts")).deploy
  },
  check: {
    description: "Say what a rollup still lacks, with the rule that requires it",
    verbs: {
      ledger: async () => (await import("./check/ledger.ts")).checkLedger,
      prover: async () => (await import("./check/prover.ts")).checkProver,
      source: async () => (await import("./check/source.ts")).checkSource,
      deployment: async () => (await import("./check/deployment.ts")).checkDeployment
    }
  },
  validator: {
    description: "Make a validator's key, and sign checkpoints with it",
    load: async () => (await import("./validator.ts")).validator
  },
  post: {
    description: "Post a rollup's checkpoints to L1, and pay for their blocks",
    load: async () => (await import("./post.ts")).post
  },
  watch: {
    description: "Show a rollup's lag, deadlines, provers and money, without any key",
    load: async () => (await import("./watch.ts")).watch
  },
  locate: {
    description: "Say where a block of the chain is on its way to L1, and when it should settle",
    load: async () => (await import("./locate.ts")).locate
  },
  terms: {
    description: "Change what an existing chain pays provers, and its batches: show, change",
    verbs: {
      show: async () => (await import("./terms/show.ts")).termsShow,
      change: async () => (await import("./terms/change.ts")).termsChange
    }
  },
  propose: {
    description: "Propose a decision: hand-over, switch-off, upgrade, wind-down, governor",
    load: async () => (await import("./propose.ts")).propose
  },
  review: {
    description: "Say what a proposal does, before the owners of a Safe sign it",
    load: async () => (await import("./review.ts")).review
  },
  decide: {
    description: "Complete a decision: send its approvals, and install a successor that is due",
    load: async () => (await import("./decide.ts")).decide
  },
  quote: {
    description: "Ask a running node for a transaction's fee and the maxProverFee to sign",
    load: async () => (await import("./quote.ts")).quote
  },
  keys: {
    description: "Build and check Groth16 keys, alone for development or in a ceremony",
    verbs: {
      build: async () => (await import("./keys/build.ts")).keysBuild,
      verify: async () => (await import("./keys/verify.ts")).keysVerify,
      start: async () => (await import("./keys/start.ts")).keysStart,
      contribute: async () => (await import("./keys/contribute.ts")).keysContribute,
      check: async () => (await import("./keys/check.ts")).keysCheck,
      beacon: async () => (await import("./keys/beacon.ts")).keysBeacon,
      finish: async () => (await import("./keys/finish.ts")).keysFinish
    }
  },
  crs: {
    description: "Get the setup that merged proofs need",
    verbs: {
      fetch: async () => (await import("./crs/fetch.ts")).crsFetch
    }
  },
  "prover-gas": {
    description: "Measure the prover gas of transactions",
    verbs: {
      calibrate: async () => (await import("./prover-gas/calibrate.ts")).proverGasCalibrate
    }
  }
}

/** Loads a noun with the verb that follows it on the command line, or else with all of its verbs. */
const loadNoun = async (name: string, noun: Noun, nextWord = ""): Promise<Subcommand> => {
  if ("load" in noun) return noun.load()
  const verbs = Object.hasOwn(noun.verbs, nextWord) ? [noun.verbs[nextWord]!] : Object.values(noun.verbs)
  return Command.make(name).pipe(Command.withSubcommands(await Promise.all(verbs.map((load) => load()))))
}

/** Shell completion and the wizard offer the flags of all commands. */
const needsAllNouns = (word: string): boolean => /^--(completions|wizard)\b/.test(word)

/** Builds the tree for a command line. The nouns that the line does not name have only their descriptions. */
export const lignum = async (words: ReadonlyArray<string>): Promise<Subcommand> => {
  const position = words.findIndex((word) => Object.hasOwn(nouns, word))
  const commandOf = async (name: string, noun: Noun): Promise<Subcommand> => {
    if (words.some(needsAllNouns)) return loadNoun(name, noun)
    return name === words[position] ? loadNoun(name, noun, words[position + 1]) : Command.make(name)
  }
  const commands = await Promise.all(
    Object.entries(nouns).map(async ([name, noun]) => {
      return Command.withDescription(await commandOf(name, noun), noun.description)
    })
  )
  return Command.make("lignum").pipe(
    Command.withDescription("Prove a rollup's blocks and settle them on L1"),
    Command.withSubcommands(commands)
  )
}
