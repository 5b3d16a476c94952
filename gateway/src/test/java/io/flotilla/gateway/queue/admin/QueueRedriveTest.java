package io.flotilla.gateway.queue.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.share.core.Receipt;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.gateway.json.FakeRegistry;
import io.flotilla.gateway.queue.QueueApi;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class QueueRedriveTest {
    private static final String LETTERS = Queues.deadLetters("jobs");
    private static final PartitionId PARTITION = new PartitionId(new TopicId(new UUID(1, 2)), 0);

    private final ManualLoop loop = new ManualLoop();
    private MetadataImage image = ledBy(1);
    private final InFlightCalls calls = new InFlightCalls(() -> image);
    private final CompletableFuture<ShareResponse> fromOldLeader = new CompletableFuture<>();
    private final List<ShareRequest> toNewLeader = new ArrayList<>();

    @Test
    void lettersThatAReplacedLeaderHasLockedAreReturnedToTheNewOne() {
        var locked = redrive().lock(PARTITION);
        image = ledBy(2);
        calls.onChange(new MetadataChange(ledBy(1), image, Optional.empty()));
        loop.pass(0);
        assertThat(locked).isCompletedExceptionally();

        var late = ShareResponse.newBuilder();
        late.getAcquiredBuilder()
                .addRecordsBuilder()
                .setReceipt(new Receipt(PARTITION, 7, 1, Receipt.hash(LETTERS)).encode());
        fromOldLeader.complete(late.build());
        loop.pass(0);

        assertThat(toNewLeader).hasSize(1);
        var undo = toNewLeader.get(0).getAcknowledge().getAcknowledgements(0);
        assertThat(undo.getOffset()).isEqualTo(7);
        assertThat(undo.getTypeValue()).isZero();
    }

    private static MetadataImage ledBy(int broker) {
        TopicImage letters = TopicImage.empty(LETTERS, PARTITION.topic())
                .withConfig("retention.share.groups", Optional.of(LETTERS))
                .withPartition(
                        0, new PartitionState(List.of(), List.of(), List.of(), broker, 0, 0, -1, PartitionPlan.NONE));
        return MetadataImage.EMPTY
                .withTopics(MetadataImage.EMPTY.topics().with(letters))
                .withFeatureLevel(FeatureRange.QUEUES);
    }

    @SuppressWarnings("NullAway") // locking needs only the leaders
    private QueueRedrive redrive() {
        var router = new Router<ShareRequest, ShareResponse>(null, null, calls, (broker, request, timeoutMs) -> {
            if (broker == 1) {
                return fromOldLeader;
            }
            toNewLeader.add(request);
            return new CompletableFuture<>();
        });
        QueueCall call = QueueCalls.of(() -> image, loop, router);
        GatewayContext context = call.context();
        return new QueueRedrive(
                call,
                new QueueApi(context, new FakeRegistry().context(context.budget()), router, Authorizer.DISABLED),
                null,
                new MemoryPool(1 << 20, used -> {}),
                null);
    }
}
