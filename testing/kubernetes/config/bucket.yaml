apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: bucket
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 1Gi}
