package io.flotilla.system.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AlterPartitionRequest;
import io.flotilla.proto.internal.v1.ControllerServiceGrpc;
import io.flotilla.proto.internal.v1.FollowRequest;
import io.flotilla.proto.internal.v1.FollowResponse;
import io.flotilla.proto.internal.v1.HeartbeatRequest;
import io.flotilla.proto.internal.v1.MetadataFeedServiceGrpc;
import io.flotilla.proto.internal.v1.PartitionProposal;
import io.flotilla.proto.internal.v1.RegisterBrokerRequest;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/**
 * A broker without logs: it registers, sends heartbeats and reads the metadata feed. Thread-safe; close it to kill it.
 */
final class SimulatedBroker implements AutoCloseable {
    private static final Clock CLOCK = new SystemClock();

    private final ManagedChannel channel;
    private final int id;
    private final long epoch;
    private final StreamObserver<HeartbeatRequest> heartbeats;
    private final Queue<Long> sentAtNanos = new ConcurrentLinkedQueue<>();
    private volatile long revision;
    private volatile boolean unfenced;
    private volatile boolean wantShutdown;
    private volatile boolean mayShutDown;

    /** @param roundTrips gets the nanoseconds that each heartbeat took */
    SimulatedBroker(
            ManagedChannel channel, int id, int run, String listener, String clusterId, LongConsumer roundTrips) {
        this.channel = channel;
        this.id = id;
        var request = RegisterBrokerRequest.newBuilder()
                .setClusterId(clusterId)
                .setBrokerId(id)
                .setRack("rack-" + id % 5)
                .setIncarnation(Ids.bytes(incarnation(id, run)))
                .setFeatureLevelMin(1)
                .setFeatureLevelMax(FeatureRange.CURRENT.max())
                .putListeners("CLIENT", listener)
                .putListeners("INTERNAL", listener);
        var directory = request.addLogDirsBuilder().setDirectoryId(Ids.bytes(new DirectoryId(new UUID(id, 0))));
        IntStream.rangeClosed(1, run).forEach(each -> directory.addIncarnations(Ids.bytes(incarnation(id, each))));
        var registered = ControllerServiceGrpc.newBlockingStub(channel).registerBroker(request.build());
        assertThat(registered.getError().getMessage()).isEmpty();
        this.epoch = registered.getBrokerEpoch();
        this.heartbeats = ControllerServiceGrpc.newStub(channel).heartbeat(new Responses<>(response -> {
            unfenced = !response.getFenced();
            mayShutDown = response.getMayShutDown();
            Long sent = sentAtNanos.poll();
            if (sent != null) {
                roundTrips.accept(CLOCK.nanos() - sent);
            }
        }));
    }

    static IncarnationId incarnation(int id, int run) {
        return new IncarnationId(new UUID(id, run));
    }

    synchronized void heartbeat() {
        sentAtNanos.add(CLOCK.nanos());
        heartbeats.onNext(HeartbeatRequest.newBuilder()
                .setBrokerId(id)
                .setBrokerEpoch(epoch)
                .setAppliedRevision(Math.max(epoch, revision))
                .setWantUnfenced(true)
                .setRecoveryReported(true)
                .setWantShutdown(wantShutdown)
                .build());
    }

    /** Reads the feed from this image on, or from a snapshot if it is empty. */
    void follow(MetadataImage from) {
        revision = from.revision();
        var method = MetadataFeedServiceGrpc.getFollowMethod();
        ClientCalls.asyncServerStreamingCall(
                channel.newCall(
                        method.toBuilder(method.getRequestMarshaller(), new CompletedRevision())
                                .build(),
                        CallOptions.DEFAULT),
                FollowRequest.newBuilder()
                        .setBrokerId(id)
                        .setHistoryId(from.historyId())
                        .setFromRevision(from.revision())
                        .build(),
                new Responses<>(completed -> completed.ifPresent(value -> revision = value)));
    }

    boolean isUnfenced() {
        return unfenced;
    }

    long revision() {
        return revision;
    }

    void beginShutdown() {
        wantShutdown = true;
        heartbeat();
    }

    boolean mayShutDown() {
        return mayShutDown;
    }

    /** Sends the proposals in batches of a real broker's size, without waiting for the results. */
    void propose(List<PartitionProposal> proposals) {
        for (List<PartitionProposal> batch : Lists.partition(proposals, 2_000)) {
            ControllerServiceGrpc.newStub(channel)
                    .alterPartition(
                            AlterPartitionRequest.newBuilder()
                                    .setBrokerId(id)
                                    .setBrokerEpoch(epoch)
                                    .addAllProposals(batch)
                                    .build(),
                            new Responses<>(response -> {}));
        }
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }

    private record Responses<T>(Consumer<T> consumer) implements StreamObserver<T> {
        @Override
        public void onNext(T response) {
            consumer.accept(response);
        }

        @Override
        public void onError(Throwable failure) {
            // Expected after close; otherwise the step that needs the response times out.
        }

        @Override
        public void onCompleted() {}
    }

    /** The revision that a feed message completes. Skips the records, which real brokers decode on their own cores. */
    private static final class CompletedRevision implements MethodDescriptor.Marshaller<OptionalLong> {
        @Override
        public InputStream stream(OptionalLong value) {
            throw new UnsupportedOperationException();
        }

        @Override
        public OptionalLong parse(InputStream stream) {
            try {
                CodedInputStream in = CodedInputStream.newInstance(stream);
                int content = WireFormat.getTagFieldNumber(in.readTag());
                var type = FollowResponse.getDescriptor()
                        .findFieldByNumber(content)
                        .getMessageType();
                in.pushLimit(in.readRawVarint32());
                long revision = 0;
                boolean last = false;
                for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                    switch (type.findFieldByNumber(WireFormat.getTagFieldNumber(tag))
                            .getName()) {
                        case "revision" -> revision = in.readInt64();
                        case "last" -> last = in.readBool();
                        default -> in.skipField(tag);
                    }
                }
                return last ? OptionalLong.of(revision) : OptionalLong.empty();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
