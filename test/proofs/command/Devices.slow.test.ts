// @module-tag realtime
/** A confined command on a machine that has just booted. Plain files and scripts are STAND-INS for NVIDIA's driver. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import fs from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { onTestFinished, vi } from "vitest"
import { scratchFolder } from "../../../src/platform/files/ScratchFolder.ts"
import { DriverFolders } from "../../../src/platform/process/confinement/Devices.ts"
import { start } from "./resident.ts"

const boot = Effect.fnUntraced(function*(cards) {
  vi.stubEnv("SP1_GPU", cards)
  onTestFinished(() => vi.unstubAllEnvs())
  const devices = yield* scratchFolder(tmpdir())
  const programs = yield* scratchFolder(tmpdir())
  const command = yield* Effect.provideService(start(), DriverFolders, { devices, programs })
  const at = (name) => join(devices, name)
  command.write("devices", JSON.stringify(["nvidia0", "nvidia-uvm"].map(at)))
  const install = (name, device) =>
    fs.writeFileSync(join(programs, name), `#!/bin/sh\n: > ${at(device)}`, { mode: 0o700 })
  const installTools = () => [install("nvidia-smi", "nvidia0"), install("nvidia-modprobe", "nvidia-uvm")]
  return { command, at, installTools }
})

it.live("has the devices that only NVIDIA's programs can make", () =>
  Effect.gen(function*() {
    const { command, installTools } = yield* boot("0")
    installTools()
    yield* command.prove("cuda")
    expect(command.starts("prove")).toHaveLength(1)
  }))

it.live("gets a device that appears or is made again after its start, without a further failure", () =>
  Effect.gen(function*() {
    const { at, command } = yield* boot("0")
    fs.writeFileSync(at("nvidia0"), "")
    expect((yield* Effect.flip(command.prove("cuda"))).message).toMatch(/ENOENT.*nvidia-uvm/)
    fs.writeFileSync(at("nvidia-uvm"), "")
    yield* command.prove("cuda")
    fs.writeFileSync(at("new"), "")
    fs.renameSync(at("new"), at("nvidia0"))
    yield* Effect.andThen(command.prove("cuda"), command.prove("cuda"))
    expect(command.starts("prove")).toHaveLength(3)
  }))

it.live("starts none of NVIDIA's programs without a GPU", () =>
  Effect.gen(function*() {
    const { at, command, installTools } = yield* boot("")
    installTools()
    yield* command.prove()
    expect(fs.existsSync(at("nvidia-uvm"))).toBe(false)
  }))
