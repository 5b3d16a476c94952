package io.flotilla.mirror.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.proto.v1.MirrorFinding;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.pcollections.TreePMap;

/** The mirror has copied queue "eu", which is bound to topic "orders". */
class TopicComparisonTest {
    private final Findings findings = new Findings();

    @ParameterizedTest
    @CsvSource({
        "orders eu eu.dlq, ''",
        "other, ''",
        "eu eu.dlq, topic:orders",
        "orders eu.dlq, topic:eu",
        "orders eu, topic:eu.dlq",
        "orders, topic:eu topic:eu.dlq"
    })
    void boundQueueIsPromotedWithAllItsTopics(String promoting, String differences) {
        assertThat(check("eu", promoting)).isEqualTo(differences);
    }

    @Test
    void queueThatTheSourceClusterHasUnboundIsReported() {
        assertThat(check("", "orders eu eu.dlq")).isEqualTo("config:eu");
    }

    private String check(String retainedFor, String promoting) {
        MetadataImage image = MetadataImage.EMPTY
                .withTopics(MetadataImage.EMPTY
                        .topics()
                        .with(topic("orders", retainedFor))
                        .with(topic("eu", "eu"))
                        .with(topic("eu.dlq", "eu.dlq")))
                .withGroupConfigs(
                        "eu", Map.of("share.source.topic", "orders", "errors.deadletterqueue.topic.name", "eu.dlq"));
        var comparison = new TopicComparison(new Mirror("old", "source", Mirror.Settings.DEFAULT, false), image);

        comparison.checkQueues(Set.of(promoting.split(" ")), findings);

        return findings.differences().stream()
                .map(MirrorFinding::getDifference)
                .sorted()
                .collect(Collectors.joining(" "));
    }

    private static TopicImage topic(String name, String retainedFor) {
        return TopicImage.empty(name, new TopicId(new UUID(1, name.hashCode())))
                .withConfig("retention.share.groups", Optional.of(retainedFor))
                .withMirror(
                        Optional.of(new TopicMirror("old", Optional.empty(), TreePMap.empty(), OptionalLong.empty())));
    }
}
