/**
 * Lets a program pass a secret itself, where a configuration file names the secret's file: `key` in the place of
 * `keyFile`. The secret gets a name that no file has, so that it meets the same checks, and no message shows it.
 */
import { Context, Predicate, Redacted } from "effect"

/** Creates an empty map of secrets by their pseudo file names. */
const noSecrets = (): Map<string, Redacted.Redacted<unknown>> => new Map()

/** The secrets of a program's options, by the names that stand for their files. */
export const GivenSecrets = Context.Reference("lignum/GivenSecrets", { defaultValue: noSecrets })

/**
 * Replaces each secret in a program's options by a pseudo file name. Returns those options, and the context in which
 * the names can be read.
 */
export const nameSecrets = (options: unknown): { named: unknown; secrets: Context.Context<never> } => {
  const secrets = noSecrets()
  const rename = (section: unknown, place: string): unknown => {
    if (!Predicate.isObject(section) || Object.getPrototypeOf(section) !== Object.prototype) return section
    return Object.fromEntries(
      Object.entries(section).map(([name, value]) => {
        const isSecret = /^(key|password|secret|token)$/.test(name) && Redacted.isRedacted(value)
        if (!isSecret || `${name}File` in section) return [name, rename(value, `${place}${name}.`)]
        secrets.set(place + name, value)
        return [`${name}File`, place + name]
      })
    )
  }
  return { named: rename(options, "option://"), secrets: Context.make(GivenSecrets, secrets) }
}
