/**
 * What the marks of the forest mean.
 */
import { unit } from "./NodeStream.ts"

const marks = [
  ["waits for a proof", <rect x="2" y="7" width="16" height="7" />],
  [
    "being proven",
    <>
      <path d="M10 20V8" stroke-dasharray="2 3" />
      <circle cx="10" cy="6" r="4" stroke-dasharray="2 2" />
    </>
  ],
  [
    "in the heaviest tree, ready to settle",
    <>
      <path d="M10 20V8" stroke-width="3" />
      <circle cx="10" cy="6" r="5" class="full" />
    </>
  ],
  [
    "proven, after a gap or twice",
    <>
      <path d="M10 20V8" />
      <circle cx="10" cy="6" r="4" />
    </>
  ],
  ["settled on L1", <rect x="2" y="7" width="16" height="7" class="full wood" />],
  ["checkpoint", <path d="M10 5l6 6-6 6-6-6z" class="full" />],
  [
    "roots: an update, and its submitter",
    <>
      <path d="M3 1c0 6 7 5 7 11M17 1c0 6-7 5-7 11" />
      <circle cx="10" cy="15" r="4" class="full" />
    </>
  ]
] as const

export const Legend = () => (
  <ul class="legend">
    <li>
      A tree is a proof. Its crown shows the prover, and is larger for more prover gas. The arrow keys lead from{" "}
      {unit.value.one} to {unit.value.one}, and up to merged proofs.
    </li>
    {marks.map(([meaning, mark]) => (
      <li key={meaning}>
        <svg viewBox="0 0 20 20" aria-hidden="true">{mark}</svg>
        {meaning}
      </li>
    ))}
  </ul>
)
