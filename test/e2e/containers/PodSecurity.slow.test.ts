// @module-tag realtime
// @module-tag internet
// @module-tag kubernetes
/** A real API server and controller take `ops/kubernetes`, in a network namespace of their own. No kubelet runs. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { openNamespace } from "../../support/internet/Namespace.ts"
import { until } from "../../support/until.ts"
import { temporaryFolder } from "../examples/guideShell.ts"

it.live("Kubernetes admits the three pods under the Pod Security level `restricted`", () =>
  Effect.gen(function*() {
    const at = yield* temporaryFolder
    const cluster = yield* openNamespace
    const start = (command) => cluster.spawn(command.split(/\s+/), "ignore")
    const kubectl = (words) => cluster.run(`kubectl --kubeconfig ${at}/config --cache-dir ${at}/cache ${words}`)
    yield* cluster.run(`openssl genrsa -out ${at}/key 2048 && echo test,admin,admin,system:masters > ${at}/tokens`)
    yield* kubectl("config set-cluster here --server https://127.0.0.1:6443")
    yield* kubectl(`config set-cluster here --certificate-authority ${at}/apiserver.crt`)
    yield* kubectl("config set-credentials admin --token test")
    yield* kubectl("config set-context here --cluster here --user admin")
    yield* kubectl("config use-context here")
    yield* start(`etcd --data-dir ${at}/etcd --unsafe-no-fsync`)
    yield* start(`kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir ${at} --token-auth-file ${at}/tokens
      --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none
      --service-account-issuer here --service-account-key-file ${at}/key --service-account-signing-key-file ${at}/key`)
    yield* until("the API server is ready", kubectl("get --raw /readyz"))
    yield* start(`kube-controller-manager --kubeconfig ${at}/config --secure-port 0 --leader-elect=false
      --controllers statefulset,serviceaccount`)
    yield* until("pods have an account", kubectl("get serviceaccount default"))

    const labels = ["enforce", "warn"].map((mode) => `pod-security.kubernetes.io/${mode}=restricted`)
    yield* kubectl(`label namespace default ${labels.join(" ")}`)
    const refusal = yield* kubectl("run unrestricted --image localhost/lignum 2>&1 || true")
    assert.include(refusal, "forbidden: violates PodSecurity")
    yield* kubectl(`apply --validate=strict --warnings-as-errors --filename '${packageRoot}/ops/kubernetes'`)
    yield* until("the pods are admitted", kubectl("get pods lignum-node-0 lignum-post-0 lignum-validator-0"))
  }))
