package io.flotilla.quorum.command.admin;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigKey.Owner;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.ConfigDifference;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.SecurityDrift;
import io.flotilla.model.image.SettingOrder;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.model.wire.StaticConfigMessages;
import io.flotilla.proto.internal.v1.RegisterControllerRequest;
import io.flotilla.proto.internal.v1.StaticConfigReport;
import io.flotilla.proto.internal.v1.UnregisterControllersCommand;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Predicate;

/**
 * Records the static config of each node, and stores a value for the cluster once the files agree on it. The rules are
 * in docs/design/cluster-settings.md.
 */
public final class StoreSettings {
    /** One edited file can be a mistake, and its node the last of a shrinking cluster. */
    private static final int EDITED_FILES_MIN = 2;

    /** The only keys whose {@link SettingOrder} counts at feature level 17. */
    private static final List<BrokerConfigKey> RETENTIONS = List.of(
            BrokerConfigKey.LOG_RETENTION_MS,
            BrokerConfigKey.LOG_RETENTION_BYTES,
            BrokerConfigKey.OFFSETS_RETENTION_MINUTES);

    private StoreSettings() {}

    /**
     * Does nothing below feature level 17.
     *
     * @param keptStorage whether the node still has the data of its previous process. Only then does a key that its
     *     file lacks count as removed: a replacement may have been given a file with nothing but its addresses
     */
    public static void register(Draft draft, StaticConfigReport report, boolean keptStorage) {
        if (draft.image().featureLevel() < FeatureRange.CLUSTER_SETTINGS
                || !(report.getBroker() || report.getController())) {
            return;
        }
        StaticConfig file = StaticConfigMessages.config(report);
        Optional<StaticConfig> previous = StaticConfig.of(draft.image(), file.nodeId());
        TopicsImage before = draft.image().topics();
        replace(draft, file.nodeId(), file.entries());
        List<StaticConfig> active = activeFiles(draft.image(), file.nodeId());
        boolean founding = report.getInitialVoter() && previous.isEmpty() && before.partitionCount() == 0;
        for (BrokerConfigKey key : ClusterSettings.KEYS) {
            List<StaticConfig> files =
                    previous.isPresent() ? ClusterSettings.deciding(draft.image(), active, key) : active;
            Optional<String> now = file.value(key);
            Optional<String> old = previous.flatMap(earlier -> earlier.value(key));
            boolean counts = owns(file, key) && !isEmergency(draft.image(), previous, file, key);
            if (!now.equals(old) || now.isEmpty()) {
                boolean differs = now.isPresent() && !now.equals(ClusterSettings.stored(draft.image(), key));
                PendingEdits.EDITED.set(
                        draft, key, file.nodeId(), counts && differs && previous.isPresent() && keptStorage);
            }
            boolean removed = now.isEmpty()
                    && old.isPresent()
                    && keptStorage
                    && old.equals(ClusterSettings.stored(draft.image(), key));
            if (!now.equals(old) && followsOrder(draft.image())) {
                PendingEdits.REMOVED.set(
                        draft, key, file.nodeId(), counts && removed && mayRemove(draft.image(), file, key));
            }
            if (!counts) {
                continue;
            }
            if (now.isPresent() && !now.equals(old) && agree(files, key, now)) {
                storeEdit(draft, files, key, now);
            } else if (followsOrder(draft.image())
                    ? isRemoved(draft.image(), files, key)
                    : removed && allOmit(files, key)) {
                storeEdit(draft, files, key, Optional.empty());
            } else if (founding && hasMajority(draft.image(), files, key, now)) {
                store(draft, key, now);
            } else if (previous.isEmpty() && before.partitionCount() == 0 && mostBrokersSecure(files, key, now)) {
                store(draft, key, now);
            }
        }
        StoreListeners.register(draft, active, previous.orElse(file.withoutValues()), file, keptStorage);
        BrokerConfigs.adjustTopics(draft, before);
    }

    /** Omits the retired brokers, other than the node that registers or leaves. */
    private static List<StaticConfig> activeFiles(MetadataImage image, int nodeId) {
        return StaticConfig.allIn(image).stream()
                .filter(file -> file.nodeId() == nodeId || !image.isRetired(file.nodeId()))
                .toList();
    }

    /**
     * An override of super.users lets a locked-out administrator in, and must not replace the cluster's list. It counts
     * as an edit only on a node whose earlier override set that list, as in deployments that pass every key this way.
     */
    private static boolean isEmergency(
            MetadataImage image, Optional<StaticConfig> previous, StaticConfig file, BrokerConfigKey key) {
        return SecurityDrift.isOverridden(file, key)
                && previous.filter(earlier -> !SecurityDrift.isOverridden(earlier, key)
                                || !earlier.value(key).equals(ClusterSettings.stored(image, key)))
                        .isPresent();
    }

    private static boolean owns(StaticConfig file, BrokerConfigKey key) {
        return switch (key.owner()) {
            case BROKERS -> file.broker();
            case CONTROLLERS -> file.controller();
            case EITHER -> true;
            case NODE -> false;
        };
    }

    /** A file that omits the key does not agree, or one file would decide for a cluster that leaves it unset. */
    private static boolean agree(List<StaticConfig> files, BrokerConfigKey key, Optional<String> value) {
        Predicate<StaticConfig> gives = file -> file.value(key).equals(value);
        if (key.owner() != Owner.EITHER) {
            return files.stream().filter(file -> owns(file, key)).allMatch(gives);
        }
        List<StaticConfig> brokers = files.stream().filter(StaticConfig::broker).toList();
        return (!brokers.isEmpty() && brokers.stream().allMatch(gives))
                || files.stream()
                        .filter(file -> file.controller() || file.value(key).isPresent())
                        .allMatch(gives);
    }

    private static boolean followsOrder(MetadataImage image) {
        return image.featureLevel() >= FeatureRange.SETTING_ORDER;
    }

    /**
     * A line can get lost, so its absence never grants or deletes more. The cluster thus keeps an authorizer that the
     * file has dropped, and must keep the keys that let its users in.
     */
    private static boolean mayRemove(MetadataImage image, StaticConfig file, BrokerConfigKey key) {
        return !SettingOrder.isLessSafe(key, ClusterSettings.builtIn(image, key), ClusterSettings.agreed(image, key))
                && (!key.needsAuthorizer()
                        || file.hasAuthorizer()
                        || ClusterSettings.agreed(image, BrokerConfigKey.AUTHORIZER_CLASS_NAME)
                                .isEmpty());
    }

    /** Files that never had the stored value have removed nothing. */
    private static boolean isRemoved(MetadataImage image, List<StaticConfig> files, BrokerConfigKey key) {
        return !PendingEdits.REMOVED.nodes(image, key).isEmpty() && allOmit(files, key);
    }

    private static boolean allOmit(List<StaticConfig> files, BrokerConfigKey key) {
        return files.stream()
                .noneMatch(file -> owns(file, key) && file.value(key).isPresent());
    }

    /**
     * Among the initial voters of a cluster without topics, so that the winner of the first election does not decide.
     */
    private static boolean hasMajority(
            MetadataImage image, List<StaticConfig> files, BrokerConfigKey key, Optional<String> value) {
        Optional<String> stored = ClusterSettings.stored(image, key);
        if (key.owner() != Owner.CONTROLLERS
                && stored.isPresent()
                && files.stream()
                        .anyMatch(file -> !file.controller() && file.value(key).equals(stored))) {
            return false; // the brokers have decided
        }
        List<StaticConfig> voters = files.stream()
                .filter(file -> file.controller() && owns(file, key))
                .toList();
        return 2 * voters.stream().filter(file -> file.value(key).equals(value)).count() > voters.size();
    }

    /**
     * In a new cluster, a first broker whose file lacks a security key must not leave the others without it. If a voter
     * is a broker with an authorizer, only the voters decide, or added nodes could outvote it before the others start.
     */
    private static boolean mostBrokersSecure(List<StaticConfig> files, BrokerConfigKey key, Optional<String> value) {
        List<StaticConfig> brokers = files.stream().filter(StaticConfig::broker).toList();
        long same =
                brokers.stream().filter(file -> file.value(key).equals(value)).count();
        boolean securedVoter = brokers.stream()
                .anyMatch(file -> file.controller()
                        && file.value(BrokerConfigKey.AUTHORIZER_CLASS_NAME).isPresent());
        return key.isSecurityKey() && value.isPresent() && !securedVoter && 2 * same > brokers.size();
    }

    /** Stores the values of files that have no {@link ConfigDifference}, in the upgrade to feature level 17. */
    static void seed(Draft draft, List<StaticConfig> files) {
        TopicsImage before = draft.image().topics();
        files.forEach(file -> replace(draft, file.nodeId(), file.entries()));
        ClusterSettings.KEYS.forEach(key -> store(draft, key, ConfigDifference.agreed(files, key)));
        StoreListeners.seed(draft, files);
        BrokerConfigs.adjustTopics(draft, before);
    }

    public static Decision registerController(MetadataImage image, RegisterControllerRequest request) {
        if (!request.getClusterId().equals(image.clusterId())) {
            return Decision.reject(
                    ErrorCode.INCONSISTENT_CLUSTER_ID,
                    "controller " + request.getStaticConfig().getNodeId() + " belongs to cluster "
                            + request.getClusterId() + ", but this is cluster " + image.clusterId());
        }
        Draft draft = new Draft(image);
        register(draft, request.getStaticConfig(), request.getKeptStorage());
        return draft.accept();
    }

    public static Decision unregisterControllers(MetadataImage image, UnregisterControllersCommand command) {
        Draft draft = new Draft(image);
        command.getNodeIdsList().stream()
                .filter(id -> image.brokers().broker(id).isEmpty())
                .forEach(id -> unregister(draft, id));
        return draft.accept();
    }

    /** Keeps the last node's entry, without which the stored values would not be in force. */
    static void unregister(Draft draft, int nodeId) {
        if (StaticConfig.allIn(draft.image()).size() > 1) {
            Optional<StaticConfig> gone = StaticConfig.of(draft.image(), nodeId);
            replace(draft, nodeId, Map.of());
            gone.ifPresent(file -> StoreListeners.leave(draft, file));
            for (BrokerConfigKey key : ClusterSettings.KEYS) {
                PendingEdits.EDITED.set(draft, key, nodeId, false);
                PendingEdits.REMOVED.set(draft, key, nodeId, false);
            }
            storeHeldBack(draft, activeFiles(draft.image(), nodeId));
        }
    }

    /** Stores the values on which the files agree now that a node has left, unless they may be a mistake. */
    private static void storeHeldBack(Draft draft, List<StaticConfig> active) {
        TopicsImage before = draft.image().topics();
        for (BrokerConfigKey key : ClusterSettings.KEYS) {
            List<StaticConfig> files = ClusterSettings.deciding(draft.image(), active, key);
            files.stream()
                    .filter(file -> owns(file, key))
                    .flatMap(file -> file.value(key).stream())
                    .distinct()
                    .filter(value -> agree(files, key, Optional.of(value)))
                    .filter(value -> editedTo(draft.image(), files, key, value) >= EDITED_FILES_MIN
                            || isSafer(draft.image(), key, value))
                    .findFirst()
                    .ifPresent(value -> storeEdit(draft, files, key, Optional.of(value)));
            if (isRemoved(draft.image(), files, key)) {
                storeEdit(draft, files, key, Optional.empty());
            }
        }
        BrokerConfigs.adjustTopics(draft, before);
    }

    private static long editedTo(MetadataImage image, List<StaticConfig> files, BrokerConfigKey key, String value) {
        Set<Integer> edited = PendingEdits.EDITED.nodes(image, key);
        return files.stream()
                .filter(file ->
                        edited.contains(file.nodeId()) && file.value(key).equals(Optional.of(value)))
                .count();
    }

    private static boolean isSafer(MetadataImage image, BrokerConfigKey key, String value) {
        String stored = ClusterSettings.agreed(image, key);
        return (followsOrder(image) || RETENTIONS.contains(key))
                && SettingOrder.isLessSafe(key, stored, value)
                && !SettingOrder.isLessSafe(key, value, stored);
    }

    /**
     * A new value of a security key also ends its dynamic default, or a permission that was removed from every file
     * would stay. If it grants more than that default, every file must have been edited since the default was set.
     */
    private static void storeEdit(Draft draft, List<StaticConfig> files, BrokerConfigKey key, Optional<String> value) {
        MetadataImage image = draft.image();
        if (followsOrder(image) && key.isSecurityKey() && !value.equals(ClusterSettings.stored(image, key))) {
            String agreed = value.orElse(key.defaultValue());
            long owners = files.stream().filter(file -> owns(file, key)).count();
            if (!SettingOrder.isLessSafe(key, agreed, ClusterSettings.value(image, key))
                    || editedTo(image, files, key, agreed) == owners) {
                BrokerConfigs.set(draft, BrokerConfigsImage.ALL, key.key(), Optional.empty());
            } else if (key == BrokerConfigKey.SUPER_USERS) {
                revokeInDynamicDefault(draft, key, agreed);
            }
        }
        store(draft, key, value);
    }

    /** A default that would have no super user left is deleted, since no user could change it. */
    private static void revokeInDynamicDefault(Draft draft, BrokerConfigKey key, String agreed) {
        SortedSet<String> revoked = SettingOrder.elements(key, ClusterSettings.agreed(draft.image(), key));
        revoked.removeAll(SettingOrder.elements(key, agreed));
        String dynamic =
                draft.image().brokerConfigs().of(BrokerConfigsImage.ALL).getOrDefault(key.key(), "");
        SortedSet<String> users = SettingOrder.elements(key, dynamic);
        if (users.removeAll(revoked)) {
            BrokerConfigs.set(
                    draft, BrokerConfigsImage.ALL, key.key(), users.stream().reduce((all, user) -> all + ";" + user));
        }
    }

    /** The edits that are under way are older than this default, so their end must not undo what it revokes. */
    static void onDynamicDefault(Draft draft, BrokerConfigKey key) {
        if (followsOrder(draft.image()) && key.isSecurityKey()) {
            PendingEdits.EDITED.clear(draft, key);
        }
    }

    private static void replace(Draft draft, int nodeId, Map<String, String> entries) {
        StaticConfig.of(draft.image(), nodeId).stream()
                .flatMap(old -> old.entries().keySet().stream())
                .filter(entry -> !entries.containsKey(entry))
                .forEach(entry -> BrokerConfigs.set(draft, BrokerConfigsImage.FILES, entry, Optional.empty()));
        entries.forEach(
                (entry, value) -> BrokerConfigs.set(draft, BrokerConfigsImage.FILES, entry, Optional.of(value)));
    }

    private static void store(Draft draft, BrokerConfigKey key, Optional<String> value) {
        BrokerConfigs.set(draft, BrokerConfigsImage.STATIC_CONTROLLER, key.key(), value);
        PendingEdits.EDITED.clear(draft, key);
        PendingEdits.REMOVED.clear(draft, key);
    }
}
