image: {repository: localhost/flotilla, tag: test, pullPolicy: Never}
# Four nodes, the clients and Kubernetes must fit on two cores.
resources:
  requests: {cpu: 100m}
  limits: {memory: 1536Mi}
jvmOptions: -XX:TieredStopAtLevel=1
