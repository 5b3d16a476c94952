package io.flotilla.gateway.queue.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.v1.CreateQueueRequest;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A request that deletes or replaces parts of a queue sees the changes that a deposed controller has missed. */
class DeposedControllerTest {
    private static final MetadataImage EMPTY = MetadataImage.EMPTY.withFeatureLevel(FeatureRange.BOUND_QUEUES);

    @Test
    void deletionSeesAQueueThatWasJustBoundToItsTopic() {
        TopicImage jobs = TopicImage.empty("jobs", new TopicId(new UUID(1, 1)))
                .withConfig("retention.share.groups", Optional.of("jobs"));
        MetadataImage stale = EMPTY.withTopics(EMPTY.topics().with(jobs));
        MetadataImage bound = stale.withGroupConfigs("audit", Map.of(QueueConfigs.SOURCE, "jobs"));

        var deleted = new QueueDeletion(QueueCalls.afterFailover(stale, bound)).start();

        assertThat(deleted).isCompletedExceptionally();
        assertThat(deleted.exceptionNow()).hasMessageContaining("group 'audit' is bound to topic 'jobs'");
    }

    @Test
    @SuppressWarnings("NullAway") // the request is refused before it asks for a group
    void creationDoesNotReplaceABindingThatWasJustMade() {
        MetadataImage bound = EMPTY.withGroupConfigs("jobs", Map.of(QueueConfigs.SOURCE, "orders"));
        var request = CreateQueueRequest.newBuilder().setName("jobs").build();

        var created = new QueueCreation(QueueCalls.afterFailover(EMPTY, bound), null, request).start();

        assertThat(created).isCompletedExceptionally();
        assertThat(created.exceptionNow()).hasMessageContaining("group 'jobs' is bound to another topic");
    }
}
