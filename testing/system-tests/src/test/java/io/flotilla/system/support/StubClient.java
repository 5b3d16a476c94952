package io.flotilla.system.support;

import com.github.luben.zstd.ZstdInputStream;
import com.google.protobuf.ByteString;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.MetadataServiceGrpc;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.proto.v1.Record;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.proto.v1.RecordBatches;
import io.flotilla.proto.v1.RecordSet;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.TopicRef;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.zip.GZIPInputStream;
import net.jpountz.lz4.LZ4FrameInputStream;
import org.xerial.snappy.Snappy;

/** A client that uses only generated stubs and messages, as any language can. The test closes it. */
public final class StubClient implements AutoCloseable {
    private static final int TIMEOUT_SECONDS = 30;
    /** In the future, so that retention uses the append time instead. */
    private static final long TIMESTAMP_MS = 4_000_000_000_000L;

    private final ManagedChannel channel;

    /** A client of the broker at "host:port". */
    public StubClient(String endpoint) {
        this.channel = ManagedChannelBuilder.forTarget(endpoint).usePlaintext().build();
    }

    public ManagedChannel channel() {
        return channel;
    }

    public AdminServiceGrpc.AdminServiceBlockingStub admin() {
        return AdminServiceGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    public LogServiceGrpc.LogServiceBlockingStub log() {
        return LogServiceGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    public StreamServiceGrpc.StreamServiceBlockingStub streams() {
        return StreamServiceGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    public MetadataServiceGrpc.MetadataServiceBlockingStub metadata() {
        return MetadataServiceGrpc.newBlockingStub(channel);
    }

    /** A batch of records with these values. Sets only the producer's fields; the broker computes the CRC. */
    public static RecordBatch.Builder batch(List<String> values) {
        RecordSet.Builder records = RecordSet.newBuilder();
        for (int i = 0; i < values.size(); i++) {
            records.addRecords(Record.newBuilder().setOffsetDelta(i).setValue(ByteString.copyFromUtf8(values.get(i))));
        }
        ByteString payload = records.build().toByteString();
        return RecordBatch.newBuilder()
                .setAttributes(0)
                .setLastOffsetDelta(values.size() - 1)
                .setRecordCount(values.size())
                .setUncompressedSize(payload.size())
                .setProducerId(-1)
                .setProducerEpoch(-1)
                .setBaseSequence(-1)
                .setBaseTimestampMs(TIMESTAMP_MS)
                .setMaxTimestampMs(TIMESTAMP_MS)
                .setPayload(payload);
    }

    public static RecordBatch.Builder batch(RecordBatchBuilder records) throws IOException {
        return RecordBatches.parseFrom(records.build()).getBatches(0).toBuilder();
    }

    /** The records of a protobuf-encoded batch, decompressed with the codecs' own libraries. */
    public static List<Record> records(RecordBatch batch) throws IOException {
        InputStream payload = batch.getPayload().newInput();
        try (InputStream records = switch (batch.getAttributes() & 0x87) {
            case 0 -> payload;
            case 1 -> new GZIPInputStream(payload);
            case 2 -> new ByteArrayInputStream(Snappy.uncompress(payload.readAllBytes()));
            case 3 -> new LZ4FrameInputStream(payload);
            case 4 -> new ZstdInputStream(payload);
            default -> throw new AssertionError("unknown attributes " + batch.getAttributes());
        }) {
            return RecordSet.parseFrom(records).getRecordsList();
        }
    }

    /** A request for partition 0 of a topic. */
    public static ProduceRequest.Builder request(String topic, RecordBatch.Builder batch) {
        return ProduceRequest.newBuilder()
                .setTopic(TopicRef.newBuilder().setName(topic))
                .addBatches(batch);
    }

    public ProduceResponse produce(ProduceRequest.Builder request) {
        return produce(List.of(request)).get(0);
    }

    /** Sends all requests on one stream and waits for their responses, which may arrive in any order. */
    public List<ProduceResponse> produce(List<ProduceRequest.Builder> requests) {
        return exchange(
                LogServiceGrpc.newStub(channel)::produce,
                requests.stream().map(ProduceRequest.Builder::build).toList());
    }

    /** Reads partition 0 of a topic from an offset on. */
    public FetchResponse fetch(String topic, long offset) {
        return fetch(FetchRequest.newBuilder()
                .setTopic(TopicRef.newBuilder().setName(topic))
                .setOffset(offset)
                .setMaxWaitMs(5_000));
    }

    public FetchResponse fetch(FetchRequest.Builder request) {
        return exchange(LogServiceGrpc.newStub(channel)::fetch, List.of(request.build()))
                .get(0);
    }

    private static <Q, A> List<A> exchange(Function<StreamObserver<A>, StreamObserver<Q>> call, List<Q> requests) {
        CompletableFuture<List<A>> all = new CompletableFuture<>();
        List<A> responses = new ArrayList<>();
        StreamObserver<Q> stream = call.apply(new StreamObserver<>() {
            @Override
            public void onNext(A response) {
                responses.add(response);
                if (responses.size() == requests.size()) {
                    all.complete(List.copyOf(responses));
                }
            }

            @Override
            public void onError(Throwable failure) {
                all.completeExceptionally(failure);
            }

            @Override
            public void onCompleted() {
                all.completeExceptionally(new IllegalStateException("the stream ended after " + responses));
            }
        });
        requests.forEach(stream::onNext);
        try {
            return all.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new AssertionError("not every request got a response", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        } finally {
            stream.onCompleted();
        }
    }

    @Override
    public void close() {
        channel.shutdownNow();
        try {
            channel.awaitTermination(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
