/**
 * Finds the program `bb`. Its package is optional, so it is loaded only when it is needed.
 */

export const bbMissing = "the optional package @aztec/bb.js is not installed, or has no program for this platform: " +
  "install lignum's full package without --omit=optional, on Linux or macOS with x64 or arm64"

/** The path of `bb`, or null if there is none. */
export const findBbBinary = async (): Promise<string | null> => {
  try {
    return (await import("@aztec/bb.js/platform")).findBbBinary()
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ERR_MODULE_NOT_FOUND") return null
    throw error
  }
}
