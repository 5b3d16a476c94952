package io.flotilla.chaos.scenario;

import io.flotilla.chaos.fault.Nemesis;
import io.flotilla.chaos.fault.ReplicaAgreement;
import io.flotilla.chaos.history.HistoryWriter;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.client.Admin;
import io.flotilla.client.ReplicaDigest;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.Clock;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Records the replicas' digests at the end of a run, whether or not they agree. Not thread-safe. */
final class FinalDigests {
    /** How long to wait for agreement: followers learn the high watermark a little later than the leader. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final int POLL_INTERVAL_MS = 250;

    private final Admin admin;
    private final String topic;
    private final int partitions;
    private final Clock clock;

    /** @param admin needs a timeout of minutes, because a digest reads the whole log */
    FinalDigests(Admin admin, String topic, int partitions, Clock clock) {
        this.admin = admin;
        this.topic = topic;
        this.partitions = partitions;
        this.clock = clock;
    }

    /** Retries until the replicas agree or the timeout expires. Records the last digests, or FAIL if there are none. */
    void write(HistoryWriter history, PrintWriter out) throws InterruptedException {
        ReplicaAgreement last = await(out);
        history.write(
                Nemesis.PROCESS,
                last == null ? OpType.FAIL : OpType.OK,
                Act.DIGEST,
                last == null
                        ? List.of()
                        : last.digests().stream().map(this::mop).toList());
    }

    private @Nullable ReplicaAgreement await(PrintWriter out) throws InterruptedException {
        long beganNanos = clock.nanos();
        ReplicaAgreement last = null;
        String mismatch;
        do {
            try {
                last = ReplicaAgreement.compare(admin, topic, partitions);
                mismatch = last.mismatch();
            } catch (FlotillaException e) {
                mismatch = e.error().toString();
            }
            if (mismatch.isEmpty()) {
                return last;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
        } while (clock.nanos() - beganNanos < TIMEOUT.toNanos());
        out.printf("replicas    do not agree within %d s: %s%n", TIMEOUT.toSeconds(), mismatch);
        return last;
    }

    private Mop.Digest mop(ReplicaDigest digest) {
        String key = topic + "-" + digest.partition();
        return digest.error()
                .map(error -> Mop.Digest.failed(key, digest.brokerId(), error.toString()))
                .orElseGet(() -> Mop.Digest.of(
                        key, digest.brokerId(), digest.startOffset(), digest.endOffset(), digest.sha256()));
    }
}
