tls: {existingSecret: certificate}
clusterId: restored
restore: {checkpoint: latest}
remoteStorage: {uri: "file:///bucket"}
extraVolumes:
  - {name: bucket, persistentVolumeClaim: {claimName: bucket}}
extraVolumeMounts:
  - {name: bucket, mountPath: /bucket}
