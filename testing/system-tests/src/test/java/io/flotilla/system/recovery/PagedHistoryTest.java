package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.fails;
import static io.flotilla.system.recovery.BackupTool.succeeds;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Consumer;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A tiered partition whose first objects only a manifest page names. */
@Tag("slow")
class PagedHistoryTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final TopicPartition EVENTS = new TopicPartition("events", 0);
    private static final int RECORDS = 25;

    @TempDir
    Path bucket;

    @Test
    void itIsVerifiedAndRestoredAndItsLostPageIsNamed() throws IOException {
        try (InProcessCluster cluster = InProcessCluster.ofNodes(1)) {
            var tool = new BackupTool(cluster);
            Map<String, String> properties = RemoteFixture.properties(bucket);
            properties.putAll(Map.of("cluster.id", "shop", "backup.interval.ms", "500"));
            tool.configure(1, false, properties);
            RemoteFixture.createTieredTopic(cluster.start(), "events", 1, 1, Map.of());
            try (var producer = new Producer(cluster.config(Map.of()))) {
                for (int i = 0; i < RECORDS; i++) {
                    producer.send(new ProducerRecord("events", 0, null, new byte[20_000]))
                            .join();
                }
            }
            RemoteFixture.awaitCheckpoint(bucket);
            Await.until("a checkpoint has the page and every object", TIMEOUT, () -> {
                boolean paged = !RemoteFixture.objects(bucket, "pages").isEmpty();
                String report = succeeds(tool.onCheckpoint("verify", 1, "latest"));
                return paged && report.contains("Tiered:     " + RECORDS + " objects") && !report.contains("/pages/");
            });
            cluster.stop(1);
            assertThat(succeeds(tool.onCheckpoint("verify", 1, "latest"))).doesNotContain("/logs/");
            tool.loseDisk(1);
            succeeds(tool.onCheckpoint("restore", 1, "latest"));
            assertReadsFrom(cluster.start(), 0);

            RemoteFixture.expireHeartbeats(bucket);
            cluster.admin().adoptRemoteStorage();
            for (Path page : RemoteFixture.objects(bucket, "pages")) {
                Files.deleteIfExists(page);
            }
            String report = fails(tool.onCheckpoint("verify", 1, "latest"));
            Matcher remedy = Pattern.compile("\\.page is missing.* delete-records up to offset (\\d+)")
                    .matcher(report);
            assertThat(remedy.find()).as(report).isTrue();
            awaitLostPages(cluster, 1);
            assertThat(RemoteFixture.objects(bucket, "logs")).hasSize(RECORDS);

            long start = Long.parseLong(remedy.group(1));
            cluster.admin().deleteRecords(Map.of(EVENTS, start));
            awaitLostPages(cluster, 0);
            assertReadsFrom(cluster, start);
        }
    }

    private static void awaitLostPages(InProcessCluster cluster, int pages) {
        Await.until(
                "the sweep finds " + pages + " lost pages",
                TIMEOUT,
                () -> Scrape.of(cluster.layout().http(1)).value("flotilla_remote_manifest_pages_lost") == pages);
    }

    private static void assertReadsFrom(InProcessCluster cluster, long start) {
        List<Long> offsets = new ArrayList<>();
        try (var consumer = new Consumer(cluster.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(EVENTS));
            Await.until("the last record is read", TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> offsets.add(record.offset()));
                return offsets.contains(RECORDS - 1L);
            });
        }
        assertThat(offsets).isEqualTo(LongStream.range(start, RECORDS).boxed().toList());
    }
}
