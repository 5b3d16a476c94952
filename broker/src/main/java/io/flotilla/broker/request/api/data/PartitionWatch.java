package io.flotilla.broker.request.api.data;

import io.flotilla.broker.replication.partition.context.CommittedLogPublisher;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports the first change of a partition after a {@link FetchApi#poll}: of its high watermark, its log start offset or
 * its leadership, which includes its deletion. It may also report a change that the poll has already seen. Polled and
 * cancelled by one thread at a time. It fires once, so an abandoned session costs each of its partitions one
 * notification.
 */
public final class PartitionWatch implements Consumer<CommittedLogPublisher> {
    private final Runnable onChange;
    private final AtomicReference<@Nullable CommittedLogPublisher> watched = new AtomicReference<>();

    /** @param onChange runs on the partition's loop, and must not block or throw */
    public PartitionWatch(Runnable onChange) {
        this.onChange = onChange;
    }

    void start(CommittedLogPublisher publisher) {
        if (watched.get() != publisher) {
            cancel();
            watched.set(publisher);
            publisher.watch(this);
        }
    }

    /** Idempotent. */
    public void cancel() {
        CommittedLogPublisher publisher = watched.getAndSet(null);
        if (publisher != null) {
            publisher.unwatch(this);
        }
    }

    @Override
    public void accept(CommittedLogPublisher changed) {
        if (watched.compareAndSet(changed, null)) {
            onChange.run();
        }
    }
}
