package io.flotilla.system.inventory;

import com.google.protobuf.ByteString;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishResult;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.clients.admin.NewTopic;

/** Gives a {@link LivedInCluster} a share group with a filter, which has no worker. */
final class FilterHistory {
    static final String TOPIC = "shipments";
    static final String GROUP = "europe";
    static final String FILTER = "region IN ('eu-west', 'eu-süd') AND $value NOT LIKE 'test-%'";
    static final String SKIPPED = "skipped " + GROUP + " " + TOPIC + "-0";

    private FilterHistory() {}

    static void write(Bootstrap cluster) {
        try (Admin admin = new Admin(cluster.config(Map.of()));
                StubCalls stub = new StubCalls(cluster)) {
            admin.alterConfigs(Map.of(
                            ConfigResource.group(GROUP),
                            List.of(
                                    ConfigChange.set("share.filter", FILTER),
                                    ConfigChange.set("share.auto.offset.reset", "earliest"))))
                    .forEach(result -> result.orThrow());
            try (var kafka = cluster.admin()) {
                LivedInCluster.create(
                        kafka,
                        new NewTopic(TOPIC, Optional.of(1), Optional.empty())
                                .configs(Map.of("retention.share.groups", GROUP)));
            }
            publish(stub, "us-east", "far");
            run(stub, "finished", AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT);
            run(stub, "failed-once", AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE);
            publish(stub, "eu-west", "test-parcel");
            publish(stub, "ap-south", "farther");
            publish(stub, "eu-süd", "ready");
        }
    }

    /** After an operation, the group must still skip one new record, and get the other. */
    static void probe(Bootstrap cluster, Inventory before, Journal journal) {
        String selected = "selected-" + UUID.randomUUID();
        try (StubCalls stub = new StubCalls(cluster)) {
            publish(stub, "us-east", "skipped-" + UUID.randomUUID(), journal);
            publish(stub, "eu-süd", selected, journal);
        }
        journal.acknowledged(SKIPPED, "" + (Long.parseLong(before.get(SKIPPED)) + 1));
        journal.acknowledged("job " + GROUP + " " + selected, "ready for delivery 1");
    }

    private static void publish(StubCalls stub, String region, String value, Journal journal) {
        long offset = publish(stub, region, value).getOffset();
        journal.acknowledged(
                Inventory.recordFact(TOPIC, null, value), "0@" + offset + " \\S+ \\[region=" + region + "]");
    }

    private static PublishResult publish(StubCalls stub, String region, String value) {
        var header = Header.newBuilder().setKey("region").setValue(ByteString.copyFromUtf8(region));
        return stub.publish(TOPIC, StubQueue.record(value).addHeaders(header));
    }

    private static void run(StubCalls stub, String value, AcknowledgeType outcome) {
        publish(stub, "eu-west", value);
        Await.until(
                "record " + value + " is processed",
                Bootstrap.TIMEOUT,
                () -> stub.receive(GROUP, List.of(TOPIC), 1).stream()
                        .anyMatch(record -> stub.acknowledge(GROUP, record, outcome)));
    }
}
