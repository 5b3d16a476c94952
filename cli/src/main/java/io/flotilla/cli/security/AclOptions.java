package io.flotilla.cli.security;

import static io.flotilla.model.security.AclOperation.ALL;
import static io.flotilla.model.security.AclOperation.CLUSTER_ACTION;
import static io.flotilla.model.security.AclOperation.CREATE;
import static io.flotilla.model.security.AclOperation.DELETE;
import static io.flotilla.model.security.AclOperation.DESCRIBE;
import static io.flotilla.model.security.AclOperation.IDEMPOTENT_WRITE;
import static io.flotilla.model.security.AclOperation.READ;
import static io.flotilla.model.security.AclOperation.WRITE;

import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.AclFilter.PatternType;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** Turns the options of kafka-acls.sh into filters. Methods throw IllegalArgumentException for wrong usage. */
final class AclOptions {
    private static final Set<AclOperation> OPERATIONS = Stream.of(AclOperation.values())
            .filter(operation -> !operation.isKafkaOnly())
            .collect(Collectors.toCollection(() -> EnumSet.noneOf(AclOperation.class)));

    @Option(names = "--topic", paramLabel = "NAME", description = "topic, or * for all; repeatable")
    private List<String> topics = new ArrayList<>();

    @Option(names = "--group", paramLabel = "NAME", description = "consumer group, or * for all; repeatable")
    private List<String> groups = new ArrayList<>();

    @Option(names = "--transactional-id", paramLabel = "ID", description = "transactional id, or * for all; repeatable")
    private List<String> transactionalIds = new ArrayList<>();

    @Option(
            names = "--key",
            paramLabel = "KEY",
            description = "key or lock of the key-value store, or * for all; repeatable")
    private List<String> keys = new ArrayList<>();

    @Option(names = "--cluster", description = "the cluster resource")
    private boolean cluster;

    @Option(
            names = "--resource-pattern-type",
            paramLabel = "TYPE",
            description = "literal (default) or prefixed; --list and --remove also take any (both types) and match"
                    + " (every ACL that applies to the resource)")
    private PatternType patternType = PatternType.LITERAL;

    @Option(names = "--allow-principal", paramLabel = "User:NAME", description = "principal to allow; User:* for all")
    private List<String> allowed = new ArrayList<>();

    @Option(names = "--deny-principal", paramLabel = "User:NAME", description = "principal to deny; overrides allow")
    private List<String> denied = new ArrayList<>();

    @Option(
            names = "--allow-host",
            paramLabel = "IP",
            description = "address or CIDR range of --allow-principal; default: *")
    private List<String> allowedHosts = new ArrayList<>();

    @Option(
            names = "--deny-host",
            paramLabel = "IP",
            description = "address or CIDR range of --deny-principal; default: *")
    private List<String> deniedHosts = new ArrayList<>();

    @Option(
            names = "--operation",
            paramLabel = "NAME",
            description = "Read, Write, Create, Delete, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs,"
                    + " IdempotentWrite or All (default); repeatable")
    private List<String> operations = new ArrayList<>();

    @Option(
            names = "--producer",
            description = "Write, Describe and Create on the topics, and Write and Describe on the transactional ids")
    private boolean producer;

    @Option(names = "--consumer", description = "Read and Describe on the topics, and Read on the groups")
    private boolean consumer;

    @Option(names = "--idempotent", description = "with --producer: also IdempotentWrite on the cluster")
    private boolean idempotent;

    List<AclFilter> toList() {
        require(
                !hasPrincipal() && !hasDetail(),
                "--list accepts only resources, --resource-pattern-type and --principal");
        List<Resource> resources = resources();
        return resources.isEmpty()
                ? List.of(AclFilter.ANY)
                : resources.stream().map(this::allOf).toList();
    }

    List<Acl> toAdd() {
        require(
                patternType == PatternType.LITERAL || patternType == PatternType.PREFIXED,
                "--add needs --resource-pattern-type literal or prefixed");
        require(hasPrincipal(), "--add needs --allow-principal or --deny-principal");
        return toRemove().stream().map(AclFilter::toAcl).toList();
    }

    /** Without a principal, selects all ACLs of the resources. */
    List<AclFilter> toRemove() {
        checkCombination();
        List<AclFilter> filters = new ArrayList<>();
        for (Resource resource : resources()) {
            if (!hasPrincipal()) {
                filters.add(allOf(resource));
                continue;
            }
            for (AclOperation operation : operationsOn(resource.type())) {
                filters.addAll(entries(resource, operation, true));
                filters.addAll(entries(resource, operation, false));
            }
        }
        return filters.stream().distinct().toList();
    }

    private void checkCombination() {
        require(producer || !idempotent, "--idempotent requires --producer");
        require(!producer || !topics.isEmpty(), "--producer requires --topic");
        require(!consumer || (!topics.isEmpty() && !groups.isEmpty()), "--consumer requires --topic and --group");
        require(!consumer || producer || !cluster, "--consumer does not accept --cluster");
        require(!consumer || producer || transactionalIds.isEmpty(), "--consumer does not accept --transactional-id");
        require(
                !(producer || consumer) || (operations.isEmpty() && denied.isEmpty()),
                "--producer and --consumer do not accept --operation or --deny-principal");
        require(
                !(producer || consumer) || keys.isEmpty(),
                "--key needs --operation instead of --producer or --consumer");
        require(
                !resources().isEmpty(),
                "name a resource with --topic, --group, --transactional-id, --key or --cluster");
        // Kafka's tool ignores these options without a principal, and then removes all ACLs of the resource.
        require(allowedHosts.isEmpty() || !allowed.isEmpty(), "--allow-host requires --allow-principal");
        require(deniedHosts.isEmpty() || !denied.isEmpty(), "--deny-host requires --deny-principal");
        require(
                hasPrincipal() || !hasDetail(),
                "--operation, --producer and --consumer require --allow-principal or --deny-principal");
    }

    private boolean hasPrincipal() {
        return !allowed.isEmpty() || !denied.isEmpty();
    }

    private boolean hasDetail() {
        return producer
                || consumer
                || idempotent
                || !Stream.of(operations, allowedHosts, deniedHosts).allMatch(List::isEmpty);
    }

    private List<Resource> resources() {
        require(!cluster || patternType != PatternType.PREFIXED, "--cluster cannot be prefixed");
        List<Resource> resources = new ArrayList<>();
        topics.forEach(name -> resources.add(Resource.topic(name.trim())));
        groups.forEach(name -> resources.add(Resource.group(name.trim())));
        keys.forEach(key -> resources.add(Resource.key(key)));
        transactionalIds.forEach(id -> resources.add(Resource.transactionalId(id)));
        // In a filter, an empty name would match every resource.
        require(
                resources.stream().noneMatch(each -> each.name().isEmpty()),
                "--topic, --group, --transactional-id and --key must not be empty");
        if (cluster || idempotent) {
            resources.add(Resource.CLUSTER);
        }
        return resources;
    }

    private Collection<AclOperation> operationsOn(Resource.Type type) {
        if (producer || consumer) {
            return roleOperationsOn(type);
        }
        List<AclOperation> named =
                operations.stream().map(AclOptions::operation).toList();
        Set<AclOperation> supported = supportedOn(type);
        require(
                supported.containsAll(named),
                "a " + type.name().toLowerCase(Locale.ROOT).replace('_', ' ') + " supports only the operations "
                        + spelling(supported));
        return named.isEmpty() ? List.of(ALL) : named;
    }

    private List<AclOperation> roleOperationsOn(Resource.Type type) {
        List<AclOperation> onTopic = new ArrayList<>(producer ? List.of(WRITE, DESCRIBE, CREATE) : List.of(DESCRIBE));
        if (consumer) {
            onTopic.add(READ);
        }
        return switch (type) {
            case TOPIC -> onTopic;
            case GROUP -> consumer ? List.of(READ) : List.of();
            case CLUSTER -> idempotent ? List.of(IDEMPOTENT_WRITE) : List.of();
            case TRANSACTIONAL_ID -> List.of(WRITE, DESCRIBE);
            case DELEGATION_TOKEN, USER, KEY -> List.of();
        };
    }

    private static Set<AclOperation> supportedOn(Resource.Type type) {
        Set<AclOperation> supported = EnumSet.complementOf(
                switch (type) {
                    case TOPIC -> EnumSet.of(CLUSTER_ACTION, IDEMPOTENT_WRITE);
                    case GROUP -> EnumSet.of(WRITE, CREATE, AclOperation.ALTER, CLUSTER_ACTION, IDEMPOTENT_WRITE);
                    case CLUSTER -> EnumSet.of(READ, WRITE, DELETE);
                    case TRANSACTIONAL_ID -> EnumSet.complementOf(EnumSet.of(ALL, WRITE, DESCRIBE));
                    case KEY -> EnumSet.complementOf(EnumSet.of(ALL, READ, WRITE));
                    case DELEGATION_TOKEN, USER -> EnumSet.allOf(AclOperation.class);
                });
        supported.retainAll(OPERATIONS);
        return supported;
    }

    private List<AclFilter> entries(Resource resource, AclOperation operation, boolean allow) {
        List<String> hosts = allow ? allowedHosts : deniedHosts;
        var pattern = new ResourcePattern(resource.type(), false, resource.name());
        List<AclFilter> filters = new ArrayList<>();
        for (String principal : allow ? allowed : denied) {
            for (String host : hosts.isEmpty() ? List.of(Acl.ANY_HOST) : hosts) {
                Acl valid = new Acl(pattern, principal.trim(), host.trim(), operation, allow);
                filters.add(
                        filter(resource, valid.principal(), valid.host(), Optional.of(operation), Optional.of(allow)));
            }
        }
        return filters;
    }

    private AclFilter allOf(Resource resource) {
        return filter(resource, "", "", Optional.empty(), Optional.empty());
    }

    private AclFilter filter(
            Resource on, String principal, String host, Optional<AclOperation> operation, Optional<Boolean> allow) {
        PatternType type = on.equals(Resource.CLUSTER) ? PatternType.LITERAL : patternType;
        return new AclFilter(Optional.of(on.type()), type, on.name(), principal, host, operation, allow);
    }

    private static AclOperation operation(String name) {
        return OPERATIONS.stream()
                .filter(each -> spelling(each).equalsIgnoreCase(name.trim().replace("_", "")))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "--operation '" + name + "' is not one of " + spelling(OPERATIONS)));
    }

    private static String spelling(Set<AclOperation> operations) {
        return operations.stream().map(AclOptions::spelling).collect(Collectors.joining(", "));
    }

    private static String spelling(AclOperation operation) {
        return Stream.of(operation.name().split("_", -1))
                .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
                .collect(Collectors.joining());
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }
}
