package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.workload.GrpcBrokers;
import io.flotilla.client.Admin;
import io.flotilla.client.Kv;
import io.flotilla.client.QueueDescription;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.ReceiveStreamRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.system.support.Subjects;
import io.grpc.Channel;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Reads the part of an inventory that only Flotilla's own API shows. */
final class FlotillaFacts {
    private FlotillaFacts() {}

    static void read(Bootstrap cluster, Map<String, String> facts) throws Exception {
        try (Admin admin = new Admin(cluster.config(Map.of()));
                Kv kv = new Kv(cluster.config(Map.of()));
                GrpcBrokers brokers = new GrpcBrokers(cluster.servers())) {
            int level = admin.describeFeatures().level();
            facts.put("feature level", "" + level);
            if (level >= FeatureRange.SCHEMAS) {
                facts.putAll(new Subjects(admin.schemas()).facts());
            }
            admin.describeQuorum().voters().forEach(voter -> facts.put("voter " + voter.id(), voter.endpoint()));
            admin.mirrors()
                    .describeMirrors("", List.of())
                    .forEach(mirror -> facts.put(
                            "mirror " + mirror.getName(), mirror.getSettings().toString()));
            // Kafka's API omits the ACLs of keys.
            admin.security().describeAcls(AclFilter.ANY).stream()
                    .filter(acl -> acl.pattern().type() == Resource.Type.KEY)
                    .forEach(acl -> facts.put("acl " + acl, "present"));
            for (var entry : kv.list("")) {
                facts.put(
                        "key " + entry.key(),
                        "%s modified=%d created=%d lease=%d lock=%b"
                                .formatted(
                                        entry.text(),
                                        entry.modRevision(),
                                        entry.createRevision(),
                                        entry.lease(),
                                        entry.lock()));
            }
            for (String queue : admin.queues().listQueues()) {
                jobs(admin, brokers.channel(0), queue, facts);
            }
            var groups = admin.shareGroups().listShareGroups();
            assertThat(groups.errors()).isEmpty();
            for (String group : groups.memberCounts().keySet()) {
                admin.shareGroups()
                        .describeShareGroup(group)
                        .partitions()
                        .forEach((partition, state) -> facts.put(
                                "share " + group + " " + partition,
                                "start=%d dead=%d dropped=%d lost=%d purged=%d"
                                        .formatted(
                                                state.startOffset(),
                                                state.deadLettered(),
                                                state.dropped(),
                                                state.lost(),
                                                state.purged())));
            }
        }
    }

    /** No call lists the ready jobs. A stream receives them all, and its half-close returns them uncounted. */
    private static void jobs(Admin admin, Channel channel, String name, Map<String, String> facts) throws Exception {
        var stream = StreamServiceGrpc.newBlockingV2Stub(channel)
                .withDeadlineAfter(Bootstrap.TIMEOUT)
                .receiveStream();
        var request = ReceiveStreamRequest.newBuilder();
        request.getSubscribeBuilder().setGroup(name).setPrefetch(10_000);
        stream.write(request.build());
        int ready = 0;
        QueueDescription queue;
        do {
            try {
                for (ReceivedRecord job :
                        stream.read(100, TimeUnit.MILLISECONDS).getRecordsList()) {
                    facts.put(
                            "job " + name + " " + job.getRecord().getValue().toStringUtf8(),
                            "ready for delivery " + job.getDeliveryCount());
                    ready++;
                }
            } catch (TimeoutException idle) {
                // The counts tell whether more will come.
            }
            queue = admin.queues().describeQueue(name);
        } while (queue.deadLetters().isEmpty()
                || ready + queue.waiting() != queue.depth().orElse(-1));
        stream.halfClose();
        while (stream.hasNext()) {
            assertThat(stream.read().getRecordsList())
                    .as("jobs beyond the depth of " + queue)
                    .isEmpty();
        }
        facts.put(
                "queue " + name,
                "ready=%d delayed=%d dead=%d warnings=%s"
                        .formatted(ready, queue.waiting(), queue.deadLetters().getAsLong(), queue.warnings()));
    }
}
