# Bots, workers, notifiers and the console, for existing PostgreSQL and Valkey servers; see docs/operating/deploy.md.
# Replace registry.example/codemojex:0.13.0 with your image. Put TELEGRAM_TOKEN, DATABASE_URL, REDIS_URL and CONSOLE_TOKEN
# in a file of NAME=value lines, then:
#
#   kubectl create secret generic codemojex --from-env-file=FILE
#   kubectl apply -f deploy/kubernetes.yaml
#   kubectl port-forward service/codemojex-console 9280     # http://127.0.0.1:9280/ asks for CONSOLE_TOKEN
#
# Pods restart until the job has created the schema. For an upgrade with a migration, scale everything to 0, delete the
# job, and apply the new version. The optional kubernetes-*.yaml files add nightly backups and Ingresses.
# For alerts, add to the Secret the line that this prints: kubectl exec deployment/codemojex-bot -- codemojex alerts
apiVersion: batch/v1
kind: Job
metadata:
  name: codemojex-migrate
spec:
  backoffLimit: 10
  template:
    spec:
      restartPolicy: OnFailure
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: migrate
          image: registry.example/codemojex:0.13.0
          args: [db, upgrade]
          envFrom: [{secretRef: {name: codemojex}}]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: codemojex-bot
spec:
  replicas: 2 # when polling, one is a standby; with a webhook, both accept updates
  selector: {matchLabels: {app: codemojex, role: bot}}
  template:
    metadata:
      labels: {app: codemojex, role: bot}
    spec:
      terminationGracePeriodSeconds: 15
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: bot
          image: registry.example/codemojex:0.13.0
          args: [bot, --no-notifier]
          envFrom: [{secretRef: {name: codemojex}}]
          env:
            - {name: WEBHOOK_LISTEN, value: "0.0.0.0:8080"}
            - {name: MINIAPP_LISTEN, value: "0.0.0.0:8090"}
            - {name: BACKUP_DIR, value: "off"} # these pods have no persistent disk; see kubernetes-backup.yaml
          ports: [{name: ops, containerPort: 9100}, {name: webhook, containerPort: 8080}, {name: miniapp, containerPort: 8090}]
          startupProbe: {httpGet: {path: /live, port: ops}, periodSeconds: 2, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /live, port: ops}, timeoutSeconds: 5, failureThreshold: 6}
          # Not /ready: a standby is never ready, which would block a rollout.
          readinessProbe: {httpGet: {path: /live, port: ops}, timeoutSeconds: 5}
          resources: {requests: {cpu: 250m, memory: 192Mi}, limits: {memory: 768Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /data}]
      # Each pod keeps a copy of the deletions and bans here, and repeats them after a restore. The copy ends with its pod.
      volumes: [{name: data, emptyDir: {}}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: codemojex-worker
spec:
  replicas: 3
  selector: {matchLabels: {app: codemojex, role: worker}}
  template:
    metadata:
      labels: {app: codemojex, role: worker}
    spec:
      terminationGracePeriodSeconds: 15
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: worker
          image: registry.example/codemojex:0.13.0
          args: [worker]
          envFrom: [{secretRef: {name: codemojex}}]
          env: [{name: BACKUP_DIR, value: "off"}]
          ports: [{name: ops, containerPort: 9100}]
          startupProbe: {httpGet: {path: /live, port: ops}, periodSeconds: 2, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /live, port: ops}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /ready, port: ops}, timeoutSeconds: 5}
          resources: {requests: {cpu: 250m, memory: 128Mi}, limits: {memory: 512Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: codemojex-notifier
spec:
  replicas: 2
  selector: {matchLabels: {app: codemojex, role: notifier}}
  template:
    metadata:
      labels: {app: codemojex, role: notifier}
    spec:
      terminationGracePeriodSeconds: 15
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: notifier
          image: registry.example/codemojex:0.13.0
          args: [notifier]
          envFrom: [{secretRef: {name: codemojex}}]
          env: [{name: BACKUP_DIR, value: "off"}]
          ports: [{name: ops, containerPort: 9100}]
          startupProbe: {httpGet: {path: /live, port: ops}, periodSeconds: 2, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /live, port: ops}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /ready, port: ops}, timeoutSeconds: 5}
          resources: {requests: {cpu: 250m, memory: 128Mi}, limits: {memory: 512Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: codemojex-console
spec:
  replicas: 1
  selector: {matchLabels: {app: codemojex, role: console}}
  template:
    metadata:
      labels: {app: codemojex, role: console}
    spec:
      terminationGracePeriodSeconds: 15
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: console
          image: registry.example/codemojex:0.13.0
          args: [console, --listen, "0.0.0.0:9280"]
          envFrom: [{secretRef: {name: codemojex}}]
          env:
            # Required: otherwise each start generates a new token and prints it only to the log.
            - {name: CONSOLE_TOKEN, valueFrom: {secretKeyRef: {name: codemojex, key: CONSOLE_TOKEN}}}
            - {name: OPS_LISTEN, value: ""} # no bot or worker runs in this pod
            - {name: BACKUP_DIR, value: "off"}
          ports: [{name: console, containerPort: 9280}]
          startupProbe: {httpGet: {path: /console.svg, port: console}, periodSeconds: 2, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /console.svg, port: console}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /console.svg, port: console}, timeoutSeconds: 5}
          resources: {requests: {cpu: 50m, memory: 128Mi}, limits: {memory: 512Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
---
apiVersion: v1
kind: Service
metadata:
  name: codemojex-console
spec:
  selector: {app: codemojex, role: console}
  ports: [{name: console, port: 9280, targetPort: console}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: codemojex-bot
spec:
  minAvailable: 1
  selector: {matchLabels: {app: codemojex, role: bot}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: codemojex-worker
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: codemojex, role: worker}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: codemojex-notifier
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: codemojex, role: notifier}}
