package io.flotilla.cli.cluster;

import com.google.common.collect.Maps;
import com.google.common.primitives.Ints;
import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OptionRules;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Table;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigEntry.Source;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.ConsumerGroupListings;
import io.flotilla.client.OperationResult;
import io.flotilla.client.ShareGroupListings;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.MinIsrWarning;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.retention.CostOfChange;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Describes and alters dynamic configs and client quotas. */
@Command(
        name = "configs",
        description = "Describe or alter dynamic topic, broker and group configs, and client quotas.",
        mixinStandardHelpOptions = true)
public final class ConfigsCommand implements Callable<Integer> {
    private static final Pattern SCRAM_KEY = Pattern.compile("(?i)(^|,)\\s*SCRAM-SHA-");

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @ArgGroup(multiplicity = "1")
    private Action action = new Action();

    static final class Action {
        @Option(names = "--describe", description = "print configs and their sources")
        private boolean describe;

        @Option(names = "--alter", description = "set or delete configs; other keys are unchanged")
        private boolean alter;
    }

    @Option(
            names = "--entity-type",
            required = true,
            paramLabel = "TYPE",
            description = "topics, brokers, broker-loggers, groups, users, clients or ips;"
                    + " both users and clients for the quotas of a pair")
    private List<EntityType> entityTypes = new ArrayList<>();

    enum EntityType {
        TOPICS,
        BROKERS,
        BROKER_LOGGERS,
        GROUPS,
        USERS,
        CLIENTS,
        IPS;

        /** picocli accepts this spelling too. */
        @Override
        public String toString() {
            return name().replace('_', '-');
        }
    }

    @Option(
            names = "--entity-name",
            paramLabel = "NAME",
            description = "topic name, broker id, group id, user, client id or IP address; --describe defaults to all")
    private List<String> entityNames = new ArrayList<>();

    @Option(names = "--entity-default", description = "the default of all brokers, users, clients or IP addresses")
    private List<Boolean> entityDefaults = new ArrayList<>();

    @Option(
            names = "--literal-name",
            description = "--entity-name '<default>' means the user or client with that name, and not the default")
    private boolean literalName;

    @Option(
            names = "--add-config",
            paramLabel = "KEY=VALUE,...",
            description = "with --alter: configs to set; the quotas are producer_byte_rate, consumer_byte_rate,"
                    + " request_percentage, controller_mutation_rate and max_connections, or for ips"
                    + " connection_creation_rate")
    private @Nullable String add;

    @Option(
            names = "--add-config-file",
            paramLabel = "FILE",
            description = "with --alter: a properties file of configs to set, in UTF-8")
    private @Nullable Path addFile;

    @Option(names = "--delete-config", paramLabel = "KEY,...", description = "with --alter: configs to delete")
    private @Nullable String delete;

    @Option(names = "--validate-only", description = "with --alter: validate the change without applying it")
    private boolean validateOnly;

    @Option(names = "--all", description = "with --describe: include static and default configs")
    private boolean all;

    @Override
    public Integer call() throws Exception {
        new OptionRules(spec)
                .onlyWith(
                        List.of("--alter"), "--add-config", "--add-config-file", "--delete-config", "--validate-only");
        if (entityTypes.stream().allMatch(EnumSet.of(EntityType.USERS, EntityType.CLIENTS, EntityType.IPS)::contains)) {
            return action.alter ? alterQuotas(quotaEntity()) : describeQuotas(quotaEntity());
        }
        if (action.describe && entityTypes.size() == 1 && entityNames.isEmpty() && !entityDefaults.contains(true)) {
            try (Admin admin = new Admin(cluster.config(Map.of()))) {
                return describeEach(admin, resources(admin, entityTypes.get(0)));
            }
        }
        ConfigResource resource = resource();
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            return action.alter ? alter(admin, resource) : describe(admin, resource);
        }
    }

    private ConfigResource resource() throws CommandFailure {
        if (entityTypes.size() > 1 || entityNames.size() > 1 || entityDefaults.size() > 1) {
            throw new ParameterException(
                    spec.commandLine(),
                    "with topics, brokers or groups, each --entity option should be specified only once");
        }
        EntityType entityType = entityTypes.get(0);
        String entityName = entityNames.isEmpty() ? "" : entityNames.get(0);
        if (entityDefaults.contains(true)) {
            if (entityType == EntityType.TOPICS) {
                throw new CommandFailure("topics have no default entity; new topics inherit the broker defaults: use"
                        + " --entity-type brokers --entity-default");
            }
            if (entityType == EntityType.GROUPS) {
                throw new CommandFailure("groups have no default entity; use --entity-name, or set a default such as"
                        + " group.share.delivery.count.limit in server.properties");
            }
            if (entityType == EntityType.BROKER_LOGGERS) {
                throw new CommandFailure("log levels have no default entity; give a broker id as --entity-name");
            }
            return ConfigResource.allBrokers();
        }
        if (entityName.isEmpty()) {
            throw new CommandFailure(
                    "--entity-name is missing" + (entityType == EntityType.BROKERS ? ", or --entity-default" : ""));
        }
        return new ConfigResource(
                switch (entityType) {
                    case TOPICS -> ConfigResource.Type.TOPIC;
                    case GROUPS -> ConfigResource.Type.GROUP;
                    case BROKER_LOGGERS -> ConfigResource.Type.BROKER_LOGGER;
                    default -> ConfigResource.Type.BROKER;
                },
                entityName);
    }

    private int alter(Admin admin, ConfigResource resource) throws CommandFailure, IOException, InterruptedException {
        List<Map.Entry<String, String>> added = readAdded();
        Map<ConfigResource, List<ConfigChange>> changes = Map.of(resource, changes(added));
        var cost = new CostOfChange(admin, resource, changes(added));
        if (validateOnly || cost.isPossible()) {
            cost.print(spec.commandLine().getErr(), validateOnly ? CostOfChange.THOROUGH : CostOfChange.BRIEF);
        }
        if (!validateOnly) {
            admin.alterConfigs(changes).forEach(OperationResult::orThrow);
        }
        added.stream()
                .filter(pair -> pair.getKey().equals("errors.deadletterqueue.topic.name")
                        && !pair.getValue().isEmpty())
                .forEach(pair -> checkDeadLetterTopic(admin, pair.getValue()));
        if (resource.type() == ConfigResource.Type.TOPIC) {
            added.stream()
                    .filter(pair -> pair.getKey().equals("min.insync.replicas"))
                    .map(pair -> Ints.tryParse(pair.getValue().strip()))
                    .filter(Objects::nonNull)
                    .forEach(minimum -> checkMinIsr(admin, resource.name(), minimum));
        }
        spec.commandLine()
                .getOut()
                .println((validateOnly ? "validated the change to the" : "changed") + " configs of " + resource);
        spec.commandLine().getOut().flush();
        return 0;
    }

    private void checkMinIsr(Admin admin, String topic, int minimum) {
        PrintWriter err = spec.commandLine().getErr();
        try {
            admin.describeTopics(List.of(topic)).values().stream()
                    .flatMap(found -> MinIsrWarning.of(found.replicationFactor(), minimum).stream())
                    .forEach(warning -> err.println("warning: " + warning));
        } catch (FlotillaException e) { // the user may be allowed to alter only its configs
            err.println("warning: could not compare min.insync.replicas with the topic's replication factor ("
                    + e.error().code() + ")");
        }
    }

    /** Only warns, since the topic may be created or opted in later. */
    private void checkDeadLetterTopic(Admin admin, String topic) {
        String optIn = "errors.deadletterqueue.group.enable";
        boolean unusable;
        try {
            unusable = admin.describeConfigs(ConfigResource.topic(topic)).stream()
                    .noneMatch(
                            entry -> entry.key().equals(optIn) && entry.value().equals("true"));
        } catch (FlotillaException e) {
            unusable = e.error().code() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
        }
        if (unusable) {
            spec.commandLine()
                    .getErr()
                    .println("warning: failed records stay unfinished until topic '" + topic + "' exists, and has "
                            + optIn + "=true");
        }
    }

    private List<ConfigChange> changes(List<Map.Entry<String, String>> added) {
        List<ConfigChange> changes = new ArrayList<>();
        added.forEach(pair -> changes.add(ConfigChange.set(pair.getKey(), pair.getValue())));
        ConfigArguments.list(delete).forEach(key -> changes.add(ConfigChange.delete(key)));
        return changes;
    }

    private List<Map.Entry<String, String>> readAdded() throws CommandFailure, IOException {
        if (add != null && addFile != null) {
            throw new ParameterException(
                    spec.commandLine(), "--add-config and --add-config-file are mutually exclusive");
        }
        List<Map.Entry<String, String>> pairs = addFile == null
                ? ConfigArguments.pairs(add == null ? "" : add)
                : ConfigArguments.pairs(addFile, spec.commandLine().getErr());
        if (pairs.isEmpty() && ConfigArguments.list(delete).isEmpty()) {
            throw new CommandFailure("--alter needs --add-config or --delete-config");
        }
        return pairs;
    }

    /** As in Kafka, the nth --entity-name or --entity-default belongs to the nth --entity-type. */
    QuotaEntity quotaEntity() {
        Iterator<String> named = entityNames.iterator();
        Iterator<Boolean> defaults = entityDefaults.iterator();
        List<String> names = new ArrayList<>();
        for (OptionSpec option : spec.commandLine().getParseResult().matchedOptions()) {
            if (option.longestName().equals("--entity-name")) {
                names.add(literalName ? QuotaKey.named(named.next()) : named.next());
            } else if (option.longestName().equals("--entity-default") && defaults.next()) {
                names.add(QuotaKey.DEFAULT);
            }
        }
        if (names.size() > entityTypes.size()
                || names.contains("")
                || entityTypes.stream().distinct().count() < entityTypes.size()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "give each --entity-type once, with at most one non-empty --entity-name or --entity-default");
        }
        if (entityTypes.contains(EntityType.IPS) && entityTypes.size() > 1) {
            throw new ParameterException(spec.commandLine(), "--entity-type ips cannot be combined with another type");
        }
        Map<EntityType, String> byType = new EnumMap<>(EntityType.class);
        for (int i = 0; i < names.size(); i++) {
            byType.put(entityTypes.get(i), names.get(i));
        }
        return new QuotaEntity(
                entityTypes.contains(EntityType.USERS) ? byType.get(EntityType.USERS) : "",
                entityTypes.contains(EntityType.CLIENTS) ? byType.get(EntityType.CLIENTS) : "",
                entityTypes.contains(EntityType.IPS) ? byType.get(EntityType.IPS) : "");
    }

    private int alterQuotas(QuotaEntity entity) throws IOException, CommandFailure {
        if (Stream.of(add, delete)
                .anyMatch(keys -> keys != null && SCRAM_KEY.matcher(keys).find())) {
            throw new CommandFailure("SCRAM credentials are not configs; manage them with 'flotilla users'");
        }
        if (validateOnly) {
            throw new ParameterException(
                    spec.commandLine(), "--validate-only applies only to topics, brokers and groups");
        }
        Map<String, String> values = new LinkedHashMap<>();
        readAdded().forEach(pair -> values.put(pair.getKey(), pair.getValue()));
        Map<QuotaKey, Optional<Number>> changes = entity.changes(values, ConfigArguments.list(delete));
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            var absent =
                    new TreeSet<>(Maps.filterValues(changes, Optional::isEmpty).keySet());
            if (!absent.isEmpty()) {
                absent.removeAll(admin.security().describeQuotaValues().keySet());
            }
            admin.security().alterQuotaValues(changes);
            for (QuotaKey key : absent) {
                spec.commandLine()
                        .getErr()
                        .println("warning: " + entity + " had no " + key.type().key()
                                + "; --describe shows the quotas, as they are spelt");
            }
            spec.commandLine().getErr().flush();
        }
        spec.commandLine().getOut().println("changed quotas of " + entity);
        spec.commandLine().getOut().flush();
        return 0;
    }

    private int describeQuotas(QuotaEntity entity) throws IOException, CommandFailure {
        boolean ips = entityTypes.contains(EntityType.IPS);
        Table table = ips ? new Table("Ip", "Config", "Value") : new Table("User", "ClientId", "Config", "Value");
        List<Map<String, Object>> json = new ArrayList<>();
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            Maps.filterKeys(admin.security().describeQuotaValues(), entity::matches)
                    .forEach((key, value) -> {
                        String config = key.type().key();
                        if (ips) {
                            table.row(key.ip(), config, value);
                            json.add(Map.of("ip", key.ip(), "config", config, "value", value));
                        } else {
                            table.row(
                                    orDash(QuotaEntity.shown(key.user())),
                                    orDash(QuotaEntity.shown(key.clientId())),
                                    config,
                                    value);
                            json.add(Map.of(
                                    "user", key.user(), "clientId", key.clientId(), "config", config, "value", value));
                        }
                    });
        }
        output.print(spec.commandLine().getOut(), () -> table, () -> json);
        return 0;
    }

    private static String shown(ConfigEntry entry) {
        return orDash(ErrorMessages.escape(entry.value()));
    }

    private static String orDash(String text) {
        return text.isEmpty() ? "-" : text;
    }

    private int describe(Admin admin, ConfigResource resource) throws Exception {
        List<ConfigEntry> entries = entries(admin, resource);
        output.print(
                spec.commandLine().getOut(),
                () -> table(entries),
                () -> entries.stream().map(ConfigsCommand::json).toList());
        return 0;
    }

    private int describeEach(Admin admin, SortedSet<ConfigResource> resources) throws Exception {
        Table table = new Table("Entity", "Config", "Value", "Source", "ReadOnly");
        List<Map<String, Object>> json = new ArrayList<>();
        for (ConfigResource resource : resources) {
            String name = resource.equals(ConfigResource.allBrokers()) ? "<default>" : resource.name();
            for (ConfigEntry entry : entries(admin, resource)) {
                table.row(name, entry.key(), shown(entry), entry.source(), entry.readOnly());
                Map<String, Object> fields = json(entry);
                fields.put("entity", name);
                json.add(fields);
            }
        }
        output.print(spec.commandLine().getOut(), () -> table, () -> json);
        return 0;
    }

    /** Returns all topics, all existing groups, or the broker defaults and all brokers that are not fenced. */
    private static SortedSet<ConfigResource> resources(Admin admin, EntityType type) {
        SortedSet<ConfigResource> resources = new TreeSet<>();
        switch (type) {
            case TOPICS -> admin.listTopics().forEach(topic -> resources.add(ConfigResource.topic(topic)));
            case GROUPS -> {
                ConsumerGroupListings consumers = admin.groups().listConsumerGroups(List.of());
                ShareGroupListings shares = admin.shareGroups().listShareGroups();
                Optional<FlotillaError> error = Stream.concat(consumers.errors().stream(), shares.errors().stream())
                        .findFirst();
                if (error.isPresent()) {
                    throw error.get().exception();
                }
                consumers.groups().forEach(listing -> resources.add(ConfigResource.group(listing.group())));
                shares.memberCounts().keySet().forEach(group -> resources.add(ConfigResource.group(group)));
            }
            default -> {
                if (type == EntityType.BROKERS) {
                    resources.add(ConfigResource.allBrokers());
                }
                admin.describeCluster().brokers().stream()
                        .filter(broker -> !broker.fenced())
                        .forEach(broker -> resources.add(
                                type == EntityType.BROKERS
                                        ? ConfigResource.broker(broker.id())
                                        : ConfigResource.brokerLogger(broker.id())));
            }
        }
        return resources;
    }

    private List<ConfigEntry> entries(Admin admin, ConfigResource resource) {
        return admin.describeConfigs(resource).stream()
                .filter(entry -> all || isDynamic(entry.source()))
                .toList();
    }

    private static boolean isDynamic(Source source) {
        return source != Source.STATIC_BROKER_CONFIG && source != Source.DEFAULT_CONFIG;
    }

    private static Table table(List<ConfigEntry> entries) {
        Table table = new Table("Config", "Value", "Source", "ReadOnly");
        entries.forEach(entry -> table.row(entry.key(), shown(entry), entry.source(), entry.readOnly()));
        return table;
    }

    private static Map<String, Object> json(ConfigEntry entry) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("config", entry.key());
        json.put("value", entry.value());
        json.put("source", entry.source().name());
        json.put("readOnly", entry.readOnly());
        return json;
    }
}
