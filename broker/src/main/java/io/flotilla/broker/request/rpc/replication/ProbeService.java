package io.flotilla.broker.request.rpc.replication;

import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.ProbeServiceGrpc;
import io.flotilla.proto.internal.v1.StaticConfigReport;
import io.flotilla.proto.internal.v1.WhoAreYouRequest;
import io.flotilla.proto.internal.v1.WhoAreYouResponse;
import io.grpc.stub.StreamObserver;

/**
 * Reports this broker's incarnation to peers that suspect it has failed, and its time to those that check their clock.
 * Served on the internal listener from before registration until shutdown. Thread-safe.
 */
public final class ProbeService extends ProbeServiceGrpc.ProbeServiceImplBase {
    private final WhoAreYouResponse identity;
    private final StaticConfigReport config;
    private final Clock clock;
    private final Runnable onProbe;

    /** @param clock the raw system clock; a clock corrected from peers would only echo their time back */
    public ProbeService(
            int brokerId, IncarnationId incarnation, StaticConfigReport config, Clock clock, Runnable onProbe) {
        this.config = config;
        this.onProbe = onProbe;
        this.clock = clock;
        this.identity = WhoAreYouResponse.newBuilder()
                .setBrokerId(brokerId)
                .setIncarnation(Ids.bytes(incarnation))
                .build();
    }

    @Override
    public void whoAreYou(WhoAreYouRequest request, StreamObserver<WhoAreYouResponse> response) {
        onProbe.run();
        WhoAreYouResponse.Builder self = identity.toBuilder().setWallClockMs(clock.wallMs());
        response.onNext((request.getIncludeStaticConfig() ? self.setStaticConfig(config) : self).build());
        response.onCompleted();
    }
}
