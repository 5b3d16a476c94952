replicas: 1
controllers: 1
resources:
  limits: {memory: 1.5G}
persistence: {storageClass: "-"}
racks: {fromZone: true}
external: {enabled: true, type: NodePort}
metrics:
  podMonitor: {enabled: true}
scaleDownPolicy: {enabled: false}
