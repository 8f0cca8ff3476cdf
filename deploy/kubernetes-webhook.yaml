# Routes Telegram's webhook to the bots of kubernetes.yaml. Replace bot.example.org, store its certificate in the Secret
# codemojex-tls, and add both of these to the Secret codemojex:
#
#   WEBHOOK_URL=https://bot.example.org/telegram
#   WEBHOOK_SECRET=<output of `openssl rand -hex 32`>
#
# WEBHOOK_SECRET is required, because the pods cannot share a generated one.
#
#   kubectl apply -f deploy/kubernetes-webhook.yaml
#   kubectl rollout restart deployment/codemojex-bot
apiVersion: v1
kind: Service
metadata:
  name: codemojex-bot
spec:
  selector: {app: codemojex, role: bot}
  ports: [{name: webhook, port: 8080, targetPort: webhook}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: codemojex-bot
spec:
  # Add ingressClassName if the cluster has no default class.
  tls: [{hosts: [bot.example.org], secretName: codemojex-tls}]
  rules:
    - host: bot.example.org
      http:
        paths:
          - path: /telegram
            pathType: Prefix
            backend: {service: {name: codemojex-bot, port: {name: webhook}}}
