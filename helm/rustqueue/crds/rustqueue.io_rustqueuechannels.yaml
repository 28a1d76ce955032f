apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: rustqueuechannels.rustqueue.io
spec:
  group: rustqueue.io
  scope: Namespaced
  names:
    kind: RustQueueChannel
    listKind: RustQueueChannelList
    plural: rustqueuechannels
    singular: rustqueuechannel
    shortNames:
      - rqc
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Queue
          type: string
          jsonPath: ".spec.queue"
          description: The RustQueue that it is in.
        - name: Topic
          type: string
          jsonPath: ".spec.topic"
          description: Name of the Topic.
        - name: Channel
          type: string
          jsonPath: ".spec.channel"
          description: Name of the Channel.
        - name: Phase
          type: string
          jsonPath: ".spec.phase"
          description: How far the latest operation is.
      schema:
        openAPIV3Schema:
          type: object
          description: "A Channel that the Console manages. Written by the Console, not for Git: Channels come into being with their first consumer."
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              description: What the Console remembers of it.
              properties:
                queue:
                  type: string
                  description: The RustQueue that it is in.
                  minLength: 1
                topic:
                  type: string
                  description: Name of the Topic.
                  minLength: 1
                channel:
                  type: string
                  description: Name of the Channel.
                  minLength: 1
                ephemeral:
                  type: boolean
                  description: It goes away with its last consumer.
                  default: false
                phase:
                  type: string
                  description: How far the latest operation is.
                  enum:
                    - PREPARING
                    - ACTIVE
                    - APPLYING
                    - FAILED
                    - TOMBSTONED
                owners:
                  type: array
                  description: Brokers that have it.
                  default: []
                  items:
                    type: string
                revision:
                  type: integer
                  format: int64
                  description: Grows with every change.
                  minimum: 0
                  default: 0
                paused:
                  type: boolean
                  description: Nothing is delivered from it.
                  default: false
                tombstoneUntilMs:
                  type: integer
                  format: int64
                  description: "Until then nobody can make it again, in Unix milliseconds."
                  nullable: true
                lastError:
                  type: string
                  description: Why the latest operation failed.
                  maxLength: 1024
                  nullable: true
                operation:
                  type: object
                  description: What the Console is doing to it.
                  nullable: true
                  properties:
                    id:
                      type: string
                      description: Names the operation at every Broker.
                      minLength: 16
                      maxLength: 128
                    action:
                      type: string
                      description: What is done.
                      enum:
                        - CREATE
                        - PAUSE
                        - UNPAUSE
                        - EMPTY
                        - DELETE
                    createdAtMs:
                      type: integer
                      format: int64
                      description: "When it began, in Unix milliseconds."
                    updatedAtMs:
                      type: integer
                      format: int64
                      description: When it last went on.
                    completedOwners:
                      type: array
                      description: Brokers that have done it.
                      default: []
                      items:
                        type: string
                    attempt:
                      type: integer
                      format: int32
                      description: How often it was tried again.
                      minimum: 0
                      default: 0
                    tails:
                      type: array
                      description: "For EMPTY, BROKER=ID: the newest message that it removes on each Broker."
                      items:
                        type: string
                  required:
                    - id
                    - action
                    - createdAtMs
                    - updatedAtMs
              required:
                - queue
                - topic
                - channel
                - phase
