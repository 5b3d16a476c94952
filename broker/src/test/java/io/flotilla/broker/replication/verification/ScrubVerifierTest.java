package io.flotilla.broker.replication.verification;

import static io.flotilla.broker.membership.metadata.Cluster.ORDERS_0;
import static io.flotilla.broker.membership.metadata.Cluster.change;
import static io.flotilla.broker.membership.metadata.Cluster.led;
import static io.flotilla.broker.membership.metadata.Cluster.node;
import static io.flotilla.broker.membership.metadata.Cluster.orders;
import static io.flotilla.broker.membership.metadata.Cluster.threeBrokers;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.request.rpc.InProcessBroker;
import io.flotilla.broker.storage.scrub.ReplicaComparator.Comparison;
import io.flotilla.broker.storage.scrub.ReplicaComparator.Outcome;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.CompareReplicaRequest;
import io.flotilla.proto.internal.v1.CompareReplicaResponse;
import io.flotilla.proto.internal.v1.DigestReplicaRequest;
import io.flotilla.proto.internal.v1.DigestReplicaResponse;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Broker 1 leads and compares the digests of fake replicas. */
class ScrubVerifierTest {
    private static final int EPOCH = 7;
    private static final int BYTES = 100;

    private MetadataImage image = ledIn(EPOCH, 1);
    private final Map<Integer, Replica> replicas = new TreeMap<>();
    private final GrpcChannels channels =
            new GrpcChannels(endpoint -> InProcessChannelBuilder.forName(replicas.entrySet().stream()
                            .filter(replica -> node(replica.getKey()).equals(endpoint))
                            .map(replica -> replica.getValue().host.name())
                            .findFirst()
                            .orElse("nobody"))
                    .directExecutor()
                    .build());
    /** Partitions that the verifier looked up in order to mark them corrupt. */
    private final List<PartitionId> markedCorrupt = new ArrayList<>();

    private final ScrubVerifier comparison = comparisonOf(1);

    private ScrubVerifier comparisonOf(int broker) {
        return new ScrubVerifier(
                broker, new GrpcPeerClient(channels, () -> image, new SimulatedLoop()), () -> image, partition -> {
                    markedCorrupt.add(partition);
                    return Optional.empty();
                });
    }

    private static MetadataImage ledIn(int epoch, int leader) {
        return change(threeBrokers(), orders(led(leader, epoch, 0))).after();
    }

    /** A fake replica that records its requests. */
    private final class Replica extends ReplicationServiceGrpc.ReplicationServiceImplBase {
        final InProcessBroker host = new InProcessBroker(bindService());
        final List<DigestReplicaRequest> requested = new ArrayList<>();
        final List<CompareReplicaRequest> compareRequests = new ArrayList<>();
        final String content;
        long logStart;
        long highWatermark = 90;
        boolean cleaned;
        Runnable onDigest = () -> {};

        Replica(String content) {
            this.content = content;
        }

        @Override
        public void digestReplica(DigestReplicaRequest request, StreamObserver<DigestReplicaResponse> response) {
            requested.add(request);
            onDigest.run();
            response.onNext(DigestReplicaResponse.newBuilder()
                    .setStartOffset(Math.max(logStart, request.getStartOffset()))
                    .setEndOffset(Math.min(highWatermark, request.getEndOffset()))
                    .setBytes(BYTES)
                    .setSha256(ByteString.copyFromUtf8(content))
                    .setCleaned(cleaned)
                    .build());
            response.onCompleted();
        }

        @Override
        public void compareReplica(CompareReplicaRequest request, StreamObserver<CompareReplicaResponse> response) {
            compareRequests.add(request);
            response.onNext(CompareReplicaResponse.getDefaultInstance());
            response.onCompleted();
        }
    }

    private void hold(String... contents) {
        for (int i = 0; i < contents.length; i++) {
            replicas.put(i + 1, new Replica(contents[i]));
        }
    }

    private Comparison compare() {
        return comparison.compare(ORDERS_0, 10, 80).join();
    }

    @AfterEach
    void close() {
        replicas.values().forEach(replica -> replica.host.close());
        channels.close();
    }

    @Test
    void matchingReplicasAreDigestedOnceWithTheCurrentLeaderEpoch() {
        hold("same", "same", "same");
        assertThat(compare()).isEqualTo(new Comparison(Outcome.ALIKE, 3 * BYTES));
        assertThat(replicas.get(3).requested).singleElement().satisfies(request -> {
            assertThat(request.getStartOffset()).isEqualTo(10);
            assertThat(request.getEndOffset()).isEqualTo(80);
            assertThat(request.getLeaderEpoch()).isEqualTo(EPOCH);
        });
    }

    @Test
    void rangeEndsAtTheLowestHighWatermark() {
        hold("same", "same", "same");
        replicas.get(2).highWatermark = 50;
        assertThat(compare().outcome()).isEqualTo(Outcome.ALIKE);
        assertThat(replicas.get(1).requested)
                .extracting(DigestReplicaRequest::getEndOffset)
                .containsExactly(80L, 50L);
    }

    @Test
    void outvotedFollowerIsOnlyAskedToRunItsOwnComparison() {
        hold("same", "same", "other");
        assertThat(compare().outcome()).isEqualTo(Outcome.DIFFERENT);
        assertThat(replicas.get(2).compareRequests).isEmpty();
        assertThat(replicas.get(3).compareRequests)
                .singleElement()
                .satisfies(request -> assertThat(request.getEndOffset()).isEqualTo(80));
        assertThat(markedCorrupt).isEmpty();
    }

    @Test
    void outvotedLeaderMarksItselfCorrupt() {
        hold("other", "same", "same");
        assertThat(compare().outcome()).isEqualTo(Outcome.DIFFERENT);
        assertThat(markedCorrupt).containsExactly(ORDERS_0);
        assertThat(replicas.values())
                .allSatisfy(replica -> assertThat(replica.compareRequests).isEmpty());
    }

    @Test
    void followerComparesOnlyOnRequest() {
        hold("same", "same", "other");
        ScrubVerifier follower = comparisonOf(3);
        assertThat(follower.compare(ORDERS_0, 10, 80).join()).isEqualTo(Comparison.NOTHING);
        assertThat(replicas.get(1).requested).isEmpty();
        follower.compareAgain(ORDERS_0, 10, 80);
        assertThat(markedCorrupt).containsExactly(ORDERS_0);
        assertThat(replicas.values())
                .allSatisfy(replica -> assertThat(replica.compareRequests).isEmpty());
    }

    @Test
    void unreachableReplicaDoesNotCountTowardsAMajority() {
        hold("same", "other", "same");
        replicas.get(3).host.close();
        assertThat(compare().outcome()).isEqualTo(Outcome.DIFFERENT);
        assertThat(replicas.get(2).compareRequests).isEmpty();
        assertThat(markedCorrupt).isEmpty();
    }

    @Test
    void compactedRangeIsNotCompared() {
        hold("same", "same", "cleaned");
        replicas.get(3).cleaned = true;
        assertThat(compare()).isEqualTo(new Comparison(Outcome.NOT_COMPARED, 3 * BYTES));
        assertThat(replicas.get(3).compareRequests).isEmpty();
    }

    /** Retention or DeleteRecords runs during the comparison. */
    @Test
    void logStartChangeDiscardsTheComparison() {
        hold("from 10", "from 10", "from 30");
        Replica shorter = replicas.get(3);
        shorter.highWatermark = 50;
        shorter.onDigest = () -> shorter.logStart = shorter.requested.size() > 1 ? 30 : 0;
        assertThat(compare().outcome()).isEqualTo(Outcome.NOT_COMPARED);
        assertThat(shorter.compareRequests).isEmpty();
    }

    @Test
    void leaderChangeDiscardsTheComparison() {
        hold("other", "same", "same");
        replicas.get(3).onDigest = () -> image = ledIn(EPOCH + 1, 2);
        assertThat(compare().outcome()).isEqualTo(Outcome.NOT_COMPARED);
        assertThat(markedCorrupt).isEmpty();
    }
}
