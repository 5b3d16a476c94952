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
tags:
  - name: registry
    description: >-
      The schema registry, with Confluent's paths and errors. These routes ignore unknown query parameters and request fields.
      They respond with application/vnd.schemaregistry.v1+json, unless Accept has application/json and not that type.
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
        - {$ref: "#/components/parameters/decode"}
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
        - name: end_cursor
          in: query
          description: The pages end at this cursor. A start outside the log then moves to its nearest end. Not for a tail.
          schema: {type: string}
        - name: contains
          in: query
          description: >-
            Returns only the records with this text in their key, value or a header, ignoring the case of ASCII letters,
            JSON's escapes, white space beside its punctuation, and the length of other white space.
            A page then ends after about 100,000 records or 32 MiB were searched, and may be empty. Not for a tail.
          schema: {type: string, minLength: 1, maxLength: 1024}
        - name: include_binary
          in: query
          description: With contains, also returns each record whose key, value or header is not text, for a client that can decode it.
          schema: {type: boolean, default: false}
        - name: filter
          in: query
          description: >-
            Returns only the records that this condition selects, such as region = 'eu' AND $value.total > 100. A
            malformed one gets 400, with the position. A page ends as with contains. In this parameter, + is a space.
          schema: {type: string, minLength: 1, maxLength: 1024}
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
                  A message event has a cursor as its id and {"records":[...]}, possibly empty, as its data. With a
                  filter, the data also has skipped, the records left out since the previous event, and unreadable as
                  in a page. An error event with {"error":{...}}, or an end event after max_records, ends the stream.
        default: {$ref: "#/components/responses/Failure"}
  /v1/topics/{topic}/newest:
    parameters:
      - $ref: "#/components/parameters/topic"
    get:
      operationId: findNewestRecords
      summary: Find the cursors between which the newest records lie
      description: Merges the partitions by timestamp, taking each backwards from its end.
      parameters:
        - {$ref: "#/components/parameters/decode"}
        - {name: partition, in: query, description: The default is all partitions., schema: {type: integer, minimum: 0}}
        - {name: end_cursor, in: query, description: The previous response's cursor; finds the next older records., schema: {type: string}}
        - {name: max_records, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 100}}
        - {name: max_bytes, in: query, description: Ends with the record that reaches this size., schema: {type: integer, minimum: 1, maximum: 33554432, default: 1048576}}
        - {$ref: "#/components/parameters/max_offsets"}
        - {name: isolation_level, in: query, schema: {type: string, enum: [read_committed, read_uncommitted], default: read_committed}}
      responses:
        "200":
          description: Read the records with this cursor and end_cursor.
          content: {application/json: {schema: {$ref: "#/components/schemas/NewestRecords"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/topics/{topic}/oldest:
    parameters:
      - $ref: "#/components/parameters/topic"
    get:
      operationId: findOldestRecords
      summary: Find the cursors between which the oldest records from a position lie
      description: Merges the partitions by timestamp, taking each forwards. Without a position, it starts at the earliest records.
      parameters:
        - {$ref: "#/components/parameters/decode"}
        - {name: partition, in: query, description: The default is all partitions., schema: {type: integer, minimum: 0}}
        - {name: offset, in: query, description: Requires partition if the topic has several., schema: {type: integer, format: int64, minimum: 0}}
        - {name: timestamp_ms, in: query, description: Start at the first record with this timestamp or a later one., schema: {type: integer, format: int64, minimum: 0}}
        - {name: cursor, in: query, description: The previous response's end_cursor; finds the next newer records., schema: {type: string}}
        - {name: max_records, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 100}}
        - {name: max_bytes, in: query, description: Ends with the record that reaches this size., schema: {type: integer, minimum: 1, maximum: 33554432, default: 1048576}}
        - {$ref: "#/components/parameters/max_offsets"}
        - {name: isolation_level, in: query, schema: {type: string, enum: [read_committed, read_uncommitted], default: read_committed}}
      responses:
        "200":
          description: Read the records with this cursor and end_cursor.
          content: {application/json: {schema: {$ref: "#/components/schemas/OldestRecords"}}}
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
    post:
      operationId: alterConfigs
      summary: Set or delete some of a topic's configs
      requestBody:
        description: At most 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/ConfigChanges"}}}
      responses:
        "200":
          description: All changes were applied.
          content: {application/json: {schema: {$ref: "#/components/schemas/Name"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/topics/{topic}/partitions:
    parameters:
      - $ref: "#/components/parameters/topic"
    post:
      operationId: addPartitions
      summary: Raise a topic's partition count
      requestBody:
        description: At most 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/PartitionCount"}}}
      responses:
        "200":
          description: The partitions were added.
          content: {application/json: {schema: {$ref: "#/components/schemas/Name"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/topics/{topic}/cost:
    parameters:
      - $ref: "#/components/parameters/topic"
    post:
      operationId: estimateTopicChange
      summary: Validate a change of a topic's configs, and count the records that it would delete
      requestBody:
        description: At most 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/ConfigChanges"}}}
      responses:
        "200":
          description: The changes are valid. None was applied.
          content: {application/json: {schema: {$ref: "#/components/schemas/Cost"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/topics/{topic}/deletion:
    parameters:
      - $ref: "#/components/parameters/topic"
    get:
      operationId: previewTopicDeletion
      summary: Find out whether the trash would keep a topic that is deleted now
      responses:
        "200":
          description: The answer for the partition that fares worst.
          content: {application/json: {schema: {$ref: "#/components/schemas/DeletionPreview"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/trash:
    get:
      operationId: listTrash
      summary: List the removed records that the brokers keep
      parameters:
        - {name: topic, in: query, description: The default is all topics that you may describe., schema: {type: string}}
      responses:
        "200":
          description: One removal for each topic id and cause.
          content: {application/json: {schema: {$ref: "#/components/schemas/Trash"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/topics/{topic}/size:
    parameters:
      - $ref: "#/components/parameters/topic"
    get:
      operationId: describeTopicSize
      summary: Get each partition's offsets and size
      responses:
        "200":
          description: As the partition leaders report them within 2 s.
          content: {application/json: {schema: {$ref: "#/components/schemas/TopicSize"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/topics/{topic}/consumers:
    parameters:
      - $ref: "#/components/parameters/topic"
    get:
      operationId: listTopicConsumers
      summary: List the consumer groups and share groups that read a topic
      responses:
        "200":
          description: The groups with members or offsets on the topic.
          content: {application/json: {schema: {$ref: "#/components/schemas/TopicConsumers"}}}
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
    delete:
      operationId: deleteGroup
      summary: Delete a consumer group without members, and its offsets
      responses:
        "200":
          description: The group was deleted.
          content: {application/json: {schema: {$ref: "#/components/schemas/Name"}}}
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
        - {$ref: "#/components/parameters/decode"}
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
      summary: Accept, release, reject, renew or postpone received records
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
  /v1/receive:
    post:
      operationId: receiveJobs
      summary: Take jobs from the first of several queues that has any, and lock them
      parameters:
        - {$ref: "#/components/parameters/decode"}
        - name: encoding
          in: query
          description: With base64, keys, values and header values are base64 instead of text.
          schema: {type: string, enum: [text, base64], default: text}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ReceiveJobsRequest"}
            example: {queues: [high, low], wait_ms: 20000}
      responses:
        "200":
          description: Each record is delivered again unless it is acknowledged before its lock expires.
          content: {application/json: {schema: {$ref: "#/components/schemas/ReceiveResponse"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/acknowledge:
    post:
      operationId: acknowledgeJobs
      summary: Accept, release, reject or renew the jobs of any queues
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
  /v1/groups/{group}/configs:
    parameters:
      - {name: group, in: path, required: true, schema: {type: string}}
    get:
      operationId: describeGroupConfigs
      summary: List a group's effective configs
      responses:
        "200":
          description: Each config and its source.
          content: {application/json: {schema: {$ref: "#/components/schemas/Configs"}}}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: alterGroupConfigs
      summary: Set or delete some of a group's configs, such as share.filter
      description: The group need not exist.
      requestBody:
        description: At most 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/ConfigChanges"}}}
      responses:
        "200":
          description: All changes were applied.
          content: {application/json: {schema: {$ref: "#/components/schemas/Name"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/share-groups:
    get:
      operationId: listShareGroups
      summary: List share groups
      responses:
        "200":
          description: All share groups.
          content: {application/json: {schema: {$ref: "#/components/schemas/ShareGroupList"}}}
        default:
          description: An error. If a coordinator is unavailable, it comes with the entries of the others.
          content: {application/json: {schema: {$ref: "#/components/schemas/ShareGroupList"}}}
  /v1/share-groups/{group}:
    parameters:
      - {name: group, in: path, required: true, schema: {type: string}}
    get:
      operationId: describeShareGroup
      summary: Describe a share group
      responses:
        "200":
          description: Members, and each partition's depth and counters.
          content: {application/json: {schema: {$ref: "#/components/schemas/ShareGroup"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/share-groups/{group}/redrive:
    parameters:
      - {name: group, in: path, required: true, schema: {type: string}}
    post:
      operationId: redrive
      summary: Deliver the source records of dead letters to the group again
      description: A retry can deliver records twice. The group's position also passes the gone_offsets, so look for those with dry_run.
      requestBody:
        description: At most 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/RedriveRequest"}}}
      responses:
        "200":
          description: Repeat the request until next_offset reaches the first end_offset.
          content: {application/json: {schema: {$ref: "#/components/schemas/RedriveResponse"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/queues:
    get:
      operationId: listQueues
      summary: List queues
      responses:
        "200":
          description: Ordered by name.
          content: {application/json: {schema: {$ref: "#/components/schemas/QueueList"}}}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: createQueue
      summary: Create a queue, with topic configs and share.* group configs
      requestBody:
        description: At most 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/NewQueue"}}}
      responses:
        "200":
          description: The queue exists with these settings. Safe to repeat.
          content: {application/json: {schema: {$ref: "#/components/schemas/CreatedQueue"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/queues/{queue}:
    parameters:
      - {name: queue, in: path, required: true, schema: {type: string}}
    get:
      operationId: describeQueue
      summary: Describe a queue
      parameters:
        - {name: details, in: query, description: Adds the workers and the oldest dead letters., schema: {type: boolean, default: false}}
      responses:
        "200":
          description: Its settings and counts.
          content: {application/json: {schema: {$ref: "#/components/schemas/Queue"}}}
        default: {$ref: "#/components/responses/Failure"}
    delete:
      operationId: deleteQueue
      summary: Delete a queue with its jobs, dead letters and configs
      responses:
        "200":
          description: No part of the queue is left. Safe to repeat.
          content: {application/json: {schema: {$ref: "#/components/schemas/DeletedQueue"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/queues/{queue}/alter:
    parameters:
      - {name: queue, in: path, required: true, schema: {type: string}}
    post:
      operationId: alterQueue
      summary: Change the configs of a queue, or add partitions
      requestBody:
        description: At most 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/QueueChanges"}}}
      responses:
        "200":
          description: All changes were applied.
          content: {application/json: {schema: {$ref: "#/components/schemas/AlteredQueue"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/queues/{queue}/cost:
    parameters:
      - {name: queue, in: path, required: true, schema: {type: string}}
    post:
      operationId: estimateQueueChange
      summary: Validate a change of a queue's configs, and count the records that it would delete
      description: A topic that is not a queue is counted as if it were adopted.
      requestBody:
        description: At most 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/ConfigChanges"}}}
      responses:
        "200":
          description: The changes are valid. None was applied.
          content: {application/json: {schema: {$ref: "#/components/schemas/Cost"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/queues/{queue}/pause:
    parameters:
      - {name: queue, in: path, required: true, schema: {type: string}}
    post:
      operationId: pauseQueue
      summary: Stop the delivery of jobs
      responses:
        "200":
          description: Workers get no further job. Safe to repeat.
          content: {application/json: {schema: {$ref: "#/components/schemas/AlteredQueue"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/queues/{queue}/resume:
    parameters:
      - {name: queue, in: path, required: true, schema: {type: string}}
    post:
      operationId: resumeQueue
      summary: End a pause
      responses:
        "200":
          description: Workers get jobs again. Safe to repeat.
          content: {application/json: {schema: {$ref: "#/components/schemas/AlteredQueue"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/queues/{queue}/purge:
    parameters:
      - {name: queue, in: path, required: true, schema: {type: string}}
    post:
      operationId: purgeQueue
      summary: Remove all unfinished jobs, or all dead letters
      requestBody:
        description: At most 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/QueuePurge"}}}
      responses:
        "200":
          description: How many were removed.
          content: {application/json: {schema: {$ref: "#/components/schemas/PurgedQueue"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/queues/{queue}/redrive:
    parameters:
      - {name: queue, in: path, required: true, schema: {type: string}}
    post:
      operationId: redriveQueue
      summary: Move the dead letters back into the queue
      requestBody:
        description: At most 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/QueueRedrive"}}}
      responses:
        "200":
          description: Until it is done, repeat the request with these end_offsets.
          content: {application/json: {schema: {$ref: "#/components/schemas/RedrivenQueue"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/queues/{queue}/redrive-dead-letter:
    parameters:
      - {name: queue, in: path, required: true, schema: {type: string}}
    post:
      operationId: redriveDeadLetter
      summary: Move one dead letter back into the queue
      requestBody:
        description: At most 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/DeadLetterId"}}}
      responses:
        "200":
          description: It is finished. Safe to repeat.
          content: {application/json: {schema: {$ref: "#/components/schemas/RedrivenDeadLetter"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/queues/{queue}/cancel:
    parameters:
      - {name: queue, in: path, required: true, schema: {type: string}}
    post:
      operationId: cancelJob
      summary: Remove one job or dead letter
      requestBody:
        description: At most 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/JobCancellation"}}}
      responses:
        "200":
          description: It is finished. Safe to repeat.
          content: {application/json: {schema: {$ref: "#/components/schemas/CancelledJob"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/transactional-ids:
    get:
      operationId: listTransactions
      summary: List transactional ids, 1,000 at a time
      parameters:
        - {name: start_after, in: query, description: The last id of the previous page., schema: {type: string}}
        - {name: duration_filter_ms, in: query, description: Only ids with a transaction older than this., schema: {type: integer, format: int64, minimum: 0}}
      responses:
        "200":
          description: Ordered by id.
          content: {application/json: {schema: {$ref: "#/components/schemas/TransactionList"}}}
        default:
          description: An error. If a coordinator is unavailable, it comes with the entries of the others.
          content: {application/json: {schema: {$ref: "#/components/schemas/TransactionList"}}}
  /v1/transactional-ids/{id}:
    parameters:
      - {name: id, in: path, required: true, description: Percent-encoded UTF-8., schema: {type: string}}
    get:
      operationId: describeTransaction
      summary: Describe a transactional id
      responses:
        "200":
          description: Its state, and the participants of its open transaction.
          content: {application/json: {schema: {$ref: "#/components/schemas/Transaction"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/transactional-ids/{id}/abort:
    parameters:
      - {name: id, in: path, required: true, description: Percent-encoded UTF-8., schema: {type: string}}
    post:
      operationId: abortTransaction
      summary: Abort the open transaction, and fence its producer
      responses:
        "200":
          description: Nothing changes if no transaction is open. One that commits during this request stays committed.
          content: {application/json: {schema: {$ref: "#/components/schemas/Abort"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/kv/store:
    get:
      operationId: describeStore
      summary: Get the size and the leader of the key-value store
      responses:
        "200":
          description: The store's state.
          content: {application/json: {schema: {$ref: "#/components/schemas/Store"}}}
        default: {$ref: "#/components/responses/Failure"}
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
        - {name: locks_only, in: query, description: Lists only the holders and waiters of locks., schema: {type: boolean, default: false}}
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
  /v1/cluster/topic-sizes:
    get:
      operationId: listTopicSizes
      summary: Get each topic's record count and size
      responses:
        "200":
          description: As the partition leaders report them within 2 s; without partitions.
          content: {application/json: {schema: {$ref: "#/components/schemas/TopicSizes"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/cluster/reassignments:
    get:
      operationId: listReassignments
      summary: List the ongoing reassignments, with their progress
      responses:
        "200":
          description: One entry per moving partition.
          content: {application/json: {schema: {$ref: "#/components/schemas/Reassignments"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/mirrors:
    get:
      operationId: describeMirrors
      summary: List the mirrors, with their state and lag
      responses:
        "200":
          description: Ordered by name. A lag or offset is -1 if it is unknown.
          content: {application/json: {schema: {$ref: "#/components/schemas/Mirrors"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/users:
    get:
      operationId: describeUsers
      summary: List the users that have a password
      responses:
        "200":
          description: One entry per user and mechanism.
          content: {application/json: {schema: {$ref: "#/components/schemas/Users"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/acls:
    get:
      operationId: describeAcls
      summary: List the ACLs
      responses:
        "200":
          description: Ordered by resource and principal.
          content: {application/json: {schema: {$ref: "#/components/schemas/Acls"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/principal:
    get:
      operationId: getPrincipal
      summary: Get the caller's principal
      responses:
        "200":
          description: The name under which ACLs know the caller.
          content: {application/json: {schema: {$ref: "#/components/schemas/Principal"}}}
        default: {$ref: "#/components/responses/Failure"}
  /v1/cluster/health:
    get:
      operationId: describeHealth
      summary: Check the health of the whole cluster
      responses:
        "200":
          description: The verdict, also if it is bad. Takes up to 4 s.
          content: {application/json: {schema: {$ref: "#/components/schemas/ClusterHealth"}}}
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
  /subjects:
    get:
      operationId: listSubjects
      tags: [registry]
      summary: List the subjects
      parameters:
        - $ref: "#/components/parameters/subjectPrefix"
        - $ref: "#/components/parameters/deleted"
        - $ref: "#/components/parameters/deletedOnly"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
      responses:
        "200":
          description: Their names, in order.
          content: {application/json: {schema: {type: array, items: {type: string}}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /subjects/{subject}:
    parameters: [{$ref: "#/components/parameters/subject"}]
    post:
      operationId: lookUpSchema
      tags: [registry]
      summary: Find the version that has a schema
      parameters: [{$ref: "#/components/parameters/deleted"}, {$ref: "#/components/parameters/normalize"}, {$ref: "#/components/parameters/format"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RegistrySchema"}}}}
      responses:
        "200":
          description: The version.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistrySchema"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
    delete:
      operationId: deleteSubject
      tags: [registry]
      summary: Delete all versions of a subject
      parameters: [{$ref: "#/components/parameters/permanent"}]
      responses:
        "200":
          description: The deleted versions.
          content: {application/json: {schema: {type: array, items: {type: integer}}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /subjects/{subject}/versions:
    parameters: [{$ref: "#/components/parameters/subject"}]
    get:
      operationId: listSchemaVersions
      tags: [registry]
      summary: List a subject's versions
      parameters:
        - $ref: "#/components/parameters/deleted"
        - $ref: "#/components/parameters/deletedOnly"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
      responses:
        "200":
          description: In ascending order.
          content: {application/json: {schema: {type: array, items: {type: integer}}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
    post:
      operationId: registerSchema
      tags: [registry]
      summary: Register a schema, or import it with id and version
      parameters: [{$ref: "#/components/parameters/normalize"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RegistrySchema"}}}}
      responses:
        "200":
          description: Its id, version and guid.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistrySchema"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /subjects/{subject}/versions/{version}:
    parameters: [{$ref: "#/components/parameters/subject"}, {$ref: "#/components/parameters/version"}]
    get:
      operationId: getSchemaVersion
      tags: [registry]
      summary: Read a version
      parameters: [{$ref: "#/components/parameters/deleted"}, {$ref: "#/components/parameters/format"}]
      responses:
        "200":
          description: The version.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistrySchema"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
    delete:
      operationId: deleteSchemaVersion
      tags: [registry]
      summary: Delete a version
      parameters: [{$ref: "#/components/parameters/permanent"}]
      responses:
        "200":
          description: Its number.
          content: {application/json: {schema: {type: integer}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /subjects/{subject}/versions/{version}/schema:
    parameters: [{$ref: "#/components/parameters/subject"}, {$ref: "#/components/parameters/version"}]
    get:
      operationId: getSchemaVersionText
      tags: [registry]
      summary: Read the text of a version's schema
      parameters: [{$ref: "#/components/parameters/deleted"}, {$ref: "#/components/parameters/format"}]
      responses:
        "200":
          description: The text, unquoted.
          content: {application/json: {schema: {}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /subjects/{subject}/versions/{version}/referencedby:
    parameters: [{$ref: "#/components/parameters/subject"}, {$ref: "#/components/parameters/version"}]
    get:
      operationId: listSchemaReferrers
      tags: [registry]
      summary: List the schemas that reference a version
      parameters:
        - $ref: "#/components/parameters/deleted"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
      responses:
        "200":
          description: Their ids.
          content: {application/json: {schema: {type: array, items: {type: integer}}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /schemas:
    get:
      operationId: listSchemas
      tags: [registry]
      summary: List the versions of all subjects, with their schemas
      parameters:
        - $ref: "#/components/parameters/subjectPrefix"
        - $ref: "#/components/parameters/deleted"
        - $ref: "#/components/parameters/latestOnly"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
      responses:
        "200":
          description: By subject and version.
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/RegistrySchema"}}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /schemas/types:
    get:
      operationId: listSchemaTypes
      tags: [registry]
      summary: List the formats
      responses:
        "200":
          description: AVRO, JSON and PROTOBUF.
          content: {application/json: {schema: {type: array, items: {type: string}}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /schemas/ids/{id}:
    parameters: [{$ref: "#/components/parameters/schemaId"}]
    get:
      operationId: getSchema
      tags: [registry]
      summary: Read a schema by its id
      parameters: [{$ref: "#/components/parameters/context"}, {$ref: "#/components/parameters/format"}]
      responses:
        "200":
          description: The schema.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistrySchema"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /schemas/ids/{id}/schema:
    parameters: [{$ref: "#/components/parameters/schemaId"}]
    get:
      operationId: getSchemaText
      tags: [registry]
      summary: Read the text of a schema
      parameters: [{$ref: "#/components/parameters/context"}, {$ref: "#/components/parameters/format"}]
      responses:
        "200":
          description: The text, unquoted.
          content: {application/json: {schema: {}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /schemas/ids/{id}/subjects:
    parameters: [{$ref: "#/components/parameters/schemaId"}]
    get:
      operationId: listSubjectsOfSchema
      tags: [registry]
      summary: List the subjects that have a schema
      parameters:
        - $ref: "#/components/parameters/context"
        - $ref: "#/components/parameters/deleted"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
      responses:
        "200":
          description: Those of its first 1,000 versions.
          content: {application/json: {schema: {type: array, items: {type: string}}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /schemas/ids/{id}/versions:
    parameters: [{$ref: "#/components/parameters/schemaId"}]
    get:
      operationId: listVersionsOfSchema
      tags: [registry]
      summary: List the versions that have a schema
      parameters:
        - $ref: "#/components/parameters/context"
        - $ref: "#/components/parameters/deleted"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
      responses:
        "200":
          description: The first 1,000, each as subject and version.
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/RegistrySchema"}}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /schemas/guids/{guid}:
    parameters: [{$ref: "#/components/parameters/guid"}]
    get:
      operationId: getSchemaByGuid
      tags: [registry]
      summary: Read a schema by its GUID
      parameters: [{$ref: "#/components/parameters/format"}]
      responses:
        "200":
          description: The schema.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistrySchema"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /compatibility/subjects/{subject}/versions:
    parameters: [{$ref: "#/components/parameters/subject"}]
    post:
      operationId: checkSchema
      tags: [registry]
      summary: Compare a schema with a subject, as a registration does
      parameters: [{$ref: "#/components/parameters/verbose"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RegistrySchema"}}}}
      responses:
        "200":
          description: The result.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistryCheck"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /compatibility/subjects/{subject}/versions/{version}:
    parameters: [{$ref: "#/components/parameters/subject"}, {$ref: "#/components/parameters/version"}]
    post:
      operationId: checkSchemaAgainstVersion
      tags: [registry]
      summary: Compare a schema with one version
      parameters: [{$ref: "#/components/parameters/verbose"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RegistrySchema"}}}}
      responses:
        "200":
          description: The result.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistryCheck"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /config:
    get:
      operationId: getDefaultCompatibility
      tags: [registry]
      summary: Read the default compatibility level
      responses:
        "200":
          description: The setting.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistryCompatibility"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
    put:
      operationId: setDefaultCompatibility
      tags: [registry]
      summary: Set the default compatibility level
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RegistryCompatibility"}}}}
      responses:
        "200":
          description: The new setting.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistryCompatibility"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
    delete:
      operationId: deleteDefaultCompatibility
      tags: [registry]
      summary: Remove the default compatibility level
      responses:
        "200":
          description: The previous setting.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistryCompatibility"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /config/{subject}:
    parameters: [{$ref: "#/components/parameters/subject"}]
    get:
      operationId: getSubjectCompatibility
      tags: [registry]
      summary: Read a subject's compatibility level
      parameters: [{$ref: "#/components/parameters/defaultToGlobal"}]
      responses:
        "200":
          description: The setting.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistryCompatibility"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
    put:
      operationId: setSubjectCompatibility
      tags: [registry]
      summary: Set a subject's compatibility level
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RegistryCompatibility"}}}}
      responses:
        "200":
          description: The new setting.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistryCompatibility"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
    delete:
      operationId: deleteSubjectCompatibility
      tags: [registry]
      summary: Remove a subject's compatibility level
      responses:
        "200":
          description: The previous setting.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistryCompatibility"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /mode:
    get:
      operationId: getDefaultMode
      tags: [registry]
      summary: Read the default mode
      responses:
        "200":
          description: The setting.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistryMode"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
    put:
      operationId: setDefaultMode
      tags: [registry]
      summary: Set the default mode
      parameters: [{$ref: "#/components/parameters/force"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RegistryMode"}}}}
      responses:
        "200":
          description: The new setting.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistryMode"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /mode/{subject}:
    parameters: [{$ref: "#/components/parameters/subject"}]
    get:
      operationId: getSubjectMode
      tags: [registry]
      summary: Read a subject's mode
      parameters: [{$ref: "#/components/parameters/defaultToGlobal"}]
      responses:
        "200":
          description: The setting.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistryMode"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
    put:
      operationId: setSubjectMode
      tags: [registry]
      summary: Set a subject's mode
      parameters: [{$ref: "#/components/parameters/force"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RegistryMode"}}}}
      responses:
        "200":
          description: The new setting.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistryMode"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
    delete:
      operationId: deleteSubjectMode
      tags: [registry]
      summary: Remove a subject's mode
      responses:
        "200":
          description: The previous setting.
          content: {application/json: {schema: {$ref: "#/components/schemas/RegistryMode"}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /contexts:
    get:
      operationId: listSchemaContexts
      tags: [registry]
      summary: List the contexts
      responses:
        "200":
          description: Only the default one, a dot.
          content: {application/json: {schema: {type: array, items: {type: string}}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /v1/metadata/id:
    get:
      operationId: getRegistryId
      tags: [registry]
      summary: Get the ids of the cluster and its registry
      responses:
        "200":
          description: In scope.clusters, kafka-cluster and schema-registry-cluster are both the cluster's id.
          content: {application/json: {schema: {type: object, properties: {id: {type: string}, scope: {type: object}}}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
  /v1/metadata/version:
    get:
      operationId: getRegistryVersion
      tags: [registry]
      summary: Get the broker's version
      responses:
        "200":
          description: Flotilla's version and commit.
          content: {application/json: {schema: {type: object, properties: {version: {type: string}, commitId: {type: string}}}}}
        default: {$ref: "#/components/responses/RegistryFailure"}
components:
  securitySchemes:
    password: {type: http, scheme: basic}
    token: {type: http, scheme: bearer, bearerFormat: JWT}
  parameters:
    max_offsets:
      name: max_offsets
      in: query
      description: >-
        Replaces max_records and max_bytes, to find a large range without reading it. The partitions are cut at one time,
        so that the range has at most this many offsets, and at least half as many unless it is the last. records then
        counts offsets.
      schema: {type: integer, minimum: 1}
    topic: {name: topic, in: path, required: true, schema: {type: string}}
    subject: {name: subject, in: path, required: true, description: "Write a slash as %2F.", schema: {type: string}}
    version: {name: version, in: path, required: true, description: "A number, or latest.", schema: {type: string}}
    schemaId: {name: id, in: path, required: true, schema: {type: integer}}
    guid: {name: guid, in: path, required: true, schema: {type: string, format: uuid}}
    subjectPrefix: {name: subjectPrefix, in: query, description: "Only subjects that start with this.", schema: {type: string}}
    context: {name: subject, in: query, description: "Refused if it names a context, and otherwise ignored.", schema: {type: string}}
    deleted: {name: deleted, in: query, description: "Includes what is soft-deleted.", schema: {type: boolean, default: false}}
    deletedOnly: {name: deletedOnly, in: query, description: "Only what is soft-deleted.", schema: {type: boolean, default: false}}
    latestOnly: {name: latestOnly, in: query, description: "Only each subject's latest version.", schema: {type: boolean, default: false}}
    offset: {name: offset, in: query, description: "Entries to skip.", schema: {type: integer, minimum: 0}}
    limit: {name: limit, in: query, description: "Negative means no limit.", schema: {type: integer, default: -1}}
    format: {name: format, in: query, description: "With serialized, Protobuf is a FileDescriptorProto in Base64.", schema: {type: string}}
    normalize: {name: normalize, in: query, description: "The sender's message indexes skip Protobuf's map entries.", schema: {type: boolean, default: false}}
    permanent: {name: permanent, in: query, description: "Removes what is soft-deleted.", schema: {type: boolean, default: false}}
    verbose: {name: verbose, in: query, description: "Adds the reasons.", schema: {type: boolean, default: false}}
    defaultToGlobal: {name: defaultToGlobal, in: query, description: "Falls back to the default.", schema: {type: boolean, default: false}}
    force: {name: force, in: query, description: "Enters mode IMPORT although there are versions.", schema: {type: boolean, default: false}}
    ifRevision:
      name: if_revision
      in: query
      description: Fails with 412 unless the key has this mod_revision; 0 means that it does not exist.
      schema: {type: integer, format: int64}
    decode:
      name: decode
      in: query
      description: Converts the keys and values that name a registered schema to JSON.
      schema: {type: boolean, default: false}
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
    RegistryFailure:
      description: >-
        400 invalid request, 401 not authenticated, 403 denied, 404 not found, 409 incompatible schema, 422 invalid schema or
        setting, or change not permitted, 429 over a quota, 503 unavailable. Retry 429 and 503.
      content:
        application/json:
          schema:
            type: object
            required: [error_code, message]
            properties:
              error_code: {type: integer, description: "Confluent's code, such as 40401."}
              message: {type: string}
  schemas:
    RegistrySchema:
      type: object
      description: A request needs schema. Only an import has id, version, guid and deleted.
      properties:
        subject: {type: string}
        version: {type: integer}
        id: {type: integer}
        guid: {type: string, format: uuid}
        schemaType: {type: string, enum: [AVRO, JSON, PROTOBUF], default: AVRO}
        schema: {type: string, description: At most 1 MiB.}
        references:
          type: array
          items: {type: object, properties: {name: {type: string}, subject: {type: string}, version: {type: integer}}}
        metadata: {type: object, properties: {properties: {type: object, additionalProperties: {type: string}}}}
        deleted: {type: boolean}
    RegistryCheck:
      type: object
      required: [is_compatible]
      properties:
        is_compatible: {type: boolean}
        messages: {type: array, items: {type: string}}
    RegistryCompatibility:
      type: object
      description: PUT takes and returns compatibility. GET and DELETE return compatibilityLevel.
      properties:
        compatibility:
          type: string
          enum: [NONE, BACKWARD, BACKWARD_TRANSITIVE, FORWARD, FORWARD_TRANSITIVE, FULL, FULL_TRANSITIVE]
        compatibilityLevel: {type: string}
        normalize: {type: boolean, description: Has no effect. Serializers send the query parameter instead.}
    RegistryMode:
      type: object
      required: [mode]
      properties:
        mode: {type: string, enum: [READWRITE, READONLY, IMPORT]}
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
        holders: {type: array, items: {$ref: "#/components/schemas/LockHolder"}, description: With locks_only; one for each entry that holds its lock now.}
    LockHolder:
      type: object
      required: [key, principal, host, client_id, acquired_time_ms]
      properties:
        key: {type: string}
        principal: {type: string, description: The creator of its lease.}
        host: {type: string, description: Empty if the lease was created below feature level 18.}
        client_id: {type: string}
        acquired_time_ms: {type: integer, format: int64, description: 0 if the lock was granted below feature level 18.}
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
        retriable: {type: boolean, description: Whether the same request can succeed later.}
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
        delay_ms: {type: integer, format: int64, description: Queues deliver the record this long after its append. At most 10 years.}
        value_json: {description: "Instead of value: any JSON value but null, which the broker encodes with a registered schema."}
        schema_id: {type: integer, description: The schema of value_json; by default the latest version of TOPIC-value. Required with producer_token and in a transaction.}
        message_name: {type: string, description: Which message of a Protobuf schema value_json is; by default the first.}
        key_json: {description: "Like value_json, for the key and the subject TOPIC-key."}
        key_schema_id: {type: integer, description: "By default the oldest version of TOPIC-key that is not deleted, so that a new version changes no key's bytes."}
        key_message_name: {type: string}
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
        scanned: {type: integer, description: With contains or filter; how many records this page searched.}
        skipped: {type: integer, description: With filter; how many of those it left out.}
        unreadable:
          type: array
          description: With filter; the records that it could not read, which are neither returned nor skipped. Absent if there are none.
          items:
            type: object
            required: [partition, offset, reason]
            properties:
              partition: {type: integer}
              offset: {type: integer, format: int64}
              reason: {type: string}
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
        key_json: {description: "With decode, replaces a key that names a schema."}
        stored_key_base64: {type: string, contentEncoding: base64, description: "With key_json, the key's bytes. Publish them as key_base64 to keep the key."}
        key_schema_id: {type: integer}
        value_json: {description: "With decode, replaces a value that names a schema."}
        schema_id: {type: integer, description: "With decode, the id that the value names."}
        message_name: {type: string, description: The full name of the Protobuf message that value_json is.}
        key_message_name: {type: string}
        decode_error: {type: string, description: Why a key or value that names a schema kept its bytes.}
        headers: {type: array, items: {$ref: "#/components/schemas/Header"}}
    ReceiveRequest:
      type: object
      additionalProperties: false
      properties:
        topics: {type: array, items: {type: string}, description: At most 16. They are tried in this order. By default the topic with the name of the group.}
        max_records: {type: integer, description: 1 by default and at most 1000.}
        wait_ms: {type: integer, description: How long to wait for a record; 0 by default and at most 20 s.}
        lock_ms: {type: integer, description: By default share.record.lock.duration.ms; at most 12 hours.}
    ReceiveJobsRequest:
      type: object
      additionalProperties: false
      required: [queues]
      properties:
        queues: {type: array, items: {type: string}, description: 1 to 16; highest priority first. Each is read by its own group.}
        max_records: {type: integer, description: 1 by default and at most 1000.}
        wait_ms: {type: integer, description: How long to wait for a record; 0 by default and at most 20 s.}
        lock_ms: {type: integer, description: By default share.record.lock.duration.ms; at most 12 hours.}
    ReceiveResponse:
      type: object
      required: [records]
      properties:
        records: {type: array, items: {$ref: "#/components/schemas/ReceivedRecord"}, description: Empty if none became available in time.}
        warnings: {type: array, items: {type: string}, description: Present if the request reads a queue with another group or a topic that is not a queue as one.}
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
        key_json: {description: "With decode, replaces a key that names a schema."}
        stored_key_base64: {type: string, contentEncoding: base64, description: "With key_json, the key's bytes. Publish them as key_base64 to keep the key."}
        key_schema_id: {type: integer}
        value_json: {description: "With decode, replaces a value that names a schema."}
        schema_id: {type: integer, description: "With decode, the id that the value names."}
        message_name: {type: string, description: The full name of the Protobuf message that value_json is.}
        key_message_name: {type: string}
        decode_error: {type: string, description: Why a key or value that names a schema kept its bytes.}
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
              type: {type: string, enum: [ACCEPT, RELEASE, REJECT, RENEW, POSTPONE], default: ACCEPT}
              delay_ms: {type: integer, description: For RELEASE and POSTPONE the wait before the next delivery; for RENEW the lock's duration. At most 12 hours.}
              reason: {type: string, description: Why the record failed; for its dead letter. Shortened to 256 bytes.}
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
        queue: {type: boolean, description: "Whether it holds a queue's jobs, or its dead letters."}
        compacted: {type: boolean}
        internal: {type: boolean}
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
              source: {type: string, enum: [DYNAMIC_TOPIC, DYNAMIC_BROKER, DYNAMIC_DEFAULT_BROKER, STATIC_BROKER, DEFAULT, DYNAMIC_GROUP]}
              read_only: {type: boolean}
              inherited_value: {type: string, description: "Only with the source DYNAMIC_TOPIC: the value once the config is deleted."}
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
    HealthStatus: {type: string, enum: [NOT_USED, HEALTHY, UNKNOWN, DEGRADED, UNAVAILABLE]}
    ClusterHealth:
      type: object
      required: [cluster_id, status, summary, checks, findings, nodes]
      properties:
        cluster_id: {type: string}
        status: {$ref: "#/components/schemas/HealthStatus"}
        summary: {type: string}
        checks:
          type: array
          items:
            type: object
            required: [name, status]
            properties:
              name: {type: string}
              status: {$ref: "#/components/schemas/HealthStatus"}
        findings:
          type: array
          items:
            type: object
            required: [check, code, status, summary, count, details, remedy]
            properties:
              check: {type: string}
              code: {type: string}
              status: {$ref: "#/components/schemas/HealthStatus"}
              summary: {type: string}
              count: {type: integer}
              details: {type: array, items: {type: string}, description: The first 20 cases.}
              remedy: {type: string}
        nodes:
          type: array
          items:
            type: object
            required: [id, version]
            properties:
              id: {type: integer}
              version: {type: string, description: Empty if the node did not report.}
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
        restored_from: {$ref: "#/components/schemas/RestoreSource", description: Present if the topic comes from a checkpoint.}
        restoring: {type: boolean, description: "Its restore is not complete, so it may lack records, and is read-only."}
        warnings: {type: array, items: {type: string}, description: "Only in the response to its creation, if there are any."}
    RestoreSource:
      type: object
      required: [checkpoint, topic_id]
      properties:
        checkpoint: {type: string}
        topic_id: {type: string, description: The topic's id in that checkpoint.}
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
        uncommitted: {type: array, items: {$ref: "#/components/schemas/UncommittedPartition"}}
    UncommittedPartition:
      type: object
      description: A partition that is assigned to a member, but has no committed offset.
      required: [topic, partition]
      properties:
        topic: {type: string}
        partition: {type: integer}
        lag: {$ref: "#/components/schemas/Lag", description: Counted from its first record. Absent if its leader did not respond.}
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
        copied: {type: boolean, description: "Whether a mirror copied it, and no client has committed since."}
        lag: {$ref: "#/components/schemas/Lag", description: Absent if the partition leader did not respond.}
    Lag:
      type: object
      required: [log_end_offset, records, age_ms]
      properties:
        log_end_offset: {type: integer, format: int64}
        records: {type: integer, format: int64}
        age_ms: {type: integer, format: int64, description: The age of the oldest unconsumed record.}
        deleted_records: {type: integer, format: int64, description: How many of `records` were deleted before the group read them.}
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
        lag: {type: integer, format: int64, description: Entries behind the leader; -1 if unknown.}
        unresponsive: {type: boolean, description: The node has not responded to the leader recently.}
        last_contact_ms: {type: integer, format: int64, description: How long ago the leader last heard from the node; -1 if unknown.}
    NewestRecords:
      type: object
      required: [cursor, end_cursor, records, at_start]
      properties:
        cursor: {type: string}
        end_cursor: {type: string}
        records: {type: integer, description: How many lie between the cursors. May be 0 before at_start.}
        offsets_left: {type: integer, format: int64, description: How many offsets lie before cursor.}
        at_start: {type: boolean, description: Whether there are no older records.}
    OldestRecords:
      type: object
      required: [cursor, end_cursor, records, offsets_left, at_end]
      properties:
        cursor: {type: string}
        end_cursor: {type: string}
        records: {type: integer, description: How many lie between the cursors. May be 0 before at_end.}
        offsets_left: {type: integer, format: int64, description: How many offsets lie after end_cursor.}
        at_end: {type: boolean, description: Whether there are no newer records now.}
    ConfigChanges:
      type: object
      required: [changes]
      properties:
        changes: {type: array, items: {$ref: "#/components/schemas/ConfigChange"}}
    ConfigChange:
      type: object
      required: [key]
      properties:
        key: {type: string}
        value: {type: string, description: If absent then the default applies again.}
    Cost:
      type: object
      required: [losses, gaps]
      properties:
        losses: {type: array, description: The warnings of flotilla configs. Their wording may change., items: {type: string}}
        gaps: {type: array, description: Why the change may delete more than that., items: {type: string}}
    DeletionPreview:
      type: object
      required: [trash_retention_ms, room, tiered]
      properties:
        trash_retention_ms: {type: integer, format: int64, description: 0 if the trash is off.}
        room: {type: string, enum: [ENOUGH, LACKING, UNKNOWN], description: On the disks. UNKNOWN without Describe on the cluster.}
        tiered: {type: boolean, description: The trash keeps only the local segments of a tiered topic.}
    Trash:
      type: object
      required: [removals, gaps]
      properties:
        removals: {type: array, items: {$ref: "#/components/schemas/Removal"}}
        gaps: {type: array, description: A line for each broker that could not list all of its trash., items: {type: string}}
    Removal:
      type: object
      required: [topic, topic_id, queue, cause, removed_ms, expires_ms, offsets, evicted_offsets]
      properties:
        topic: {type: string}
        topic_id: {type: string}
        queue: {type: boolean, description: The topic held the jobs or the dead letters of a queue.}
        cause: {type: string, enum: [topic-deletion, delete-records, retention-change, compaction-change]}
        removed_ms: {type: integer, format: int64}
        expires_ms: {type: integer, format: int64, description: When the oldest of these records leave the trash.}
        offsets: {type: integer, format: int64, description: How many can be restored.}
        evicted_offsets: {type: integer, format: int64, description: How many were not kept.}
    PartitionCount:
      type: object
      required: [count]
      properties:
        count: {type: integer, description: The new total.}
    TopicSizes:
      type: object
      required: [topics]
      properties:
        topics: {type: array, items: {$ref: "#/components/schemas/TopicSize"}}
    TopicSize:
      type: object
      required: [name, records, size_bytes, complete]
      properties:
        name: {type: string}
        records: {type: integer, format: int64, description: The number of offsets; it includes those of transaction markers and compacted records.}
        size_bytes: {type: integer, format: int64, description: Of one replica.}
        remote_size_bytes: {type: integer, format: int64, description: In the object store. Only for a tiered topic.}
        complete: {type: boolean, description: False if a partition is missing because its leader did not respond.}
        partitions: {type: array, items: {$ref: "#/components/schemas/PartitionSize"}}
    PartitionSize:
      type: object
      required: [partition, start_offset, end_offset, size_bytes]
      properties:
        partition: {type: integer}
        start_offset: {type: integer, format: int64}
        end_offset: {type: integer, format: int64, description: The leader's log end offset.}
        size_bytes: {type: integer, format: int64}
        remote_size_bytes: {type: integer, format: int64}
    TopicConsumers:
      type: object
      required: [groups, complete]
      properties:
        groups: {type: array, items: {$ref: "#/components/schemas/TopicConsumer"}}
        complete: {type: boolean, description: False if a group could not be described or there are over 1000 of one type.}
    TopicConsumer:
      type: object
      required: [group, type, members]
      properties:
        group: {type: string}
        type: {type: string, enum: [CONSUMER, SHARE]}
        members: {type: integer}
        lag: {type: integer, format: int64, description: "On this topic, without deleted records. Absent if a leader did not respond."}
    ShareGroupList:
      type: object
      properties:
        error: {$ref: "#/components/schemas/Error"}
        groups: {type: array, items: {$ref: "#/components/schemas/ListedShareGroup"}}
    ListedShareGroup:
      type: object
      required: [group, members]
      properties:
        group: {type: string}
        members: {type: integer}
    ShareGroup:
      type: object
      required: [coordinator_id, coordinator_endpoint, members, partitions]
      properties:
        coordinator_id: {type: integer}
        coordinator_endpoint: {type: string}
        members: {type: array, items: {$ref: "#/components/schemas/ShareGroupMember"}, description: Only Kafka's share consumers.}
        partitions: {type: array, items: {$ref: "#/components/schemas/SharePartition"}}
        dead_letter_topic: {type: string, description: Empty for none. Absent without DESCRIBE_CONFIGS on the group.}
        filter: {type: string, description: "Its share.filter. Empty for none, or without DESCRIBE_CONFIGS on the group."}
        warnings: {type: array, items: {type: string}}
    ShareGroupMember:
      type: object
      required: [member_id, client_id, host, topics]
      properties:
        member_id: {type: string}
        client_id: {type: string}
        host: {type: string}
        topics: {type: array, items: {type: string}}
    SharePartition:
      type: object
      required: [topic, partition, start_offset, locked, waiting, dead_lettering, redelivered, dead_lettered, dropped, lost]
      properties:
        topic: {type: string}
        partition: {type: integer}
        start_offset: {type: integer, format: int64, description: Every record below it is finished.}
        depth: {type: integer, format: int64, description: The unfinished records. Absent if the leader did not respond.}
        oldest_age_ms: {type: integer, format: int64}
        locked: {type: integer}
        waiting: {type: integer, description: Delayed or backing off.}
        dead_lettering: {type: integer}
        redelivered: {type: integer, format: int64}
        dead_lettered: {type: integer, format: int64}
        dropped: {type: integer, format: int64, description: Failed while there was no dead-letter topic.}
        lost: {type: integer, format: int64, description: Deleted before they were finished.}
        purged: {type: integer, format: int64}
        skipped: {type: integer, format: int64, description: Not selected by the group's filter.}
        unreadable: {type: integer, format: int64, description: The group's filter could not read them.}
        end_offset: {type: integer, format: int64, description: The high watermark. Absent as depth is.}
        full: {type: boolean, description: It has reached partition.max.bytes.}
    RedriveRequest:
      type: object
      properties:
        topic: {type: string, description: The dead-letter topic. Without it the failed records that wait in the group are retried.}
        partition: {type: integer}
        offset: {type: integer, format: int64, description: By default where the last redrive stopped.}
        max_records: {type: integer, description: 1000 by default and at most.}
        dry_run: {type: boolean}
    RedriveResponse:
      type: object
      required: [first_offset, next_offset, end_offset, reopened, skipped, gone_offsets]
      properties:
        first_offset: {type: integer, format: int64}
        next_offset: {type: integer, format: int64}
        end_offset: {type: integer, format: int64}
        reopened: {type: integer, description: The records that will be delivered again.}
        skipped: {type: integer}
        unreadable: {type: integer, description: Without a topic; the records that the filter still cannot read.}
        gone_offsets: {type: array, items: {type: integer, format: int64}, description: Dead letters whose source record has been deleted.}
    QueueList:
      type: object
      required: [queues]
      properties:
        queues: {type: array, items: {$ref: "#/components/schemas/ListedQueue"}}
    ListedQueue:
      type: object
      required: [name, partitions]
      properties:
        name: {type: string}
        partitions: {type: integer}
        source: {type: string}
        paused: {type: boolean}
    Queue:
      type: object
      required: [name, partitions, replication_factor, configs, locked, waiting, dead_lettering, share_partitions]
      properties:
        name: {type: string}
        partitions: {type: integer}
        replication_factor: {type: integer}
        configs: {type: object, additionalProperties: {type: string}}
        depth: {type: integer, format: int64, description: The unfinished jobs. Absent if a leader did not respond.}
        oldest_age_ms: {type: integer, format: int64}
        locked: {type: integer, format: int64}
        waiting: {type: integer, format: int64}
        dead_lettering: {type: integer, format: int64}
        dead_letters: {type: integer, format: int64, description: Neither redriven nor purged.}
        source: {type: string, description: The topic that the queue is bound to.}
        filter: {type: string}
        paused: {type: boolean}
        topic_id: {type: string, description: A queue that is created again has another one.}
        dead_letter_topic_id: {type: string, description: Empty without DESCRIBE on that topic.}
        workers: {type: array, items: {$ref: "#/components/schemas/QueueWorker"}}
        oldest_dead_letters: {type: array, items: {$ref: "#/components/schemas/DeadLetterId"}}
        share_partitions: {type: array, items: {$ref: "#/components/schemas/SharePartition"}}
        warnings: {type: array, items: {type: string}}
    CreatedQueue:
      type: object
      required: [created]
      properties:
        created: {type: boolean, description: False if it existed.}
        adopted: {type: boolean, description: An existing topic became the queue.}
        warnings: {type: array, items: {type: string}}
    NewQueue:
      type: object
      required: [name]
      properties:
        name: {type: string}
        partitions: {type: integer, description: By default num.partitions.}
        replication_factor: {type: integer, description: By default default.replication.factor.}
        configs: {type: object, additionalProperties: {type: string}}
        adopt: {type: boolean, description: Turns the records of an existing topic into jobs and those of NAME.dlq into dead letters.}
        source: {type: string, description: Binds the queue to this topic. Its new records are jobs too.}
        filter: {type: string, description: Selects the records of the source.}
        from_beginning: {type: boolean, description: Also takes the records that the source already has.}
    QueueWorker:
      type: object
      required: [protocol, client_id, host, last_request_age_ms]
      properties:
        protocol: {type: string}
        client_id: {type: string}
        host: {type: string}
        last_request_age_ms: {type: integer, format: int64}
        worker_id: {type: integer, description: Tells the workers of one host apart. 0 over HTTP.}
        names_source: {type: boolean, description: It would go on reading the source if the queue were deleted.}
    DeadLetterId:
      type: object
      required: [offset]
      properties:
        partition: {type: integer, description: Required if the dead-letter topic has several.}
        offset: {type: integer, format: int64, description: In the dead-letter topic.}
        topic_id: {type: string, description: In a request only. It fails unless the dead-letter topic has this id.}
    RedrivenDeadLetter:
      type: object
      required: [redriven]
      properties:
        redriven: {type: boolean, description: False if it was already redriven or removed.}
    JobCancellation:
      type: object
      required: [offset]
      properties:
        partition: {type: integer, description: Required if the topic has several.}
        offset: {type: integer, format: int64}
        dead_letter: {type: boolean, description: The offset is one of the dead-letter topic.}
        topic: {type: string, description: For a bound queue; the topic that has the job. By default its source.}
        topic_id: {type: string, description: The request fails unless the record's topic has this id.}
    CancelledJob:
      type: object
      required: [cancelled, locked]
      properties:
        cancelled: {type: boolean, description: False if it was already finished.}
        locked: {type: boolean, description: A worker held it and is not interrupted.}
    DeletedQueue:
      type: object
      required: [deleted]
      properties:
        deleted: {type: boolean, description: False if no part of it existed.}
    QueueChanges:
      type: object
      properties:
        changes: {type: array, items: {$ref: "#/components/schemas/ConfigChange"}}
        partitions: {type: integer, description: The new total.}
    AlteredQueue:
      type: object
      properties: {}
    QueuePurge:
      type: object
      properties:
        dead_letters: {type: boolean, description: Instead of the jobs.}
        dry_run: {type: boolean, description: Only returns the end_offsets and topic_id that make a purge safe to retry.}
        end_offsets: {type: array, items: {type: integer, format: int64}}
        topic_id: {type: string}
        source_end_offsets: {type: array, items: {type: integer, format: int64}, description: As end_offsets; for the source of a bound queue.}
        source_topic_id: {type: string}
    PurgedQueue:
      type: object
      required: [purged]
      properties:
        purged: {type: integer, format: int64}
        end_offsets: {type: array, items: {type: integer, format: int64}}
        topic_id: {type: string}
        source_end_offsets: {type: array, items: {type: integer, format: int64}, description: As end_offsets; for the source of a bound queue.}
        source_topic_id: {type: string}
    QueueRedrive:
      type: object
      properties:
        end_offsets: {type: array, items: {type: integer, format: int64}}
        topic_id: {type: string}
    RedrivenQueue:
      type: object
      required: [redriven, done, end_offsets]
      properties:
        redriven: {type: integer, format: int64}
        done: {type: boolean}
        end_offsets: {type: array, items: {type: integer, format: int64}}
        topic_id: {type: string}
    TransactionList:
      type: object
      properties:
        error: {$ref: "#/components/schemas/Error"}
        transactions: {type: array, items: {$ref: "#/components/schemas/Transaction"}}
        more: {type: boolean}
    Transaction:
      type: object
      required: [producer, coordinator_id, state, timeout_ms, start_time_ms, duration_ms, topics, groups]
      properties:
        producer: {$ref: "#/components/schemas/TransactionalProducer"}
        coordinator_id: {type: integer}
        state: {type: string, enum: [Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit, CompleteAbort]}
        timeout_ms: {type: integer}
        start_time_ms: {type: integer, format: int64, description: -1 without a transaction.}
        duration_ms: {type: integer, format: int64}
        topics: {type: array, items: {$ref: "#/components/schemas/TopicPartitions"}, description: Empty in a listing.}
        groups: {type: array, items: {type: string}, description: Empty in a listing.}
    TransactionalProducer:
      type: object
      required: [transactional_id, producer_id, producer_epoch]
      properties:
        transactional_id: {type: string}
        producer_id: {type: integer, format: int64}
        producer_epoch: {type: integer}
    Abort:
      type: object
      required: [aborted]
      properties:
        aborted: {type: boolean}
    Store:
      type: object
      required: [revision, history_start_revision, keys, leases, used_bytes, limit_bytes, leader_id, leader_endpoint, broker_endpoints]
      properties:
        revision: {type: integer, format: int64}
        history_start_revision: {type: integer, format: int64}
        keys: {type: integer}
        leases: {type: integer}
        used_bytes: {type: integer, format: int64}
        limit_bytes: {type: integer, format: int64}
        leader_id: {type: integer}
        leader_endpoint: {type: string}
        broker_endpoints: {type: array, items: {type: string}}
    Reassignments:
      type: object
      required: [reassignments]
      properties:
        reassignments: {type: array, items: {$ref: "#/components/schemas/Reassignment"}}
    Reassignment:
      type: object
      required: [topic, partition, replicas, target, adding, removing, isr, leader]
      properties:
        topic: {type: string}
        partition: {type: integer}
        replicas: {type: array, items: {type: integer}}
        target: {type: array, items: {type: integer}}
        adding: {type: array, items: {type: integer}}
        removing: {type: array, items: {type: integer}}
        isr: {type: array, items: {type: integer}}
        leader: {type: integer}
        total_bytes: {type: integer, format: int64, description: Over all adding replicas. Absent if the leader did not respond.}
        copied_bytes: {type: integer, format: int64}
    Mirrors:
      type: object
      required: [mirrors]
      properties:
        mirrors: {type: array, items: {$ref: "#/components/schemas/Mirror"}}
    Mirror:
      type: object
      required: [name, settings, source_cluster_id, state, topics, findings]
      properties:
        name: {type: string}
        settings: {$ref: "#/components/schemas/MirrorSettings"}
        source_cluster_id: {type: string}
        state: {$ref: "#/components/schemas/MirrorState"}
        topics: {type: array, items: {$ref: "#/components/schemas/MirrorTopic"}}
        findings: {type: array, items: {$ref: "#/components/schemas/MirrorFinding"}}
    MirrorSettings:
      type: object
      required: [source_bootstrap_servers, topics, exclude_topics, groups, copy_acls, throttle_bytes_per_second, paused]
      properties:
        source_bootstrap_servers: {type: string}
        topics: {type: string}
        exclude_topics: {type: string}
        groups: {type: string}
        copy_acls: {type: boolean}
        throttle_bytes_per_second: {type: integer, format: int64}
        paused: {type: boolean}
    MirrorState: {type: string, enum: [COPYING, PAUSED, RETRYING, STOPPED, PROMOTED]}
    MirrorTopic:
      type: object
      required: [name, state, partition_count, lag, partitions]
      properties:
        name: {type: string}
        state: {$ref: "#/components/schemas/MirrorState"}
        partition_count: {type: integer}
        lag: {type: integer, format: int64}
        partitions: {type: array, items: {$ref: "#/components/schemas/MirrorPartition"}, description: Only those with an error.}
    MirrorPartition:
      type: object
      required: [partition, state, end_offset, source_end_offset, error]
      properties:
        partition: {type: integer}
        state: {$ref: "#/components/schemas/MirrorState"}
        end_offset: {type: integer, format: int64}
        source_end_offset: {type: integer, format: int64}
        may_lack_tombstones: {type: boolean}
        error: {type: string}
    MirrorFinding:
      type: object
      required: [resource, problem, remedy, blocking]
      properties:
        resource: {type: string}
        problem: {type: string}
        remedy: {type: string}
        blocking: {type: boolean}
        difference: {type: string, description: "If not empty, a promotion fails unless it accepts this name."}
    Users:
      type: object
      required: [credentials]
      properties:
        credentials: {type: array, items: {$ref: "#/components/schemas/Credential"}}
    Credential:
      type: object
      required: [user, mechanism, iterations]
      properties:
        user: {type: string}
        mechanism: {type: string}
        iterations: {type: integer}
    Acls:
      type: object
      required: [acls]
      properties:
        acls: {type: array, items: {$ref: "#/components/schemas/Acl"}}
    Acl:
      type: object
      required: [resource_type, pattern_type, resource_name, principal, host, operation, permission]
      properties:
        resource_type: {type: string}
        pattern_type: {type: string, enum: [LITERAL, PREFIXED]}
        resource_name: {type: string}
        principal: {type: string}
        host: {type: string}
        operation: {type: string}
        permission: {type: string, enum: [ALLOW, DENY]}
    Principal:
      type: object
      required: [principal, restricted]
      properties:
        principal: {type: string}
        restricted:
          description: >-
            The resource types of which the caller may not describe every resource, or for `KEY` read every key. Listings
            omit such resources without an error.
          type: array
          items: {type: string, enum: [TOPIC, GROUP, TRANSACTIONAL_ID, KEY, CLUSTER]}
    Name:
      type: object
      required: [name]
      properties:
        name: {type: string, description: The topic or group of the request.}
