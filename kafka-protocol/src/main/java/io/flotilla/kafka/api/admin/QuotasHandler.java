package io.flotilla.kafka.api.admin;

import io.flotilla.kafka.api.handler.Chunks;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.v1.AlterClientQuotasRequest;
import io.flotilla.proto.v1.ClientQuota;
import io.flotilla.proto.v1.DescribeClientQuotasRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntryData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Describes and alters the quotas of users and client ids (KIP-546). An invalid entry does not fail the others. */
public record QuotasHandler(KafkaContext context, KafkaRequest request, CallContext caller) {
    private static final String USER = "user";
    private static final String CLIENT_ID = "client-id";
    private static final byte MATCH_EXACT = 0;
    private static final byte MATCH_DEFAULT = 1;

    public CompletionStage<? extends ApiMessage> handle() {
        return switch (request.api()) {
            case DESCRIBE_CLIENT_QUOTAS -> describe(request.body(DescribeClientQuotasRequestData.class));
            case ALTER_CLIENT_QUOTAS -> alter(request.body(AlterClientQuotasRequestData.class));
            default -> throw request.noHandler();
        };
    }

    private CompletionStage<DescribeClientQuotasResponseData> describe(DescribeClientQuotasRequestData body) {
        return context.currentImage(caller)
                .thenCompose(image -> context.admin()
                        .security()
                        .describeQuotas(DescribeClientQuotasRequest.getDefaultInstance(), caller))
                .thenApply(found -> {
                    Map<Map<String, String>, EntryData> entries = new LinkedHashMap<>();
                    for (ClientQuota quota : found.getQuotasList()) {
                        Map<String, String> entity =
                                new TreeMap<>(Map.of(USER, quota.getUser(), CLIENT_ID, quota.getClientId()));
                        entity.values().removeIf(String::isEmpty);
                        if (matches(entity, body)) {
                            entries.computeIfAbsent(entity, QuotasHandler::entry)
                                    .values()
                                    .add(new DescribeClientQuotasResponseData.ValueData()
                                            .setKey(quota.getKey())
                                            .setValue((double) quota.getValue()));
                        }
                    }
                    return new DescribeClientQuotasResponseData()
                            .setErrorMessage(null)
                            .setEntries(List.copyOf(entries.values()));
                });
    }

    private static boolean matches(Map<String, String> entity, DescribeClientQuotasRequestData body) {
        return (!body.strict() || entity.size() == body.components().size())
                && body.components().stream().allMatch(wanted -> {
                    String name = entity.get(wanted.entityType());
                    return name != null
                            && switch (wanted.matchType()) {
                                case MATCH_EXACT -> name.equals(wanted.match());
                                case MATCH_DEFAULT -> name.equals(QuotaKey.DEFAULT);
                                default -> true;
                            };
                });
    }

    private static EntryData entry(Map<String, String> entity) {
        var entry = new EntryData();
        entity.forEach((type, name) -> entry.entity()
                .add(new DescribeClientQuotasResponseData.EntityData()
                        .setEntityType(type)
                        .setEntityName(name.equals(QuotaKey.DEFAULT) ? null : name)));
        return entry;
    }

    private CompletionStage<AlterClientQuotasResponseData> alter(AlterClientQuotasRequestData body) {
        context.authorizer().require(caller, AclOperation.ALTER_CONFIGS, Resource.CLUSTER);
        List<ClientQuota> changes = new ArrayList<>();
        var response = new AlterClientQuotasResponseData();
        for (AlterClientQuotasRequestData.EntryData entry : body.entries()) {
            var result = new AlterClientQuotasResponseData.EntryData().setErrorMessage(null);
            response.entries().add(result);
            entry.entity()
                    .forEach(part -> result.entity()
                            .add(new AlterClientQuotasResponseData.EntityData()
                                    .setEntityType(part.entityType())
                                    .setEntityName(part.entityName())));
            try {
                changes.addAll(changes(entry));
            } catch (IllegalArgumentException e) {
                result.setErrorCode(Errors.INVALID_REQUEST.code()).setErrorMessage(e.getMessage());
            }
        }
        return Chunks.runChanges(
                        changes,
                        chunk -> context.admin()
                                .security()
                                .alterQuotas(
                                        AlterClientQuotasRequest.newBuilder()
                                                .addAllQuotas(chunk)
                                                .build(),
                                        body.validateOnly(),
                                        caller)
                                .thenApply(List::of))
                .thenApply(altered -> response);
    }

    /** Throws IllegalArgumentException for an invalid entry. Ignores the removal of an unknown quota key. */
    private static List<ClientQuota> changes(AlterClientQuotasRequestData.EntryData entry) {
        var entity = ClientQuota.newBuilder();
        for (AlterClientQuotasRequestData.EntityData part : entry.entity()) {
            String name = Objects.requireNonNullElse(part.entityName(), QuotaKey.DEFAULT);
            switch (name.isEmpty() ? "" : part.entityType()) {
                case USER -> entity.setUser(name);
                case CLIENT_ID -> entity.setClientId(name);
                default -> throw new IllegalArgumentException("a quota needs a named or default user or client-id");
            }
        }
        List<ClientQuota> changes = new ArrayList<>();
        for (AlterClientQuotasRequestData.OpData change : entry.ops()) {
            ClientQuota.Builder quota = entity.clone().setKey(change.key());
            if (!change.remove()) {
                changes.add(quota.setValue((long) change.value()).build());
            } else if (Stream.of(QuotaKey.Type.values())
                    .anyMatch(type -> type.key().equals(change.key()))) {
                changes.add(quota.build());
            }
        }
        changes.forEach(SecurityMessages::quota);
        return changes;
    }
}
