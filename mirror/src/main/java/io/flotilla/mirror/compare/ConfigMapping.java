package io.flotilla.mirror.compare;

import com.google.common.collect.ImmutableMap;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.FilterRules;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.jspecify.annotations.Nullable;

/** Decides which of the source's configs are set here. Has no side effects but findings. */
public final class ConfigMapping {
    /** These decide which records a topic holds, so they are set even if the source uses its default. */
    private static final Set<TopicConfigKey> ALWAYS_SET = EnumSet.of(
            TopicConfigKey.CLEANUP_POLICY,
            TopicConfigKey.RETENTION_MS,
            TopicConfigKey.RETENTION_BYTES,
            TopicConfigKey.DELETE_RETENTION_MS,
            TopicConfigKey.MIN_COMPACTION_LAG_MS,
            TopicConfigKey.MAX_MESSAGE_BYTES,
            TopicConfigKey.MESSAGE_TIMESTAMP_TYPE);

    /** Set if this cluster's default is a limit, which could reject a producer that the source accepts. */
    private static final Set<TopicConfigKey> TIMESTAMP_BOUNDS = EnumSet.of(
            TopicConfigKey.MESSAGE_TIMESTAMP_BEFORE_MAX_MS,
            TopicConfigKey.MESSAGE_TIMESTAMP_AFTER_MAX_MS,
            TopicConfigKey.MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS);

    /** Replace a missing or invalid value, where this cluster's default could delete records. */
    private static final Map<String, String> KEEP_RECORDS = ImmutableMap.of(
            TopicConfigKey.CLEANUP_POLICY.key(),
            "",
            TopicConfigKey.RETENTION_MS.key(),
            "-1",
            TopicConfigKey.RETENTION_BYTES.key(),
            "-1");

    /** Kafka has other defaults for these, which no broker config changes. */
    private static final Set<GroupConfigKey> OTHER_GROUP_DEFAULTS =
            EnumSet.of(GroupConfigKey.SHARE_ISOLATION_LEVEL, GroupConfigKey.ERRORS_DEADLETTERQUEUE_COPY_RECORD_ENABLE);

    private ConfigMapping() {}

    /** The overrides of a mirrored topic, given the effective configs of its source. */
    public static Map<String, String> topic(String name, Config source, MetadataImage image, Findings findings) {
        Map<String, String> configs = new TreeMap<>(KEEP_RECORDS);
        String resource = "topic " + name;
        Set<TopicConfigKey> required = EnumSet.copyOf(ALWAYS_SET);
        List<ConfigEntry> entries = new ArrayList<>(source.entries());
        for (TopicConfigKey bound : TIMESTAMP_BOUNDS) {
            if (!bound.valueIn(image.topics().defaults()).equals(bound.defaultValue())) {
                required.add(bound);
                if (source.get(bound.key()) == null) { // its version has no such limit
                    entries.add(new ConfigEntry(bound.key(), bound.defaultValue()));
                }
            }
        }
        for (ConfigEntry entry : entries) {
            TopicConfigKey key = TopicConfigKey.named(entry.name()).orElse(null);
            if (entry.value() == null || entry.isSensitive()) {
                continue;
            }
            if (key != null && MirrorRules.isCopied(key, image.featureLevel())) {
                if (required.contains(key) || !entry.isDefault()) {
                    String value = key.validValues().type().normalize(entry.value());
                    TopicConfigKey.validate(image.featureLevel(), key.key(), value, configs)
                            .or(() -> otherStrategy(key, value, source, image.featureLevel()))
                            .ifPresentOrElse(
                                    problem -> findings.difference(
                                            required.contains(key)
                                                            || TIMESTAMP_BOUNDS.contains(key)
                                                            || key == TopicConfigKey.RETENTION_SHARE_GROUPS
                                                    ? Difference.CONFIG.of(name)
                                                    : "",
                                            resource,
                                            problem,
                                            "it is not copied; change it in the source"),
                                    () -> configs.put(key.key(), value));
                }
            } else if ((entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG
                            || key == TopicConfigKey.DURABILITY)
                    && !entry.value().equals(localValue(name, key, image))) {
                findings.note(
                        resource,
                        entry.name() + "=" + entry.value() + " is not copied",
                        key != null && key.hasEffect()
                                ? "this cluster's own value applies; compare the two"
                                : "it has no effect here; check that nothing relies on it");
            }
        }
        return configs;
    }

    /** Without the source's subject name strategy, validation would reject the producers that the source accepts. */
    private static Optional<String> otherStrategy(TopicConfigKey key, String value, Config source, int featureLevel) {
        return key.subjectNameStrategy()
                .filter(any -> Boolean.parseBoolean(value))
                .map(strategy -> source.get(strategy.key()))
                .filter(entry -> entry.value() != null)
                .flatMap(entry -> TopicConfigKey.validate(
                        featureLevel, entry.name(), entry.value().strip(), Map.of()))
                .map(problem -> key.key() + " needs the source's strategy: " + problem);
    }

    private static @Nullable String localValue(String topic, @Nullable TopicConfigKey key, MetadataImage image) {
        return key == null
                ? null
                : key.valueIn(image.topics()
                        .named(topic)
                        .map(TopicImage::effectiveConfigs)
                        .orElse(image.topics().defaults()));
    }

    /** Whether the entry is set on a group, and applies to share groups only. */
    public static boolean isShareOverride(ConfigEntry entry) {
        return entry.source() == ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG
                && (entry.name().startsWith("share.") || entry.name().startsWith("errors."));
    }

    private static boolean isGroupOverride(ConfigEntry entry) {
        if (GroupConfigKey.named(entry.name()).filter(GroupConfigKey::isHidden).isPresent()) {
            return false; // it has no effect, and a lower feature level would reject it
        }
        return entry.source() == ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG
                || OTHER_GROUP_DEFAULTS.stream()
                        .anyMatch(key -> key.key().equals(entry.name())
                                && !key.defaultValue().equals(entry.value()));
    }

    /** A filter cannot read a key or value whose schema id is unknown. */
    public static void checkFilterWithoutSchemas(String group, Map<String, String> configs, Findings findings) {
        String filter = GroupConfigKey.SHARE_FILTER.valueIn(configs);
        if (!filter.isEmpty() && RecordFilter.parse(filter).mayDecode()) {
            findings.note(
                    "group " + group,
                    "its filter reads the key or the value, and no schemas are copied, so it cannot read any record"
                            + " that has a schema",
                    "add --source-registry URL, unless the records have no schema");
        }
    }

    /** The overrides of a share group. The source must not tie it to a topic outside the mirror. */
    public static Map<String, String> shareGroup(
            String group, Config source, Set<String> mirrored, int featureLevel, Findings findings) {
        Map<String, String> configs = new TreeMap<>();
        for (ConfigEntry entry : source.entries()) {
            String value = entry.value();
            if (value == null || !isGroupOverride(entry)) {
                continue;
            }
            if (entry.name().equals(GroupConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME.key())
                    && !value.isEmpty()
                    && !mirrored.contains(value)) {
                findings.difference(
                        Difference.CONFIG.of(group),
                        "group " + group,
                        "its dead-letter topic " + value + " is not mirrored, so failed records would not reach it",
                        "add that topic to the mirror");
            } else if (entry.name().equals(GroupConfigKey.SHARE_FILTER.key())
                    && featureLevel < FilterRules.featureLevel(value)) {
                if (!value.isEmpty()) { // the controller would reject the group's other configs along with it
                    reportLevel(
                            group,
                            GroupConfigKey.SHARE_FILTER,
                            FilterRules.featureLevel(value),
                            featureLevel,
                            "it would get every record",
                            findings);
                }
            } else if (entry.name().equals(GroupConfigKey.SHARE_PAUSED.key())
                    && featureLevel < FeatureRange.BOUND_QUEUES) {
                if (Boolean.parseBoolean(value)) {
                    reportLevel(group, GroupConfigKey.SHARE_PAUSED, featureLevel, "it would not be paused", findings);
                }
            } else {
                GroupConfigKey.validate(entry.name(), Optional.of(value))
                        .ifPresentOrElse(
                                problem -> findings.difference(
                                        Difference.CONFIG.of(group),
                                        "group " + group,
                                        problem,
                                        "it is not copied; change it in the source"),
                                () -> configs.put(entry.name(), value));
            }
        }
        String bound = GroupConfigKey.SHARE_SOURCE_TOPIC.valueIn(configs);
        if (bound.isEmpty() || !checkBinding(group, bound, mirrored, featureLevel, findings)) {
            configs.remove(GroupConfigKey.SHARE_SOURCE_TOPIC.key());
            if (!bound.isEmpty() && mirrored.contains(group)) { // only a bound queue can have a filter
                configs.remove(GroupConfigKey.SHARE_FILTER.key());
            }
        }
        return configs;
    }

    /** Returns whether the queue can be bound to the topic here. */
    private static boolean checkBinding(
            String queue, String topic, Set<String> mirrored, int featureLevel, Findings findings) {
        if (featureLevel < FeatureRange.BOUND_QUEUES) {
            reportLevel(
                    queue,
                    GroupConfigKey.SHARE_SOURCE_TOPIC,
                    featureLevel,
                    "it would not be bound to topic " + topic,
                    findings);
            return false;
        } else if (!mirrored.contains(topic)) {
            findings.difference(
                    Difference.CONFIG.of(queue),
                    "group " + queue,
                    "it is bound to topic " + topic + ", which is not mirrored, so it would lack those jobs",
                    "add that topic to the mirror");
            return false;
        } else if (!mirrored.contains(queue)) {
            findings.difference(
                    Difference.CONFIG.of(queue),
                    "group " + queue,
                    "topic " + topic + " is retained for it, but it would not be a queue without its own topic",
                    "add topic " + queue + " to the mirror, or delete the queue here after the promotion");
        }
        return true;
    }

    private static void reportLevel(
            String group, GroupConfigKey key, int featureLevel, String consequence, Findings findings) {
        reportLevel(group, key, key.featureLevel(), featureLevel, consequence, findings);
    }

    private static void reportLevel(
            String group, GroupConfigKey key, int needed, int featureLevel, String consequence, Findings findings) {
        findings.difference(
                Difference.CONFIG.of(group),
                "group " + group,
                "its " + key.key() + " needs feature level " + needed + " and this cluster is at " + featureLevel
                        + ", so " + consequence + " here",
                "run 'flotilla features --upgrade' here before the promotion");
    }
}
