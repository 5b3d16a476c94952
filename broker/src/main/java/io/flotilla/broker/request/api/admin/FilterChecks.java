package io.flotilla.broker.request.api.admin;

import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigResource;
import io.flotilla.proto.v1.ConfigResourceType;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Checks changes of {@code share.filter} against the schemas, which the controller does not know. Thread-safe. */
record FilterChecks(Authorizer authorizer, Supplier<MetadataImage> image, FilterSchemaCheck schemas) {
    private static final CompletableFuture<Optional<FlotillaError>> PASSED =
            CompletableFuture.completedFuture(Optional.empty());

    /** Checks one group at a time. A mirror, which is an internal caller, copies filters as they are. */
    CompletableFuture<Map<ConfigResource, FlotillaError>> errors(AlterConfigsRequest request, CallContext caller) {
        CompletableFuture<Map<ConfigResource, FlotillaError>> all =
                CompletableFuture.completedFuture(new ConcurrentHashMap<>());
        for (ConfigAlteration alteration : request.getAlterationsList()) {
            if (setsFilter(alteration) && !caller.principal().equals(CallContext.INTERNAL)) {
                all = all.thenCompose(errors -> check(alteration, caller).thenApply(error -> {
                    error.ifPresent(found -> errors.put(alteration.getResource(), found));
                    return errors;
                }));
            }
        }
        return all;
    }

    private static boolean setsFilter(ConfigAlteration alteration) {
        return alteration.getResource().getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP
                && alteration.getChangesList().stream()
                        .anyMatch(change -> change.getKey().equals(GroupConfigKey.SHARE_FILTER.key()));
    }

    /** Passes what the authorizer or the controller refuses, since theirs is the error to report. */
    private CompletableFuture<Optional<FlotillaError>> check(ConfigAlteration alteration, CallContext caller) {
        MetadataImage metadata = image.get();
        String group = alteration.getResource().getName();
        var alone = AlterConfigsRequest.newBuilder().addAlterations(alteration).build();
        Map<String, String> before = metadata.groupOverrides(group);
        Map<String, String> after = ConfigConflicts.altered(
                before, ConfigNormalizer.normalize(alone).getAlterations(0));
        String text = GroupConfigKey.SHARE_FILTER.valueIn(after);
        if (text.equals(GroupConfigKey.SHARE_FILTER.valueIn(before))
                || metadata.featureLevel() < FeatureRange.FILTERS
                || GroupConfigKey.validateGroup(group).isPresent()
                || !authorizer.allows(caller, AclOperation.ALTER_CONFIGS, Resource.group(group))
                || RecordFilter.validate(text).isPresent()) {
            return PASSED;
        }
        RecordFilter filter = RecordFilter.parse(text);
        if (filter.namesKeyFields() && metadata.featureLevel() < FeatureRange.BOUND_QUEUES) {
            return CompletableFuture.completedFuture(FeatureRange.check(
                            "a filter on a field of $key needs", FeatureRange.BOUND_QUEUES, metadata.featureLevel())
                    .map(error -> FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, error.message())));
        }
        return filter.mayDecode()
                ? schemas.check(group, GroupConfigKey.SHARE_SOURCE_TOPIC.valueIn(after), filter, caller)
                : PASSED;
    }
}
