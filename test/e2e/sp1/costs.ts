export const rounded = (number) => Number(number.toPrecision(3))

/** SP1's prover gas estimates the work of a proof. Unlike the cycles, it includes SP1's precompiles. */
export const costBars = (id, { cycles, gas, proverGas }) => [
  { id: `${id}-cycles`, value: rounded(cycles / gas), unit: "a gas" },
  { id: `${id}-prover-gas`, value: rounded(proverGas / gas), unit: "a gas" }
]
