/**
 * The command tree, `lignum <noun> [<verb>]`. Each command has its own file, which is loaded on demand.
 */
import { Command } from "effect/cli"

const jobs = async () => {
  const [{ jobsList }, { jobsShow }, { jobsRetry }, { jobsForget }, { jobsReplay }] = await Promise.all([
    import("./jobs/list.ts"),
    import("./jobs/show.ts"),
    import("./jobs/retry.ts"),
    import("./jobs/forget.ts"),
    import("./jobs/replay.ts")
  ])
  return Command.make("jobs").pipe(
    Command.withDescription("Inspect and repair proof jobs: list, show, retry, forget, replay"),
    Command.withSubcommands([jobsList, jobsShow, jobsRetry, jobsForget, jobsReplay])
  )
}

const updates = async () =>
  Command.make("updates").pipe(
    Command.withDescription("Explain a rollup's state updates on L1"),
    Command.withSubcommands([(await import("./updates/explain.ts")).updatesExplain])
  )

const keys = async () => {
  const [{ keysBuild }, { keysVerify }, { keysStart }, { keysContribute }, { keysCheck }, { keysBeacon }, { keysFinish }] = await Promise.all([
    import("./keys/build.ts"),
    import("./keys/verify.ts"),
    import("./keys/start.ts"),
    import("./keys/contribute.ts"),
    import("./keys/check.ts"),
    import("./keys/beacon.ts"),
    import("./keys/finish.ts")
  ])
  return Command.make("keys").pipe(
    Command.withDescription("Build and check Groth16 keys, alone for development or in a ceremony"),
    Command.withSubcommands([keysBuild, keysVerify, keysStart, keysContribute, keysCheck, keysBeacon, keysFinish])
  )
}

const proverGas = async () =>
  Command.make("prover-gas").pipe(
    Command.withDescription("Measure the prover gas of transactions"),
    Command.withSubcommands([(await import("./prover-gas/calibrate.ts")).proverGasCalibrate])
  )

const crs = async () =>
  Command.make("crs").pipe(
    Command.withDescription("Get the setup that merged proofs need"),
    Command.withSubcommands([(await import("./crs/fetch.ts")).crsFetch])
  )

const check = async () =>
  Command.make("check").pipe(
    Command.withDescription("Say what a rollup still lacks, with the rule that requires it"),
    Command.withSubcommands([
      (await import("./check/ledger.ts")).checkLedger,
      (await import("./check/prover.ts")).checkProver,
      (await import("./check/deployment.ts")).checkDeployment
    ])
  )

const config = async () =>
  Command.make("config").pipe(
    Command.withDescription("Explain a node's configuration: show, fields"),
    Command.withSubcommands([(await import("./config/show.ts")).configShow, (await import("./config/fields.ts")).configFields])
  )

/** In the order of an operator's day, then of a rollup's. */
const nouns = {
  devnet: async () => (await import("./devnet.ts")).devnet,
  init: async () => (await import("./init.ts")).init,
  config,
  register: async () => (await import("./register.ts")).register,
  node: async () => (await import("./node.ts")).node,
  status: async () => (await import("./status.ts")).status,
  doctor: async () => (await import("./doctor.ts")).doctor,
  balance: async () => (await import("./balance.ts")).balance,
  rewards: async () => (await import("./rewards.ts")).rewards,
  claim: async () => (await import("./claim.ts")).claim,
  price: async () => (await import("./price.ts")).price,
  updates,
  jobs,
  leave: async () => (await import("./leave.ts")).leave,
  withdraw: async () => (await import("./withdraw.ts")).withdraw,
  authorise: async () => (await import("./authorise.ts")).authorise,
  simulate: async () => (await import("./simulate.ts")).simulate,
  deploy: async () => (await import("./deploy.ts")).deploy,
  check,
  validator: async () => (await import("./validator.ts")).validator,
  post: async () => (await import("./post.ts")).post,
  watch: async () => (await import("./watch.ts")).watch,
  propose: async () => (await import("./propose.ts")).propose,
  decide: async () => (await import("./decide.ts")).decide,
  quote: async () => (await import("./quote.ts")).quote,
  keys,
  crs,
  "prover-gas": proverGas
}

const isNoun = (word: string): word is keyof typeof nouns => Object.hasOwn(nouns, word)

/** Loads the part of the tree that a command line needs: the noun that it names, or all nouns if it names none. */
export const lignum = async (words: ReadonlyArray<string>) => {
  const named = words.find(isNoun)
  const wanted = named === undefined ? Object.values(nouns) : [nouns[named]]
  return Command.make("lignum").pipe(
    Command.withDescription("Prove a rollup's blocks and settle them on L1"),
    Command.withSubcommands(await Promise.all(wanted.map((load) => load())))
  )
}
