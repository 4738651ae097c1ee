/**
 * Explains operating system errors and how to fix them.
 */
import { innermostReason } from "./InnermostReason.ts"

const explanations: Readonly<Record<string, string>> = {
  ENOENT: "the file or folder does not exist",
  ENOTDIR: "a part of its path is a file instead of a folder; choose another path",
  EISDIR: "it is a folder instead of a file; choose another path",
  EACCES: "permission denied for this user; check the owner and the mode of the file and of its folders",
  EPERM: "permission denied for this user; check the owner and the mode of the file and of its folders",
  EROFS: "its file system is read-only; mount it for writing, or choose another folder",
  ENOSPC: "its disk is full; free some space",
  EDQUOT: "this user's disk quota is used up; free some space or raise the quota",
  EIO: "the disk failed to read or write it; check the system log for disk errors",
  EMFILE: "this process has too many open files; raise the limit (`ulimit -n`)",
  ENFILE: "the system has too many open files; raise the limit (`fs.file-max`)"
}

interface ErrorFields {
  readonly code?: unknown
  readonly path?: unknown
  readonly pathOrDescriptor?: unknown
  readonly reason?: unknown
  readonly cause?: unknown
}

/** Yields an error and its chain of causes. */
export function* causesOf(error: unknown): Generator<object> {
  const seen = new Set<unknown>()
  for (let each = error; typeof each === "object" && each !== null && !seen.has(each);) {
    seen.add(each)
    yield each
    const { cause, reason } = each as ErrorFields
    each = typeof reason === "object" && reason !== null ? reason : cause
  }
}

/**
 * Explains a common file system error, with the affected file where it is known. Returns undefined for an error whose
 * code is not in `explanations`.
 */
export const systemFault = (
  error: unknown
): { readonly path: string | undefined; readonly reason: string } | undefined => {
  const links = [...causesOf(error)] as ReadonlyArray<ErrorFields>
  const code = links.map((link) => link.code).find((each) => typeof each === "string" && each in explanations) as
    | string
    | undefined
  if (code === undefined) return undefined
  const path = links.flatMap((link) => [link.pathOrDescriptor, link.path]).find((each) =>
    typeof each === "string" && each !== ""
  )
  return { path: path as string | undefined, reason: explanations[code]! }
}

/** Why an operation on a file failed, for any error. */
export const reasonOf = (error: unknown): string => systemFault(error)?.reason ?? innermostReason(error)

/** Whether an error has this code of the operating system, such as `ENOENT`. */
export const hasCode = (error: unknown, code: string): boolean =>
  [...causesOf(error)].some((link: ErrorFields) => link.code === code)
