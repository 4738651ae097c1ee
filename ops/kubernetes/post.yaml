# `lignum post` for Kubernetes: ops/README.md. The ConfigMap lignum-rollup has join.json.
# The Secret lignum-post has rollup.json, and the key, password and validators' files that it names.
apiVersion: v1
kind: Service
metadata:
  name: lignum-post
spec:
  selector: { app: lignum-post }
  # The page and the metrics are needed most while an alarm makes the pod unready.
  publishNotReadyAddresses: true
  ports:
    - { name: http, port: 4500 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: lignum-post
spec:
  # A second replica is a standby.
  replicas: 1
  serviceName: lignum-post
  # With the default policy, an update waits until the old pod is ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: lignum-post }
  template:
    metadata:
      labels: { app: lignum-post }
    spec:
      automountServiceAccountToken: false
      securityContext:
        # Any ids work. On OpenShift, which assigns them, delete these three.
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 20001
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: post
          image: localhost/lignum
          imagePullPolicy: IfNotPresent
          args:
            - post
            - --config=/etc/lignum/rollup.json
            - --data=/var/lib/lignum
            - --host=0.0.0.0
            - --port=4500
            - --host-name=lignum-post
            - --host-name=lignum-post.$(NAMESPACE)
            - --host-name=lignum-post.$(NAMESPACE).svc
            - --host-name=lignum-post.$(NAMESPACE).svc.cluster.local
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
          envFrom:
            - secretRef: { name: lignum-proxy, optional: true }
          ports:
            - { name: http, containerPort: 4500 }
          startupProbe: { httpGet: { path: /livez, port: http }, timeoutSeconds: 10, failureThreshold: 60 }
          livenessProbe: { httpGet: { path: /livez, port: http }, timeoutSeconds: 10, failureThreshold: 18 }
          readinessProbe: { httpGet: { path: /readyz, port: http }, timeoutSeconds: 10 }
          resources:
            requests: { cpu: 100m }
            limits: { memory: 1Gi }
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/lignum, readOnly: true }
            - { name: data, mountPath: /var/lib/lignum }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - configMap: { name: lignum-rollup }
              - secret: { name: lignum-post }
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi }
