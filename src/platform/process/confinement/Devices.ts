/**
 * The devices that a confined program may use.
 *
 * Many machines have no device for CUDA after a reboot, until the first CUDA program makes them through a setuid
 * program. A confined program cannot do that, and its rules hold only the devices that existed at its start.
 */
import { Context, Effect } from "effect"
import { existsSync, lstatSync, readdirSync } from "node:fs"
import { join } from "node:path"
import { runProgram } from "../RunProgram.ts"

interface Folders {
  readonly devices: string
  /** NVIDIA's programs run unconfined, so they never come from PATH, which may lead into a team's folder. */
  readonly programs: string
}

/** Where a GPU's driver has its files. Tests use other folders. */
export const DriverFolders: Context.Reference<Folders> = Context.Reference("lignum/DriverFolders", {
  defaultValue: () => ({ devices: "/dev", programs: "/usr/bin" })
})

const allowedNames = /^(null|zero|full|u?random|shm|nvidia.*|dri|kfd|dxg)$/

export interface Device {
  readonly path: string
  /** It changes when a driver makes the device again. */
  readonly inode: number
}

/** Lists the allowed devices, without links, which could lead anywhere. */
export const listDevices = (folder: string): ReadonlyArray<Device> =>
  readdirSync(folder).filter((name) => allowedNames.test(name)).flatMap((name) => {
    const path = join(folder, name)
    const entry = lstatSync(path, { throwIfNoEntry: false })
    return entry === undefined || entry.isSymbolicLink() ? [] : [{ path, inode: entry.ino }]
  })

/** Lets NVIDIA's programs make the cards' devices and CUDA's own. If they fail, CUDA reports what it lacks. */
export const makeGpuDevices = Effect.fnUntraced(function*({ devices, programs }: Folders): Effect.fn.Return<void> {
  if (existsSync(join(devices, "nvidia-uvm"))) return
  for (const [name, ...words] of [["nvidia-smi", "-L"], ["nvidia-modprobe", "-u", "-c=0"]] as const) {
    const running = runProgram([join(programs, name), ...words], { variables: {} })
    yield* Effect.ignore(Effect.timeout(running, "1 minute"))
  }
})
