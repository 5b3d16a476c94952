package io.flotilla.server.metrics;

import io.flotilla.broker.replication.partition.context.PartitionListener;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.request.api.data.RequestEvents;
import io.flotilla.broker.storage.disk.SyncWatch;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.GetTrafficResponse;
import java.util.concurrent.atomic.LongAdder;

/** Counts a broker's records, bytes and request latencies, without blocking the data path. Thread-safe. */
public final class BrokerTraffic implements MetricGroup {
    private final Clock clock;
    private final LongAdder recordsIn = new LongAdder();
    private final LongAdder bytesIn = new LongAdder();
    private final LongAdder bytesOut = new LongAdder();
    private final LongAdder convertedBatches = new LongAdder();
    private final LongAdder replicatedIn = new LongAdder();
    private final LongAdder replicatedOut = new LongAdder();
    private final LongAdder isrShrinks = new LongAdder();
    private final LongAdder isrExpands = new LongAdder();
    private final Durations appends = new Durations();
    private final Durations produces = new Durations();
    private final Durations fetches = new Durations();
    private final Durations syncs = new Durations();

    private volatile Details details = new Details() {};

    /** Receives the events that are counted only on demand, because they are by topic or by request type. */
    public interface Details extends RequestEvents {
        default void onPartitionAppended(TopicId topic, long records, int bytes) {}
    }

    public BrokerTraffic(Clock clock) {
        this.clock = clock;
    }

    public void reportTo(Details listener) {
        details = listener;
    }

    public Durations appends() {
        return appends;
    }

    public Durations syncs() {
        return syncs;
    }

    /** Counts the requests of clients. */
    public RequestEvents ofClients() {
        return new RequestEvents() {
            @Override
            public void onAppended(long nanos) {
                appends.add(nanos);
            }

            @Override
            public void onProduced(long nanos) {
                produces.add(nanos);
            }

            @Override
            public void onFetched(long nanos) {
                fetches.add(nanos);
            }

            @Override
            public void onSent(long bytes) {
                bytesOut.add(bytes);
            }

            @Override
            public void onConverted(int batches) {
                convertedBatches.add(batches);
            }

            @Override
            public void onPartitionRead(TopicReference topic, long bytes) {
                details.onPartitionRead(topic, bytes);
            }

            @Override
            public void onProduceFailed(ErrorCode code) {
                details.onProduceFailed(code);
            }

            @Override
            public void onKafkaRequest(String api, short version, long nanos) {
                details.onKafkaRequest(api, version, nanos);
            }
        };
    }

    /** Counts the bytes sent to followers. */
    public RequestEvents ofFollowers() {
        return new RequestEvents() {
            @Override
            public void onSent(long bytes) {
                replicatedOut.add(bytes);
            }
        };
    }

    /** Times the fsyncs of the log directories. */
    public SyncWatch ofDisks() {
        return sync -> {
            long beganNanos = clock.nanos();
            sync.run();
            syncs.add(clock.nanos() - beganNanos);
        };
    }

    /** Counts appends and ISR changes, and forwards all other events to {@code delegate}. */
    public PartitionListener ofPartitions(PartitionListener delegate) {
        return new CountedPartitions(delegate);
    }

    public GetTrafficResponse totals() {
        return GetTrafficResponse.newBuilder()
                .setMessagesIn(recordsIn.sum())
                .setBytesIn(bytesIn.sum())
                .setBytesOut(bytesOut.sum())
                .build();
    }

    @Override
    public void read(Readings readings) {
        readings.counter("messages_in_total", "Records appended by leaders on this broker.", recordsIn.sum());
        readings.counter("bytes_in_total", "Bytes of batches appended by leaders on this broker.", bytesIn.sum());
        readings.counter("bytes_out_total", "Bytes of batches sent to consumers.", bytesOut.sum());
        readings.counter(
                "grpc_fetch_converted_batches_total",
                "Kafka-encoded batches converted for gRPC clients that read only the protobuf encoding.",
                convertedBatches.sum());
        readings.counter(
                "replication_bytes_in_total",
                "Bytes of batches appended by followers on this broker.",
                replicatedIn.sum());
        readings.counter("replication_bytes_out_total", "Bytes of batches sent to followers.", replicatedOut.sum());
        readings.counter("isr_shrinks_total", "ISR shrinks of partitions led by this broker.", isrShrinks.sum());
        readings.counter("isr_expands_total", "ISR expansions of partitions led by this broker.", isrExpands.sum());
        readings.durations(
                "produce_append_seconds",
                "Time from receiving a produce request to appending it to the leader's log.",
                appends);
        readings.durations(
                "produce_request_seconds",
                "Time from receiving a produce request to acknowledging or rejecting it.",
                produces);
        readings.durations(
                "fetch_request_seconds",
                "Time from receiving a fetch request to responding, including the wait for records.",
                fetches);
        readings.durations("log_flush_seconds", "Fsync latency.", syncs);
    }

    private final class CountedPartitions implements PartitionListener {
        private final PartitionListener delegate;

        CountedPartitions(PartitionListener delegate) {
            this.delegate = delegate;
        }

        @Override
        public void onAppended(PartitionId partition, long records, int bytes) {
            recordsIn.add(records);
            bytesIn.add(bytes);
            details.onPartitionAppended(partition.topic(), records, bytes);
        }

        @Override
        public void onReplicated(int bytes) {
            replicatedIn.add(bytes);
        }

        @Override
        public void onIsrResized(int growth) {
            (growth < 0 ? isrShrinks : isrExpands).increment();
        }

        @Override
        public void onOffline(PartitionId partition, DiskException cause) {
            delegate.onOffline(partition, cause);
        }

        @Override
        public void onCorrupt(PartitionId partition, LogCorruption corruption) {
            delegate.onCorrupt(partition, corruption);
        }

        @Override
        public void onDiskFull(PartitionId partition, DiskException cause) {
            delegate.onDiskFull(partition, cause);
        }

        @Override
        public void onCommittedTruncated(PartitionId partition, long offset, long highWatermark) {
            delegate.onCommittedTruncated(partition, offset, highWatermark);
        }

        @Override
        public void onResponseDiscarded(PartitionId partition, String reason) {
            delegate.onResponseDiscarded(partition, reason);
        }
    }
}
