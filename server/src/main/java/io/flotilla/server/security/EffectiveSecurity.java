package io.flotilla.server.security;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.ListenerRules;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.BrokersImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.ListenerSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.server.config.SecurityConfig;
import io.flotilla.server.config.SecurityConfig.ListenerSecurity;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * The security settings that a node uses: those of its file below feature level 17, and from there the cluster's, less
 * what its file does not grant. It reads them from the metadata when asked, so that they change in the same instant as
 * the ACLs. Thread-safe.
 */
final class EffectiveSecurity implements Authorizer.Source {
    private final SecurityConfig config;
    private final Supplier<Optional<MetadataImage>> current;
    private volatile Supplier<MetadataImage> latest = () -> MetadataImage.EMPTY;
    private volatile Optional<StaticConfig> registration = Optional.empty();
    private volatile View view;

    /** @param closed why each closed listener is closed, by name */
    private record View(
            BrokerConfigsImage configs, BrokersImage brokers, Authorizer.Settings acls, Map<String, String> closed) {}

    /** @param current empty until the node has caught up with the metadata */
    EffectiveSecurity(SecurityConfig config, Supplier<Optional<MetadataImage>> current) {
        this.config = config;
        this.current = current;
        this.view = new View(BrokerConfigsImage.EMPTY, BrokersImage.EMPTY, config.acls(), Map.of());
    }

    /** Call before any metadata arrives. */
    void onBroker(StaticConfig own, Supplier<MetadataImage> applied) {
        registration = Optional.of(own);
        latest = applied;
    }

    /**
     * Until the node has caught up, it serves only /metrics. Stale metadata can then enable the authorizer, so that the
     * page does not name its topics to everyone, but cannot disable it.
     */
    @Override
    public Authorizer.Settings current() {
        Optional<MetadataImage> image = current.get();
        Authorizer.Settings cluster = view(image.orElseGet(latest)).acls;
        return image.isPresent() || (cluster.enabled() && !config.acls().enabled()) ? cluster : config.acls();
    }

    @Override
    public Authorizer.Settings at(MetadataImage image) {
        // No client can log in to such a controller, so the brokers' ACLs would only stop the scraping of its metrics.
        boolean anonymousController =
                config.clients().isEmpty() && config.http().protocol() == SecurityConfig.Protocol.PLAINTEXT;
        if (!ClusterSettings.isInForce(image) || anonymousController) {
            return config.acls();
        }
        Authorizer.Settings cluster = SecurityConfig.acls(key -> ClusterSettings.value(image, key));
        Authorizer.Settings own = config.acls().enabled() ? withinFile(image, cluster) : cluster;
        return config.overridesSuperUsers()
                ? new Authorizer.Settings(
                        own.enabled(),
                        Set.copyOf(
                                Sets.union(cluster.superUsers(), config.acls().superUsers())),
                        own.allowsWithoutAcls())
                : own;
    }

    /**
     * Grants only what both the cluster and this node's file grant. A dynamic default still overrides a file that has
     * the stored value, because an administrator set it against that value.
     */
    private Authorizer.Settings withinFile(MetadataImage image, Authorizer.Settings cluster) {
        Authorizer.Settings file = config.acls();
        if (!cluster.enabled()) {
            return file;
        }
        Authorizer.Settings stored = SecurityConfig.acls(key -> ClusterSettings.agreed(image, key));
        Set<String> superUsers = cluster.superUsers();
        if (!file.superUsers().equals(stored.superUsers())) {
            superUsers = Set.copyOf(Sets.intersection(superUsers, file.superUsers()));
            if (superUsers.isEmpty() && isOnEveryBrokerInService(image, file.superUsers())) {
                superUsers = file.superUsers(); // or none could remove the dead broker that holds the edit back
            }
        }
        boolean removed = stored.allowsWithoutAcls() && !file.allowsWithoutAcls();
        return new Authorizer.Settings(true, superUsers, cluster.allowsWithoutAcls() && !removed);
    }

    private static boolean isOnEveryBrokerInService(MetadataImage image, Set<String> superUsers) {
        List<Set<String>> lists = StaticConfig.allIn(image).stream()
                .filter(file -> image.brokers().eligible(file.nodeId()))
                .map(file -> SecurityConfig.acls(key -> file.value(key).orElse(key.defaultValue()))
                        .superUsers())
                .distinct()
                .toList();
        return lists.equals(List.of(superUsers));
    }

    @Override
    public Optional<String> defect(BrokerConfigKey key, String value) {
        return SecurityConfig.rulesDefect(key, value);
    }

    /** Why each listener that is weaker than the cluster requires is closed, by name. */
    Map<String, String> closedListeners() {
        return view(image()).closed;
    }

    ListenerRules rules(String listener, ListenerSecurity file) {
        Map<BrokerConfigKey, String> own = Map.of(
                BrokerConfigKey.SSL_PRINCIPAL_MAPPING_RULES,
                file.subjectRules(),
                BrokerConfigKey.SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES,
                file.kerberos().map(SecurityConfig.Kerberos::rules).orElse("DEFAULT"),
                BrokerConfigKey.SASL_OAUTHBEARER_SUB_CLAIM_NAME,
                config.jwks().map(SecurityConfig.Jwks::userClaim).orElse("sub"));
        Map<BrokerConfigKey, String> entries =
                Maps.toMap(own.keySet(), key -> ListenerSettings.entry(listener, key.key()));
        return new ListenerRules() {
            @Override
            public String current(BrokerConfigKey key) {
                MetadataImage image = EffectiveSecurity.this.current.get().orElse(MetadataImage.EMPTY);
                return ClusterSettings.isInForce(image)
                        ? prefixed(image, key).orElseGet(() -> ClusterSettings.value(image, key))
                        : Objects.requireNonNull(own.get(key));
            }

            @Override
            public boolean isPrefixed(BrokerConfigKey key) {
                return prefixed(image(), key).isPresent();
            }

            private Optional<String> prefixed(MetadataImage image, BrokerConfigKey key) {
                return ListenerSettings.stored(image, Objects.requireNonNull(entries.get(key)));
            }
        };
    }

    private MetadataImage image() {
        return current.get().orElseGet(latest);
    }

    @SuppressWarnings("ReferenceEquality") // images share their unchanged parts
    private View view(MetadataImage image) {
        View last = view;
        if (last.configs == image.brokerConfigs() && last.brokers == image.brokers()) {
            return last;
        }
        Authorizer.Settings acls = at(image);
        Map<String, String> closed = new TreeMap<>();
        registration.ifPresent(own -> ListenerSettings.listeners(own)
                .forEach(listener -> ListenerSettings.closedBecause(image, own, listener)
                        .ifPresent(reason -> closed.put(listener, reason))));
        View next = new View(image.brokerConfigs(), image.brokers(), acls.equals(last.acls) ? last.acls : acls, closed);
        view = next;
        return next;
    }
}
