package io.flotilla.conformance;

import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testkit.internal.Await;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Describes, alters and lists the configs of a group that does not exist. */
final class GroupConfigsScript extends KafkaScript {
    private static final ConfigResource GROUP = new ConfigResource(ConfigResource.Type.GROUP, "group-configs");
    private static final String MARKER = "streams.initial.rebalance.delay.ms";
    private static final Pattern ONLY_IN_FLOTILLA = Pattern.compile(
            "errors\\..*|share\\.(filter|source|paused|retry|ordering|delivery\\.delay|record\\.ttl).*");
    private static final Set<String> OTHER_DEFAULTS = Set.of("consumer.heartbeat.interval.ms", "share.isolation.level");

    private static final String VALUES = """
            share.record.lock.duration.ms=+60000
            share.record.lock.duration.ms=999
            share.delivery.count.limit=10
            share.delivery.count.limit=0
            share.partition.max.record.locks=4000
            share.partition.max.record.locks=x
            share.renew.acknowledge.enable= FALSE
            share.auto.offset.reset= earliest
            share.auto.offset.reset=Earliest
            share.auto.offset.reset=none
            share.auto.offset.reset=
            share.auto.offset.reset=by_duration
            share.auto.offset.reset=by_duration:-PT1H
            share.auto.offset.reset=by_duration:p1dt2h
            share.isolation.level=read_uncommitted
            share.isolation.level=READ_COMMITTED
            share.session.timeout.ms=60000
            share.heartbeat.interval.ms=15000
            share.heartbeat.interval.ms=60000
            consumer.session.timeout.ms=50000
            consumer.session.timeout.ms=1000
            streams.num.standby.replicas=2
            nonsense=1
            """;

    private int changes;

    GroupConfigsScript() {
        super("group-configs");
    }

    @Override
    void run() throws Exception {
        describe().entries().stream()
                .filter(entry -> !ONLY_IN_FLOTILLA.matcher(entry.name()).matches())
                .filter(entry -> !entry.name().matches("streams\\.(assignor\\.name|rack\\.aware\\.assignment\\.tags)"))
                .sorted(Comparator.comparing(ConfigEntry::name))
                .forEach(entry -> transcript.add(entry.name() + ": " + entry.type()
                        + (OTHER_DEFAULTS.contains(entry.name()) ? "" : " " + entry.value())));
        recordListed();
        VALUES.lines().map(line -> line.split("=", 2)).forEach(config -> alter(config[0], config[1], OpType.SET));
        alter("share.delivery.count.limit", null, OpType.DELETE);
        alter("nonsense", null, OpType.DELETE);
        alter("share.auto.offset.reset", "latest", OpType.APPEND);
        recordListed();

        var unnamed = new ConfigResource(ConfigResource.Type.GROUP, "");
        record(
                "describe without a name",
                admin.describeConfigs(List.of(unnamed)).all());
        record("alter without a name", change(unnamed, MARKER, "1", OpType.SET));
        replaceAll();
    }

    /** Changes a config and records the result, once a later change to the marker shows that it was applied. */
    private void alter(String key, @Nullable String value, OpType operation) {
        record(operation + " " + key + "='" + value + "'", change(GROUP, key, value, operation));
        String marker = Integer.toString(changes++);
        join(change(GROUP, MARKER, marker, OpType.SET));
        awaitMarker(marker);
        ConfigEntry entry = describe().get(key);
        transcript.add(entry == null ? "  not described" : "  described as '" + entry.value() + "' " + entry.source());
    }

    /** The old AlterConfigs, which Kafka's admin client no longer sends. */
    private void replaceAll() throws Exception {
        var resource = new AlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(GROUP.type().id())
                .setResourceName(GROUP.name());
        resource.configs()
                .add(new AlterConfigsRequestData.AlterableConfig()
                        .setName(MARKER)
                        .setValue("1000"));
        var request = new AlterConfigsRequestData();
        request.resources().add(resource);
        try (var socket = new KafkaSocket(bootstrap)) {
            transcript.add("AlterConfigs: "
                    + Errors.forCode(socket.call(request, 2, AlterConfigsResponseData.class)
                            .responses()
                            .get(0)
                            .errorCode()));
        }
        awaitMarker("1000");
        transcript.add("set after AlterConfigs: "
                + describe().entries().stream()
                        .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG)
                        .map(ConfigEntry::name)
                        .toList());
    }

    private void recordListed() {
        record(
                "listed",
                admin.listConfigResources(Set.of(GROUP.type()), new ListConfigResourcesOptions())
                        .all()
                        .thenApply(all -> all.contains(GROUP)));
    }

    private void awaitMarker(String value) {
        Await.until(
                "the change is visible",
                TIMEOUT,
                () -> value.equals(describe().get(MARKER).value()));
    }

    private KafkaFuture<Void> change(ConfigResource group, String key, @Nullable String value, OpType operation) {
        var change = new AlterConfigOp(new ConfigEntry(key, value), operation);
        return admin.incrementalAlterConfigs(Map.of(group, List.of(change))).all();
    }

    private Config describe() {
        return join(admin.describeConfigs(List.of(GROUP)).values().get(GROUP));
    }

    private static <T> T join(KafkaFuture<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }
}
