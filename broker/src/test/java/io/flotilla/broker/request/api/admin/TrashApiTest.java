package io.flotilla.broker.request.api.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.request.rpc.InProcessBroker;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.Error;
import io.flotilla.proto.v1.PurgeTrashRequest;
import io.flotilla.proto.v1.PurgeTrashResponse;
import io.flotilla.proto.v1.ReleaseTrashRequest;
import io.flotilla.proto.v1.ReleaseTrashResponse;
import io.flotilla.proto.v1.TrashServiceGrpc;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A request that deletes from the trash waits for the changes that a deposed controller has missed. */
class TrashApiTest {
    private static final long STALE_REVISION = 100;
    private static final CallContext CALLER = CallContext.internal("test");

    private final MetadataImage image = Cluster.threeBrokers().withFeatureLevel(FeatureRange.TRASH);
    private final List<Long> minRevisions = new ArrayList<>();

    @AutoClose
    private final InProcessBroker broker = new InProcessBroker(
            new TrashServiceGrpc.TrashServiceImplBase() {
                @Override
                public void purgeTrash(PurgeTrashRequest request, StreamObserver<PurgeTrashResponse> response) {
                    minRevisions.add(request.getMinRevision());
                    response.onNext(PurgeTrashResponse.getDefaultInstance());
                    response.onCompleted();
                }

                @Override
                public void releaseTrash(ReleaseTrashRequest request, StreamObserver<ReleaseTrashResponse> response) {
                    minRevisions.add(request.getMinRevision());
                    response.onNext(ReleaseTrashResponse.getDefaultInstance());
                    response.onCompleted();
                }
            }.bindService());

    @Test
    void purgeWaitsForTheConfirmedRevision() {
        assertThat(purge(101).getCode()).isZero();
        assertThat(minRevisions).containsExactly(101L);
    }

    @Test
    void purgeWithoutAConfirmedRevisionRunsButDoesNotSucceed() {
        assertThat(Errors.ofMessage(purge(-1)).code()).isEqualTo(ErrorCode.OVERLOADED);
        assertThat(minRevisions).containsExactly(image.revision());
    }

    @Test
    void releaseWaitsForTheConfirmedRevision() {
        assertThat(release(101).getCode()).isZero();
        assertThat(minRevisions).containsExactly(101L);
    }

    @Test
    void releaseWithoutAConfirmedRevisionDeletesNothing() {
        Error error = release(-1);

        assertThat(minRevisions).isEmpty();
        assertThat(Errors.ofMessage(error).code()).isEqualTo(ErrorCode.OVERLOADED);
    }

    private Error purge(long confirmedRevision) {
        var request = PurgeTrashRequest.newBuilder().setBrokerId(1).build();
        return api(confirmedRevision).purge(request, CALLER).join().getError();
    }

    private Error release(long confirmedRevision) {
        var request = ReleaseTrashRequest.newBuilder().setBrokerId(1).build();
        return api(confirmedRevision).release(request, CALLER).join().getError();
    }

    private TrashApi api(long confirmedRevision) {
        return new TrashApi(
                new GrpcPeerClient(new GrpcChannels(endpoint -> broker.channel()), () -> image, new SimulatedLoop()),
                Authorizer.DISABLED,
                () -> completedFuture(STALE_REVISION),
                () -> completedFuture(confirmedRevision));
    }
}
