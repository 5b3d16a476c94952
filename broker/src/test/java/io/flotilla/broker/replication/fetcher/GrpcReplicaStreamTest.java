package io.flotilla.broker.replication.fetcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.internal.v1.FetchReplicaRequest;
import io.flotilla.proto.internal.v1.ReplicaPosition;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class GrpcReplicaStreamTest {
    private static final ReplicaRequest FETCH =
            new ReplicaRequest(0, 1, 0, 0, new ReplicaRequestType.Fetch(0, 0, 0, 0, 1));

    private final ScriptedCall call = new ScriptedCall();
    private final GrpcReplicaStream stream = new GrpcReplicaStream(call, new NoEvents(), failure -> {});

    @Test
    void concurrentCloseCancelsTheCallAfterTheMessageBeingSent() {
        start();
        call.whenNextReady = stream::close; // as if another thread closed it between isReady and sendMessage
        sendFetch();

        assertThat(call.sent).as("the open message and the fetch").hasSize(2);
        assertThat(call.cancelled).isTrue();
    }

    @Test
    void queuedRequestsAreSentInOneMessage() {
        start();
        for (int partition = 0; partition < 3; partition++) {
            stream.enqueue(new PartitionId(Cluster.ORDERS, partition), FETCH);
        }
        assertThat(call.sent).as("the open message").hasSize(1);
        stream.send();
        stream.send();

        assertThat(call.sent).hasSize(2);
        assertThat(call.sent.get(1).getPositionsList())
                .extracting(ReplicaPosition::getPartition)
                .containsExactly(0, 1, 2);
    }

    @Test
    void closedStreamSendsNothing() {
        start();
        stream.close();
        sendFetch();
        stream.heartbeat();
        stream.close();

        assertThat(call.sent).hasSize(1);
        assertThat(call.cancels).isEqualTo(1);
    }

    @Test
    void closeCancelsACallThatIsNotReady() {
        start();
        call.ready = false;
        sendFetch();
        stream.close();

        assertThat(call.sent).hasSize(1);
        assertThat(call.cancelled).isTrue();
    }

    private void start() {
        stream.start(new ReplicaStreamParams("c1", 1, 1, Cluster.run(1), 2, new Endpoint("node2", 9093), 2), 1_000_000);
    }

    private void sendFetch() {
        stream.enqueue(Cluster.ORDERS_0, FETCH);
        stream.send();
    }

    /** Like gRPC, throws if a message is sent after the cancellation. */
    private static final class ScriptedCall extends ClientCall<FetchReplicaRequest, GrpcReplicaFrame> {
        final List<FetchReplicaRequest> sent = new ArrayList<>();
        boolean ready = true;
        boolean cancelled;
        int cancels;

        @Nullable
        Runnable whenNextReady;

        @Override
        public boolean isReady() {
            boolean now = ready && !cancelled;
            Runnable then = whenNextReady;
            whenNextReady = null;
            if (then != null) {
                then.run();
            }
            return now;
        }

        @Override
        public void sendMessage(FetchReplicaRequest message) {
            if (cancelled) {
                throw new IllegalStateException("call was cancelled");
            }
            sent.add(message);
        }

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {
            cancelled = true;
            cancels++;
        }

        @Override
        public void start(Listener<GrpcReplicaFrame> listener, Metadata headers) {
            // The test delivers no responses.
        }

        @Override
        public void request(int messages) {
            // The test delivers no responses.
        }

        @Override
        public void halfClose() {
            throw new AssertionError("a replica stream ends by cancellation");
        }
    }

    private static final class NoEvents implements ReplicaTransport.Events {
        @Override
        public void onHeartbeat() {
            throw new AssertionError("the leader sent nothing");
        }

        @Override
        public void onResponse(PartitionId partition, ReceivedResponse response, Runnable release) {
            throw new AssertionError("the leader sent nothing");
        }

        @Override
        public void onClosed(FlotillaError why) {
            throw new AssertionError("no event may follow a local close: " + why);
        }
    }
}
