package io.flotilla.kafka.api.admin;

import io.flotilla.kafka.api.handler.Chunks;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataRecord.QuotaSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.QuotaEntities;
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
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntryData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Describes and alters client quotas (KIP-546). An invalid entry does not fail the others. */
public record QuotasHandler(KafkaContext context, KafkaRequest request, CallContext caller) {
    private static final byte MATCH_EXACT = 0;
    private static final byte MATCH_ANY = 2;

    public CompletionStage<? extends ApiMessage> handle() {
        return switch (request.api()) {
            case DESCRIBE_CLIENT_QUOTAS -> describe(request.body(DescribeClientQuotasRequestData.class));
            case ALTER_CLIENT_QUOTAS -> alter(request.body(AlterClientQuotasRequestData.class));
            default -> throw request.noHandler();
        };
    }

    private CompletionStage<DescribeClientQuotasResponseData> describe(DescribeClientQuotasRequestData body) {
        var all = DescribeClientQuotasRequest.newBuilder()
                .setIncludeExtended(true)
                .build();
        return context.currentImage(caller)
                .thenCompose(image -> context.admin().security().describeQuotas(all, caller))
                .thenApply(found -> {
                    check(body.components());
                    Map<Map<String, @Nullable String>, EntryData> entries = new LinkedHashMap<>();
                    for (ClientQuota message : found.getQuotasList()) {
                        QuotaSet quota = SecurityMessages.quota(message);
                        Map<String, @Nullable String> entity = QuotaEntities.entity(quota.key());
                        if (matches(entity, body)) {
                            entries.computeIfAbsent(entity, QuotasHandler::entry)
                                    .values()
                                    .add(new DescribeClientQuotasResponseData.ValueData()
                                            .setKey(message.getKey())
                                            .setValue(
                                                    quota.value().orElseThrow().doubleValue()));
                        }
                    }
                    return new DescribeClientQuotasResponseData()
                            .setErrorMessage(null)
                            .setEntries(List.copyOf(entries.values()));
                });
    }

    private static void check(List<ComponentData> filter) {
        Set<String> types = new TreeSet<>();
        for (ComponentData component : filter) {
            String type = component.entityType();
            if (!QuotaEntities.TYPES.contains(type)) {
                throw FlotillaError.notApplied(
                                type.isEmpty() ? ErrorCode.INVALID_REQUEST : ErrorCode.UNSUPPORTED_VERSION,
                                "the entity type of a filter must be one of " + QuotaEntities.TYPES)
                        .exception();
            }
            require(types.add(type), "the filter has the entity type " + type + " twice");
            require(
                    component.matchType() >= MATCH_EXACT
                            && component.matchType() <= MATCH_ANY
                            && (component.matchType() == MATCH_EXACT) == (component.match() != null),
                    "the filter for " + type + " needs match type 0 with a name, or 1 or 2 without");
        }
        require(
                types.size() == 1 || !types.contains(QuotaEntities.IP),
                "a filter cannot combine ip with user or client-id");
    }

    private static void require(boolean valid, String problem) {
        if (!valid) {
            throw FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, problem).exception();
        }
    }

    private boolean matches(Map<String, @Nullable String> entity, DescribeClientQuotasRequestData body) {
        return (!body.strict() || entity.size() == body.components().size())
                && body.components().stream()
                        .allMatch(wanted -> entity.containsKey(wanted.entityType())
                                && (wanted.matchType() == MATCH_ANY
                                        || Objects.equals(entity.get(wanted.entityType()), name(wanted.match()))));
    }

    private boolean isExtended() {
        return context.image().featureLevel() >= FeatureRange.EXTENDED_QUOTAS;
    }

    /** Below feature level 17, the name {@code <default>} means the default, as on the brokers of version 1.0.0. */
    private @Nullable String name(@Nullable String sent) {
        return QuotaKey.DEFAULT.equals(sent) && !isExtended() ? null : sent;
    }

    private static EntryData entry(Map<String, @Nullable String> entity) {
        var entry = new EntryData();
        entity.forEach((type, name) -> entry.entity()
                .add(new DescribeClientQuotasResponseData.EntityData()
                        .setEntityType(type)
                        .setEntityName(name)));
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

    /** Throws IllegalArgumentException for an invalid entry. Ignores the removal of a quota that cannot exist. */
    private List<ClientQuota> changes(AlterClientQuotasRequestData.EntryData entry) {
        Map<String, @Nullable String> entity = new TreeMap<>();
        entry.entity().forEach(part -> entity.put(part.entityType(), name(part.entityName())));
        List<QuotaKey> possible = Stream.of(QuotaKey.Type.values())
                .filter(type ->
                        entity.containsKey(QuotaEntities.IP) == (type == QuotaKey.Type.CONNECTION_CREATION_RATE))
                .map(type -> QuotaEntities.key(entity, type))
                .filter(key -> isExtended() || !key.isExtended())
                .toList();
        List<ClientQuota> changes = new ArrayList<>();
        for (AlterClientQuotasRequestData.OpData change : entry.ops()) {
            if (change.remove()) {
                possible.stream()
                        .filter(key -> key.type().key().equals(change.key()))
                        .forEach(key -> changes.add(SecurityMessages.toMessage(key, Optional.empty())));
                continue;
            }
            QuotaKey key = QuotaEntities.key(entity, QuotaKey.Type.named(change.key()));
            if (!possible.contains(key)) {
                throw new IllegalArgumentException(change.key() + " needs feature level " + FeatureRange.EXTENDED_QUOTAS
                        + "; upgrade all nodes, then run 'flotilla features --upgrade'");
            }
            changes.add(SecurityMessages.toMessage(key, Optional.of(key.type().validated(change.value()))));
        }
        return changes;
    }
}
