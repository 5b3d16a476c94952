package io.flotilla.broker.replication.fetcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.RegionBytes;
import io.flotilla.model.wire.SplicedMessage;
import io.flotilla.proto.internal.v1.FetchReplicaRequest;
import io.flotilla.proto.internal.v1.FetchReplicaResponse;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** How a follower splits a message among its partitions. */
class MergedResponsesTest {
    /** Field 1 with a length of 2. */
    private static final byte[] BATCH = {0x0A, 2, 7, 7};

    private final List<ByteBuffer> batches = new ArrayList<>();
    private final List<Runnable> releases = new ArrayList<>();
    private final List<FlotillaError> errors = new ArrayList<>();
    private final GrpcReplicaFrameMarshaller marshaller = new GrpcReplicaFrameMarshaller(new MessagePool(1_024, 1));
    private final GrpcReplicaStream stream = new GrpcReplicaStream(new IdleCall(), new Events(), failure -> {});

    @Test
    void eachPartitionGetsItsBatches() {
        receive(3, 8, 0, 4);
        assertThat(batches).extracting(ByteBuffer::remaining).containsExactly(8, 0, 4);
    }

    @Test
    void batchesBelongToTheLastPartitionIfAnOlderLeaderSendsNoLengths() {
        receive(2, 0, 0);
        assertThat(batches).extracting(ByteBuffer::remaining).containsExactly(0, 8);
    }

    @Test
    void lengthBeyondTheMessageClosesTheStream() {
        receive(1, 8, 0);
        assertThat(batches).isEmpty();
        assertThat(errors).singleElement().asString().contains("batches_bytes 8");
    }

    @Test
    void messageIsKeptUntilItsLastPartitionIsDone() {
        receive(2, 4, 4);
        releases.get(0).run();
        receive(0, 0, 0, 0, 0);
        assertThat(batches.get(1)).isEqualTo(ByteBuffer.wrap(BATCH));
    }

    private void receive(int batchCount, int... batchesBytes) {
        FetchReplicaResponse.Builder fields = FetchReplicaResponse.newBuilder();
        for (int bytes : batchesBytes) {
            fields.addAnswersBuilder()
                    .setTopicId(Ids.bytes(new TopicId(new UUID(1, 1))))
                    .setBatchesBytes(bytes);
        }
        ByteBuffer region = ByteBuffer.allocate(batchCount * BATCH.length);
        while (region.hasRemaining()) {
            region.put(BATCH);
        }
        stream.onMessage(
                marshaller.parse(new SplicedMessage(fields.build().toByteArray(), RegionBytes.of(region.flip()))));
    }

    private final class Events implements ReplicaTransport.Events {
        @Override
        public void onHeartbeat() {}

        @Override
        public void onResponse(PartitionId partition, ReceivedResponse response, Runnable release) {
            batches.add(response.batches());
            releases.add(release);
        }

        @Override
        public void onClosed(FlotillaError why) {
            errors.add(why);
        }
    }

    private static final class IdleCall extends ClientCall<FetchReplicaRequest, GrpcReplicaFrame> {
        @Override
        public void start(Listener<GrpcReplicaFrame> listener, Metadata headers) {}

        @Override
        public void request(int messages) {}

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {}

        @Override
        public void halfClose() {}

        @Override
        public void sendMessage(FetchReplicaRequest message) {}
    }
}
