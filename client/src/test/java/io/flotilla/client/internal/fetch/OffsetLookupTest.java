package io.flotilla.client.internal.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.fetch.FetchTransport.FoundOffset;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetCall;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetListener;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetQuestion;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetSpec;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.retry.Backoff;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class OffsetLookupTest {
    private static final Backoff.Limits PAUSES = new Backoff.Limits(100, 1_000);
    private static final int PARTITIONS = 150;

    private final ScriptedWatch watch = new ScriptedWatch();
    private final SilentLeaders leaders = new SilentLeaders();
    private final SplittableRandom random = new SplittableRandom(1);
    private final MetadataFollower metadata =
            new MetadataFollower(watch, List.of(ScriptedWatch.BROKER), PAUSES, random);
    private final OffsetLookup lookup = new OffsetLookup(metadata, leaders, PAUSES, random);
    private long nowNanos;
    private int found;

    private void after(long ms) {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(ms);
        metadata.advance(nowNanos);
        lookup.advance(nowNanos);
    }

    private void lookUpAll() {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            lookup.find(
                    new PartitionName("songs", partition),
                    new OffsetQuestion(OffsetSpec.LATEST, 0),
                    60_000,
                    new OffsetListener() {
                        @Override
                        public void found(FoundOffset offset) {
                            found++;
                        }

                        @Override
                        public void failed(FlotillaError error) {
                            throw new AssertionError(error.toString());
                        }
                    });
        }
    }

    /** Retrying each lookup separately would flood a broker that is starting. */
    @Test
    void lookupsThatFailTogetherAreRetriedInOneRequest() {
        lookUpAll();
        after(0);
        watch.publish("songs", new TopicId(new UUID(0, 1)), PARTITIONS, 0);
        for (int rejections = 0; rejections < 5; rejections++) {
            while (leaders.calls().size() <= rejections) {
                after(1);
            }
            assertThat(leaders.calls().get(rejections)).hasSize(PARTITIONS);
            for (OffsetCall call : leaders.calls().get(rejections)) {
                call.listener().failed(FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, "starting"));
            }
        }
        while (leaders.calls().size() <= 5) {
            after(1);
        }
        leaders.calls().get(5).forEach(call -> call.listener().found(new FoundOffset(7, -1, 0)));
        assertThat(found).isEqualTo(PARTITIONS);
    }
}
