/** A STAND-IN for a kubelet: turns the manifests of `ops/kubernetes` into containers, and prepares their volumes. */
import { loadAll } from "js-yaml"
import { execSync } from "node:child_process"
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { textOf } from "../documents/pages.ts"

const namespace = "rollup"
const manifestOf = (program) => loadAll(textOf(`ops/kubernetes/${program}.yaml`))

/** The variables by which every pod learns of a Service. */
const linksTo = ({ metadata, spec: { ports } }) => {
  const prefix = metadata.name.toUpperCase().replaceAll("-", "_")
  const address = "10.96.0.1"
  const ofPorts = ports.flatMap(({ name, port }) => [
    [`SERVICE_PORT_${name.toUpperCase()}`, port],
    [`PORT_${port}_TCP`, `tcp://${address}:${port}`],
    [`PORT_${port}_TCP_PROTO`, "tcp"],
    [`PORT_${port}_TCP_PORT`, port],
    [`PORT_${port}_TCP_ADDR`, address]
  ])
  const usual = { SERVICE_HOST: address, SERVICE_PORT: ports[0].port, PORT: `tcp://${address}:${ports[0].port}` }
  return [...Object.entries(usual), ...ofPorts].map(([name, value]) => [`${prefix}_${name}`, value])
}

const services = [
  { metadata: { name: "kubernetes" }, spec: { ports: [{ name: "https", port: 443 }] } },
  ...["node", "post", "validator"].map((program) => manifestOf(program)[0])
]

const expand = (text, env) => text.replaceAll(/\$\((\w+)\)/g, (written, name) => env[name] ?? written)

const variablesOf = (container, objects) => {
  const env = { HOME: "/", ...Object.fromEntries(services.flatMap(linksTo)) }
  for (const { secretRef } of container.envFrom) Object.assign(env, objects[secretRef.name])
  for (const { name, value, valueFrom: { fieldRef, secretKeyRef } = {} } of container.env) {
    if (secretKeyRef) env[name] = objects[secretKeyRef.name][secretKeyRef.key]
    else env[name] = fieldRef?.fieldPath === "metadata.namespace" ? namespace : expand(value, env)
  }
  return env
}

/** Writes files as a volume of Secrets and ConfigMaps has them. */
export const project = (folder, files, mode) => {
  const version = "..2026_01_31_12_00_00.1234567890"
  mkdirSync(join(folder, version), { recursive: true })
  symlinkSync(version, join(folder, "..data"))
  for (const [name, content] of Object.entries(files)) {
    writeFileSync(join(folder, version, name), content, { mode })
    symlinkSync(join("..data", name), join(folder, name))
  }
}

const makeVolume = (folder, { emptyDir, projected } = {}, objects) => {
  if (!projected) return mkdirSync(emptyDir ? folder : join(folder, "lost+found"), { recursive: true })
  const files = projected.sources.map(({ configMap, secret }) => objects[(configMap ?? secret).name])
  // Kubernetes reads a leading 0 as octal, and js-yaml does not.
  project(folder, Object.assign({}, ...files), Number.parseInt(projected.defaultMode, 8))
}

/** What `fsGroup` does to a volume before each start of a pod. */
export const openToGroup = (folder, group, rights) =>
  execSync(`chgrp -R ${group} . && chmod -R ug+${rights}X . && find . -type d -exec chmod g+s {} +`, { cwd: folder })

/** Prepares a start of a program. Its volumes are in `folder`, and stay there for the next start. */
export const prepare = (program, folder, { files, join: joinFile, keys, proxy, urls }) => {
  const [service, { spec: { template } }] = manifestOf(program)
  const { containers: [container], securityContext: { fsGroup, runAsGroup, runAsUser }, volumes } = template.spec
  const objects = {
    "lignum-rollup": { "join.json": joinFile },
    "lignum-proxy": proxy,
    [`lignum-${program}`]: { ...files[program], ...program === "validator" && urls }
  }
  const mounts = container.volumeMounts.map(({ mountPath, name, readOnly }) => {
    const path = join(folder, name)
    if (!existsSync(path)) makeVolume(path, volumes.find((volume) => volume.name === name), objects)
    openToGroup(path, fsGroup, readOnly ? "r" : "rw")
    return `${path}:${mountPath}:${readOnly ? "ro" : "rw"}`
  })
  const env = variablesOf(container, objects)
  const { livenessProbe, ports, readinessProbe, resources, startupProbe } = container
  const domains = ["", `.${namespace}`, `.${namespace}.svc`, `.${namespace}.svc.cluster.local`]
  return {
    args: container.args.map((word) => expand(word, env)),
    env,
    mounts: program === "node" ? [...mounts, `${keys}:/keys:ro`] : mounts,
    user: runAsUser,
    groups: [runAsGroup, fsGroup],
    mebibytes: 1_024 * /^(\d+)Gi$/.exec(resources.limits.memory)[1],
    port: ports.find(({ name }) => name === readinessProbe.httpGet.port).containerPort,
    probes: [startupProbe, livenessProbe, readinessProbe].map(({ httpGet }) => httpGet.path),
    names: domains.map((domain) => service.metadata.name + domain)
  }
}
