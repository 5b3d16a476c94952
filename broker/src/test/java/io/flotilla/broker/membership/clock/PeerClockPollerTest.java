package io.flotilla.broker.membership.clock;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.peer.PeerMethod;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.WhoAreYouRequest;
import io.flotilla.proto.internal.v1.WhoAreYouResponse;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PeerClockPollerTest {
    private static final int SELF = 5;
    private static final long HOUR_MS = 3_600_000;

    private final SimulatedLoop loop = new SimulatedLoop();
    private final BrokerClock clock = new BrokerClock(loop, new BrokerClock.Settings(60_000, HOUR_MS));
    private final Map<Integer, CompletableFuture<WhoAreYouResponse>> requests = new TreeMap<>();
    private final PeerMethod<WhoAreYouRequest, WhoAreYouResponse> peers = (broker, request, timeoutMs) -> {
        var response = new CompletableFuture<WhoAreYouResponse>();
        requests.put(broker, response);
        return response;
    };
    private final PeerClockPoller poller = new PeerClockPoller(SELF, Cluster.run(SELF), clock, peers, loop);

    @Test
    void pollsTheNextFourBrokersUntilItIsStopped() {
        register(1, 7);
        assertThat(requests).containsOnlyKeys(6, 7, 1, 2);

        requests.clear();
        loop.pass(2_000);
        assertThat(requests).containsOnlyKeys(6, 7, 1, 2);

        requests.clear();
        poller.stop();
        loop.pass(2_000);
        assertThat(requests).isEmpty();
    }

    @Test
    void metadataOfAnEarlierIncarnationDoesNotProveThatTheBrokerIsAlone() {
        poller.onChange(Cluster.change(MetadataImage.EMPTY, new BrokerSet(Cluster.broker(SELF, SELF - 1))));
        assertThat(clock.isExpiryPaused()).isTrue();

        register(SELF, SELF);

        assertThat(clock.isExpiryPaused()).isFalse();
    }

    @Test
    void lateResponsesAndResponsesFromAnotherBrokerAreIgnored() {
        register(SELF, 7);
        var late = requests.get(6);
        loop.pass(2_001);
        late.complete(time(6, 0));
        requests.get(7).complete(time(8, 0));
        assertThat(clock.isExpiryPaused()).isTrue();

        requests.get(6).complete(time(6, 30_000));

        assertThat(clock.isExpiryPaused()).isFalse();
        assertThat(clock.maxSkewMs()).isBetween(30_000L, 30_001L);
    }

    private void register(int first, int last) {
        poller.onChange(Cluster.change(
                MetadataImage.EMPTY,
                IntStream.rangeClosed(first, last)
                        .mapToObj(id -> new BrokerSet(Cluster.broker(id, id)))
                        .toArray(MetadataRecord[]::new)));
    }

    private WhoAreYouResponse time(int brokerId, long aheadMs) {
        return WhoAreYouResponse.newBuilder()
                .setBrokerId(brokerId)
                .setWallClockMs(loop.wallMs() + aheadMs)
                .build();
    }
}
