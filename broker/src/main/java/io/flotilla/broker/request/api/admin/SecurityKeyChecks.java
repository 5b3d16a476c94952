package io.flotilla.broker.request.api.admin;

import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.ConfigResourceType;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Guards the broker keys that decide who a client is and what it may do. Thread-safe; never blocks. */
record SecurityKeyChecks(Authorizer authorizer, Supplier<MetadataImage> image) {
    /** These keys can grant any permission, so they need the ACL that can do so too: ALTER on the cluster. */
    Optional<FlotillaError> check(ConfigAlteration alteration, CallContext caller) {
        Map<BrokerConfigKey, Optional<String>> changes = changes(alteration);
        if (changes.isEmpty()) {
            return Optional.empty();
        }
        return authorizer
                .check(caller, AclOperation.ALTER, Resource.CLUSTER)
                .or(() -> defect(changes)
                        .or(() -> alteration.getResource().getName().isEmpty()
                                ? keptByFiles(changes).or(() -> lockOut(changes, caller))
                                : Optional.empty()) // the controller refuses a value for one broker
                        .map(problem -> FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, problem)));
    }

    private static Map<BrokerConfigKey, Optional<String>> changes(ConfigAlteration alteration) {
        Map<BrokerConfigKey, Optional<String>> changes = new EnumMap<>(BrokerConfigKey.class);
        if (alteration.getResource().getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER) {
            for (ConfigChange change : alteration.getChangesList()) {
                BrokerConfigKey.named(change.getKey())
                        .filter(BrokerConfigKey::isSecurityKey)
                        .ifPresent(key -> changes.put(
                                key,
                                change.hasValue()
                                        ? Optional.of(key.validValues().type().normalize(change.getValue()))
                                        : Optional.empty()));
            }
        }
        return changes;
    }

    private Optional<String> defect(Map<BrokerConfigKey, Optional<String>> changes) {
        return changes.entrySet().stream()
                .flatMap(change -> change.getValue().flatMap(value -> defect(change.getKey(), value)).stream())
                .findFirst();
    }

    private Optional<String> defect(BrokerConfigKey key, String value) {
        return BrokerConfigKey.validateValue(image.get().featureLevel(), key.key(), value)
                .or(() -> authorizer.defect(key, value));
    }

    /** A broker keeps the authorizer of its file, so such a change would do less than it says. */
    private Optional<String> keptByFiles(Map<BrokerConfigKey, Optional<String>> changes) {
        BrokerConfigKey key = BrokerConfigKey.AUTHORIZER_CLASS_NAME;
        if (!Optional.of("").equals(changes.get(key))) {
            return Optional.empty();
        }
        List<Integer> brokers = StaticConfig.allIn(image.get()).stream()
                .filter(StaticConfig::hasAuthorizer)
                .map(StaticConfig::nodeId)
                .toList();
        return brokers.isEmpty()
                ? Optional.empty()
                : Optional.of("the files of brokers " + brokers + " have " + key.key() + ", so they would still enforce"
                        + " ACLs; remove it there, and restart them first");
    }

    /** The author must still be able to undo the change, with the credential that it uses now. */
    private Optional<String> lockOut(Map<BrokerConfigKey, Optional<String>> changes, CallContext caller) {
        MetadataImage before = image.get();
        BrokerConfigsImage configs = before.brokerConfigs();
        for (var change : changes.entrySet()) {
            configs = configs.with(BrokerConfigsImage.ALL, change.getKey().key(), change.getValue());
        }
        MetadataImage after = before.withBrokerConfigs(configs);
        if (!ClusterSettings.isInForce(after)) {
            return Optional.empty(); // the controller names the feature level
        }
        Optional<String> principal = caller.source()
                .map(source -> source.principalWith(key ->
                        ClusterSettings.value(after, BrokerConfigKey.named(key).orElseThrow())))
                .orElse(Optional.of(caller.principal()));
        String refusal = "this change would lock out " + Authorizer.principal(caller.principal()) + ", who ";
        if (principal.isEmpty()) {
            return Optional.of(refusal + "could no longer log in; make it with a credential that stays valid");
        }
        var later = CallContext.ofClient(principal.get(), caller.clientId(), caller.host(), caller.clientListener());
        Authorizer decider = authorizer.at(after);
        return decider.allows(later, AclOperation.ALTER, Resource.CLUSTER)
                        && decider.allows(later, AclOperation.ALTER_CONFIGS, Resource.CLUSTER)
                ? Optional.empty()
                : Optional.of(refusal + "would lack ALTER or ALTER_CONFIGS on the cluster; include "
                        + Authorizer.principal(principal.get())
                        + " in super.users in the same request, or let another administrator make the change");
    }
}
