package io.flotilla.system.security;

import static java.util.Map.entry;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** Lists a node's gRPC methods, and calls any of them with a request that names one topic and one group. */
final class GrpcSamples {
    static final String SCHEMA_GUID = "00000000-0000-0000-0000-000000000001";

    private static final String SCHEMA = "subject: '$topic-value' schema { text: '\"int\"' }";

    /** Requests in protobuf text format, for methods whose generated request would be invalid or harmful. */
    private static final Map<String, String> OVERRIDES = Map.ofEntries(
            entry("ServerReflectionInfo", "list_services: '*'"),
            entry("Describe all", ""),
            entry("Watch all", ""),
            entry("ListGroups", ""),
            entry("CreateTopics", "topics { name: '$topic' partitions: 1 replication_factor: 1 }"),
            entry("CreatePartitions", "topics { topic: '$topic' count: 2 } validate_only: true"),
            entry("DescribeConfigs broker", "resources { type: CONFIG_RESOURCE_TYPE_BROKER name: '1' }"),
            entry(
                    "AlterConfigs",
                    "alterations { resource { type: CONFIG_RESOURCE_TYPE_TOPIC name: '$topic' }"
                            + " changes { key: 'retention.ms' } } validate_only: true"),
            entry(
                    "AlterConfigs broker",
                    "alterations { resource { type: CONFIG_RESOURCE_TYPE_BROKER name: '1' }"
                            + " changes { key: 'log.retention.ms' } } validate_only: true"),
            entry("DescribeConfigs group", "resources { type: CONFIG_RESOURCE_TYPE_GROUP name: '$group' }"),
            entry(
                    "AlterConfigs group",
                    "alterations { resource { type: CONFIG_RESOURCE_TYPE_GROUP name: '$group' }"
                            + " changes { key: 'share.ordering' } } validate_only: true"),
            entry("CreateQueue", "name: 'chores'"),
            entry("DescribeQueue", "name: 'chores'"),
            entry("AlterQueue", "name: 'chores' partitions: 1"),
            entry("PurgeQueue", "name: 'chores'"),
            entry("RedriveQueue", "name: 'chores'"),
            entry("CancelJob", "name: 'chores' offset: 0"),
            entry("CancelJob letter", "name: 'chores' offset: 0 dead_letter: true"),
            entry("RedriveDeadLetter", "name: 'chores' offset: 0"),
            entry("DeleteQueue", "name: 'chores'"),
            entry("Rebalance", "drain_broker_ids: 99"),
            entry("UnregisterBroker", "broker_id: 99"),
            entry("AdoptRemoteStorage", ""),
            entry("DescribeRemoteStorage", ""),
            entry("ResumeExpiry", ""),
            entry("ListTrash", "broker_id: 1"),
            entry("ReadTrash", "broker_id: 1 topic: '$topic'"),
            entry("ReleaseTrash", "broker_id: 1"),
            entry("PurgeTrash", "broker_id: 1 topic: '$topic'"),
            entry(
                    "BeginTopicRestore",
                    "topic { name: '$topic' } source { topic_id: '0123456789abcdef' } validate_only: true"),
            entry("UpdateFeatures", "level: 8 validate_only: true"),
            entry("Join", "hello { group: '$group' member_id: 'member' subscription { topics: '$topic' } }"),
            entry("CommitOffsets", "group: '$group' member_epoch: -1 offsets { topic { name: '$topic' } }"),
            entry("ResetOffsets", "group: '$group' offsets { topic { name: '$topic' } offset: 0 }"),
            entry("ResetOffsets delete", "group: '$group' offsets { topic { name: '$topic' } }"),
            entry("Produce", "topic { name: '$topic' } acks: ACKS_ALL"),
            entry("Publish", "topic: '$topic' records { value: 'v' }"),
            entry("PublishStream", "topic: '$topic' records { value: 'v' }"),
            entry("ReceiveStream", "subscribe { group: '$group' topics: '$topic' }"),
            entry("InitTransactions", "transactional_id: '$topic' timeout_ms: 60000"),
            entry("EndTransaction", "producer { transactional_id: '$topic' }"),
            entry("DescribeTransaction", "transactional_id: '$topic'"),
            entry("ListTransactions", ""),
            entry(
                    "Transact",
                    "transactional_id: '$topic' sequence: 1 topics { topic: '$topic' records { value: 'v' } }"),
            entry("Produce transactional", "topic { name: '$topic' } acks: ACKS_ALL transactional_id: '$topic'"),
            entry(
                    "CommitOffsets transactional",
                    "group: '$group' member_epoch: -1 offsets { topic { name: '$topic' } }"
                            + " transaction { transactional_id: '$topic' }"),
            entry("Get", "key: '$topic'"),
            entry("List", ""),
            entry("WatchKeys", "key: '$topic'"),
            entry("Put", "key: '$topic'"),
            entry("Delete", "key: '$topic'"),
            entry("Txn", "operations { add { key: '$topic' } }"),
            entry("TxnBatch", "transactions { operations { add { key: '$topic' } } }"),
            entry("Lock", "name: '$topic' lease: 1 wait_ms: 0"),
            entry("Unlock", "lock { name: '$topic' token: 1 }"),
            entry(
                    "InitTransactions locked",
                    "transactional_id: '$topic' timeout_ms: 60000 lock { name: '$topic' token: 1 }"),
            entry("RegisterSchema", SCHEMA),
            entry("RegisterSchema forced", SCHEMA + " imported { id: 1 guid: '" + SCHEMA_GUID + "' force: true }"),
            entry("LookUpSchema", SCHEMA),
            entry("CheckCompatibility", SCHEMA),
            entry("GetSchema", "id: 1"),
            entry("GetSchemaVersion", "subject: '$topic-value'"),
            entry("ListSubjects", ""),
            entry("DescribeSubject", "subject: '$topic-value'"),
            entry("DescribeSubject defaults", ""),
            entry("DeleteSchemas", "subject: '$topic-key'"),
            entry("ConfigureSubject", "subject: '$topic-value'"),
            entry("ConfigureSubject defaults", ""),
            entry("AddController", "node_id: 1 endpoint: '$raft'"),
            entry("RemoveController", "node_id: 9"),
            entry(
                    "CreateAcls",
                    "acls { resource_type: 1 pattern_type: 1 resource_name: 'other' principal: 'User:other'"
                            + " host: '*' operation: 2 permission: 1 }"),
            entry("DeleteAcls", "filters { principal: 'User:other' }"),
            entry("AlterUsers", "alterations { user: 'other' mechanism: 'SCRAM-SHA-256' }"),
            entry("AlterClientQuotas", "quotas { user: 'other' key: 'max_connections' }"));

    private static final Set<String> BROKER_FIELDS = Set.of("broker_id", "broker_ids", "node_id", "target");

    private final String topic;
    private final String group;
    private final String raft;

    GrpcSamples(String topic, String group, String raft) {
        this.topic = topic;
        this.group = group;
        this.raft = raft;
    }

    /** The methods of every service that reflection lists. */
    static List<MethodDescriptor<?, ?>> servedMethods(Channel channel) throws Exception {
        var list = ServerReflectionRequest.newBuilder().setListServices("*").build();
        var listed =
                (ServerReflectionResponse) first(channel, ServerReflectionGrpc.getServerReflectionInfoMethod(), list);
        List<MethodDescriptor<?, ?>> methods = new ArrayList<>();
        for (var service : listed.getListServicesResponse().getServiceList()) {
            Class<?> stubs = Class.forName("io." + service.getName().replace("flotilla.", "flotilla.proto.") + "Grpc");
            methods.addAll(
                    ((ServiceDescriptor) stubs.getMethod("getServiceDescriptor").invoke(null)).getMethods());
        }
        return methods;
    }

    /** @param variant empty, or a space and a word that selects an entry of {@link #OVERRIDES} */
    Message request(MethodDescriptor<?, ?> method, String variant) throws TextFormat.ParseException {
        var marshaller = (MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller();
        Message.Builder request =
                ((Message) Objects.requireNonNull(marshaller.getMessagePrototype())).newBuilderForType();
        String text = OVERRIDES.get(method.getBareMethodName() + variant);
        if (text == null) {
            return fill(request);
        }
        TextFormat.merge(text.replace("$topic", topic).replace("$group", group).replace("$raft", raft), request);
        return request.build();
    }

    private Message fill(Message.Builder message) {
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            var oneof = field.getRealContainingOneof();
            Object value =
                    field.isMapField() || (oneof != null && message.hasOneof(oneof)) ? null : value(message, field);
            if (value != null && field.isRepeated()) {
                message.addRepeatedField(field, value);
            } else if (value != null) {
                message.setField(field, value);
            }
        }
        return message.build();
    }

    private @Nullable Object value(Message.Builder message, FieldDescriptor field) {
        if (BROKER_FIELDS.contains(field.getName())) {
            return 1;
        }
        return switch (field.getJavaType()) {
            case MESSAGE -> field.getName().equals("sparse") ? null : fill(message.newBuilderForField(field));
            case ENUM -> field.getEnumType().findValueByNumber(1);
            case INT -> field.isRepeated() ? Integer.valueOf(0) : null;
            case STRING ->
                switch (field.getName()) {
                    case "topic", "topics", "name" -> topic;
                    case "group", "groups" -> group;
                    case "path" -> "/no-such-log-dir";
                    default -> null;
                };
            default -> null;
        };
    }

    /** Sends one request and returns the first response. Throws ExecutionException if the call closes without one. */
    @SuppressWarnings("unchecked") // every served method takes and returns protobuf messages
    static Message first(Channel channel, MethodDescriptor<?, ?> method, Message request)
            throws ExecutionException, InterruptedException {
        var response = new CompletableFuture<Message>();
        ClientCall<Message, Message> call = channel.newCall(
                (MethodDescriptor<Message, Message>) method, CallOptions.DEFAULT.withDeadlineAfter(TlsClient.TIMEOUT));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(Message message) {
                        response.complete(message);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        response.completeExceptionally(status.asRuntimeException(trailers));
                    }
                },
                new Metadata());
        call.request(1);
        call.sendMessage(request);
        if (method.getType().clientSendsOneMessage()) {
            call.halfClose();
        }
        try {
            return response.get();
        } finally {
            call.cancel("the first response is enough", null);
        }
    }
}
