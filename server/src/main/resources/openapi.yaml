openapi: 3.1.0
info:
  title: Flotilla HTTP API
  version: "1"
  description: >-
    Publishes, reads and administers on any broker that has http.api.enable=true. Unknown query parameters and request fields
    are errors. Responses may gain fields.
servers:
  - url: http://127.0.0.1:9095
security: [{}, {password: []}, {token: []}]
paths:
  /v1/topics/{topic}/records:
    parameters:
      - $ref: "#/components/parameters/topic"
      - name: encoding
        in: query
        description: With base64, keys, values and header values are base64 instead of text.
        schema: {type: string, enum: [text, base64], default: text}
    post:
      operationId: publish
      summary: Append records with acks=all
      requestBody:
        description: UTF-8, at most 8 MiB.
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PublishRequest"}
            example: {records: [{key: k, value: v}]}
      responses:
        "200":
          description: Every record was acknowledged.
          content: {application/json: {schema: {$ref: "#/components/schemas/PublishResponse"}}}
        default:
          description: Some or all records were not acknowledged. Has error, and results unless rejected as a whole.
          content: {application/json: {schema: {$ref: "#/components/schemas/PublishResponse"}}}
    get:
      operationId: read
      summary: Read a page of records, or tail the topic
      description: "Give at most one of position, offset and timestamp_ms. To tail, send Accept: text/event-stream."
      parameters:
        - name: partition
          in: query
          description: The default is all partitions.
          schema: {type: integer, minimum: 0}
        - name: position
          in: query
          description: The default is earliest.
          schema: {type: string, enum: [earliest, latest]}
        - name: offset
          in: query
          description: Requires partition if the topic has several.
          schema: {type: integer, format: int64, minimum: 0}
        - name: timestamp_ms
          in: query
          description: Start at the first record with this timestamp or a later one.
          schema: {type: integer, format: int64, minimum: 0}
        - name: cursor
          in: query
          description: A page's cursor or an event's id. Overrides position, offset and timestamp_ms.
          schema: {type: string}
        - name: max_records
          in: query
          description: For a page, 100 by default and at most 10,000. A tail is unlimited by default.
          schema: {type: integer, format: int64, minimum: 1}
        - name: isolation_level
          in: query
          description: read_committed skips aborted records, and ends before the oldest open transaction.
          schema: {type: string, enum: [read_committed, read_uncommitted], default: read_committed}
        - name: Last-Event-ID
          in: header
          description: Overrides cursor.
          schema: {type: string}
      responses:
        "200":
          description: Records, in offset order within each partition.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Page"}}
            text/event-stream:
              schema:
                type: string
                description: >-
                  A message event has a cursor as its id and {"records":[...]}, possibly empty, as its data. An error
                  event with {"error":{...}}, or an end event after max_records, ends the stream.
        default: {$ref: "#/components/responses/Failure"}
  /v1/topics/{topic}/producer-tokens:
    parameters:
      - $ref: "#/components/parameters/topic"
    post:
      operationId: createProducerToken
      summary: Create a token that makes publishing safe to retry
      responses:
        "200":
          description: A token for one publisher at a time, valid on any broker until the topic is deleted.
          content: {application/json: {schema: {$ref: "#/components/schemas/ProducerToken"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/transactions:
    post:
      operationId: transact
      summary: Append records to several topics atomically
      description: Safe to retry unchanged on any broker. Send one request at a time for each transactional_id.
      parameters:
        - name: encoding
          in: query
          description: With base64, keys, values and header values are base64 instead of text.
          schema: {type: string, enum: [text, base64], default: text}
      requestBody:
        description: UTF-8, at most 8 MiB.
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TransactRequest"}
            example: {transactional_id: shop, sequence: 1, topics: [{topic: orders, records: [{key: k, value: v}]}]}
      responses:
        "200":
          description: The transaction has committed.
          content: {application/json: {schema: {$ref: "#/components/schemas/TransactResponse"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/topics:
    get:
      operationId: listTopics
      summary: List topics
      responses:
        "200":
          description: All topics, including internal ones.
          content: {application/json: {schema: {$ref: "#/components/schemas/TopicList"}}}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: createTopic
      summary: Create a topic
      requestBody:
        description: At most 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/NewTopic"}}}
      responses:
        "200":
          description: The new topic.
          content: {application/json: {schema: {$ref: "#/components/schemas/Topic"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/topics/{topic}:
    parameters:
      - $ref: "#/components/parameters/topic"
    get:
      operationId: describeTopic
      summary: Describe a topic
      responses:
        "200":
          description: Partitions, leaders and configuration.
          content: {application/json: {schema: {$ref: "#/components/schemas/Topic"}}}
        default: {$ref: "#/components/responses/Failure"}
    delete:
      operationId: deleteTopic
      summary: Delete a topic and its records
      responses:
        "200":
          description: The topic was deleted.
          content: {application/json: {schema: {$ref: "#/components/schemas/DeletedTopic"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/topics/{topic}/configs:
    parameters:
      - $ref: "#/components/parameters/topic"
    get:
      operationId: describeConfigs
      summary: List a topic's effective configs
      responses:
        "200":
          description: Each config and its source.
          content: {application/json: {schema: {$ref: "#/components/schemas/Configs"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/topics/{topic}/explanation:
    parameters:
      - $ref: "#/components/parameters/topic"
    get:
      operationId: explainPartition
      summary: Explain a partition's leader and ISR
      parameters:
        - {name: partition, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: The active controller's findings and recent decisions.
          content: {application/json: {schema: {$ref: "#/components/schemas/Explanation"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/topics/{topic}/offsets:
    parameters:
      - $ref: "#/components/parameters/topic"
    get:
      operationId: listOffsets
      summary: List the offsets at which a read would start
      parameters:
        - {name: partition, in: query, description: The default is all partitions., schema: {type: integer, minimum: 0}}
        - {name: position, in: query, schema: {type: string, enum: [earliest, latest], default: earliest}}
        - {name: timestamp_ms, in: query, description: Instead of position., schema: {type: integer, format: int64, minimum: 0}}
        - name: isolation_level
          in: query
          description: read_committed skips aborted records, and ends before the oldest open transaction.
          schema: {type: string, enum: [read_committed, read_uncommitted], default: read_committed}
      responses:
        "200":
          description: A partition without a record at or after timestamp_ms has its end offset.
          content: {application/json: {schema: {$ref: "#/components/schemas/Offsets"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/groups:
    get:
      operationId: listGroups
      summary: List consumer groups
      responses:
        "200":
          description: All groups.
          content: {application/json: {schema: {$ref: "#/components/schemas/GroupList"}}}
        default:
          description: An error. If a coordinator is unavailable, groups has those of the other coordinators.
          content: {application/json: {schema: {$ref: "#/components/schemas/GroupList"}}}
  /v1/groups/{group}:
    parameters:
      - name: group
        in: path
        required: true
        description: Percent-encoded UTF-8. For the names "." and "..", curl needs --path-as-is.
        schema: {type: string}
    get:
      operationId: describeGroup
      summary: Describe a consumer group
      responses:
        "200":
          description: Members, committed offsets and lag.
          content: {application/json: {schema: {$ref: "#/components/schemas/Group"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/groups/{group}/offsets:
    parameters:
      - {name: group, in: path, required: true, schema: {type: string}}
    post:
      operationId: resetOffsets
      summary: Set the committed offsets of a group without members
      requestBody:
        description: At most 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/Offsets"}}}
      responses:
        "200":
          description: All offsets were set.
          content: {application/json: {schema: {$ref: "#/components/schemas/Offsets"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/groups/{group}/receive:
    parameters:
      - {name: group, in: path, required: true, description: A share group. Its first request creates it., schema: {type: string}}
    post:
      operationId: receive
      summary: Take records from a work queue, and lock them
      parameters:
        - name: encoding
          in: query
          description: With base64, keys, values and header values are base64 instead of text.
          schema: {type: string, enum: [text, base64], default: text}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ReceiveRequest"}
            example: {topics: [jobs], wait_ms: 20000}
      responses:
        "200":
          description: Each record is delivered again unless it is acknowledged before its lock expires.
          content: {application/json: {schema: {$ref: "#/components/schemas/ReceiveResponse"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/groups/{group}/acknowledge:
    parameters:
      - {name: group, in: path, required: true, schema: {type: string}}
    post:
      operationId: acknowledge
      summary: Accept, release, reject or renew received records
      description: Safe to retry on any broker.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/AcknowledgeRequest"}}}
      responses:
        "200":
          description: Every acknowledgement is durable.
          content: {application/json: {schema: {$ref: "#/components/schemas/AcknowledgeResponse"}}}
        default:
          description: Some or all acknowledgements failed. Has error, and results unless rejected as a whole.
          content: {application/json: {schema: {$ref: "#/components/schemas/AcknowledgeResponse"}}}
  /v1/kv/entry:
    parameters:
      - {name: key, in: query, required: true, description: A key of the key-value store., schema: {type: string}}
    get:
      operationId: getKey
      summary: Read a key
      parameters: [{$ref: "#/components/parameters/valueEncoding"}]
      responses:
        "200":
          description: The key, and the store's revision.
          content: {application/json: {schema: {$ref: "#/components/schemas/KeyValue"}}}
        default: {$ref: "#/components/responses/Failure"}
    put:
      operationId: putKey
      summary: Create or replace a key
      parameters: [{$ref: "#/components/parameters/ifRevision"}, {$ref: "#/components/parameters/valueEncoding"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: One of the two, with at most 256 KiB.
              properties: {value: {type: string}, value_base64: {type: string}}
            example: {value: "on"}
      responses:
        "200":
          description: The change is durable.
          content: {application/json: {schema: {$ref: "#/components/schemas/KeyChange"}}}
        default: {$ref: "#/components/responses/Failure"}
    delete:
      operationId: deleteKey
      summary: Delete a key, if it exists
      parameters: [{$ref: "#/components/parameters/ifRevision"}]
      responses:
        "200":
          description: The change is durable.
          content: {application/json: {schema: {$ref: "#/components/schemas/KeyChange"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/kv/entries:
    get:
      operationId: listKeys
      summary: List the keys with a prefix, a page at a time
      parameters:
        - {name: prefix, in: query, schema: {type: string, default: ""}}
        - {name: start_after, in: query, description: The last key of the previous page., schema: {type: string}}
        - {name: revision, in: query, description: The revision of the first page., schema: {type: integer, format: int64}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 1000}}
        - {$ref: "#/components/parameters/valueEncoding"}
      responses:
        "200":
          description: The keys that the caller may read, in order.
          content: {application/json: {schema: {$ref: "#/components/schemas/KeyPage"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/cluster/log-dirs:
    get:
      operationId: describeLogDirs
      summary: Describe each broker's log directories
      responses:
        "200":
          description: A broker that does not respond within 2 s has an error.
          content: {application/json: {schema: {$ref: "#/components/schemas/LogDirs"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/cluster/traffic:
    get:
      operationId: describeTraffic
      summary: Get each broker's client traffic since its start
      responses:
        "200":
          description: Omits a broker that is fenced or does not respond within 2 s.
          content: {application/json: {schema: {$ref: "#/components/schemas/Traffic"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/cluster:
    get:
      operationId: describeCluster
      summary: Describe the brokers and the metadata quorum
      responses:
        "200":
          description: This broker's view. Has quorum_error instead of quorum if no controller responds within 2 s.
          content: {application/json: {schema: {$ref: "#/components/schemas/Cluster"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/openapi.yaml:
    get:
      operationId: getOpenApi
      summary: Get this document
      responses:
        "200":
          description: This document.
          content: {application/yaml: {schema: {type: object}}}
        default: {$ref: "#/components/responses/Failure"}
components:
  securitySchemes:
    password: {type: http, scheme: basic}
    token: {type: http, scheme: bearer, bearerFormat: JWT}
  parameters:
    topic: {name: topic, in: path, required: true, schema: {type: string}}
    ifRevision:
      name: if_revision
      in: query
      description: Fails with 412 unless the key has this mod_revision; 0 means that it does not exist.
      schema: {type: integer, format: int64}
    valueEncoding:
      name: encoding
      in: query
      description: With base64, value is base64 instead of text.
      schema: {type: string, enum: [text, base64], default: text}
  responses:
    Failure:
      description: >-
        400 invalid request, 401 not authenticated, 403 denied, API disabled or origin refused,
        404 not found, 409 conflict, 413 too large, 421 not a
        broker, 429 overloaded, 503 unavailable.
      headers:
        Retry-After: {description: "Seconds, with 429 and 503.", schema: {type: integer}}
      content:
        application/json:
          schema:
            type: object
            required: [error]
            properties:
              error: {$ref: "#/components/schemas/Error"}
  schemas:
    KeyValue:
      type: object
      required: [key, create_revision, mod_revision, lease, lock]
      properties:
        key: {type: string}
        value: {type: string}
        value_base64: {type: string, description: Replaces value if that is not text.}
        create_revision: {type: integer, format: int64}
        mod_revision: {type: integer, format: int64}
        lease: {type: integer, format: int64, description: 0 for none.}
        lock: {type: boolean, description: Whether the key is a place in a lock's queue.}
        revision: {type: integer, format: int64, description: The store's revision. Omitted in a listing.}
    KeyPage:
      type: object
      required: [entries, revision, more]
      properties:
        entries: {type: array, items: {$ref: "#/components/schemas/KeyValue"}}
        revision: {type: integer, format: int64}
        more: {type: boolean}
    KeyChange:
      type: object
      required: [revision, existed]
      properties:
        revision: {type: integer, format: int64}
        existed: {type: boolean, description: Whether the key existed before.}
    Error:
      type: object
      required: [reason, code, message, outcome]
      properties:
        reason: {type: string, description: Kafka's name for the error.}
        code: {type: integer}
        message: {type: string}
        outcome: {type: string, enum: [NOT_APPLIED, UNKNOWN], description: After UNKNOWN a retry without a token may store records twice.}
    PublishRequest:
      type: object
      additionalProperties: false
      required: [records]
      properties:
        records: {type: array, items: {$ref: "#/components/schemas/PublishRecord"}, description: 1 to 10000.}
        producer_token: {type: string}
        sequence: {type: integer, format: int64, description: Required with producer_token; higher for each new request.}
        timeout_ms: {type: integer, description: How long the broker retries; 30 s by default and at most 5 minutes.}
    PublishRecord:
      type: object
      additionalProperties: false
      properties:
        key: {type: [string, "null"]}
        key_base64: {type: string, contentEncoding: base64, description: Instead of key.}
        value: {type: [string, "null"], description: Null or absent is a tombstone on a compacted topic.}
        value_base64: {type: string, contentEncoding: base64, description: Instead of value.}
        headers: {type: array, items: {$ref: "#/components/schemas/Header"}}
        partition: {type: integer, description: By default chosen from the key.}
        timestamp_ms: {type: integer, format: int64, description: By default the broker's time.}
    Header:
      type: object
      additionalProperties: false
      required: [key]
      properties:
        key: {type: string}
        value: {type: [string, "null"]}
        value_base64: {type: string, contentEncoding: base64, description: Instead of value.}
    PublishResponse:
      type: object
      properties:
        error: {$ref: "#/components/schemas/Error"}
        results: {type: array, items: {$ref: "#/components/schemas/PublishResult"}, description: In request order.}
        next_producer_token: {type: string, description: Set if the topic has gained partitions. Use it for new requests.}
    PublishResult:
      type: object
      required: [partition, duplicate]
      properties:
        partition: {type: integer}
        offset: {type: integer, format: int64, description: Set if the record was acknowledged.}
        duplicate: {type: boolean, description: An earlier request with this token and sequence stored the record.}
        error: {$ref: "#/components/schemas/Error"}
    TransactRequest:
      type: object
      additionalProperties: false
      properties:
        transactional_id: {type: string, description: Names the writer. Optional with ack_tokens.}
        sequence: {type: integer, format: int64, description: Required with transactional_id; higher for each new request.}
        topics:
          type: array
          description: At most 100 different topics, with at most 10000 records in all.
          items:
            type: object
            additionalProperties: false
            required: [topic]
            properties:
              topic: {type: string}
              records: {type: array, items: {$ref: "#/components/schemas/PublishRecord"}}
        ack_tokens: {type: array, items: {type: string}, description: Of up to 1000 consecutive deliveries of a gRPC Consume stream.}
        timeout_ms: {type: integer, description: How long the broker retries; 10 s by default and at most 5 minutes.}
    TransactResponse:
      type: object
      required: [results, duplicate]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/PublishResult"}, description: In request order; empty for a duplicate.}
        duplicate: {type: boolean, description: An earlier request committed this one.}
    ProducerToken:
      type: object
      required: [producer_token]
      properties:
        producer_token: {type: string}
    Page:
      type: object
      required: [records, cursor, at_end]
      properties:
        records: {type: array, items: {$ref: "#/components/schemas/Record"}}
        cursor: {type: string, description: Continues after these records on any broker.}
        at_end: {type: boolean, description: False if more records may be available now.}
    Record:
      type: object
      required: [partition, offset, timestamp_ms, headers]
      properties:
        partition: {type: integer}
        offset: {type: integer, format: int64}
        timestamp_ms: {type: integer, format: int64}
        key: {type: [string, "null"]}
        key_base64: {type: string, contentEncoding: base64, description: Replaces a key that is not text.}
        value: {type: [string, "null"]}
        value_base64: {type: string, contentEncoding: base64, description: Replaces a value that is not UTF-8 or is over 1 MiB with control characters.}
        headers: {type: array, items: {$ref: "#/components/schemas/Header"}}
    ReceiveRequest:
      type: object
      additionalProperties: false
      required: [topics]
      properties:
        topics: {type: array, items: {type: string}, description: 1 to 16. They are tried in this order.}
        max_records: {type: integer, description: 1 by default and at most 1000.}
        wait_ms: {type: integer, description: How long to wait for a record; 0 by default and at most 20 s.}
        lock_ms: {type: integer, description: By default share.record.lock.duration.ms; at most 12 hours.}
    ReceiveResponse:
      type: object
      required: [records]
      properties:
        records: {type: array, items: {$ref: "#/components/schemas/ReceivedRecord"}, description: Empty if none became available in time.}
    ReceivedRecord:
      type: object
      required: [receipt, delivery_count, topic, partition, offset, timestamp_ms, headers]
      properties:
        receipt: {type: string, description: Identifies this delivery in an acknowledgement.}
        delivery_count: {type: integer, description: 1 for the first delivery.}
        topic: {type: string}
        partition: {type: integer}
        offset: {type: integer, format: int64}
        timestamp_ms: {type: integer, format: int64}
        key: {type: [string, "null"]}
        key_base64: {type: string, contentEncoding: base64, description: Replaces a key that is not text.}
        value: {type: [string, "null"]}
        value_base64: {type: string, contentEncoding: base64, description: Replaces a value that is not text.}
        headers: {type: array, items: {$ref: "#/components/schemas/Header"}}
    AcknowledgeRequest:
      type: object
      additionalProperties: false
      required: [acknowledgements]
      properties:
        acknowledgements:
          type: array
          description: 1 to 10000.
          items:
            type: object
            additionalProperties: false
            required: [receipt]
            properties:
              receipt: {type: string}
              type: {type: string, enum: [ACCEPT, RELEASE, REJECT, RENEW], default: ACCEPT}
              delay_ms: {type: integer, description: For RELEASE the wait before the retry; for RENEW the lock's duration. At most 12 hours.}
              reason: {type: string, description: Why the record failed; for its dead letter. At most 256 bytes.}
    AcknowledgeResponse:
      type: object
      properties:
        error: {$ref: "#/components/schemas/Error"}
        results:
          type: array
          description: In request order. An entry without an error is durable.
          items:
            type: object
            properties:
              error: {$ref: "#/components/schemas/Error"}
    TopicList:
      type: object
      required: [topics]
      properties:
        topics: {type: array, items: {$ref: "#/components/schemas/ListedTopic"}}
    ListedTopic:
      type: object
      required: [name, id, partition_count]
      properties:
        name: {type: string}
        id: {type: string, format: uuid}
        partition_count: {type: integer}
        replication_factor: {type: integer, description: Of partition 0.}
        offline_partitions: {type: integer}
        under_replicated_partitions: {type: integer}
    NewTopic:
      type: object
      required: [name]
      properties:
        name: {type: string}
        partitions: {type: integer, description: By default num.partitions.}
        replication_factor: {type: integer, description: By default default.replication.factor.}
        configs: {type: object, additionalProperties: {type: string}}
    DeletedTopic:
      type: object
      required: [name]
      properties:
        name: {type: string}
    Configs:
      type: object
      required: [configs]
      properties:
        configs:
          type: array
          items:
            type: object
            required: [key, value, source, read_only]
            properties:
              key: {type: string}
              value: {type: string}
              source: {type: string, enum: [DYNAMIC_TOPIC, DYNAMIC_BROKER, DYNAMIC_DEFAULT_BROKER, STATIC_BROKER, DEFAULT]}
              read_only: {type: boolean}
    Explanation:
      type: object
      required: [topic, partition, findings, decisions, complete]
      properties:
        topic: {type: string}
        partition: {$ref: "#/components/schemas/Partition"}
        findings: {type: array, items: {type: string}}
        decisions:
          type: array
          description: Oldest first.
          items:
            type: object
            properties:
              revision: {type: integer, format: int64}
              decided_at_ms: {type: integer, format: int64, description: 0 if unknown.}
              cause: {type: string}
              state: {$ref: "#/components/schemas/Partition"}
        complete: {type: boolean, description: False if earlier decisions were discarded.}
    Offsets:
      type: object
      required: [topic, offsets]
      properties:
        topic: {type: string}
        offsets: {type: object, description: By partition., additionalProperties: {type: integer, format: int64}}
    LogDirs:
      type: object
      required: [brokers]
      properties:
        brokers:
          type: array
          items:
            type: object
            required: [broker_id, dirs]
            properties:
              broker_id: {type: integer}
              error: {$ref: "#/components/schemas/Error"}
              dirs:
                type: array
                items:
                  type: object
                  properties:
                    path: {type: string}
                    failure: {type: string, description: Why the directory is offline; empty if it is online.}
                    log_bytes: {type: integer, format: int64}
                    free_bytes: {type: integer, format: int64, description: -1 if unknown.}
    Traffic:
      type: object
      required: [brokers]
      properties:
        brokers:
          type: array
          items:
            type: object
            required: [broker_id, messages_in, bytes_in, bytes_out]
            properties:
              broker_id: {type: integer}
              messages_in: {type: integer, format: int64}
              bytes_in: {type: integer, format: int64}
              bytes_out: {type: integer, format: int64}
    Topic:
      type: object
      required: [name, id, partitions, configs, durability, min_insync_replicas]
      properties:
        name: {type: string}
        id: {type: string, format: uuid}
        partitions: {type: array, items: {$ref: "#/components/schemas/Partition"}}
        configs: {type: object, additionalProperties: {type: string}}
        durability: {type: string, enum: [SYNCED, REPLICATED]}
        min_insync_replicas: {type: integer}
    Partition:
      type: object
      required: [index, leader, leader_epoch, partition_epoch, replicas, isr, elr, adding, removing]
      properties:
        index: {type: integer}
        leader: {type: integer, description: A broker id or -1.}
        leader_epoch: {type: integer}
        partition_epoch: {type: integer}
        replicas: {type: array, items: {type: integer}}
        isr: {type: array, items: {type: integer}}
        elr: {type: array, items: {type: integer}, description: Eligible leader replicas outside the ISR.}
        adding: {type: array, items: {type: integer}}
        removing: {type: array, items: {type: integer}}
    GroupList:
      type: object
      properties:
        error: {$ref: "#/components/schemas/Error"}
        groups: {type: array, items: {$ref: "#/components/schemas/ListedGroup"}}
    ListedGroup:
      type: object
      required: [group, state]
      properties:
        group: {type: string}
        state: {type: string, enum: [EMPTY, ASSIGNING, RECONCILING, STABLE, DEAD]}
    Group:
      type: object
      required: [group, state, group_epoch, assignment_epoch, assignor, coordinator_id, coordinator_endpoint, members, offsets]
      properties:
        group: {type: string}
        state: {type: string, enum: [EMPTY, ASSIGNING, RECONCILING, STABLE, DEAD]}
        group_epoch: {type: integer}
        assignment_epoch: {type: integer}
        assignor: {type: string}
        coordinator_id: {type: integer}
        coordinator_endpoint: {type: string}
        members: {type: array, items: {$ref: "#/components/schemas/Member"}}
        offsets: {type: array, items: {$ref: "#/components/schemas/CommittedOffset"}}
    Member:
      type: object
      required: [member_id, client_id, host, member_epoch, assigned, target, connected]
      properties:
        member_id: {type: string}
        instance_id: {type: string}
        rack: {type: string}
        client_id: {type: string}
        host: {type: string}
        member_epoch: {type: integer}
        subscription: {$ref: "#/components/schemas/Subscription"}
        assigned: {type: array, items: {$ref: "#/components/schemas/TopicPartitions"}}
        target: {type: array, items: {$ref: "#/components/schemas/TopicPartitions"}}
        connected: {type: boolean}
    Subscription:
      type: object
      required: [topics]
      properties:
        topics: {type: array, items: {type: string}}
        regex: {type: string}
    TopicPartitions:
      type: object
      required: [topic, partitions]
      properties:
        topic: {type: string}
        partitions: {type: array, items: {type: integer}}
    CommittedOffset:
      type: object
      required: [topic, partition, offset, metadata, commit_time_ms]
      properties:
        topic: {type: string}
        partition: {type: integer}
        offset: {type: integer, format: int64}
        leader_epoch: {type: integer}
        metadata: {type: string}
        commit_time_ms: {type: integer, format: int64}
        lag: {$ref: "#/components/schemas/Lag", description: Absent if the partition leader did not respond.}
    Lag:
      type: object
      required: [log_end_offset, records, age_ms]
      properties:
        log_end_offset: {type: integer, format: int64}
        records: {type: integer, format: int64}
        age_ms: {type: integer, format: int64, description: The age of the oldest unconsumed record.}
    Cluster:
      type: object
      required: [cluster_id, revision, controller_id, brokers]
      properties:
        cluster_id: {type: string}
        revision: {type: integer, format: int64}
        controller_id: {type: integer, description: A node id or -1.}
        brokers: {type: array, items: {$ref: "#/components/schemas/Broker"}}
        quorum: {$ref: "#/components/schemas/Quorum"}
        quorum_error: {$ref: "#/components/schemas/Error"}
    Broker:
      type: object
      required: [id, endpoint, rack, fenced, epoch, shutting_down, cordoned]
      properties:
        id: {type: integer}
        endpoint: {type: string, description: The gRPC client listener.}
        rack: {type: string}
        fenced: {type: boolean}
        epoch: {type: integer, format: int64}
        shutting_down: {type: boolean}
        cordoned: {type: boolean}
    Quorum:
      type: object
      required: [cluster_id, leader_id, leader_epoch, high_watermark, max_follower_lag, voters, observers, metadata_revision]
      properties:
        cluster_id: {type: string}
        leader_id: {type: integer}
        leader_epoch: {type: integer, format: int64}
        high_watermark: {type: integer, format: int64}
        max_follower_lag: {type: integer, format: int64}
        voters: {type: array, items: {$ref: "#/components/schemas/QuorumNode"}}
        observers: {type: array, items: {$ref: "#/components/schemas/QuorumNode"}}
        metadata_revision: {type: integer, format: int64}
    QuorumNode:
      type: object
      required: [node_id, endpoint, log_end_index, lag]
      properties:
        node_id: {type: integer}
        endpoint: {type: string}
        log_end_index: {type: integer, format: int64}
        lag: {type: integer, format: int64}
