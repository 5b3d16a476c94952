replicas: 5
imagePullSecrets:
  - name: registry
jvmOptions: -Dtext='$(false)'
config:
  log.retention.ms: 604800000
  log.retention.bytes: "9223372036854775807"
  log.cleaner.min.cleanable.ratio: 0.25
  auto.create.topics.enable: false
  http.api.enable: true
  ssl.principal.mapping.rules: RULE:^CN=(\w+)$/$1/,DEFAULT
tls:
  existingSecret: certificate
auth:
  enabled: true
  superUsers: [admin, "CN=Zoë,O=Example"]
external:
  enabled: true
  host: broker-{id}.example.com
  annotations:
    external-dns.alpha.kubernetes.io/hostname: broker-{id}.example.com
  loadBalancerSourceRanges: [192.0.2.0/24]
racks:
  names: [a, b, c]
remoteStorage:
  uri: s3://bucket/prefix
  endpoint: http://127.0.0.1:8333
  region: us-east-1
  existingSecret: bucket
metrics:
  podMonitor:
    enabled: true
    labels: {release: prometheus}
antiAffinity: hard
nodeSelector: {disk: ssd}
tolerations:
  - {key: storage, operator: Exists}
podLabels: {team: data}
extraEnv:
  - {name: FLOTILLA_LOG_LEVEL, value: DEBUG}
