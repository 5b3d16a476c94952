package io.flotilla.gateway.publish;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishResponse;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RepublishTest {
    private final PublishFixture gateway = new PublishFixture();
    private final TopicImage topic =
            gateway.context.image().get().topics().named(PublishFixture.TOPIC).orElseThrow();

    @Test
    void recordsOfADeletedTopicDoNotReachItsSuccessor() {
        TopicImage deleted = TopicImage.empty(topic.name(), new TopicId(new UUID(3, 4)))
                .withPartition(0, topic.partitions().get(0));

        assertThat(republish(deleted, 1))
                .isCompletedWithValueMatching(
                        response -> response.getError().getMessage().contains("was deleted"));
        assertThat(gateway.sent).isEmpty();
    }

    @Test
    void onlyARecordThatDoesNotFitIsCompressed() {
        assertThat(republish(topic, 100_000)).isNotDone();
        assertThat(republish(topic, 2 << 20)).isNotDone();
        assertThat(gateway.sent)
                .flatMap(PublishFixture.Sent::batches)
                .map(BatchView::codec)
                .containsExactly(Codec.NONE, Codec.ZSTD);
    }

    private CompletableFuture<PublishResponse> republish(TopicImage target, int bytes) {
        var record = PublishRecord.newBuilder().setValue(ByteString.copyFrom(new byte[bytes]));
        var caller = CallContext.internal("test").until(gateway.nanos() + TimeUnit.SECONDS.toNanos(10));
        var response = gateway.api.republish(target, List.of(record.build()), caller);
        gateway.pass(0);
        return response;
    }
}
