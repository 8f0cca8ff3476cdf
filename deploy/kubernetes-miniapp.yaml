# Routes the Mini App to the bots of kubernetes.yaml; see docs/operating/miniapp.md. Replace play.example.org, store its
# certificate in the Secret codemojex-miniapp-tls, and add this to the Secret codemojex:
#
#   MINIAPP_URL=https://play.example.org/
#
#   kubectl apply -f deploy/kubernetes-miniapp.yaml
#   kubectl rollout restart deployment/codemojex-bot deployment/codemojex-notifier
#
# The ingress controller must not buffer responses, and must allow a response to be idle for 30 seconds.
apiVersion: v1
kind: Service
metadata:
  name: codemojex-miniapp
spec:
  selector: {app: codemojex, role: bot}
  ports: [{name: miniapp, port: 8090, targetPort: miniapp}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: codemojex-miniapp
spec:
  # Add ingressClassName if the cluster has no default class.
  tls: [{hosts: [play.example.org], secretName: codemojex-miniapp-tls}]
  rules:
    - host: play.example.org
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: {service: {name: codemojex-miniapp, port: {name: miniapp}}}
