package io.flotilla.server.backup;

import com.google.common.collect.Sets;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.ExpiryHold;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.security.AclsImage;
import io.flotilla.proto.internal.v1.SavedSettings;
import io.flotilla.server.config.KeyScope;
import io.flotilla.server.config.LogDefaults;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.SecurityConfig;
import io.flotilla.server.config.ServerKey;
import io.flotilla.server.config.ServerProperties;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * The static settings that a checkpoint saves, as they apply to one restored node.
 *
 * @param saved those of the same broker, or else of the first; empty for an offline backup, and for a checkpoint of
 *     version 0.4.0
 */
public record RestoredSettings(Optional<SavedSettings> saved, MetadataImage image) {
    /** Keys that describe the host, its addresses, its files or its share of the hardware, and not the data. */
    private static final Pattern OF_THE_HOST = Pattern.compile(String.join(
            "|",
            "process\\.roles|node\\.id|cluster\\.id|broker\\.rack",
            "(advertised\\.)?listeners|listener\\..*|http\\..*|.*\\.listener|controller\\.quorum\\..*",
            "(?!.*(\\.rules|\\.claim\\.name)$)(ssl|sasl|gssapi|security)\\..*",
            "log\\.dirs|.*\\.dir|.*free\\.bytes\\.min|log\\.open\\.files\\.max",
            "remote\\.storage\\.(uri|endpoint|region|cache\\.bytes|.*style.*|.*virtual.*)",
            ".*\\.threads.*|num\\.partition\\.loops|.*memory\\.max\\.bytes|log\\.cleaner\\.dedupe\\.buffer\\.size"));

    private static final Pattern ACLS = Pattern.compile("authorizer\\..*|super\\.users|allow\\.everyone\\..*");

    /** @param nodeId any id that is no broker's selects the first broker */
    public static RestoredSettings of(BucketBackup.Loaded checkpoint, int nodeId) {
        List<SavedSettings> all = checkpoint.checkpoint().getSettingsList();
        return new RestoredSettings(
                all.stream()
                        .filter(each -> each.getBrokerId() == nodeId)
                        .findFirst()
                        .or(() -> all.stream().findFirst()),
                checkpoint.image());
    }

    public static SavedSettings toSave(NodeConfig config) {
        return SavedSettings.newBuilder()
                .setBrokerId(config.nodeId())
                .addAllLines(config.settings().stream()
                        .filter(setting -> setting.given() && isSaved(setting.key()))
                        .map(setting -> setting.key() + "=" + setting.value())
                        .sorted()
                        .toList())
                .setAuthenticates(authenticates(config))
                .setEncrypts(encrypts(config))
                .build();
    }

    static boolean isSaved(String name) {
        return ServerKey.named(name).filter(key -> !key.isSecret()).isPresent()
                && !OF_THE_HOST.matcher(name).matches();
    }

    private static boolean authenticates(NodeConfig config) {
        return config.security().clients().values().stream()
                .allMatch(listener -> listener.protocol().isSasl()
                        || (listener.protocol().isTls() && listener.clientAuth().equals("required")));
    }

    private static boolean encrypts(NodeConfig config) {
        return config.security().clients().values().stream()
                .allMatch(listener -> listener.protocol().isTls());
    }

    /** Throws if this broker would admit clients that the original refused. */
    void requireSecure(NodeConfig config) throws IOException {
        String weaker = "";
        if (saved.isEmpty()) {
            boolean open = config.security().clients().values().stream()
                    .allMatch(listener -> listener.protocol() == SecurityConfig.Protocol.PLAINTEXT);
            weaker = open && !config.security().acls().enabled() && hasUsersOrAcls() ? "had users or ACLs" : "";
        } else if (saved.get().getAuthenticates() && !authenticates(config)) {
            weaker = "authenticated every client";
        } else if (saved.get().getEncrypts() && !encrypts(config)) {
            weaker = "used TLS for every client";
        }
        if (config.broker() && !weaker.isEmpty()) {
            throw new IOException("the saved cluster " + weaker + ", but node " + config.nodeId() + " would start"
                    + " without that protection. Secure its listeners (start-cluster.sh --secure, or"
                    + " docs/operate/security.md), or accept an open cluster with --insecure");
        }
    }

    public boolean isSecure() {
        return saved.map(settings -> settings.getAuthenticates() || settings.getEncrypts())
                .orElseGet(this::hasUsersOrAcls);
    }

    private boolean hasUsersOrAcls() {
        return !image.security().credentials().isEmpty()
                || !image.security().acls().equals(AclsImage.EMPTY);
    }

    /**
     * The saved values that the node's configuration lacks, and the metadata cannot supply. Its own values stay.
     *
     * @param notes gets each saved value that the node overrides
     */
    SortedMap<String, String> missingIn(NodeConfig config, boolean withAcls, Consumer<String> notes) {
        Map<String, String> wanted = new TreeMap<>(config.broker() ? values() : Map.of());
        // The active controller's file decided these for all brokers.
        image.brokerConfigs()
                .of(BrokerConfigsImage.STATIC_CONTROLLER)
                .forEach(config.controller() ? wanted::put : (key, value) -> {});
        wanted.keySet()
                .removeIf(
                        key -> !isSaved(key) || (!withAcls && ACLS.matcher(key).matches()));
        SortedMap<String, String> missing = new TreeMap<>();
        wanted.forEach((key, value) -> {
            List<String> own = config.settings().stream()
                    .filter(setting ->
                            setting.given() && withoutUnit(setting.key()).equals(withoutUnit(key)))
                    .map(setting -> setting.key() + "=" + setting.value())
                    .toList();
            if (own.isEmpty() && !isInMetadata(key)) {
                missing.put(key, value);
            } else if (!own.isEmpty() && !own.contains(key + "=" + value)) {
                notes.accept("Keeping this node's " + String.join(" and ", own) + "; the checkpoint has " + key + "="
                        + value + ".");
            }
        });
        if (withAcls
                && ClusterSettings.isInForce(image)
                && config.security().acls().enabled()) {
            SortedMap<String, String> permissions = permissions();
            config.settings().stream()
                    .filter(NodeConfig.Setting::given)
                    .forEach(setting -> permissions.remove(setting.key()));
            missing.putAll(permissions);
        }
        return missing;
    }

    /** What the stored values and the saved file both granted. A file with an authorizer denies what it omits. */
    private SortedMap<String, String> permissions() {
        Map<String, String> lines = values();
        Authorizer.Settings stored = SecurityConfig.acls(key -> ClusterSettings.agreed(image, key));
        Authorizer.Settings file = SecurityConfig.acls(key -> lines.getOrDefault(key.key(), key.defaultValue()));
        String superUsers = !file.enabled() || file.superUsers().containsAll(stored.superUsers())
                ? ClusterSettings.agreed(image, BrokerConfigKey.SUPER_USERS)
                : String.join(";", new TreeSet<>(Sets.intersection(stored.superUsers(), file.superUsers())));
        SortedMap<String, String> permissions = new TreeMap<>();
        if (!superUsers.isEmpty()) {
            permissions.put(BrokerConfigKey.SUPER_USERS.key(), superUsers);
        }
        if (stored.allowsWithoutAcls() && (!file.enabled() || file.allowsWithoutAcls())) {
            permissions.put(BrokerConfigKey.ALLOW_EVERYONE_IF_NO_ACL_FOUND.key(), "true");
        }
        return permissions;
    }

    private boolean isInMetadata(String name) {
        return ClusterSettings.isInForce(image)
                && ServerKey.named(name)
                        .filter(key -> key.scope() == KeyScope.CLUSTER)
                        .isPresent();
    }

    /** For --insecure: the cluster's settings without those that enforce ACLs, which would lock everyone out. */
    static MetadataImage withoutAclSettings(MetadataImage image) {
        BrokerConfigsImage configs = image.brokerConfigs();
        for (BrokerConfigKey key : ClusterSettings.KEYS) {
            if (ACLS.matcher(key.key()).matches()) {
                configs = configs.with(BrokerConfigsImage.ALL, key.key(), Optional.empty())
                        .with(BrokerConfigsImage.STATIC_CONTROLLER, key.key(), Optional.empty());
            }
        }
        return image.withBrokerConfigs(configs);
    }

    /** Of these keys the finest unit wins, so adding one could override another that the operator has set. */
    private static String withoutUnit(String key) {
        return key.replaceFirst("^(log\\.(retention|roll))\\.(ms|minutes|hours)$", "$1");
    }

    private Map<String, String> values() {
        Map<String, String> values = new TreeMap<>();
        saved.stream()
                .flatMap(settings -> settings.getLinesList().stream())
                .map(line -> line.split("=", 2))
                .forEach(parts -> values.put(parts[0], parts[1]));
        return values;
    }

    /** The metadata with which a restored cluster starts, from either kind of backup. */
    MetadataImage applyTo(MetadataImage restored) {
        return new ExpiryHold(retentionDefaults()).addTo(ClusterSettings.withoutFileValues(restored));
    }

    /** The static defaults of {@link ExpiryHold#KEYS}; empty if they were not saved. */
    public Map<String, String> retentionDefaults() {
        Map<String, String> defaults = new TreeMap<>();
        if (ClusterSettings.isInForce(image)) {
            ClusterSettings.KEYS.forEach(key -> key.topicKey()
                    .filter(ExpiryHold.KEYS::contains)
                    .ifPresent(ofTopic -> defaults.put(
                            ofTopic.key(), ClusterSettings.stored(image, key).orElse(key.defaultValue()))));
        } else if (saved.isPresent()) {
            LogDefaults.of(ServerProperties.of("the checkpoint", values(), Map.of())).ofTopics().stream()
                    .filter(setting -> TopicConfigKey.named(setting.key())
                            .filter(ExpiryHold.KEYS::contains)
                            .isPresent())
                    .forEach(setting -> defaults.put(setting.key(), setting.value()));
        }
        return defaults;
    }
}
