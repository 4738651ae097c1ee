/**
 * Paths as people type them where no shell expands them.
 */
import { existsSync } from "node:fs"
import { resolve } from "node:path"
import { homeFolder } from "../process/Folders.ts"

const home = /^(~|\$HOME|\$\{HOME\})(?=\/|$)/

/** Another user's home folder, or a variable of a shell or of Windows. */
const shellWord = /^(~[a-z_][\w-]*\/|\$\{?[a-z_]|%\w+%)/i

/**
 * Removes spaces around a path, and expands a leading `~` or `$HOME`. A file that has this very name is meant as it
 * is, so that a node still finds data in a folder named `~`.
 *
 * @param folder at which a relative path starts
 */
export const expandPath = (text: string, folder: string): string => {
  const expanded = text.trim().replace(home, homeFolder)
  return expanded === text || existsSync(resolve(folder, text)) ? text : expanded
}

/** Whether a path begins with something that only a shell could expand. */
export const needsShell = (text: string, folder: string) => shellWord.test(text) && !existsSync(resolve(folder, text))
