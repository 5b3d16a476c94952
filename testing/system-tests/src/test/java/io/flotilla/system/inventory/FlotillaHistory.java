package io.flotilla.system.inventory;

import io.flotilla.client.Admin;
import io.flotilla.client.Kv;
import io.flotilla.client.KvLease;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Writes the queues and keys of a {@link LivedInCluster}, which Kafka does not have. */
final class FlotillaHistory {
    /** Has ready jobs, and no worker. */
    static final String IDLE_QUEUE = "emails";

    /** The queue of {@link StubApplication}. */
    static final String BUSY_QUEUE = "thumbnails";

    private FlotillaHistory() {}

    /** @param kv holds a lease and a lock until it is closed */
    static void write(Bootstrap cluster, Kv kv) {
        try (Admin admin = new Admin(cluster.config(Map.of()));
                StubCalls stub = new StubCalls(cluster)) {
            for (String queue : List.of(IDLE_QUEUE, BUSY_QUEUE)) {
                admin.queues()
                        .createQueue(
                                queue, 1, 0, Map.of("share.delivery.count.limit", "50", "share.retry.backoff.ms", "0"));
                // As the first job, it keeps retention from deleting the finished ones.
                stub.publish(queue, job("delayed").setDelayMs(Duration.ofDays(1).toMillis()));
                run(stub, queue, "finished", AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT);
                run(stub, queue, "dead", AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT);
            }
            run(stub, IDLE_QUEUE, "failed-once", AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE);
            stub.publish(IDLE_QUEUE, job("ready"));
            admin.security()
                    .createAcls(List.of(new Acl(
                            new ResourcePattern(Resource.Type.KEY, true, "/config/"),
                            "User:alice",
                            "*",
                            AclOperation.READ,
                            true)));
        }
        kv.put("/config/rate", "0.16");
        kv.put("/config/rate", "0.19");
        kv.put("/config/deleted", "gone");
        kv.delete("/config/deleted");
        kv.add("/counter", 41);
        KvLease lease = kv.lease(Duration.ofHours(1));
        kv.put("/services/billing", "alive", lease);
        kv.lock("/locks/leader", lease);
    }

    private static PublishRecord.Builder job(String value) {
        return StubQueue.record(value).setTimestampMs(LivedInCluster.daysAgo(30));
    }

    private static void run(StubCalls stub, String queue, String value, AcknowledgeType outcome) {
        stub.publish(queue, job(value));
        Await.until(
                "job " + value + " has run",
                Bootstrap.TIMEOUT,
                () -> stub.receive(queue, 1).stream().anyMatch(job -> stub.acknowledge(queue, job, outcome)));
    }
}
