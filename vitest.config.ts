import { join } from "node:path"
import { defineConfig } from "vitest/config"
import { BaseSequencer, type TestSpecification } from "vitest/node"
import { postgresPrograms } from "./src/devnet/PostgresServer.ts"
import { buildFolder, packageRoot } from "./src/platform/process/Folders.ts"
import { whyNoInternet } from "./test/internet/needs.ts"
import { chromiumProgram } from "./test/page/Chromium.ts"
import { opensslProgram, pgbouncerProgram } from "./test/store/programs.ts"

/** Folders whose tests take longest, mostly because they wait for processes and chains. They start first, so that no core is idle at the end. */
const longest = [
  "mutants",
  "geth",
  "shapes",
  "install",
  "examples",
  "guides",
  "e2e",
  "chaos",
  "gossip/adversaries",
  "attacks",
  "bench",
  "circuits",
  "ceremony",
  "settlement",
  "cli",
  "differential",
  "l1",
  "proofs",
  "cluster",
  "jobs"
]

const rank = ({ moduleId }: TestSpecification): number => {
  const found = longest.findIndex((folder) => moduleId.includes(`/test/${folder}/`))
  return found < 0 ? longest.length : found
}

class LongestFirst extends BaseSequencer {
  override async sort(files: Array<TestSpecification>): Promise<Array<TestSpecification>> {
    return (await super.sort(files)).toSorted((left, right) => rank(left) - rank(right))
  }
}

export default defineConfig({
  // The examples import the package's entry points.
  resolve: { tsconfigPaths: true },
  test: {
    include: ["test/**/*.test.ts"],
    // A file gets a tag by a line like `// @module-tag postgres`, and a single test by its option `tags`.
    tags: [
      { name: "postgres", description: "needs PostgreSQL", skip: postgresPrograms() === undefined },
      { name: "openssl", description: "needs the program openssl", skip: opensslProgram() === undefined },
      { name: "pgbouncer", description: "needs PgBouncer", skip: pgbouncerProgram() === undefined },
      { name: "browser", description: "needs Chromium", skip: chromiumProgram() === undefined },
      { name: "internet", description: "needs network namespaces", skip: whyNoInternet() !== undefined },
      { name: "heavy", description: "runs only by `npm run heavy`", timeout: 1_800_000 },
      { name: "long", description: "is too heavy for CI, and runs only by `npm run long`" }
    ],
    // Proofs, compilers and chains run in these tests, and other programs may need the machine: only a test that hangs should ever reach this.
    testTimeout: 900_000,
    hookTimeout: 900_000,
    // The processes and threads that tests start share Node's compiled code.
    env: { NODE_COMPILE_CACHE: join(buildFolder, "node") },
    pool: "forks",
    // Node loads the sources itself, as it does for users. Through Vite, simulations take a tenth more time.
    server: { deps: { external: ["src/", "bench/"].map((folder) => new RegExp(`^${RegExp.escape(join(packageRoot, folder))}`)) } },
    // Each process imports everything once, not once for every file: a fifth of the time.
    isolate: false,
    // More than there are cores: most tests wait for chains, databases and processes half of the time. Still more would slow the
    // nodes that run in real time, and those would have more blocks to prove.
    maxWorkers: 3,
    sequence: { sequencer: LongestFirst }
  }
})
