/**
 * Chooses the variables that a confined program gets. All others may hold a secret, such as a provider's API key.
 */
import { delimiter, isAbsolute, resolve } from "node:path"

export type Variables = Readonly<Record<string, string>>

const usualNames = [
  /^(PATH|LD_LIBRARY_PATH|LANG|LC_\w+|TZ|PYENV_VERSION)$/,
  /^(SSL_CERT_(FILE|DIR)|NODE_EXTRA_CA_CERTS|NODE_USE_ENV_PROXY)$/,
  /^(HTTPS?|NO)_PROXY$/i,
  /^(GOMAXPROCS|GOMEMLIMIT|GOGC|OMP_NUM_THREADS)$/,
  /^(SP1|RUST|RAYON|CUDA|NVIDIA)_(?!\w*(PRIVATE_KEY|SECRET|PASSWORD|TOKEN|API_KEY))/
]

/** Whether an environment variable is on the allowlist that a confined program gets by default. */
export const isUsualVariable = (name: string): boolean => usualNames.some((pattern) => pattern.test(name))

/** The absolute paths in a value such as that of PATH. */
export const pathsIn = (value: string = ""): ReadonlyArray<string> => value.split(delimiter).filter(isAbsolute)

/**
 * The variables from which empty and relative entries are removed. The launcher starts in the program's folder before
 * it is confined, and would load a shell or a library from there.
 */
const searchPaths: ReadonlyArray<string> = ["PATH", "LD_LIBRARY_PATH"]

/** Returns the variables that pass by default, and those that the operator has allowed. */
export const chooseVariables = (all: NodeJS.ProcessEnv, allowed: ReadonlyArray<string>): Variables =>
  Object.fromEntries(
    Object.entries(all)
      .filter(([name]) => isUsualVariable(name) || allowed.includes(name))
      .map(([name, value = ""]) => [name, searchPaths.includes(name) ? pathsIn(value).join(delimiter) : value])
  )

/** Lists the folders of this process's PATH as absolute paths, because a program runs in another folder. */
export const listSearchPath = (): ReadonlyArray<string> =>
  process.env["PATH"]?.split(delimiter).map((folder) => resolve(folder)) ?? []
