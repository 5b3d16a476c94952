package io.flotilla.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.MetadataPartitionResolver;
import io.flotilla.broker.request.api.data.PartitionLookup;
import io.flotilla.broker.request.api.data.StreamLimits;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.client.internal.batch.Acks;
import io.flotilla.client.internal.batch.ProduceResult;
import io.flotilla.client.internal.batch.ProduceTransport;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The topic is unknown, so the broker holds each request until the controller has confirmed that. */
class LocalProduceTransportTest implements ProduceTransport.StreamListener {
    private static final Endpoint SELF = new Endpoint("self", 1);

    private final ManualLoop loop = new ManualLoop();
    private final CompletableFuture<Long> controllerRevision = new CompletableFuture<>();
    private final List<ProduceResult> responses = new ArrayList<>();
    private int submitted;

    @ParameterizedTest
    @CsvSource({"2000, 100", "100000, 2"})
    void requestsBeyondTheStreamsLimitsWaitInOrder(long bytesMax, int requestsMax) {
        sendFive(bytesMax, requestsMax);
        loop.pass(100);
        assertThat(submitted).isEqualTo(2);

        controllerRevision.complete(MetadataImage.EMPTY.revision());
        loop.pass(100);

        assertThat(responses).extracting(ProduceResult::correlationId).containsExactly(0L, 1L, 2L, 3L, 4L);
        assertThat(responses).extracting("error.code").containsOnly(ErrorCode.UNKNOWN_TOPIC_ID);
    }

    @Test
    void closingDropsWaitingRequestsAndAllResponses() {
        sendFive(2_000, 100).close();
        controllerRevision.complete(MetadataImage.EMPTY.revision());
        loop.pass(100);

        assertThat(submitted).isEqualTo(2);
        assertThat(responses).isEmpty();
    }

    @Test
    void immediateRejectionDoesNotReenterTheSender() {
        controllerRevision.complete(MetadataImage.EMPTY.revision());
        sendFive(2_000, 100);
        assertThat(responses).isEmpty();

        loop.pass(0);
        assertThat(responses).hasSize(5);
    }

    private ProduceTransport.ProduceStream sendFive(long bytesMax, int requestsMax) {
        var path = new DataPath(
                new MetadataPartitionResolver(
                        1, () -> MetadataImage.EMPTY, id -> Optional.empty(), (id, listener) -> ""),
                new PartitionLookup.Ports(loop, () -> {
                    submitted++;
                    return controllerRevision;
                }),
                loop,
                new LogReaders(loop, loop),
                new StreamLimits(bytesMax, requestsMax, 1, 1, 1),
                "INTERNAL");
        var stream = new LocalProduceTransport(SELF, path, MessagePool.NONE, CallContext.internal("test"), loop, null)
                .open(SELF, this);
        var batch = new RecordBatchBuilder(Codec.NONE, 0);
        batch.add(1, null, new byte[1_000]);
        ByteBuffer entry = batch.build();
        var destination = new ProduceTransport.Destination(new TopicId(new UUID(1, 2)), 0, 0);
        for (int id = 0; id < 5; id++) {
            stream.send(new ProduceTransport.ProduceCommand(
                    id, destination, Acks.ALL, 10_000, entry, OptionalLong.empty()));
            stream.flush();
        }
        return stream;
    }

    @Override
    public void onResponse(ProduceResult response) {
        responses.add(response);
    }

    @Override
    public void broken(FlotillaError error) {
        throw error.exception();
    }
}
