/** Runs the tests of a group in `groups.ts` for Stryker. */
import { defineConfig } from "vitest/config"
import { LikelyKillerFirst, runRecorder } from "./LikelyKillerFirst.ts"
import { warmPool } from "./WarmPool.ts"

export default defineConfig({
  // Stryker overrides `test.pool`, and accepts only the built-in pools.
  plugins: [{
    name: "warm-pool",
    configureVitest: ({ project }) => void Object.assign(project.config, { pool: warmPool.name, poolRunner: warmPool })
  }],
  test: {
    root: process.cwd(),
    include: JSON.parse(process.env.LIGNUM_TEST_FILES),
    exclude: ["**/*.{slow,heavy,long}.test.ts"],
    sequence: { sequencer: LikelyKillerFirst },
    reporters: [runRecorder],
    isolate: false,
    testTimeout: 60_000,
    tags: [{ name: "realtime" }]
  }
})
