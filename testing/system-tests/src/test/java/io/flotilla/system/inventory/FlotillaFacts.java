package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.workload.GrpcBrokers;
import io.flotilla.client.Admin;
import io.flotilla.client.Kv;
import io.flotilla.client.QueueDescription;
import io.flotilla.client.ShareGroupDescription;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.ReceiveStreamRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.system.support.Subjects;
import io.flotilla.testkit.internal.Await;
import io.grpc.Channel;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntPredicate;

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
                queue(admin, brokers.channel(0), queue, facts);
            }
            var groups = admin.shareGroups().listShareGroups();
            assertThat(groups.errors()).isEmpty();
            for (String group : groups.memberCounts().keySet()) {
                shareGroup(admin, brokers.channel(0), group, facts);
            }
        }
    }

    private static void shareGroup(Admin admin, Channel channel, String name, Map<String, String> facts)
            throws Exception {
        ShareGroupDescription group = admin.shareGroups().describeShareGroup(name);
        boolean filtered = name.equals(FilterHistory.GROUP); // also if it has lost its filter
        if (filtered) {
            facts.put("filter " + name, group.filter());
            jobs(
                    channel,
                    name,
                    List.of(FilterHistory.TOPIC),
                    facts,
                    ready -> admin.shareGroups().describeShareGroup(name).partitions().values().stream()
                            .allMatch(state -> state.depth().orElse(-1) == ready));
            // The locks were stored together with the count of the records that were skipped before them.
            group = admin.shareGroups().describeShareGroup(name);
        }
        group.partitions().forEach((partition, state) -> {
            facts.put(
                    "share " + name + " " + partition,
                    "start=%d dead=%d dropped=%d lost=%d purged=%d"
                            .formatted(
                                    state.startOffset(),
                                    state.deadLettered(),
                                    state.dropped(),
                                    state.lost(),
                                    state.purged()));
            if (state.deadLettering() > 0) {
                facts.put("failed " + name + " " + partition, "" + state.deadLettering());
            }
            if (filtered || state.skipped() > 0) {
                facts.put("skipped " + name + " " + partition, "" + state.skipped());
            }
        });
    }

    private static void queue(Admin admin, Channel channel, String name, Map<String, String> facts) throws Exception {
        if (admin.queues().describeQueue(name).paused()) { // it delivers no job
            Await.until("the depth of " + name + " is known", Bootstrap.TIMEOUT, () -> {
                var depth = admin.queues().describeQueue(name).depth();
                facts.put("queue " + name, "paused depth=" + depth.orElse(-1));
                return depth.isPresent();
            });
            return;
        }
        jobs(channel, name, List.of(), facts, ready -> {
            QueueDescription queue = admin.queues().describeQueue(name);
            facts.put(
                    "queue " + name,
                    "ready=%d delayed=%d dead=%d warnings=%s"
                            .formatted(
                                    ready, queue.waiting(), queue.deadLetters().orElse(-1), queue.warnings()));
            return queue.deadLetters().isPresent()
                    && ready + queue.waiting() == queue.depth().orElse(-1);
        });
    }

    /**
     * No call lists the ready jobs. A stream receives them all, and its half-close returns them uncounted.
     *
     * @param isAll whether the group has no more ready jobs than this
     */
    private static void jobs(
            Channel channel, String group, List<String> topics, Map<String, String> facts, IntPredicate isAll)
            throws Exception {
        var stream = StreamServiceGrpc.newBlockingV2Stub(channel)
                .withDeadlineAfter(Bootstrap.TIMEOUT)
                .receiveStream();
        var request = ReceiveStreamRequest.newBuilder();
        request.getSubscribeBuilder().setGroup(group).addAllTopics(topics).setPrefetch(10_000);
        stream.write(request.build());
        int ready = 0;
        do {
            try {
                for (ReceivedRecord job :
                        stream.read(100, TimeUnit.MILLISECONDS).getRecordsList()) {
                    facts.put(
                            "job " + group + " " + job.getRecord().getValue().toStringUtf8(),
                            "ready for delivery " + job.getDeliveryCount());
                    ready++;
                }
            } catch (TimeoutException idle) {
                // The counts tell whether more will come.
            }
        } while (!isAll.test(ready));
        stream.halfClose();
        while (stream.hasNext()) {
            assertThat(stream.read().getRecordsList())
                    .as("jobs beyond the depth of " + group)
                    .isEmpty();
        }
    }
}
