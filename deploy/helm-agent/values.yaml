# `hoodctl join-command --helm` prints these four.
gateway: "" # host:port
fingerprint: "" # of the gateway's CA; empty if a public CA signed its certificate
token: "" # needed only while pods join
observe: false # report the nodes and refuse every change

tokenSecret: "" # the name of your own Secret with the key `token`, instead of `token`

image:
  repository: "" # required; the control plane's image, from deploy/images/Dockerfile
  tag: "" # defaults to the chart's appVersion
  digest: "" # sha256:…; takes precedence over the tag
imagePullSecrets: [] # names

# The nodes' credentials and the records of upgrades. Prefer storage that can follow the agent to another machine.
storage:
  className: "" # defaults to the cluster's
  size: 1Gi

resources:
  requests: { cpu: 50m, memory: 192Mi }
priorityClassName: ""
nodeSelector: {}
tolerations: []
