# A validator for Kubernetes: ops/README.md. The ConfigMap lignum-rollup has join.json.
# The Secret lignum-validator has validator.key, and the values L1_URL and SOURCE_URL.
apiVersion: v1
kind: Service
metadata:
  name: lignum-validator
spec:
  selector: { app: lignum-validator }
  # The page and the metrics are needed most while an alarm makes the pod unready.
  publishNotReadyAddresses: true
  ports:
    - { name: http, port: 4600 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: lignum-validator
spec:
  # Two validators with one key could sign conflicting checkpoints.
  replicas: 1
  serviceName: lignum-validator
  # With the default policy, an update waits until the old pod is ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: lignum-validator }
  template:
    metadata:
      labels: { app: lignum-validator }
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
        - name: validator
          image: localhost/lignum
          imagePullPolicy: IfNotPresent
          args:
            - validator
            - run
            - --join=/etc/lignum/join.json
            - --key-file=/etc/lignum/validator.key
            - --data=/var/lib/lignum
            - --host=0.0.0.0
          env:
            - name: LIGNUM_L1_URL
              valueFrom: { secretKeyRef: { name: lignum-validator, key: L1_URL } }
            - name: LIGNUM_SOURCE_URL
              valueFrom: { secretKeyRef: { name: lignum-validator, key: SOURCE_URL } }
          envFrom:
            - secretRef: { name: lignum-proxy, optional: true }
          ports:
            - { name: http, containerPort: 4600 }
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
              - secret: { name: lignum-validator }
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    # Never delete this volume: it records what the validator has signed.
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 50Gi }
