image:
  repository: localhost/nsq
  tag: 1.3.0
podAnnotations: {}
