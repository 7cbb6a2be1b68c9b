# A cell on Kubernetes, with a PostgreSQL that somebody else runs. The Secret queen-cell holds the passwords and
# tokens, see docs/operators/installing.md. Each JVM is sized for the limits of its container. There is no standby broker.
apiVersion: v1
kind: ConfigMap
metadata: { name: queen-cell }
data:
  PG_HOST: postgres.example
  PG_USER: queencell
  PG_DB: queencell
  PG_SSLMODE: verify-full
  # From the ConfigMap queen-cell-ca; or the word system, for a public certificate authority.
  PG_SSLROOTCERT: /etc/queencell/ca/ca.pem
  PXDB_HOST: postgres.example
  PXDB_USER: queencell
  PXDB_DB: queencell
  PXDB_SSLMODE: verify-full
  PXDB_SSLROOTCERT: /etc/queencell/ca/ca.pem
  QUEENCELL_STATE_CELL: main
  QUEENCELL_STATE_URL: http://queen-cell-state:6720
  QUEENCELL_BROKER_URL: http://queen-cell-broker:6632
  QUEEN_TENANCY_HEADER: "true"
  QUEEN_KV_TRUSTED_PROXY: "true"
  QUEEN_PROXY_OPERATOR_ENABLED: "true"
  # Or public or trusted, see docs/operators/going-public.md.
  QUEENCELL_PROXY_TARGETS: "off"
  # The addresses of the ingress, whose X-Forwarded-For names the client. Without them all users share one sign-in rate
  # limit. Any pod in these ranges can claim any client address, so narrow them to your ingress.
  QUEENCELL_PROXY_TRUSTED_PROXIES: 10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,100.64.0.0/10,fc00::/7
---
# The broker and the tenant-state service have no TLS, so only the cell's own pods may reach them.
# To scrape the broker, allow Prometheus here, and give it BROKER_TOKEN, with which it can act as any tenant.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: queen-cell }
spec:
  podSelector:
    matchLabels: { app: queen-cell }
    matchExpressions: [{ key: service, operator: In, values: [broker, state] }]
  policyTypes: [Ingress]
  ingress:
    - from: [{ podSelector: { matchLabels: { app: queen-cell } } }]
---
# The proxy's metrics name tenants, so only the namespace of Prometheus may read them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: queen-cell-proxy }
spec:
  podSelector: { matchLabels: { app: queen-cell, service: proxy } }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 6711 }]
    - ports: [{ port: 6712 }]
      from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
---
apiVersion: v1
kind: Service
metadata: { name: queen-cell-state }
spec:
  selector: { app: queen-cell, service: state }
  ports: [{ name: http, port: 6720 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: queen-cell-state }
spec:
  replicas: 1
  selector: { matchLabels: { app: queen-cell, service: state } }
  template:
    metadata: { labels: { app: queen-cell, service: state } }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, fsGroup: 10001, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: state
          image: localhost/queen-cell:5.0.0
          args: [state]
          envFrom: [{ configMapRef: { name: queen-cell } }]
          env:
            - { name: PXDB_PASSWORD, valueFrom: { secretKeyRef: { name: queen-cell, key: PG_PASSWORD } } }
            - { name: QUEENCELL_ADMIN_TOKEN, valueFrom: { secretKeyRef: { name: queen-cell, key: ADMIN_TOKEN } } }
            - { name: QUEENCELL_EDGE_TOKEN, valueFrom: { secretKeyRef: { name: queen-cell, key: EDGE_TOKEN } } }
            - { name: QUEENCELL_BROKER_TOKEN, valueFrom: { secretKeyRef: { name: queen-cell, key: BROKER_TOKEN } } }
            - { name: QUEEN_PROXY_JWT_SECRET, valueFrom: { secretKeyRef: { name: queen-cell, key: SESSION_SECRET } } }
            - name: QUEENCELL_SQS_SECRET
              valueFrom: { secretKeyRef: { name: queen-cell, key: SQS_SECRET, optional: true } }
            - { name: QUEENCELL_OPERATOR_PASSWORD, valueFrom: { secretKeyRef: { name: queen-cell, key: OPERATOR_PASSWORD } } }
          ports: [{ name: http, containerPort: 6720 }]
          resources: { requests: { cpu: 100m }, limits: { cpu: "1", memory: 512Mi } }
          securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          # A day: the port opens after the migrations, and a killed migration starts over. A failed start exits by itself.
          startupProbe: { httpGet: { path: /live, port: http }, periodSeconds: 2, failureThreshold: 43200 }
          livenessProbe: { httpGet: { path: /live, port: http }, timeoutSeconds: 5 }
          readinessProbe: { httpGet: { path: /ready, port: http }, periodSeconds: 5, timeoutSeconds: 5 }
          volumeMounts: [{ name: data, mountPath: /var/lib/queencell }, { name: ca, mountPath: /etc/queencell/ca }]
      volumes: [{ name: data, emptyDir: {} }, { name: ca, configMap: { name: queen-cell-ca, optional: true } }]
---
apiVersion: v1
kind: Service
metadata: { name: queen-cell-broker }
spec:
  selector: { app: queen-cell, service: broker }
  ports: [{ name: http, port: 6632 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: queen-cell-broker }
spec:
  serviceName: queen-cell-broker
  replicas: 1
  selector: { matchLabels: { app: queen-cell, service: broker } }
  template:
    metadata: { labels: { app: queen-cell, service: broker } }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, fsGroup: 10001, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: broker
          image: localhost/queen-cell:5.0.0
          args: [broker]
          envFrom: [{ configMapRef: { name: queen-cell } }]
          env:
            - { name: PG_PASSWORD, valueFrom: { secretKeyRef: { name: queen-cell, key: PG_PASSWORD } } }
            - { name: QUEENCELL_BROKER_TOKEN, valueFrom: { secretKeyRef: { name: queen-cell, key: BROKER_TOKEN } } }
            - name: QUEENCELL_QUEUE_KEY
              valueFrom: { secretKeyRef: { name: queen-cell, key: QUEUE_KEY, optional: true } }
          ports: [{ name: http, containerPort: 6632 }]
          resources: { limits: { cpu: "1", memory: 1Gi } }
          securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          startupProbe: { httpGet: { path: /live, port: http }, periodSeconds: 2, failureThreshold: 150 }
          livenessProbe: { httpGet: { path: /live, port: http }, timeoutSeconds: 5 }
          # Not /ready: while the database is away, pushes must still reach the spool.
          readinessProbe: { httpGet: { path: /live, port: http }, periodSeconds: 5, timeoutSeconds: 5 }
          volumeMounts: [{ name: data, mountPath: /var/lib/queencell }, { name: ca, mountPath: /etc/queencell/ca }]
      volumes: [{ name: ca, configMap: { name: queen-cell-ca, optional: true } }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 2Gi } } }
---
apiVersion: v1
kind: Service
metadata: { name: queen-cell-proxy }
spec:
  selector: { app: queen-cell, service: proxy }
  ports: [{ name: http, port: 6711 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: queen-cell-proxy }
spec:
  serviceName: queen-cell-proxy
  replicas: 1
  selector: { matchLabels: { app: queen-cell, service: proxy } }
  template:
    metadata: { labels: { app: queen-cell, service: proxy } }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, fsGroup: 10001, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: proxy
          image: localhost/queen-cell:5.0.0
          args: [proxy]
          envFrom: [{ configMapRef: { name: queen-cell } }]
          env:
            - { name: QUEENCELL_EDGE_TOKEN, valueFrom: { secretKeyRef: { name: queen-cell, key: EDGE_TOKEN } } }
          ports: [{ name: http, containerPort: 6711 }, { name: metrics, containerPort: 6712 }]
          resources: { limits: { cpu: "1", memory: 512Mi } }
          securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          startupProbe: { httpGet: { path: /live, port: http }, periodSeconds: 2, failureThreshold: 150 }
          livenessProbe: { httpGet: { path: /live, port: http }, timeoutSeconds: 5 }
          readinessProbe: { httpGet: { path: /ready, port: http }, periodSeconds: 5, timeoutSeconds: 5 }
          volumeMounts: [{ name: data, mountPath: /var/lib/queencell }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
