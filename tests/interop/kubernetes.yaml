# The servers of interop/kubernetes, which fills in IMAGE.  They start in the same way
# as those of HashiCorp's chart, and have the same user, limits and readiness probe.
apiVersion: v1
kind: Service
metadata: { name: server }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: server }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: server }
spec:
  serviceName: server
  replicas: 3
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: server } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
  template:
    metadata: { labels: { app: server } }
    spec:
      securityContext: { runAsUser: 100, runAsGroup: 1000, fsGroup: 1000, runAsNonRoot: true }
      volumes:
        - { name: config, configMap: { name: config } }
        - { name: tls, secret: { secretName: tls } }
        - { name: extra, emptyDir: {} }
      containers:
        - name: consul
          image: IMAGE
          imagePullPolicy: Never
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          env:
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: CONSUL_HTTP_ADDR, value: "https://localhost:8501" }
            - { name: CONSUL_CACERT, value: /consul/tls/consul-agent-ca.pem }
          command:
            - /bin/sh
            - -ec
            - |
              cp /consul/config/meta.json /consul/extra-config
              sed -Ei "s/POD_IP/$POD_IP/" /consul/extra-config/meta.json
              exec /usr/local/bin/docker-entrypoint.sh consul agent -advertise="$POD_IP" \
                  -config-dir=/consul/config -config-dir=/consul/extra-config
          volumeMounts:
            - { name: data, mountPath: /consul/data }
            - { name: config, mountPath: /consul/config }
            - { name: extra, mountPath: /consul/extra-config }
            - { name: tls, mountPath: /consul/tls }
          readinessProbe:
            initialDelaySeconds: 5
            periodSeconds: 3
            timeoutSeconds: 5
            failureThreshold: 2
            exec:
              command:
                - /bin/sh
                - -ec
                - curl -k https://127.0.0.1:8501/v1/status/leader 2>/dev/null | grep -E '".+"'
