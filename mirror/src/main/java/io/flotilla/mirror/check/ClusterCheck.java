package io.flotilla.mirror.check;

import com.google.common.base.Strings;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.flotilla.mirror.admin.AclCopier;
import io.flotilla.mirror.admin.TargetCluster;
import io.flotilla.mirror.compare.ConfigMapping;
import io.flotilla.mirror.compare.Findings;
import io.flotilla.mirror.compare.Selection;
import io.flotilla.mirror.source.SourceCluster;
import io.flotilla.mirror.source.Task;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.QuotaEntities;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.DescribeConfigsRequest;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/** Checks what the source's clients rely on besides records and offsets: configs, keys, users, quotas, ACLs. Blocks. */
public record ClusterCheck(Task task, TargetCluster local, SourceCluster source, Findings findings) {
    private static final int GROUPS_PER_CALL = 100;
    private static final String KEYS = "key-value store";
    private static final String REGISTRY = "schema registry";
    private static final String MECHANISMS = "sasl.enabled.mechanisms";
    private static final String SET_HERE = "set it on the brokers here; 'flotilla config check' reads Kafka's file";

    /** Delegation tokens are recognized by their key, because describing them would return their secrets. */
    private static final List<Rule> RULES = List.of(
            new Rule(
                    ".*\\.class(\\.name)?|metric.reporters|security.providers|group.consumer.assignors",
                    "(?!(org\\.apache\\.)?kafka\\.).*\\..*",
                    "broker plug-ins are not supported",
                    "use the built-in ACLs, logins, quotas, assignors and metrics"),
            new Rule(
                    MECHANISMS,
                    "(?!(PLAIN|SCRAM-SHA-(256|512)|OAUTHBEARER|GSSAPI)$).+",
                    "this mechanism is not supported",
                    "move its clients to SCRAM, OAUTHBEARER or certificates"),
            new Rule(MECHANISMS, "PLAIN", "users in a JAAS config are not copied", "create them with 'flotilla users'"),
            new Rule(MECHANISMS, "OAUTHBEARER|GSSAPI", "its settings are not copied", SET_HERE),
            new Rule(
                    "delegation.token.(secret|master).key",
                    ".*",
                    "delegation tokens are not supported",
                    "give their clients SCRAM users or JWTs"),
            new Rule(
                    "transaction.two.phase.commit.enable",
                    "true",
                    "two-phase commit is not supported",
                    "keep such producers on Kafka"),
            new Rule(
                    "remote.log.storage.system.enable",
                    "true",
                    "mirrored topics are not tiered by default, and this check does not count remote segments",
                    "add disk space for them, or set remote.storage.enable=true on the mirrored topics"),
            new Rule(
                    "ssl.principal.mapping.rules|sasl.kerberos.principal.to.local.rules|super.users"
                            + "|allow.everyone.if.no.acl.found",
                    ".*",
                    "broker configs are not copied",
                    SET_HERE));

    /** Applies to a broker config that is set, if the patterns match its key and an element of its value. */
    private record Rule(String key, String element, String problem, String remedy) {}

    public void run(Mirror.Settings settings) {
        findings.check("broker configs", this::checkBrokers);
        findings.check("group configs", () -> checkGroupConfigs(Selection.of(settings)));
        findings.check(KEYS, this::checkKeys);
        findings.check(REGISTRY, () -> checkRegistry(settings));
        checkIfDescribed(
                "SCRAM users",
                "2.7",
                source.admin().describeUserScramCredentials().users(),
                this::checkUsers);
        checkIfDescribed(
                "quotas",
                "2.6",
                source.admin().describeClientQuotas(ClientQuotaFilter.all()).entities(),
                quotas -> quotas.forEach(
                        (entity, values) -> values.forEach((key, value) -> checkQuota(entity.entries(), key, value))));
        checkAcls(settings.copyAcls());
    }

    private <T> void checkIfDescribed(String resource, String since, KafkaFuture<T> call, Consumer<T> check) {
        Runnable tooOld = () -> findings.note(
                resource,
                "not checked: they are not copied, and Kafka before " + since + " cannot list them",
                "list them with 'kafka-configs.sh --zookeeper HOST:PORT --describe', and create them here");
        findings.check(resource, () -> source.getIfSupported(call).ifPresentOrElse(check, tooOld));
    }

    private void checkBrokers() {
        Map<String, String> here = localConfigs();
        List<String> ids = source.get(source.admin().describeCluster().nodes()).stream()
                .map(Node::idString)
                .toList();
        checkBrokerIds(ids);
        boolean isFlotilla = false;
        for (var call : source.configs(ConfigResource.Type.BROKER, ids).values()) {
            Config config = source.get(call);
            BrokerDefaults.compare(config, here, findings);
            config.entries().forEach(entry -> checkConfig(entry, here, findings));
            isFlotilla |= config.get("log.durability") != null;
        }
        if (isFlotilla) { // fails if ACLs hide the store from checkKeys
            findings.check(KEYS, () -> source.describe(List.of(InternalTopics.KV)));
        } else {
            findings.note(
                    "compressed batches",
                    "one that decompresses to more than " + local.image().batchBytesMax() + " bytes is rejected here",
                    "if producers send such batches, see docs/reference/limits.md#requests");
        }
    }

    private void checkBrokerIds(List<String> ids) {
        List<String> shared = local.image().brokers().all().stream()
                .map(broker -> Integer.toString(broker.brokerId()))
                .filter(ids::contains)
                .toList();
        if (!shared.isEmpty()) {
            findings.note(
                    "broker ids",
                    "both clusters use " + String.join(", ", shared)
                            + ", so a running librdkafka consumer may keep the old address of its coordinator",
                    "restart such consumers when you move them, or give the brokers here other ids");
        }
    }

    private Map<String, String> localConfigs() {
        var request = DescribeConfigsRequest.newBuilder();
        request.addResourcesBuilder()
                .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER)
                .setName(Integer.toString(local.self()));
        Map<String, String> configs = new TreeMap<>();
        task.await(local.admin().describeConfigs(request.build(), task.caller()))
                .getResults(0)
                .getEntriesList()
                .forEach(entry -> configs.put(entry.getKey(), entry.getValue()));
        return configs;
    }

    /** Kafka 4.0 has group configs, but cannot list the groups that have any. */
    private void checkGroupConfigs(Selection selection) {
        var listing =
                source.admin().listConfigResources(Set.of(ConfigResource.Type.GROUP), new ListConfigResourcesOptions());
        List<GroupListing> listed = source.groups(selection::group);
        Set<String> started = Set.copyOf(Lists.transform(listed, GroupListing::groupId));
        Stream<String> groups = source.getIfSupported(listing.all())
                .map(all -> all.stream().map(ConfigResource::name).filter(selection::group))
                .orElseGet(() -> listed.stream()
                        .filter(group -> group.type().equals(Optional.of(GroupType.CONSUMER)))
                        .map(GroupListing::groupId));
        for (List<String> some : Lists.partition(groups.toList(), GROUPS_PER_CALL)) {
            source.configs(ConfigResource.Type.GROUP, some)
                    .forEach((id, call) -> source.get(call)
                            .entries()
                            .forEach(entry -> checkGroupConfig(id, started.contains(id), entry)));
        }
    }

    /** The mirror copies only the configs of share groups. */
    private void checkGroupConfig(String group, boolean started, ConfigEntry entry) {
        if (entry.source() == ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG
                && !ConfigMapping.isShareOverride(entry)
                && (!started || entry.name().startsWith("consumer."))
                && !Objects.equals(
                        entry.value(), local.image().groupOverrides(group).get(entry.name()))) {
            findings.note(
                    "group " + group,
                    entry.name() + "=" + entry.value() + " is not copied",
                    "set it with 'flotilla configs'");
        }
    }

    /** Kafka's protocol shows the store's topic, which its first client creates, but not its keys. */
    private void checkKeys() {
        var topics = source.admin().listTopics(new ListTopicsOptions().listInternal(true));
        if (source.get(topics.names()).contains(InternalTopics.KV)) {
            findings.note(
                    KEYS,
                    "its keys, leases and locks are not copied, nor are the ACLs of keys",
                    "list the source's keys with 'flotilla kv', and write them here");
        }
    }

    /** Confluent's registry, Karapace and Redpanda keep their schemas in the topic _schemas. */
    private void checkRegistry(Mirror.Settings settings) {
        if (!settings.sourceRegistry().isEmpty()) {
            findings.note(
                    REGISTRY,
                    "its modes are not copied",
                    "if a subject must stay READONLY, set that after the promotion");
            findings.note(
                    REGISTRY,
                    "the compatibility level of a subject without versions is not copied, because"
                            + " its API lists no such subjects",
                    "set such a level here with flotilla schemas --alter");
            return;
        }
        var topics = source.admin().listTopics(new ListTopicsOptions().listInternal(true));
        Sets.intersection(Set.of("_schemas", InternalTopics.SCHEMAS), source.get(topics.names())).stream()
                .sorted()
                .forEach(topic -> findings.note(
                        REGISTRY,
                        "the source has the topic " + topic
                                + ", but its schemas are not copied into this cluster's registry",
                        "add --source-registry URL, unless the clients keep their registry"));
    }

    static void checkConfig(ConfigEntry entry, Map<String, String> here, Findings findings) {
        if (entry.isDefault()) {
            return;
        }
        String key = entry.name().replaceFirst("^listener\\.name\\.[^.]+\\.", "");
        String value = entry.isSensitive() ? "" : Strings.nullToEmpty(entry.value());
        for (Rule rule : RULES) {
            List<String> matching = Stream.of(value.split(",", -1))
                    .map(String::strip)
                    .filter(element -> key.matches(rule.key()) && element.matches(rule.element()))
                    .toList();
            boolean remedied = rule.remedy().equals(SET_HERE) && value.equals(here.get(entry.name()));
            if (!matching.isEmpty() && !remedied) {
                findings.note(
                        "broker config " + entry.name() + (value.isEmpty() ? "" : "=" + String.join(",", matching)),
                        rule.problem(),
                        rule.remedy());
            }
        }
    }

    private void checkUsers(List<String> names) {
        Set<String> users = new TreeSet<>(names);
        local.image().security().credentials().keySet().forEach(user -> users.remove(user.name()));
        users.forEach(
                user -> findings.note("user " + user, "its password is not copied", "create it with 'flotilla users'"));
    }

    private void checkQuota(Map<String, String> entity, String key, double value) {
        String resource = "quota " + key + " of " + Maps.toMap(entity.keySet(), type -> name(entity, type));
        try {
            QuotaKey quota = QuotaEntities.key(entity, QuotaKey.Type.named(key));
            if (!local.image().security().quotas().containsKey(quota)) {
                findings.note(
                        resource,
                        "it is not copied",
                        "set it to " + quota.type().validated(value) + " with 'flotilla configs'");
            }
        } catch (IllegalArgumentException e) {
            findings.note(
                    resource, "it is not supported: " + e.getMessage(), "set an equivalent with 'flotilla configs'");
        }
    }

    private static String name(Map<String, String> entity, String type) {
        return Objects.requireNonNullElse(entity.get(type), QuotaKey.DEFAULT);
    }

    private void checkAcls(boolean copy) {
        if (copy && !local.authorizer().isEnabled()) {
            findings.blocking("ACLs", "this cluster would not enforce them", "set authorizer.class.name");
        }
        var call = source.admin().describeAcls(AclBindingFilter.ANY).values();
        try {
            Set<Acl> missing =
                    AclCopier.convertAll(source.get(call), local.image().featureLevel(), findings);
            missing.removeIf(local.image().security().acls()::contains);
            if (!copy && !missing.isEmpty()) {
                findings.note("ACLs", "this cluster lacks " + missing.size() + " of the source's", "add --copy-acls");
            }
            missing.stream()
                    .filter(acl -> acl.pattern().type() == Resource.Type.CLUSTER)
                    .forEach(acl -> findings.note(
                            AclCopier.describe(acl),
                            "ACLs of the cluster are never copied",
                            "add it with 'flotilla acls' if it is needed"));
        } catch (FlotillaException e) {
            boolean disabled = call.toCompletionStage()
                    .toCompletableFuture()
                    .handle((acls, failure) -> failure instanceof SecurityDisabledException)
                    .getNow(false);
            if (copy) {
                findings.blocking("ACLs", e.error().message(), "fix that in the source, or omit --copy-acls");
            } else if (!disabled) {
                findings.unchecked("ACLs", e);
            }
        }
    }
}
