import { Context } from "effect"

/** Is called with each secret that is read, so that the command line can keep it out of its error message. */
export const OnSecretRead = Context.Reference<(text: string) => void>("lignum/OnSecretRead", {
  defaultValue: () => () => {}
})
