package io.flotilla.gateway.consume;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.fetch.FetchTransport.FetchCommand;
import io.flotilla.client.internal.fetch.FetchTransport.FetchResult;
import io.flotilla.client.internal.routing.Location;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The leader of two partitions. Each fetch returns one batch. */
final class FakeLeader {
    long logStart;
    int epoch;
    long earlierEpochsEnd = Long.MAX_VALUE;
    int openStreams;
    int fetches;
    boolean frozen;
    boolean frozenFetches;

    /** Requests to this broker time out. */
    @Nullable
    Endpoint partitioned;

    /** Fails every fetch. */
    @Nullable
    FlotillaError fetchError;

    private final ControlLoop timers;

    /** Batches by the offset after them. */
    private final List<TreeMap<Long, ByteBuffer>> logs = List.of(new TreeMap<>(), new TreeMap<>());

    private final Set<Runnable> longPolls = new LinkedHashSet<>();

    FakeLeader(ControlLoop timers) {
        this.timers = timers;
    }

    static ByteBuffer batch(Codec codec, int records, int valueBytes) {
        RecordBatchBuilder builder = new RecordBatchBuilder(codec, records * valueBytes);
        for (int i = 0; i < records; i++) {
            builder.add(1, null, new byte[valueBytes]);
        }
        return builder.build();
    }

    /** A batch of five offsets, of which compaction kept these. */
    static ByteBuffer compacted(int... kept) {
        BitSet bits = new BitSet();
        Arrays.stream(kept).forEach(bits::set);
        BatchView whole = view(batch(Codec.NONE, 5, 100));
        return kept.length == 0
                ? BatchRewrite.emptied(whole)
                : Objects.requireNonNull(BatchRewrite.retainRecords(whole, bits, BatchRewrite.NO_HORIZON));
    }

    static BatchView view(ByteBuffer batch) {
        return BatchView.at(batch, batch.position());
    }

    void append(int partition, int records, int valueBytes) {
        append(partition, batch(Codec.NONE, records, valueBytes));
    }

    void append(int partition, ByteBuffer batch) {
        BatchPatch.assign(view(batch), end(partition), 0, 1);
        logs.get(partition).put(view(batch).nextOffset(), batch);
        List.copyOf(longPolls).forEach(this::complete);
    }

    void clear() {
        logs.forEach(TreeMap::clear);
    }

    private void complete(Runnable poll) {
        if (longPolls.remove(poll)) {
            poll.run();
        }
    }

    private long end(int partition) {
        return logs.get(partition).isEmpty() ? logStart : logs.get(partition).lastKey();
    }

    private FetchResult read(FetchCommand fetch) {
        var entry = logs.get(fetch.where().partition()).higherEntry(fetch.offset());
        FlotillaError error = fetchError;
        if (fetch.offset() < logStart) {
            error = FlotillaError.notApplied(ErrorCode.OFFSET_OUT_OF_RANGE, "deleted");
        } else if (entry != null && entry.getValue().remaining() > fetch.messageBytesMax()) {
            error = FlotillaError.notApplied(ErrorCode.MESSAGE_TOO_LARGE, "too large");
        }
        ByteBuffer batches = entry == null || error != null
                ? ByteBuffer.allocate(0)
                : entry.getValue().duplicate();
        return new FetchResult(fetch.correlationId(), batches, end(fetch.where().partition()), error);
    }

    FetchTransport transport(Executor loop) {
        return new FetchTransport() {
            @Override
            public FetchStream open(Endpoint broker, StreamListener listener) {
                openStreams++;
                return new Call(loop, listener);
            }

            @Override
            public void findOffsets(Endpoint leader, List<OffsetCall> queries, long timeoutMs) {
                if (leader.equals(partitioned)) {
                    queries.forEach(query -> timeOut(timeoutMs, query.listener()::failed));
                    return;
                }
                for (OffsetCall query : frozen ? List.<OffsetCall>of() : queries) {
                    long offset = query.query().spec() == OffsetSpec.LATEST
                            ? end(query.where().partition())
                            : logStart;
                    loop.execute(() -> query.listener().found(new FoundOffset(offset, -1, epoch)));
                }
            }

            @Override
            public void endOfEpoch(Location where, int requested, long timeoutMs, EpochListener listener) {
                if (where.leader().endpoint().equals(partitioned)) {
                    timeOut(timeoutMs, listener::failed);
                } else {
                    loop.execute(() -> listener.ended(Math.min(earlierEpochsEnd, end(where.partition()))));
                }
            }

            private void timeOut(long timeoutMs, Consumer<FlotillaError> listener) {
                FlotillaError error = FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "DEADLINE_EXCEEDED");
                timers.after(
                        TimeUnit.MILLISECONDS.toNanos(timeoutMs), () -> loop.execute(() -> listener.accept(error)));
            }
        };
    }

    private final class Call implements FetchTransport.FetchStream {
        private final Executor loop;
        private final FetchTransport.StreamListener listener;
        private boolean closed;

        Call(Executor loop, FetchTransport.StreamListener listener) {
            this.loop = loop;
            this.listener = listener;
        }

        @Override
        public void send(FetchCommand fetch) {
            fetches++;
            Runnable poll = () -> loop.execute(() -> respond(fetch));
            longPolls.add(poll);
            long waitMs = fetch.offset() < end(fetch.where().partition())
                    ? 0
                    : fetch.maxWait().waitMsMax();
            timers.after(TimeUnit.MILLISECONDS.toNanos(waitMs), () -> complete(poll));
        }

        private void respond(FetchCommand fetch) {
            if (closed
                    || frozen
                    || frozenFetches
                    || fetch.where().leader().endpoint().equals(partitioned)) {
                return;
            }
            listener.onResponse(read(fetch));
        }

        @Override
        public void close() {
            openStreams -= closed ? 0 : 1;
            closed = true;
        }
    }
}
