# tests/openapi holds this file against the Broker's table of routes and its real responses.
openapi: 3.0.3
info:
  title: RustQueue
  version: "1"
  description: |
    The public routes of a Broker's HTTP port. A request affects only the Broker that receives it.

    The proxy takes the same requests. It sends `/topic/*` and `/channel/*` to every Broker, and a publish, a worker's request
    and `/v1/find` to the right one. With several Brokers, it refuses statistics, lookups and the other requests that concern
    one of them with 409 `E_BROKER_REQUIRED`. Outside `/v1/find` and the routes for workers, the proxy's own errors have the
    described form only if the request has exactly `Accept: application/json`. Its HTTPS port serves only the routes for
    publishing, cancelling, finding, creating, workers and failed jobs, and the health checks.

    `x-tokens` names the tokens that a route accepts. The route is open if none of them is configured. Later versions may add
    keys to any response.

    With a users file, an auth server or required client certificates, the routes for `publish` and `admin` are never open. They
    also accept the token of a user who has the grant. A user without it gets 403 `E_FORBIDDEN`, and so does a web page whose
    origin isn't in `security.http_origins`.

    The routes for workers and for failed jobs need `queue.http_consumers`. They and `/topic/cancel` are then open on a Broker without
    AUTH, a policy for client certificates or a publish token, even if it has an admin token. The proxy refuses every receive
    with 403 while any Broker lacks that setting. It checks a page's origin against its own `--http-origins`, instead of the
    Broker's list.
servers:
  - url: http://127.0.0.1:4151
paths:
  /pub:
    post:
      operationId: publish
      tags: [publishing]
      summary: Publish one message
      description: >-
        It creates a missing Topic, and responds once the message is durable. A unique ID gets 409 `E_NO_UNIQUE_IDS` unless the
        Topic has `unique_seconds`, and 429 with the subcode `too_many_unique_ids` if the Broker has no room for a new one.
      x-tokens: [publish]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Defer"
        - $ref: "#/components/parameters/Key"
        - $ref: "#/components/parameters/Traceparent"
        - $ref: "#/components/parameters/Ids"
        - name: unique_id
          in: query
          description: Names the job, so that a repeat is not stored. It has the same form as a key.
          schema: {$ref: "#/components/schemas/UniqueId"}
        - $ref: "#/components/parameters/Replace"
        - $ref: "#/components/parameters/RequestId"
      requestBody:
        description: The message, which must not be empty.
        required: true
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        "200": {$ref: "#/components/responses/Published"}
        default: {$ref: "#/components/responses/Refused"}
  /mpub:
    post:
      operationId: publishBatch
      tags: [publishing]
      summary: Publish a batch
      x-tokens: [publish]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Defer"
        - $ref: "#/components/parameters/Key"
        - $ref: "#/components/parameters/Traceparent"
        - name: binary
          in: query
          description: >-
            With `true`, the body is a message count followed by each message's size and bytes. Counts and sizes are 32-bit
            big-endian. With `attributes`, each message also has its own key, and with `unique` its unique ID too. Otherwise each
            non-empty line is a message.
          schema: {type: string, enum: ["false", "true", attributes, unique]}
        - $ref: "#/components/parameters/Ids"
        - $ref: "#/components/parameters/Replace"
        - $ref: "#/components/parameters/RequestId"
      requestBody:
        description: Each line that is not empty is a message, unless `binary` says otherwise.
        required: true
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        "200": {$ref: "#/components/responses/Published"}
        default: {$ref: "#/components/responses/Refused"}
  /v1/receive:
    post:
      operationId: receiveMessage
      tags: [workers]
      summary: Receive a message, or a batch
      description: >-
        Waits for a message, and leases it to the caller. It creates a missing Topic and Channel. Give your client a timeout of
        60 s. A single message's receipt is in a header, so a generated client must use the variant of this call that returns the
        headers.
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - name: wait
          in: query
          description: >-
            How long to wait for a job, in milliseconds: 2,000 by default, and at most 20,000. Keep it below every timeout between
            you and the Broker.
          schema: {type: integer, format: int64, minimum: 0, maximum: 20000, default: 2000}
        - name: lease
          in: query
          description: >-
            The lease's length in milliseconds, from 1,000 up to the longest lease. The default is `queue.message_timeout_ms`.
          schema: {type: integer, format: int64, minimum: 1000}
        - name: max
          in: query
          description: Asks for a batch of 1 to 100 jobs, as JSON. It never waits to fill the batch.
          schema: {type: integer, minimum: 1, maximum: 100}
      responses:
        "200":
          description: >-
            A batch as JSON, or a single message as it is. With `max`, a message is sent singly if it is above 256 KiB. In a
            batch, each message has fields instead of the headers that describe it.
          headers:
            X-RustQueue-Receipt:
              description: Pass it as `receipt`. It is valid for this delivery only.
              schema: {type: string, pattern: "^[0-9a-f-]+$", nullable: true}
            X-RustQueue-Message-Id:
              description: The ID that the publish returned. A redriven message has a new one.
              schema: {type: string, pattern: "^[0-9a-f]{16}$", nullable: true}
            X-RustQueue-Attempts:
              description: 1 for the first delivery.
              schema: {type: string, pattern: "^[0-9]+$", nullable: true}
            X-RustQueue-Timestamp:
              description: When the message was published, in Unix nanoseconds.
              schema: {type: string, pattern: "^[0-9]+$", nullable: true}
            X-RustQueue-Key:
              description: The job's key, percent-encoded, if it has one.
              schema: {type: string, nullable: true}
            X-RustQueue-Traceparent:
              description: The job's trace context, if it has one.
              schema: {type: string, nullable: true}
            X-RustQueue-Last-Attempt:
              description: It is `true` if another failure makes the job a dead letter, and otherwise absent.
              schema: {type: string, nullable: true}
            X-RustQueue-Run-Alone:
              description: >-
                It is `true` if the job's last two leases have expired, and otherwise absent. It may be killing its workers, so
                run it without other jobs. A give-back keeps this mark, and a restart of the Broker forgets it.
              schema: {type: string, nullable: true}
            X-RustQueue-Broker:
              description: With `max`, receipts that came with the same value can share a request.
              schema: {type: string, nullable: true}
            X-RustQueue-Receive-Ahead:
              description: >-
                With `max`, it is `true` if a worker may hold more jobs of this Channel than it can start at once, and otherwise
                absent. That needs a Channel without limits that allows at least five deliveries.
              schema: {type: string, nullable: true}
            X-RustQueue-Lease:
              description: >-
                The milliseconds until the job goes to another worker. The lease of a large message starts again while it is being
                sent.
              schema: {$ref: "#/components/schemas/Digits"}
            X-RustQueue-Waiting:
              description: An estimate of the jobs that still wait on that Broker, without those that a limit holds back.
              schema: {$ref: "#/components/schemas/Digits"}
          content:
            application/octet-stream: {schema: {type: string, format: binary}}
            application/json: {schema: {$ref: "#/components/schemas/ReceivedBatch"}}
        "204":
          description: No message came in time.
          headers:
            X-RustQueue-No-Topic:
              description: >-
                It is `true` on a 204 if the Topic is missing, and only its home, which this receive didn't reach, may create it.
              schema: {type: string, nullable: true}
        default: {$ref: "#/components/responses/Refused"}
  /v1/finish:
    post:
      operationId: finishMessage
      tags: [workers]
      summary: Finish a received message
      description: A stale receipt gets 410 `E_LEASE_OVER`, and changes nothing.
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Receipt"
        - $ref: "#/components/parameters/Receipts"
      responses:
        "200": {$ref: "#/components/responses/Answered"}
        default: {$ref: "#/components/responses/Refused"}
  /v1/requeue:
    post:
      operationId: requeueMessage
      tags: [workers]
      summary: Retry a received message later
      description: After its last attempt, the message becomes a dead letter instead.
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Receipt"
        - $ref: "#/components/parameters/Receipts"
        - name: defer
          in: query
          description: >-
            The delay before the retry, in milliseconds, up to the Broker's limit (30 days by default) or the Topic's `max_defer_seconds`, whichever
            is longer. Beyond that it is shortened, and the response's header `X-RustQueue-Defer-Shortened` has the milliseconds
            that apply.
          schema: {type: integer, format: int64, minimum: 0}
        - name: attempt
          in: query
          description: >-
            `false` gives the job back without using an attempt, for example when your worker shuts down.
          schema: {type: boolean}
        - name: pause_key
          in: query
          description: >-
            `true` keeps every job of this one's key from starting during `defer`, if the Channel has a limit for each key.
          schema: {type: boolean}
      requestBody:
        description: The error text, whose start a dead letter keeps.
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        "200": {$ref: "#/components/responses/Answered"}
        default: {$ref: "#/components/responses/Refused"}
  /v1/reject:
    post:
      operationId: rejectMessage
      tags: [workers]
      summary: Make a received message a dead letter
      description: A Channel without dead letters requeues it for 1 s, which doubles with each attempt up to ten minutes.
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Receipt"
        - $ref: "#/components/parameters/Receipts"
      requestBody:
        description: The error text, whose start a dead letter keeps.
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        "200": {$ref: "#/components/responses/Answered"}
        default: {$ref: "#/components/responses/Refused"}
  /v1/extend:
    post:
      operationId: extendLease
      tags: [workers]
      summary: Start the lease of a received message again
      description: It ends at most the Topic's `max_lease_seconds`, or else `queue.max_message_timeout_ms`, after the receive.
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Receipt"
        - $ref: "#/components/parameters/Receipts"
        - name: lease
          in: query
          description: >-
            The lease's length from now on, in milliseconds, from 1,000 up to the longest lease. The default is its current
            length.
          schema: {type: integer, format: int64, minimum: 1000}
      responses:
        "200":
          description: The milliseconds that remain, or with `receipts` a JSON object.
          content:
            text/plain: {schema: {$ref: "#/components/schemas/Digits"}}
            application/json: {schema: {$ref: "#/components/schemas/ReceiptResults"}}
        default: {$ref: "#/components/responses/Refused"}
  /topic/create:
    post:
      operationId: createTopic
      tags: [topics]
      summary: Create a Topic
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Refused"}
  /topic/delete:
    post:
      operationId: deleteTopic
      tags: [topics]
      summary: Delete a Topic with its Channels and messages
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Refused"}
  /topic/empty:
    post:
      operationId: emptyTopic
      tags: [topics]
      summary: Discard the messages of a Topic that has no durable Channel
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Tail"
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Refused"}
  /topic/pause:
    post:
      operationId: pauseTopic
      tags: [topics]
      summary: Stop delivery on all Channels of a Topic
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Refused"}
  /topic/unpause:
    post:
      operationId: unpauseTopic
      tags: [topics]
      summary: Resume delivery of a Topic
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Refused"}
  /topic/cancel:
    post:
      operationId: cancelMessages
      tags: [topics]
      summary: Cancel messages by their IDs
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - name: channel
          in: query
          description: Cancel only in this Channel. The default is all Channels.
          schema: {$ref: "#/components/schemas/Name"}
        - name: id
          in: query
          description: Up to 256 IDs, separated by commas. Give either this or `unique_id`.
          schema: {type: string, pattern: "^[0-9a-f]{16}(,[0-9a-f]{16})*$"}
        - name: unique_id
          in: query
          description: The unique ID of one job. Without `channel`, that ID is free afterwards.
          schema: {$ref: "#/components/schemas/UniqueId"}
      responses:
        "200":
          description: The result of each ID. No crash undoes it.
          headers:
            X-RustQueue-Home: {$ref: "#/components/headers/Home"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Cancellation"}}
        default:
          description: >-
            An error. For `id`, `E_MESSAGE_NOT_FOUND`, `E_UNRESOLVED` and `E_REFUSED` come with the result of each ID. For
            `unique_id`, the errors are those of `/v1/find`.
          headers:
            X-RustQueue-Home: {$ref: "#/components/headers/Home"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Cancellation"}}
  /v1/topics/policy:
    post:
      operationId: setTopicPolicy
      tags: [topics]
      summary: Set a Topic's delivery mode
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - name: delivery_mode
          in: query
          required: true
          description: "`RELIABLE` removes the TTL."
          schema: {$ref: "#/components/schemas/DeliveryMode"}
        - name: message_ttl_seconds
          in: query
          description: Required for `TTL_DISCARD`, and refused otherwise.
          schema: {type: integer, format: int64}
        - name: create
          in: query
          description: Create a missing Topic.
          schema: {type: boolean}
      responses:
        "200":
          description: The mode is in force.
          content:
            application/json: {schema: {$ref: "#/components/schemas/PolicyChange"}}
        default: {$ref: "#/components/responses/Refused"}
  /channel/create:
    post:
      operationId: createChannel
      tags: [channels]
      summary: Create a Channel of an existing Topic
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Refused"}
  /channel/delete:
    post:
      operationId: deleteChannel
      tags: [channels]
      summary: Delete a Channel and disconnect its consumers
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Refused"}
  /channel/empty:
    post:
      operationId: emptyChannel
      tags: [channels]
      summary: Discard a Channel's unfinished messages
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Tail"
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Refused"}
  /channel/pause:
    post:
      operationId: pauseChannel
      tags: [channels]
      summary: Stop delivery on a Channel
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Refused"}
  /channel/unpause:
    post:
      operationId: unpauseChannel
      tags: [channels]
      summary: Resume delivery on a Channel
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Refused"}
  /v1/channels/rewind:
    post:
      operationId: rewindChannel
      tags: [channels]
      summary: Rewind a Channel, to deliver its stored messages again
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - name: since_ms
          in: query
          required: true
          description: A Unix time in milliseconds, or 0 for the oldest message.
          schema: {type: integer, format: int64}
        - name: create
          in: query
          description: >-
            With `true`, a missing Channel is created at that time. A Topic's first Channel still gets the whole backlog.
          schema: {type: boolean}
        - name: dry_run
          in: query
          description: With `true`, the Broker only reports what would happen.
          schema: {type: boolean}
      responses:
        "200":
          description: What the rewind did, or would do.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Rewound"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/find:
    get:
      operationId: findMessage
      tags: [messages]
      summary: The state of one message, without its body
      description: >-
        With `channel`, it admits whoever may receive from that Channel. The proxy asks the Broker that the ID names, and returns
        503 if that doesn't respond. It never shows the body. For that, call `/v1/peek` with `scope=log` and the same `id`.
        If the ID's Broker lacks the Topic or the Channel, the status is 404.

        An unknown `unique_id` gets 404 `E_MESSAGE_NOT_FOUND` at the Topic's home, 429 with the subcode `not_home` at another
        Broker, and 409 `E_NO_UNIQUE_IDS` if the Topic takes none. The proxy returns 503 `E_UNRESOLVED` while the home is silent.
      x-tokens: [admin, console]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - name: topic
          in: query
          description: Without it, search all Topics. It's required with `channel` or `unique_id`.
          schema: {$ref: "#/components/schemas/Name"}
        - name: channel
          in: query
          description: Show only this Channel. Without it, show all of them.
          schema: {$ref: "#/components/schemas/Name"}
        - name: id
          in: query
          description: The ID of the message, or of its dead letter. Give either this or `unique_id`.
          schema: {$ref: "#/components/schemas/MessageId"}
        - name: unique_id
          in: query
          description: The unique ID that the job was published with.
          schema: {$ref: "#/components/schemas/UniqueId"}
      responses:
        "200":
          description: What this Broker knows of the message.
          headers:
            X-RustQueue-Home: {$ref: "#/components/headers/Home"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Whereabouts"}}
        default:
          description: The request was refused or has failed.
          headers:
            X-RustQueue-Home: {$ref: "#/components/headers/Home"}
          content:
            application/json: {schema: {$ref: "#/components/schemas/Error"}}
  /v1/peek:
    get:
      operationId: peekMessages
      tags: [messages]
      summary: Look at messages without consuming them
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - name: channel
          in: query
          description: List this Channel's unfinished messages. Without it, list those that no Channel holds.
          schema: {$ref: "#/components/schemas/Name"}
        - name: scope
          in: query
          description: >-
            With `log` instead of `backlog`, list all stored messages, finished or not. It excludes `channel` and `state`.
          schema: {type: string, enum: [backlog, log]}
        - $ref: "#/components/parameters/State"
        - $ref: "#/components/parameters/OnlyId"
        - $ref: "#/components/parameters/SinceMs"
        - $ref: "#/components/parameters/From"
        - $ref: "#/components/parameters/PageLimit"
        - $ref: "#/components/parameters/BodyBytes"
      responses:
        "200":
          description: One page, the oldest message first.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Page"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/dead-letters:
    get:
      operationId: listDeadLetters
      tags: [dead_letters]
      summary: List a Channel's dead letters
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Via"
        - $ref: "#/components/parameters/State"
        - $ref: "#/components/parameters/OnlyId"
        - $ref: "#/components/parameters/SinceMs"
        - $ref: "#/components/parameters/From"
        - $ref: "#/components/parameters/PageLimit"
        - $ref: "#/components/parameters/BodyBytes"
      responses:
        "200":
          description: One page, the oldest dead letter first.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Page"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/dead-letters/redrive:
    post:
      operationId: redriveDeadLetters
      tags: [dead_letters]
      summary: Move dead letters back into their Channel
      description: Repeat it with the returned `tail` until `remaining` is 0.
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Via"
        - $ref: "#/components/parameters/Tail"
        - name: limit
          in: query
          description: The most dead letters to move. The default is 10,000.
          schema: {type: integer, minimum: 1, maximum: 100000}
      responses:
        "200":
          description: What was moved or discarded.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Transfer"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/dead-letters/redrive-ids:
    post:
      operationId: redriveChosenDeadLetters
      tags: [dead_letters]
      summary: Move chosen dead letters back
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Via"
        - $ref: "#/components/parameters/IdList"
      responses:
        "200":
          description: What was moved or discarded.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Transfer"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/dead-letters/redrive-one:
    post:
      operationId: redriveDeadLetter
      tags: [dead_letters]
      summary: Move one dead letter back
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Via"
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: What was moved or discarded.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Transfer"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/dead-letters/purge:
    post:
      operationId: purgeDeadLetters
      tags: [dead_letters]
      summary: Discard dead letters
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Via"
        - $ref: "#/components/parameters/Tail"
        - $ref: "#/components/parameters/WithRefused"
      responses:
        "200":
          description: What was moved or discarded.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Transfer"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/dead-letters/purge-ids:
    post:
      operationId: purgeChosenDeadLetters
      tags: [dead_letters]
      summary: Discard chosen dead letters
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Via"
        - $ref: "#/components/parameters/IdList"
        - $ref: "#/components/parameters/WithRefused"
      responses:
        "200":
          description: What was moved or discarded.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Transfer"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/dead-letters/move:
    post:
      operationId: moveToDeadLetters
      tags: [dead_letters]
      summary: Move one unfinished message to the dead letters
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Id"
        - name: blocking
          in: query
          description: With true, it takes only a job that holds a slot of its key, and ends that key's `pause_key`.
          schema: {type: boolean}
      responses:
        "200":
          description: What was moved or discarded.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Transfer"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/dead-letters/list:
    post:
      operationId: listFailedJobs
      tags: [dead_letters]
      summary: List a Channel's failed jobs, for an application
      description: >-
        It admits whoever may receive from the dead-letter Topic. The proxy merges the pages of all Brokers.
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Via"
        - name: id
          in: query
          description: Only the dead letters of this job. It can also be a dead letter's own ID.
          schema: {$ref: "#/components/schemas/MessageId"}
        - name: after
          in: query
          description: The `next` of the page before.
          schema: {type: string}
        - name: limit
          in: query
          description: The most jobs in the page.
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
      responses:
        "200":
          description: One page, the oldest dead letter first.
          content:
            application/json: {schema: {$ref: "#/components/schemas/FailedPage"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/dead-letters/retry:
    post:
      operationId: retryFailedJobs
      tags: [dead_letters]
      summary: Retry chosen failed jobs, for an application
      description: >-
        It admits whoever may receive from the dead-letter Topic and publish to the Topic. It is safe to repeat.
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Via"
        - $ref: "#/components/parameters/DeadLetterIds"
      responses:
        "200":
          description: What was moved back into the Channel.
          content:
            application/json: {schema: {$ref: "#/components/schemas/FailedChange"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/dead-letters/discard:
    post:
      operationId: discardFailedJobs
      tags: [dead_letters]
      summary: Discard chosen failed jobs, for an application
      description: >-
        It admits whoever may receive from the dead-letter Topic. It is safe to repeat.
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Via"
        - $ref: "#/components/parameters/DeadLetterIds"
      responses:
        "200":
          description: What was discarded.
          content:
            application/json: {schema: {$ref: "#/components/schemas/FailedChange"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/blocked-keys:
    get:
      operationId: listBlockedKeys
      tags: [dead_letters]
      summary: List the failing jobs that block their keys
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/PageLimit"
      responses:
        "200":
          description: The jobs with the most others behind them.
          content:
            application/json: {schema: {$ref: "#/components/schemas/BlockedKeys"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/blocked-keys/retry:
    post:
      operationId: retryBlockingJob
      tags: [dead_letters]
      summary: End the retry delay of a job that blocks its key
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Topic"
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/Id"
      responses:
        "200": {description: The job is due.}
        default: {$ref: "#/components/responses/Refused"}
  /stats:
    get:
      operationId: getNsqStatistics
      tags: [statistics]
      summary: Statistics in nsqd's format, with clients
      parameters:
        - name: format
          in: query
          required: true
          description: Without it the response is text for people, which is not described here.
          schema: {type: string, enum: [json]}
        - $ref: "#/components/parameters/OnlyTopic"
        - $ref: "#/components/parameters/OnlyChannel"
        - name: include_clients
          in: query
          description: With false, clients are left out.
          schema: {type: boolean}
        - name: include_mem
          in: query
          description: With false, `memory` is left out.
          schema: {type: boolean}
      responses:
        "200":
          description: The statistics of this Broker.
          content:
            application/json: {schema: {$ref: "#/components/schemas/NsqStatistics"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/stats:
    get:
      operationId: getStatistics
      tags: [statistics]
      summary: Statistics with storage details
      parameters:
        - $ref: "#/components/parameters/OnlyTopic"
        - $ref: "#/components/parameters/OnlyChannel"
      responses:
        "200":
          description: The statistics of this Broker.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Statistics"}}
        default: {$ref: "#/components/responses/Refused"}
  /metrics:
    get:
      operationId: getMetrics
      tags: [statistics]
      summary: Prometheus metrics
      responses:
        "200":
          description: The metrics in Prometheus's text format.
          content:
            text/plain: {schema: {type: string}}
        default: {$ref: "#/components/responses/Refused"}
  /lookup:
    get:
      operationId: lookupTopic
      tags: [lookup]
      summary: This Broker's address and Channels for a Topic
      parameters:
        - $ref: "#/components/parameters/Topic"
      responses:
        "200":
          description: A draining Broker returns no `producers`.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Lookup"}}
        default: {$ref: "#/components/responses/Refused"}
  /topics:
    get:
      operationId: listTopics
      tags: [lookup]
      summary: Topic names
      responses:
        "200":
          description: The Topics of this Broker.
          content:
            application/json: {schema: {$ref: "#/components/schemas/TopicNames"}}
        default: {$ref: "#/components/responses/Refused"}
  /channels:
    get:
      operationId: listChannels
      tags: [lookup]
      summary: Channel names of a Topic
      parameters:
        - $ref: "#/components/parameters/Topic"
      responses:
        "200":
          description: The Topic's Channels on this Broker.
          content:
            application/json: {schema: {$ref: "#/components/schemas/ChannelNames"}}
        default: {$ref: "#/components/responses/Refused"}
  /nodes:
    get:
      operationId: listNodes
      tags: [lookup]
      summary: This Broker and its Topics
      responses:
        "200":
          description: A draining Broker returns no `producers`.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Nodes"}}
        default: {$ref: "#/components/responses/Refused"}
  /ping:
    get:
      operationId: ping
      tags: [broker]
      summary: Liveness
      responses:
        "200":
          description: "`OK`."
          content:
            text/plain: {schema: {type: string}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/health:
    get:
      operationId: getHealth
      tags: [broker]
      summary: Readiness
      responses:
        "200":
          description: The Broker accepts publishes.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Health"}}
        "503":
          description: It does not, and `reason` says why.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Health"}}
        default: {$ref: "#/components/responses/Refused"}
  /info:
    get:
      operationId: getInfo
      tags: [broker]
      summary: Version, addresses and node ID
      responses:
        "200":
          description: What the Broker is.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Info"}}
        default: {$ref: "#/components/responses/Refused"}
  /config/{option}:
    get:
      operationId: getSetting
      tags: [broker]
      summary: Read a setting
      parameters:
        - $ref: "#/components/parameters/Option"
      responses:
        "200":
          description: A setting that is text comes as plain text, and any other as JSON. Durations are in nanoseconds.
          content:
            text/plain: {schema: {type: string}}
            application/json: {schema: {}}
        default: {$ref: "#/components/responses/Refused"}
    put:
      operationId: changeSetting
      tags: [broker]
      summary: Change a setting until the next restart
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      parameters:
        - $ref: "#/components/parameters/Option"
      requestBody:
        description: A level such as `debug` for `log_level`, or a JSON array for `nsqlookupd_tcp_addresses`.
        required: true
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
      responses:
        "200":
          description: The new value.
          content:
            application/json: {schema: {}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/drain:
    get:
      operationId: getDrain
      tags: [broker]
      summary: Read the state of a drain
      x-tokens: [registry, console]
      security: [{bearer: []}, {header: []}, {}]
      responses:
        "200":
          description: The state of the drain.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Drain"}}
        default: {$ref: "#/components/responses/Refused"}
    post:
      operationId: setDrain
      tags: [broker]
      summary: Start or end a drain
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      requestBody:
        description: What the Broker is to do.
        required: true
        content:
          application/json: {schema: {$ref: "#/components/schemas/DrainRequest"}}
      responses:
        "200":
          description: The state of the drain.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Drain"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/storage/scrub:
    post:
      operationId: scrubStorage
      tags: [broker]
      summary: Verify all sealed segments, and return `records_checked` when that is done
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      responses:
        "200":
          description: Every record is intact. A large volume takes its time.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Scrub"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/users:
    get:
      operationId: listUsers
      tags: [broker]
      summary: List the users, with the connections and the last use of each secret and token
      x-tokens: [admin]
      security: [{bearer: []}, {header: []}, {}]
      responses:
        "200":
          description: The users in force on this Broker.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Users"}}
        default: {$ref: "#/components/responses/Refused"}
  /v1/ws/topics/{topic}:
    get:
      operationId: openLiveFeed
      tags: [messages]
      summary: Open a WebSocket live feed of a TTL Topic, which uses AUTH instead of a token
      description: >-
        It needs `websocket.enabled` and a WebSocket client. The manual's page on the live feed describes the frames.
      parameters:
        - name: topic
          in: path
          required: true
          description: The Topic.
          schema: {$ref: "#/components/schemas/Name"}
      responses:
        "101":
          description: The connection is a WebSocket from here on.
        default: {$ref: "#/components/responses/Refused"}
components:
  securitySchemes:
    bearer: {type: http, scheme: bearer}
    header: {type: apiKey, in: header, name: X-RustQueue-Token}
  headers:
    Home:
      description: With `unique_id`, the node ID of the Topic's home.
      schema: {type: string, pattern: "^[0-9]+$", nullable: true}
  parameters:
    Topic:
      name: topic
      in: query
      required: true
      description: The Topic.
      schema: {$ref: "#/components/schemas/Name"}
    Channel:
      name: channel
      in: query
      required: true
      description: The Channel.
      schema: {$ref: "#/components/schemas/Name"}
    Receipt:
      name: receipt
      in: query
      description: The receipt that came with the message. Give either this or `receipts`.
      schema: {$ref: "#/components/schemas/Receipt"}
    Receipts:
      name: receipts
      in: query
      description: Up to 100 different receipts of one Broker, separated by commas.
      schema: {type: string, pattern: "^[0-9a-f-]+(,[0-9a-f-]+)*$"}
    OnlyTopic:
      name: topic
      in: query
      description: Only this Topic.
      schema: {$ref: "#/components/schemas/Name"}
    OnlyChannel:
      name: channel
      in: query
      description: Only this Channel.
      schema: {$ref: "#/components/schemas/Name"}
    Defer:
      name: defer
      in: query
      description: The delay in milliseconds, at most the Topic's `max_defer_seconds`, or else the Broker's limit, which is 30 days by default.
      schema: {type: integer, format: int64}
    Key:
      name: key
      in: query
      description: The key of every message, such as a customer's ID. It has 1 to 128 bytes of UTF-8 without control characters.
      schema: {type: string, minLength: 1, maxLength: 128}
    Traceparent:
      name: traceparent
      in: query
      description: >-
        The W3C trace context of every message, in lower case, such as `00-0123456789abcdef0123456789abcdef-0123456789abcdef-01`.
        The Broker passes it on, or drops it if it is invalid.
      schema: {type: string}
    Ids:
      name: ids
      in: query
      description: With `true`, the response is JSON with `count`, `first_id` and `last_id`, and for a unique ID `duplicate`.
      schema: {type: boolean}
    Replace:
      name: replace
      in: query
      description: With `true`, the job that has this unique ID is cancelled, and this one is stored. It takes a single message.
      schema: {type: boolean}
    RequestId:
      name: X-RustQueue-Request-Id
      in: header
      description: >-
        A header that lets a Topic's home recognise a retry of this request. It has 16 to 64 characters from `A-Z a-z 0-9 _ -`,
        such as a random UUID.
      schema: {type: string, pattern: "^[A-Za-z0-9_-]{16,64}$"}
    Id:
      name: id
      in: query
      required: true
      description: The ID of the message, or of its dead letter.
      schema: {$ref: "#/components/schemas/MessageId"}
    IdList:
      name: id
      in: query
      required: true
      description: Up to 256 IDs, separated by commas.
      schema: {type: string, pattern: "^[0-9a-f]{16}(,[0-9a-f]{16})*$"}
    DeadLetterIds:
      name: id
      in: query
      required: true
      description: Up to 256 values of `dead_letter_id`, separated by commas. They must share their first four digits.
      schema: {type: string, pattern: "^[0-9a-f]{16}(,[0-9a-f]{16})*$"}
    WithRefused:
      name: with_refused
      in: query
      description: Also discard the messages whose move to the dead letters is refused.
      schema: {type: boolean}
    OnlyId:
      name: id
      in: query
      description: Only this message.
      schema: {$ref: "#/components/schemas/MessageId"}
    Tail:
      name: tail
      in: query
      description: >-
        Leave newer messages alone, so that the request is safe to repeat. It is the `tail` of an earlier response, optionally
        followed by `-` and the `start_id`.
      schema: {type: string}
    Via:
      name: via
      in: query
      description: The Channel of the dead-letter Topic that holds the dead letters. Required if that Topic has durable Channels.
      schema: {$ref: "#/components/schemas/Name"}
    State:
      name: state
      in: query
      description: Only messages that are `waiting`, `in_flight` or `deferred`.
      schema: {type: string, enum: [waiting, in_flight, deferred]}
    SinceMs:
      name: since_ms
      in: query
      description: Only messages since this Unix time.
      schema: {type: integer, format: int64}
    From:
      name: from
      in: query
      description: The position at which the page begins. Pass the `next` of the page before. The default is 1.
      schema: {type: integer, format: int64}
    PageLimit:
      name: limit
      in: query
      description: Messages in the page, at most 1,000. The default is 20.
      schema: {type: integer, minimum: 1, maximum: 1000}
    BodyBytes:
      name: body_bytes
      in: query
      description: The most bytes of each body. The default is 4096. A page has at most 4 MiB of bodies, or one message.
      schema: {type: integer, minimum: 0, maximum: 104857600}
    Option:
      name: option
      in: path
      required: true
      description: The name that nsqd has for the setting, such as `log_level`.
      schema: {type: string}
  responses:
    Done:
      description: The change is durable. The body is empty.
    Answered:
      description: The outcome is durable. The body is `OK`, or with `receipts` a JSON object.
      headers:
        X-RustQueue-Defer-Shortened:
          description: The delay in milliseconds that a requeue got, if it asked for a longer one.
          schema: {type: string, pattern: "^[0-9]+$", nullable: true}
      content:
        text/plain: {schema: {type: string}}
        application/json: {schema: {$ref: "#/components/schemas/ReceiptResults"}}
    Published:
      description: The messages are durable. The body is `OK`, or with `ids=true` or `binary=unique` a JSON object.
      headers:
        X-RustQueue-Message-Id:
          description: >-
            The ID of the first message. The others count up from it. It is absent for a batch without messages, and with
            `binary=unique`.
          schema: {type: string, pattern: "^[0-9a-f]{16}$", nullable: true}
        X-RustQueue-Duplicate:
          description: It is `true` if `unique_id` was taken, and otherwise absent. The message ID is then that of the earlier job.
          schema: {type: string, nullable: true}
      content:
        text/plain: {schema: {type: string}}
        application/json: {schema: {$ref: "#/components/schemas/PublishedIds"}}
    Refused:
      description: The request was refused or has failed. The manual's HTTP reference lists the codes.
      content:
        application/json: {schema: {$ref: "#/components/schemas/Error"}}
  schemas:
    Name: {type: string, maxLength: 64, pattern: "^[.a-zA-Z0-9_-]+(#ephemeral)?$"}
    MessageId: {type: string, pattern: "^[0-9a-f]{16}$"}
    UniqueId: {type: string, minLength: 1, maxLength: 128, description: 1 to 128 bytes of UTF-8 without control characters.}
    Receipt: {type: string, pattern: "^[0-9a-f-]+$"}
    Digits: {type: string, pattern: "^[0-9]+$"}
    DeliveryMode: {type: string, enum: [RELIABLE, TTL_DISCARD]}
    Error:
      type: object
      required: [message]
      properties:
        message: {type: string, description: "A stable code, such as `E_THROTTLED`."}
        detail: {type: string, description: An explanation for people.}
        subcode: {type: string, description: "With a few errors, a stable name for the case, such as `topic_full`."}
        home: {type: integer, format: int64, description: "With the subcode `not_home`, the node ID of the Topic's home."}
        https_port: {type: integer, format: int64, description: "With `TLS_REQUIRED`, the port to use."}
        reason: {$ref: "#/components/schemas/LeaseEnding"}
    LeaseEnding:
      type: string
      description: With `E_LEASE_OVER`, why the receipt no longer counts.
      enum: [answered, expired, limit, removed, unknown]
    ReceivedBatch:
      type: object
      required: [messages]
      properties:
        messages: {type: array, items: {$ref: "#/components/schemas/ReceivedMessage"}}
    ReceivedMessage:
      type: object
      required: [id, receipt, attempts, timestamp_ms, lease_ms]
      properties:
        id: {$ref: "#/components/schemas/MessageId"}
        receipt: {$ref: "#/components/schemas/Receipt"}
        attempts: {type: integer}
        timestamp_ms: {type: integer, format: int64}
        lease_ms: {type: integer, format: int64}
        key: {type: string}
        traceparent: {type: string}
        last_attempt: {type: boolean, description: Another failure makes it a dead letter. Absent if false.}
        run_alone: {type: boolean, description: "Its last two leases have expired, so it may kill its worker. Absent if false."}
        body: {type: string, description: UTF-8 whose only control characters are tabs and line ends.}
        body_base64: {type: string, description: Any other body.}
    ReceiptResults:
      type: object
      required: [results]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/ReceiptResult"}}
    ReceiptResult:
      type: object
      required: [status]
      properties:
        status: {type: integer, enum: [200, 410]}
        reason: {$ref: "#/components/schemas/LeaseEnding"}
        lease_ms: {type: integer, format: int64, description: What remains after an extension.}
    PublishedIds:
      type: object
      required: [count]
      properties:
        count: {type: integer, format: int64}
        first_id: {$ref: "#/components/schemas/MessageId"}
        last_id: {$ref: "#/components/schemas/MessageId"}
        duplicate: {type: boolean, description: "With `unique_id`: it was taken by the job `first_id`, so nothing was stored."}
        ids:
          type: array
          description: With `binary=unique`, the ID of each message, or of the job that already had its unique ID.
          items: {$ref: "#/components/schemas/MessageId"}
        duplicates:
          type: array
          description: With `binary=unique`, the indexes of the messages that were not stored, counting from 0.
          items: {type: integer}
    PolicyChange:
      type: object
      required: [changed]
      properties:
        changed: {type: boolean}
    Rewound:
      type: object
      required: [messages, finished, depth, reached_ms, complete, created, backlog_bytes, max_backlog_bytes, drop_oldest,
        beyond_retention]
      properties:
        messages:
          type: integer
          format: int64
          description: The stored messages from `reached_ms` on, all of which the Channel gets.
        finished: {type: integer, format: int64, description: Those of them that it no longer held.}
        depth: {type: integer, format: int64, description: Its unfinished messages afterwards.}
        reached_ms:
          type: integer
          format: int64
          description: The time that was asked for, or that of the oldest stored message.
        complete: {type: boolean, description: False if older messages were asked for and may be gone.}
        created: {type: boolean}
        backlog_bytes: {type: integer, format: int64}
        max_backlog_bytes: {type: integer, format: int64}
        drop_oldest: {type: boolean}
        beyond_retention: {type: boolean, description: Some are so old that they will become dead letters.}
        overfills: {type: boolean, description: "They do not fit the size limit, so the rewind would be refused."}
        fits_since_ms: {type: integer, format: int64, description: The earliest time that fits.}
        long_delays: {type: boolean, description: "The Topic has long delays, while a rewind selects by publish time."}
    Whereabouts:
      type: object
      required: [id, status, has_topic, channels]
      properties:
        id: {$ref: "#/components/schemas/MessageId"}
        status:
          type: string
          description: >-
            One of `stored`, `gone` (no longer stored), `absent` (not of this Topic) and `elsewhere` (of another Broker).
        published_at_ms: {type: integer, format: int64}
        stored_since_ms: {type: integer, format: int64, description: The time of the Topic's oldest stored message.}
        has_topic: {type: boolean}
        channels: {type: array, items: {$ref: "#/components/schemas/Fate"}}
        letter_topics: {type: array, items: {type: string}}
        topic: {type: string, description: "The Topic that has the job, if the request named none."}
    Cancellation:
      type: object
      properties:
        message: {type: string, description: The code of an error.}
        detail: {type: string, description: An explanation of that error for people.}
        subcode: {type: string, description: "With a few errors, a stable name for the case, such as `not_home`."}
        home: {type: integer, format: int64, description: "With the subcode `not_home`, the node ID of the Topic's home."}
        https_port: {type: integer, format: int64, description: "With `TLS_REQUIRED`, the port to use."}
        node_id: {type: integer, format: int64, description: The Broker that responds. The proxy leaves it out.}
        results: {type: array, items: {$ref: "#/components/schemas/CancelResult"}}
    CancelResult:
      type: object
      required: [id, result]
      properties:
        id: {$ref: "#/components/schemas/MessageId"}
        result:
          type: string
          description: >-
            One of `cancelled`, `finished`, `discarded`, `finished_or_discarded`, `skipped`, `dead_letter`, `finished_or_letter`
            and `unknown`, or from the proxy `unresolved` and `refused`.
        detail: {type: string}
        channels: {type: array, description: The states before the cancellation., items: {$ref: "#/components/schemas/Fate"}}
    Fate:
      type: object
      description: What one Channel has done with a message.
      required: [channel, state]
      properties:
        channel: {type: string, description: Empty while the Topic has none.}
        state:
          type: string
          description: >-
            One of `waiting`, `in_flight`, `deferred`, `finished`, `discarded`, `finished_or_discarded`, `skipped`,
            `dead_letter`, `redriven`, `letter_removed` and `finished_or_letter`. A `discarded` job was emptied, purged or
            dropped, or it expired.
        attempts: {type: integer, format: int64}
        due_at_ms: {type: integer, format: int64}
        holder: {type: string}
        cause: {type: string}
        letter_id: {$ref: "#/components/schemas/MessageId"}
        letter_ids: {type: array, description: All its dead letters., items: {$ref: "#/components/schemas/MessageId"}}
        redriven_id: {$ref: "#/components/schemas/MessageId"}
        redriven_state: {type: string, description: "In a find: the state of that copy."}
        cancelled:
          type: boolean
          description: Whether a cancellation has ended the job here. Absent while it is not over, and once it is no longer stored.
    Page:
      type: object
      required: [node_id, topic, channel, tail, depth, end, log_id, bodies, next, messages]
      properties:
        node_id: {type: integer, format: int64}
        topic: {type: string}
        channel: {type: string}
        tail: {$ref: "#/components/schemas/MessageId"}
        depth: {type: integer, format: int64, description: "The size of the whole backlog, whatever the filter."}
        end: {type: integer, format: int64, description: The position of the next published message.}
        log_id: {type: string, description: It changes when positions may mean other messages.}
        bodies: {type: boolean, description: "False on a Broker without an admin token, which shows none."}
        next:
          type: integer
          format: int64
          nullable: true
          description: The `from` of the next page. A page can be empty and not the last.
        pending: {type: integer, format: int64, description: Messages that still wait for their move to the dead letters.}
        refused: {type: boolean, description: The move of the pending messages is refused.}
        messages: {type: array, items: {$ref: "#/components/schemas/Message"}}
    Message:
      type: object
      required: [id, position, timestamp_ns, state, attempts, size]
      properties:
        id: {$ref: "#/components/schemas/MessageId"}
        position: {type: integer, format: int64}
        timestamp_ns: {type: integer, format: int64}
        state: {type: string, description: "One of `waiting`, `in_flight` and `deferred`, or `stored` with `scope=log`."}
        attempts: {type: integer, format: int64}
        size: {type: integer, format: int64}
        cause: {type: string, description: "Of a dead letter: `attempts`, `age`, `rejected` or `moved`."}
        deliveries: {type: integer, format: int64, description: "Of a dead letter: how often its Channel had delivered it."}
        first_id: {$ref: "#/components/schemas/MessageId"}
        error: {type: string, description: "Of a dead letter: what the worker said of its last delivery."}
        key: {type: string, description: It is shown only with bodies.}
        traceparent: {type: string, description: It is shown only with bodies.}
        due_at_ms: {type: integer, format: int64, description: "When a deferred message is due, or one in flight times out."}
        holder: {$ref: "#/components/schemas/Holder"}
        truncated: {type: boolean}
        body_base64: {type: string, format: byte}
    Holder:
      type: object
      required: [client_id, hostname, remote_address]
      properties:
        client_id: {type: string}
        hostname: {type: string}
        remote_address: {type: string}
    Transfer:
      type: object
      required: [dead_letter_topic, tail, remaining]
      properties:
        dead_letter_topic: {type: string}
        tail: {$ref: "#/components/schemas/MessageId"}
        moved: {type: integer, format: int64}
        purged: {type: integer, format: int64}
        revived: {type: integer, format: int64, description: Refused messages that the Channel delivers again.}
        purged_refused: {type: integer, format: int64, description: Refused messages that were discarded.}
        remaining: {type: integer, format: int64}
        stopped: {type: string, description: Why it ended early.}
        subcode: {type: string, description: "With some reasons in `stopped`, a stable name as in an error."}
        not_found: {type: array, description: The IDs that name no dead letter., items: {$ref: "#/components/schemas/MessageId"}}
    FailedPage:
      type: object
      required: [total, partial, jobs]
      properties:
        node_id: {type: integer, format: int64, description: "Of the Broker, unless the proxy has merged the page."}
        total: {type: integer, format: int64, description: The Channel's dead letters on the Brokers that responded.}
        partial: {type: boolean, description: Whether Brokers are missing from this page.}
        missing: {type: array, description: "Which ones, and why.", items: {type: string}}
        next: {type: string, description: The `after` of the next page. The last one has none.}
        jobs: {type: array, items: {$ref: "#/components/schemas/FailedJob"}}
    FailedJob:
      type: object
      required: [id, dead_letter_id, position, failed_at_ms, size, body_base64]
      properties:
        id: {$ref: "#/components/schemas/MessageId"}
        dead_letter_id: {$ref: "#/components/schemas/MessageId"}
        position: {type: integer, format: int64, description: In its Broker's dead-letter Topic.}
        failed_at_ms: {type: integer, format: int64}
        attempts: {type: integer, format: int64}
        cause: {type: string, description: "One of `attempts`, `age`, `rejected` and `moved`."}
        error: {type: string, description: It is shown only to those who would get it from `/v1/dead-letters`.}
        key: {type: string}
        traceparent: {type: string}
        size: {type: integer, format: int64, description: Of the whole body.}
        body_base64: {type: string, format: byte, description: The first MiB of the body.}
    FailedChange:
      type: object
      required: [node_id, count, not_found]
      properties:
        node_id: {type: integer, format: int64}
        count: {type: integer, format: int64}
        not_found: {type: array, description: The IDs that name no dead letter., items: {$ref: "#/components/schemas/MessageId"}}
    Statistics:
      type: object
      required: [complete, node_id, collected_at_ms, tail, start_id, topics, disk_total_bytes, disk_available_bytes,
        dead_letter_suffix]
      properties:
        complete: {type: boolean}
        node_id: {type: integer, format: int64}
        collected_at_ms: {type: integer, format: int64}
        tail: {$ref: "#/components/schemas/MessageId"}
        start_id: {type: string}
        topics: {type: array, items: {$ref: "#/components/schemas/TopicStatistics"}}
        disk_total_bytes: {type: integer, format: int64}
        disk_available_bytes: {type: integer, format: int64}
        dead_letter_suffix: {type: string}
        dropped_trace_contexts:
          type: integer
          format: int64
          description: Messages that were stored without their `traceparent` since the Broker's start. It is absent if there are none.
    TopicStatistics:
      type: object
      required: [name, paused, delivery_mode, message_ttl_seconds, ttl_discarded_messages, published_count, message_count,
        segment_count, segment_bytes, last_durable_position, unsynced_messages, unsynced_bytes, sync_lag_ms, unrouted_depth,
        channels]
      properties:
        name: {type: string}
        paused: {type: boolean}
        delivery_mode: {$ref: "#/components/schemas/DeliveryMode"}
        message_ttl_seconds: {type: integer, format: int64, nullable: true}
        policy_pending: {type: boolean, description: It may still inherit this setting from other owners.}
        pause_pending: {type: boolean, description: It may still inherit this setting from other owners.}
        ttl_discarded_messages: {type: integer, format: int64}
        published_count: {type: integer, format: int64}
        message_count:
          type: integer
          format: int64
          description: Messages on disk, including finished ones that are not yet deleted.
        segment_count: {type: integer, format: int64}
        segment_bytes: {type: integer, format: int64}
        last_durable_position: {type: integer, format: int64}
        unsynced_messages: {type: integer, format: int64}
        unsynced_bytes: {type: integer, format: int64}
        sync_lag_ms: {type: integer, format: int64}
        unrouted_depth: {type: integer, format: int64, description: Messages that no Channel holds yet.}
        oldest_unrouted_at_ms: {type: integer, format: int64}
        declared: {$ref: "#/components/schemas/Declaration"}
        history_shortens_at_ms: {type: integer, format: int64}
        history_released_through_ms: {type: integer, format: int64}
        ephemeral_channels_consume: {type: boolean}
        kept_for_lookupd_channel: {type: string}
        channels: {type: array, items: {$ref: "#/components/schemas/ChannelStatistics"}}
    Declaration:
      type: object
      description: The entry of the topics file that matches a Topic, and what it has done since the start.
      required: [entry, max_backlog_bytes, backlog_bytes, drop_oldest, refused_publishes, dropped_messages,
        keep_finished_seconds]
      properties:
        entry: {type: string}
        max_backlog_bytes: {type: integer, format: int64, description: 0 means no limit.}
        backlog_bytes: {type: integer, format: int64}
        drop_oldest: {type: boolean}
        refused_publishes: {type: integer, format: int64}
        dropped_messages: {type: integer, format: int64}
        dropped_at_ms: {type: integer, format: int64}
        keep_finished_seconds: {type: integer, format: int64}
        ttl_seconds: {type: integer, format: int64}
        rewindable_since_ms: {type: integer, format: int64}
        counts_from_position: {type: integer, format: int64}
        counts_from_id: {type: string}
        max_lease_seconds: {type: integer, format: int64}
        home: {type: integer, format: int64, description: The node ID of the only Broker that accepts its publishes.}
        schedule: {type: string}
        next_tick_at_ms: {type: integer, format: int64, description: 'The first tick that is not stored yet, only at its home.'}
        last_timestamp_ms: {type: integer, format: int64, description: 'Of a scheduled Topic''s newest message, only at its home.'}
        time_zone: {type: string, description: "Of the schedule, if it names one."}
        unique_seconds: {type: integer, format: int64, description: Absent if the Topic takes no unique IDs.}
        unique_bytes: {type: integer, format: int64, description: The memory that its unique IDs and request IDs take.}
        duplicate_messages: {type: integer, format: int64, description: Messages whose unique ID was taken.}
        replaced_messages: {type: integer, format: int64, description: Jobs that a publish with `replace` has cancelled.}
        sources: {type: array, items: {type: string}, description: The files or ConfigMaps that declare it.}
        last_tick_at_ms: {type: integer, format: int64, description: The latest tick that its home has stored since it started.}
        last_tick_id: {$ref: "#/components/schemas/MessageId"}
        skipped_ticks: {type: integer, format: int64, description: 'Since its home started. Of one outage, at most 1,440 count.'}
        last_skipped_at_ms: {type: integer, format: int64}
    LostWorker:
      type: object
      description: An HTTP worker whose leases have expired in the last 15 minutes.
      required: [host, user_agent, jobs, received_at_ms, missed_at_ms, heard_at_ms, expired_seconds]
      properties:
        host: {type: string}
        user_agent: {type: string}
        jobs: {type: integer, format: int64}
        first_seen_at_ms: {type: integer, format: int64}
        received_at_ms: {type: integer, format: int64}
        missed_at_ms: {type: integer, format: int64}
        heard_at_ms: {type: integer, format: int64}
        expired_seconds: {type: integer, format: int64}
        renews: {type: boolean}
    ChannelStatistics:
      type: object
      required: [name, depth, message_count, in_flight_count, deferred_count, requeue_count, timeout_count, paused, ephemeral,
        ack_cursor, ack_gap, client_count, waiting_seconds, timeouts_since_finish, blocked_by_ack_window]
      properties:
        name: {type: string}
        depth: {type: integer, format: int64, description: "All unfinished messages: waiting, in flight and deferred."}
        message_count: {type: integer, format: int64}
        in_flight_count: {type: integer, format: int64}
        deferred_count: {type: integer, format: int64}
        requeue_count: {type: integer, format: int64}
        timeout_count: {type: integer, format: int64}
        paused: {type: boolean}
        ephemeral: {type: boolean}
        provisional: {type: boolean}
        owner_absent: {type: boolean}
        pause_pending: {type: boolean}
        ack_cursor: {type: integer, format: int64, description: The position up to which everything is finished.}
        ack_gap: {type: integer, format: int64, description: The number of finished messages above `ack_cursor`.}
        gap_percent: {type: integer, format: int64}
        delay_gaps: {type: integer, format: int64}
        key_gaps: {type: integer, format: int64}
        requeue_gaps: {type: integer, format: int64}
        client_count: {type: integer, format: int64}
        proxied_clients: {type: integer, format: int64}
        http_clients: {type: integer, format: int64}
        last_receive_seconds: {type: integer, format: int64}
        rate_per_hour: {type: integer, format: int64}
        unready_seconds: {type: integer, format: int64}
        fsync_wait_ms: {type: integer, format: int64}
        waiting_seconds:
          type: integer
          format: int64
          description: A message that is not in flight has been due for at least this long.
        timeouts_since_finish: {type: integer, format: int64}
        unanswered_seconds: {type: integer, format: int64}
        requeues_since_finish: {type: integer, format: int64}
        requeuing_seconds: {type: integer, format: int64}
        ready_seconds: {type: integer, format: int64}
        last_finish_seconds: {type: integer, format: int64}
        lost_consumers: {type: integer, format: int64}
        first_lost_seconds: {type: integer, format: int64}
        last_lost_seconds: {type: integer, format: int64}
        oldest_lease_seconds: {type: integer, format: int64}
        last_lease_seconds: {type: integer, format: int64}
        expiry_rounds: {type: integer, format: int64}
        first_expiry_seconds: {type: integer, format: int64}
        last_expiry_seconds: {type: integer, format: int64}
        job_ms: {type: integer, format: int64, description: The median duration of the recent jobs of its HTTP workers.}
        longest_job_ms: {type: integer, format: int64}
        timed_jobs: {type: integer, format: int64}
        max_lease_seconds: {type: integer, format: int64}
        silent_jobs: {type: integer, format: int64, description: Jobs whose workers have stopped renewing their leases.}
        lost_workers: {type: array, items: {$ref: "#/components/schemas/LostWorker"}}
        blocked_by_ack_window: {type: boolean}
        dead_letters_refused: {type: string, description: Why its dead letters cannot be stored at present.}
        dead_letters_pending: {type: integer, format: int64}
        oldest_unfinished_at_ms: {type: integer, format: int64}
        declared: {type: boolean}
        max_deliveries: {type: integer, format: int64}
        rate: {type: string, description: 'As declared, such as 500/m.'}
        max_running: {type: integer, format: int64}
        max_running_per_key: {type: integer, format: int64}
        rate_per_key: {type: string}
        limited_by: {type: string, description: 'The name of the limit that messages wait behind, or move.'}
        move_waits_for: {type: string, enum: [jobs, topics_file, absent_broker, discovery]}
        move_node_id: {type: integer, format: int64, description: The Broker whose jobs or topics file a move waits for.}
        blocked_keys: {type: integer, format: int64, description: Keys whose job keeps failing or has a long retry delay.}
        waiting_for_key: {type: integer, format: int64, description: Messages that wait for their key.}
        key_blocker_id: {$ref: "#/components/schemas/MessageId"}
        key_blocker_attempts: {type: integer, format: int64}
        key_blocker_waiting: {type: integer, format: int64, description: The messages behind the failing one in `key_blocker_id`.}
    BlockedKeys:
      type: object
      required: [node_id, blocked, complete, shows_errors, jobs]
      properties:
        node_id: {type: integer}
        blocked: {type: integer, format: int64, description: 'All such jobs, also beyond `limit`.'}
        complete: {type: boolean, description: Whether the Broker has looked at every started job.}
        shows_errors: {type: boolean, description: Whether the jobs have their keys and errors.}
        jobs:
          type: array
          items:
            type: object
            required: [id, state, attempts, waiting, timestamp_ns]
            properties:
              id: {$ref: "#/components/schemas/MessageId"}
              key: {type: string}
              state: {type: string, enum: [waiting, in_flight, deferred]}
              attempts: {type: integer}
              waiting: {type: integer, format: int64, description: The jobs of its key behind it.}
              timestamp_ns: {type: integer, format: int64}
              due_at_ms: {type: integer, format: int64}
              error: {type: string, description: That of its last attempt.}
    NsqStatistics:
      type: object
      required: [version, health, start_time, topics, producers]
      properties:
        version: {type: string}
        health: {type: string}
        start_time: {type: integer, format: int64}
        topics: {type: array, items: {$ref: "#/components/schemas/NsqTopic"}}
        memory: {type: object, additionalProperties: {type: integer, format: int64}}
        producers: {type: array, items: {$ref: "#/components/schemas/Client"}}
    NsqTopic:
      type: object
      required: [topic_name, name, channels, depth, backend_depth, memory_depth, message_count, message_bytes, paused,
        e2e_processing_latency]
      properties:
        topic_name: {type: string}
        name: {type: string}
        channels: {type: array, items: {$ref: "#/components/schemas/NsqChannel"}}
        depth: {type: integer, format: int64, description: Messages that no Channel holds yet.}
        backend_depth: {type: integer, format: int64}
        memory_depth: {type: integer, format: int64}
        message_count: {type: integer, format: int64, description: Messages published so far.}
        message_bytes: {type: integer, format: int64}
        paused: {type: boolean}
        e2e_processing_latency: {$ref: "#/components/schemas/Latency"}
    NsqChannel:
      type: object
      required: [channel_name, name, depth, backend_depth, memory_depth, in_flight_count, deferred_count, message_count,
        requeue_count, timeout_count, client_count, clients, paused, blocked_by_ack_window, e2e_processing_latency,
        timeouts_since_finish, outcomes]
      properties:
        channel_name: {type: string}
        name: {type: string}
        depth: {type: integer, format: int64, description: "Waiting messages, without those in flight and deferred."}
        backend_depth: {type: integer, format: int64}
        memory_depth: {type: integer, format: int64}
        in_flight_count: {type: integer, format: int64}
        deferred_count: {type: integer, format: int64}
        message_count: {type: integer, format: int64}
        requeue_count: {type: integer, format: int64}
        timeout_count: {type: integer, format: int64}
        client_count: {type: integer, format: int64}
        clients: {type: array, items: {$ref: "#/components/schemas/Client"}}
        paused: {type: boolean}
        provisional: {type: boolean}
        blocked_by_ack_window: {type: boolean}
        e2e_processing_latency: {$ref: "#/components/schemas/Latency"}
        timeouts_since_finish: {type: integer, format: int64}
        requeues_since_finish: {type: integer, format: int64}
        requeuing_seconds: {type: integer, format: int64}
        http_clients: {type: integer, format: int64}
        last_receive_seconds: {type: integer, format: int64}
        rate_per_hour: {type: integer, format: int64}
        unready_seconds: {type: integer, format: int64}
        ready_seconds: {type: integer, format: int64}
        last_finish_seconds: {type: integer, format: int64}
        lost_consumers: {type: integer, format: int64}
        first_lost_seconds: {type: integer, format: int64}
        last_lost_seconds: {type: integer, format: int64}
        oldest_lease_seconds: {type: integer, format: int64}
        last_lease_seconds: {type: integer, format: int64}
        expiry_rounds: {type: integer, format: int64}
        first_expiry_seconds: {type: integer, format: int64}
        last_expiry_seconds: {type: integer, format: int64}
        job_ms: {type: integer, format: int64, description: The median duration of the recent jobs of its HTTP workers.}
        longest_job_ms: {type: integer, format: int64}
        timed_jobs: {type: integer, format: int64}
        max_lease_seconds: {type: integer, format: int64}
        silent_jobs: {type: integer, format: int64, description: Jobs whose workers have stopped renewing their leases.}
        lost_workers: {type: array, items: {$ref: "#/components/schemas/LostWorker"}}
        blocked_keys: {type: integer, format: int64}
        limited_by: {type: string, description: The name of the limit that messages wait behind.}
        outcomes: {$ref: "#/components/schemas/Outcomes"}
    Outcomes:
      type: object
      description: How a Channel's deliveries have ended since the Broker started.
      required: [finished, requeued, timed_out, dead_letters]
      properties:
        finished: {type: integer, format: int64}
        requeued: {type: integer, format: int64}
        timed_out: {type: integer, format: int64}
        dead_letters: {type: integer, format: int64}
    Latency:
      type: object
      required: [count, percentiles]
      properties:
        count: {type: integer, format: int64}
        percentiles: {type: array, items: {$ref: "#/components/schemas/Percentile"}, nullable: true}
    Percentile:
      type: object
      required: [quantile, value]
      properties:
        quantile: {type: number}
        value: {type: number, description: In nanoseconds.}
    Client:
      type: object
      required: [client_id, hostname, version, remote_address, user_agent, state, ready_count, in_flight_count, message_count,
        finish_count, requeue_count, connect_ts, sample_rate, deflate, snappy, tls, tls_negotiated_protocol_is_mutual,
        tls_cipher_suite, tls_version, tls_negotiated_protocol]
      properties:
        client_id: {type: string}
        hostname: {type: string}
        version: {type: string}
        remote_address: {type: string}
        user_agent: {type: string}
        state: {type: integer, format: int64}
        ready_count: {type: integer, format: int64}
        in_flight_count: {type: integer, format: int64}
        message_count: {type: integer, format: int64}
        finish_count: {type: integer, format: int64}
        requeue_count: {type: integer, format: int64}
        connect_ts: {type: integer, format: int64}
        sample_rate: {type: integer, format: int64}
        deflate: {type: boolean}
        snappy: {type: boolean}
        authed: {type: boolean}
        auth_identity: {type: string}
        auth_identity_url: {type: string}
        pub_counts: {type: array, items: {$ref: "#/components/schemas/PublishCount"}}
        tls: {type: boolean}
        tls_negotiated_protocol_is_mutual: {type: boolean}
        tls_cipher_suite: {type: string}
        tls_version: {type: string}
        tls_negotiated_protocol: {type: string}
        last_finish_ts: {type: integer, format: int64}
        unanswered_seconds: {type: integer, format: int64}
        rate_per_hour: {type: integer, format: int64}
        held_seconds: {type: integer, format: int64}
        heard_at_ms: {type: integer, format: int64}
        missed_at_ms: {type: integer, format: int64}
    PublishCount:
      type: object
      required: [topic, count]
      properties:
        topic: {type: string}
        count: {type: integer, format: int64}
    Lookup:
      type: object
      required: [channels, producers]
      properties:
        channels: {type: array, items: {type: string}}
        producers: {type: array, items: {$ref: "#/components/schemas/Node"}}
    TopicNames:
      type: object
      required: [topics]
      properties:
        topics: {type: array, items: {type: string}}
    ChannelNames:
      type: object
      required: [channels]
      properties:
        channels: {type: array, items: {type: string}}
    Nodes:
      type: object
      required: [producers]
      properties:
        producers: {type: array, items: {$ref: "#/components/schemas/Node"}}
    Node:
      type: object
      required: [remote_address, hostname, broadcast_address, version, tcp_port, http_port]
      properties:
        remote_address: {type: string}
        hostname: {type: string}
        broadcast_address: {type: string}
        version: {type: string}
        tcp_port: {type: integer, format: int64}
        http_port: {type: integer, format: int64}
        tombstones: {type: array, items: {type: boolean}}
        topics: {type: array, items: {type: string}}
    Health:
      type: object
      required: [status]
      properties:
        status: {type: string, enum: [ready, not_ready, stopping]}
        brokers: {type: integer, format: int64, description: "From the proxy, in place of all other keys: its usable Brokers."}
        node_id: {type: integer, format: int64}
        reason: {type: string, description: "Such as `recovering`, `draining` or `disk_pressure`."}
        storage: {type: string}
        mode: {type: string}
        data_format: {type: integer, format: int64}
        recovered_topics: {type: integer, format: int64}
        recoverable_topics: {type: integer, format: int64}
        management_fences_ready: {type: boolean}
    Info:
      type: object
      required: [version, broadcast_address, hostname, mode, http_port, tcp_port, start_time, max_heartbeat_interval,
        max_output_buffer_size, max_output_buffer_timeout, max_deflate_level, node_id, data_format]
      properties:
        version: {type: string}
        broadcast_address: {type: string}
        hostname: {type: string}
        mode: {type: string}
        http_port: {type: integer, format: int64}
        tcp_port: {type: integer, format: int64}
        start_time: {type: integer, format: int64}
        max_heartbeat_interval: {type: integer, format: int64}
        max_output_buffer_size: {type: integer, format: int64}
        max_output_buffer_timeout: {type: integer, format: int64}
        max_deflate_level: {type: integer, format: int64}
        node_id: {type: integer, format: int64}
        data_format: {type: integer, format: int64}
        nsqlookupd: {type: array, items: {$ref: "#/components/schemas/Registration"}}
        committing_bytes: {type: integer, format: int64}
        stalled_ms: {type: integer, format: int64}
        learns_channels: {type: boolean}
    Registration:
      type: object
      required: [address, registered]
      properties:
        address: {type: string}
        registered: {type: boolean}
    DrainRequest:
      type: object
      required: [enabled]
      properties:
        enabled: {type: boolean}
        freeze_deliveries: {type: boolean, description: Also stop new deliveries.}
    Drain:
      type: object
      required: [draining, delivery_frozen, quiesced, empty, drained, stored_messages, depth, in_flight, publish_inflight_bytes,
        delivery_inflight_bytes]
      properties:
        draining: {type: boolean}
        delivery_frozen: {type: boolean}
        quiesced:
          type: boolean
          description: Deliveries are frozen and nothing is in flight, so a restart causes no duplicates.
        empty: {type: boolean}
        drained: {type: boolean, description: The Broker stores no messages outside its replay windows and can be removed.}
        stored_messages: {type: integer, format: int64}
        replay_only_messages: {type: integer, format: int64, description: The stored messages that only a replay window holds.}
        depth: {type: integer, format: int64}
        in_flight: {type: integer, format: int64}
        publish_inflight_bytes: {type: integer, format: int64}
        delivery_inflight_bytes: {type: integer, format: int64}
        holding: {type: array, items: {$ref: "#/components/schemas/Holding"}}
        in_flight_at: {type: array, items: {$ref: "#/components/schemas/Holding"}}
        last_due_at_ms: {type: integer, format: int64}
        stalled_seconds: {type: integer, format: int64}
    Holding:
      type: object
      description: A Topic, a Channel or a client whose messages hold up a drain.
      required: [topic, messages]
      properties:
        topic: {type: string}
        channel: {type: string}
        messages: {type: integer, format: int64}
        channels: {type: integer, format: int64}
        deferred: {type: integer, format: int64}
        consumers: {type: integer, format: int64}
        paused: {type: boolean}
        client_id: {type: string}
        remote_address: {type: string}
    Users:
      type: object
      required: [enabled, since_ms, users]
      properties:
        enabled: {type: boolean, description: The Broker has a users file.}
        since_ms: {type: integer, format: int64, description: "The Broker's start, before which it knows of no use."}
        users: {type: array, items: {$ref: "#/components/schemas/User"}}
    User:
      type: object
      required: [name, admin, secrets, tokens]
      properties:
        name: {type: string}
        admin: {type: boolean}
        secrets: {type: array, items: {$ref: "#/components/schemas/CredentialUse"}}
        tokens: {type: array, items: {$ref: "#/components/schemas/CredentialUse"}}
    CredentialUse:
      type: object
      required: [hash_prefix, connections, last_used_at_ms]
      properties:
        hash_prefix: {type: string, description: The start of its hash in the users file.}
        connections: {type: integer, format: int64, description: Open NSQ connections and live feeds. A token has none.}
        last_used_at_ms:
          type: integer
          format: int64
          nullable: true
          description: The latest request, or the latest start or end of a connection.
    Scrub:
      type: object
      required: [status, records_checked]
      properties:
        status: {type: string}
        records_checked: {type: integer, format: int64}
