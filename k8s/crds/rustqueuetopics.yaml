apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: rustqueuetopics.rustqueue.io
spec:
  group: rustqueue.io
  scope: Namespaced
  names:
    kind: RustQueueTopic
    listKind: RustQueueTopicList
    plural: rustqueuetopics
    singular: rustqueuetopic
    shortNames:
      - rqt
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
        - name: Phase
          type: string
          jsonPath: ".spec.phase"
          description: How far the latest operation is.
        - name: Revision
          type: integer
          jsonPath: ".spec.revision"
          description: Grows with every change.
      schema:
        openAPIV3Schema:
          type: object
          description: "A Topic that the Console manages. Written by the Console, not for Git: Topics come into being with their first message."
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
                deliveryMode:
                  type: string
                  description: "RELIABLE keeps messages until every Channel finished them, TTL_DISCARD for messageTtlSeconds."
                  enum:
                    - RELIABLE
                    - TTL_DISCARD
                  default: RELIABLE
                messageTtlSeconds:
                  type: integer
                  format: int64
                  description: How long messages are kept with TTL_DISCARD.
                  minimum: 1
                  nullable: true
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
                        - CONFIGURE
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
                - phase
              x-kubernetes-validations:
                - rule: "self.deliveryMode == 'TTL_DISCARD' ? has(self.messageTtlSeconds) && self.messageTtlSeconds > 0 : !has(self.messageTtlSeconds)"
                  message: "messageTtlSeconds belongs to deliveryMode TTL_DISCARD, and to no other"
