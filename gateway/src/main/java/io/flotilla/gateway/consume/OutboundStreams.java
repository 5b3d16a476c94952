package io.flotilla.gateway.consume;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.json.JsonContext;
import io.flotilla.gateway.kv.KvApi;
import io.flotilla.gateway.kv.WatchSession;
import io.flotilla.gateway.queue.QueueApi;
import io.flotilla.gateway.queue.QueueSession;
import io.flotilla.gateway.stream.ConsumeMemory;
import io.flotilla.gateway.stream.ConsumeSession;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.gateway.stream.StreamSession;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadRequestOrBuilder;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.ReceiveStreamRequest;
import io.flotilla.proto.v1.ReceiveStreamResponse;
import io.flotilla.proto.v1.WatchKeysRequest;
import io.flotilla.proto.v1.WatchKeysResponse;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Opens the streams that send records, jobs or key changes to clients: Read, Consume, ReceiveStream and Watch. They
 * share one memory limit, and are spread over the gateway's loops. Thread-safe; never blocks.
 */
public final class OutboundStreams {
    private final GatewayContext context;
    private final JsonContext json;
    private final ConsumeMemory memory;
    private final SharedChunks chunks;
    private final CommitPacer commits = new CommitPacer();
    private final AtomicInteger opened = new AtomicInteger();

    public OutboundStreams(GatewayContext context, JsonContext json) {
        this.context = context;
        this.json = json;
        this.memory = ConsumeMemory.of(context.budget());
        this.chunks = new SharedChunks(memory, context.clock());
    }

    public StreamSession read(
            ReadRequest request, CallContext caller, ResponseSink<RecordsResponse<ReadResponse>> sink) {
        ReadSession session = new ReadSession(context, memory, nextLoop(), caller, sink, request, json, chunks);
        session.execute(() -> session.start(null, /* keepalives= */ true));
        return session;
    }

    /**
     * Finds the topic of a read, in metadata that has caught up with the controller's unless the read is resumed.
     *
     * @param resumes whether the client's position is in the topic with this id
     */
    public CompletableFuture<TopicImage> resolve(
            ReadRequestOrBuilder request, Predicate<TopicId> resumes, CallContext caller) {
        Optional<TopicImage> known = context.image().get().topics().named(request.getTopic());
        return (known.map(TopicImage::id).filter(resumes).isPresent()
                        ? CompletableFuture.completedFuture(null)
                        : context.catchUp(caller))
                .thenCompose(done -> context.topics()
                        .resolve(request.getTopic(), request.getPartition(), AclOperation.READ, caller));
    }

    /**
     * Reads decoded records, without keepalives. Call {@link #resolve} first.
     *
     * @param endOffsets if not null, the read ends before these offsets and omits the other partitions. A start offset
     *     outside the log then moves to its nearest end. Needs {@code stop_at_end}
     */
    public StreamSession read(
            ReadRequest request,
            @Nullable Map<Integer, Long> endOffsets,
            CallContext caller,
            ResponseSink<ReadResponse> sink) {
        var decoding = new DecodingSink<>(sink, ReadResponse.parser());
        ReadSession session = new ReadSession(context, memory, nextLoop(), caller, decoding, request, json, chunks);
        session.execute(() -> {
            session.skipCatchUp();
            session.start(endOffsets, /* keepalives= */ false);
        });
        return session;
    }

    public ConsumeSession<ConsumeRequest> consume(
            CallContext caller, ResponseSink<RecordsResponse<ConsumeResponse>> sink) {
        GroupSession session = new GroupSession(context, memory, nextLoop(), caller, sink, json, chunks, commits);
        session.wake();
        return session;
    }

    public ConsumeSession<ReceiveStreamRequest> receive(
            QueueApi queues, CallContext caller, ResponseSink<ReceiveStreamResponse> sink) {
        QueueSession session = new QueueSession(context, memory, nextLoop(), caller, sink, queues);
        session.wake();
        return session;
    }

    public StreamSession watch(
            KvApi kv, WatchKeysRequest request, CallContext caller, ResponseSink<WatchKeysResponse> sink) {
        WatchSession session = new WatchSession(context, memory, nextLoop(), caller, sink, kv, request);
        session.execute(session::start);
        return session;
    }

    private ControlLoop nextLoop() {
        return context.loop(opened.getAndIncrement());
    }
}
