# A prover's node for Kubernetes: ops/README.md. The ConfigMap lignum-rollup has join.json.
# The Secret lignum-node has prover.json, l1.key and any password file. The image has the proving keys in /keys.
apiVersion: v1
kind: Service
metadata:
  name: lignum-node
spec:
  selector: { app: lignum-node }
  # The page and the metrics are needed most while an alarm makes the pod unready.
  publishNotReadyAddresses: true
  ports:
    - { name: http, port: 7710 }
    - { name: gossip, port: 7720 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: lignum-node
spec:
  # Two nodes must not share an L1 account.
  replicas: 1
  serviceName: lignum-node
  # With the default policy, an update waits until the old pod is ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: lignum-node }
  template:
    metadata:
      labels: { app: lignum-node }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 90
      securityContext:
        # Any ids work. On OpenShift, which assigns them, delete these three.
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 20001
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: node
          image: localhost/lignum
          imagePullPolicy: IfNotPresent
          args: [node, --config=/etc/lignum/prover.json]
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - { name: LIGNUM_DATA, value: /var/lib/lignum }
            - { name: LIGNUM_PROVING_KEYS, value: /keys }
            - { name: LIGNUM_GOSSIP_LISTEN, value: /ip4/0.0.0.0/tcp/7720 }
            - { name: LIGNUM_API_HOST, value: 0.0.0.0 }
            - name: LIGNUM_API_HOST_NAMES
              value: >-
                lignum-node, lignum-node.$(NAMESPACE), lignum-node.$(NAMESPACE).svc,
                lignum-node.$(NAMESPACE).svc.cluster.local
          envFrom:
            - secretRef: { name: lignum-proxy, optional: true }
          ports:
            - { name: http, containerPort: 7710 }
            - { name: gossip, containerPort: 7720 }
          startupProbe: { httpGet: { path: /livez, port: http }, timeoutSeconds: 10, failureThreshold: 60 }
          livenessProbe: { httpGet: { path: /livez, port: http }, timeoutSeconds: 10, failureThreshold: 18 }
          readinessProbe: { httpGet: { path: /readyz, port: http }, timeoutSeconds: 10 }
          resources:
            requests: { cpu: 1 }
            # The node takes no job that needs more memory than this.
            limits: { memory: 8Gi }
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/lignum, readOnly: true }
            - { name: data, mountPath: /var/lib/lignum }
            - { name: tmp, mountPath: /tmp }
            - { name: shm, mountPath: /dev/shm }
      volumes:
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - configMap: { name: lignum-rollup }
              - secret: { name: lignum-node }
        - { name: tmp, emptyDir: {} }
        # SP1 keeps its traces there, and a pod's usual 64 MB are too few.
        - { name: shm, emptyDir: { medium: Memory } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
