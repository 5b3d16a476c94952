package io.flotilla.client;

import io.flotilla.client.internal.rpc.ReadCall;
import io.flotilla.client.internal.rpc.TransportWiring;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.retry.RetryState;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.UnreadableRecord;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a topic without a group, through a broker that can filter and decode its records. After a failure it resumes
 * through the next bootstrap server, and neither repeats nor skips a record. Not thread-safe. The caller must close it.
 */
public final class TopicReader implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TopicReader.class);

    /** A broker responds at least every 10 s, unless a quota holds it back. */
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(25);

    private final Clock clock = ClientWiring.clock();
    private final AdminConfig config;
    private final TransportWiring network;

    /** The rest of the read. */
    private final ReadRequest.Builder request;

    private @Nullable ReadCall call;

    /** Null unless a call has failed, and none has got beyond its start offsets since. */
    private @Nullable RetryState retry;

    private int broker = ClientWiring.random().nextInt();
    private long heardNanos;
    private long skippedRecords;
    private long unreadableRecords;
    private @Nullable Consumer<UnreadableRecord> unreadableListener;
    private boolean atEnd;

    /** Creates a reader from key-value pairs, such as {@link java.util.Properties}, with the keys of {@link Admin}. */
    public TopicReader(Map<?, ?> config, ReadRequest request) {
        this(AdminConfig.of(config), request);
    }

    public TopicReader(AdminConfig config, ReadRequest request) {
        this.config = config;
        this.request = request.toBuilder();
        this.network = ClientWiring.transport(config.client());
    }

    /**
     * Returns the next records. There may be none even before the timeout, for example if the filter has skipped some.
     *
     * @throws FlotillaException if a retry cannot help, or none has for {@code default.api.timeout.ms}. The code is
     *     UNSUPPORTED_VERSION if the broker is too old to filter, and OFFSET_OUT_OF_RANGE if the log has lost records
     *     that were read
     */
    public List<ConsumedRecord> poll(Duration timeout) {
        long waitNanos = Math.min(TimeUnit.NANOSECONDS.convert(timeout), SILENCE_NANOS);
        long backoffNanos = call != null || retry == null ? 0 : retry.waitNanos(clock.nanos());
        if (atEnd || backoffNanos > 0) {
            LockSupport.parkNanos(Math.min(waitNanos, backoffNanos));
            return List.of();
        }
        try {
            return read(waitNanos);
        } catch (FlotillaException e) {
            onFailure(e.error());
            return List.of();
        }
    }

    private List<ConsumedRecord> read(long waitNanos) {
        if (call == null) {
            call = new ReadCall(network.channels(), endpoint(), request.build());
            heardNanos = clock.nanos();
        }
        ReadResponse response = call.next(waitNanos);
        atEnd = call.hasEnded();
        if (response == null) {
            if (!atEnd && clock.nanos() - heardNanos >= SILENCE_NANOS) {
                throw FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, endpoint() + " has stopped responding")
                        .exception();
            }
            return List.of();
        }
        heardNanos = clock.nanos();
        if (response.getTopicId().isEmpty()) {
            retry = null;
        } else {
            // The original start would skip the first records of a new partition.
            request.setTopicId(response.getTopicId()).clearStart();
        }
        request.putAllOffsets(response.getNextOffsetsMap()).putAllEpochs(response.getEpochsMap());
        skippedRecords += response.getSkippedRecords();
        response.getUnreadableRecordsList().forEach(this::report);
        if (request.getMaxRecords() > 0) {
            request.setMaxRecords(request.getMaxRecords() - response.getRecordsCount());
            atEnd = request.getMaxRecords() == 0;
        }
        return response.getRecordsList();
    }

    private void report(UnreadableRecord record) {
        unreadableRecords++;
        if (unreadableListener != null) {
            unreadableListener.accept(record);
        } else if (unreadableRecords == 1) {
            LOG.warn(
                    "The filter cannot read offset {} of {}-{}: {}. Further such records are only counted",
                    record.getOffset(),
                    request.getTopic(),
                    record.getPartition(),
                    record.getReason());
        }
    }

    private void onFailure(FlotillaError error) {
        cancel();
        network.channels().discardUnlessReady(endpoint());
        broker++;
        if (retry == null) {
            retry = new RetryState(
                    new Backoff(config.client().retryBackoff(), ClientWiring.random()::nextDouble),
                    clock.nanos() + TimeUnit.MILLISECONDS.toNanos(config.apiTimeoutMs()));
        }
        retry.onFailure(error);
        if (!error.code().mayPass() || !retry.hasTimeToRetry(clock.nanos())) {
            FlotillaError last = Objects.requireNonNull(retry.lastError());
            retry = null;
            throw last.exception();
        }
    }

    private Endpoint endpoint() {
        List<Endpoint> bootstrap = config.client().bootstrap();
        return bootstrap.get(Math.floorMod(broker, bootstrap.size()));
    }

    /** Whether the read has reached {@code max_records}, or its end with {@code stop_at_end}, or is closed. */
    public boolean isAtEnd() {
        return atEnd;
    }

    /** The records that the filter has left out so far. */
    public long skippedRecords() {
        return skippedRecords;
    }

    /** The records so far that the filter could not read. They are neither returned nor skipped. */
    public long unreadableRecords() {
        return unreadableRecords;
    }

    /**
     * Makes {@link #poll} pass each unreadable record to the listener, which must not throw, instead of logging the
     * first.
     */
    public void onUnreadable(Consumer<UnreadableRecord> listener) {
        unreadableListener = listener;
    }

    /**
     * A request that continues this read, and can be stored. Unlike {@link #nextOffsets} alone, it fails if the topic
     * has been recreated or truncated since.
     */
    public ReadRequest nextRequest() {
        return request.build();
    }

    /** By partition, the offsets after the records that were read. */
    public Map<Integer, Long> nextOffsets() {
        return Map.copyOf(request.getOffsetsMap());
    }

    private void cancel() {
        if (call != null) {
            call.cancel();
            call = null;
        }
    }

    @Override
    public void close() {
        atEnd = true;
        cancel();
        network.close();
    }
}
