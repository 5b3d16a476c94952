tls: {existingSecret: flotilla-tls}
auth: {enabled: true}
external: {enabled: true, type: NodePort, host: node}
racks: {fromZone: true}
remoteStorage: {uri: "file:///bucket"}
extraVolumes:
  - {name: bucket, persistentVolumeClaim: {claimName: bucket}}
extraVolumeMounts:
  - {name: bucket, mountPath: /bucket}
