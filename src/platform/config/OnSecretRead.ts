import { Context } from "effect"

/** Hears each value, so that the command line can keep it out of its error message. */
export const OnSecretRead = Context.Reference<(text: string) => void>("lignum/OnSecretRead", {
  defaultValue: () => () => {}
})
