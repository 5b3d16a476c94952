package io.flotilla.broker.request.api.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.model.id.TransactionalProducerIds;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.SystemClock;
import io.flotilla.model.transaction.OpenWrites;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.proto.internal.v1.TransactionCoordinationServiceGrpc;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A participant has an open transaction, but its metadata has no __transaction_state. */
class LostStateTopicTest {
    @Test
    void afterAMetadataRecoveryTheTransactionIsAborted() {
        assertThat(resolve(MetadataImage.REVISIONS_PER_RECOVERY + 7)).isCompletedWithValue(true);
    }

    @Test
    void withoutARecoveryTheParticipantMustAskAgain() {
        assertThat(resolve(7)).isCompletedExceptionally();
    }

    private static CompletableFuture<Boolean> resolve(long revision) {
        MetadataImage image =
                MetadataImage.EMPTY.withFeatureLevel(FeatureRange.TRANSACTIONS).withRevision(revision);
        var locator = new CoordinatorLocator(InternalTopic.TRANSACTION_STATE, () -> image, (broker, listener) -> "");
        var writes = new OpenWrites(
                new ProducerIdAndEpoch(TransactionalProducerIds.of(1, 0), 0),
                OpenWrites.UNKNOWN_NUMBER,
                Participants.ofGroup("g"));
        var channels = new GrpcChannels(endpoint -> {
            throw new AssertionError("there is no coordinator to call");
        });
        var peers = new GrpcPeerClient(channels, () -> image, new SystemClock());
        var client = new CoordinatorClient(
                new Router<>(
                        locator,
                        CompletableFuture::new,
                        new InFlightCalls(() -> image),
                        peers.method(TransactionCoordinationServiceGrpc.getResolveMethod())),
                peers,
                new PartitionLoop(LoopSettings.defaults(), new SystemClock()));
        return CallbackFuture.of(reply -> client.resolve(writes, reply));
    }
}
