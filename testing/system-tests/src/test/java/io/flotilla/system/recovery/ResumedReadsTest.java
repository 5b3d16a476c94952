package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.succeeds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicReader;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Reads resume after a restore that has replaced the records from offset 2 on. */
@Tag("system")
class ResumedReadsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration POLL = Duration.ofMillis(100);
    private static final String DIVERGED = "events-0 was truncated to offset 2";

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1, Map.of("http.api.enable", "true"));

    private static TopicReader ahead;
    private static TopicReader idle;
    private static TopicReader atBackup;
    private static String cursorAhead;
    private static String cursorOfSearch;
    private static String cursorAtBackup;

    @BeforeAll
    static void restoreUnderReaders(@TempDir Path backup) throws Exception {
        var tool = new BackupTool(CLUSTER);
        CLUSTER.createTopic(new NewTopic("events", 1, 1));
        send("saved 1", "saved 2");
        atBackup = reader(Position.POSITION_EARLIEST);
        poll(atBackup, 2);
        CLUSTER.stop(1);
        succeeds(tool.create(1, backup));
        CLUSTER.start();

        cursorAtBackup = cursor("position=latest");
        send("lost");
        cursorAhead = cursor("position=earliest");
        send("lost too");
        cursorOfSearch = cursor("contains=lost&max_records=1");
        ahead = reader(Position.POSITION_EARLIEST);
        poll(ahead, 4);
        idle = reader(Position.POSITION_LATEST);
        Await.until(
                "the read has started",
                TIMEOUT,
                () -> idle.poll(POLL).isEmpty() && !idle.nextOffsets().isEmpty());

        CLUSTER.stop(1);
        tool.loseDisk(1);
        succeeds(tool.restore(1, backup, "--generation=1"));
        CLUSTER.start();
        send("new 1", "new 2", "new 3");
    }

    @AfterAll
    static void close() {
        List.of(ahead, idle, atBackup).forEach(TopicReader::close);
    }

    @Test
    void readerThatIsAheadOfTheBackupFails() {
        assertThatThrownBy(() -> poll(ahead, 1)).hasMessageContaining(DIVERGED);
    }

    @Test
    void readerThatHasReadNothingSinceTheLatestOffsetFails() {
        assertThatThrownBy(() -> poll(idle, 1)).hasMessageContaining(DIVERGED);
    }

    @Test
    void readerThatHasLostNothingContinues() {
        assertThat(poll(atBackup, 3)).containsExactly("new 1", "new 2", "new 3");
    }

    @Test
    void cursorThatIsAheadOfTheBackupIsRejected() throws Exception {
        assertThat(page("cursor=" + cursorAhead)).contains("OFFSET_OUT_OF_RANGE", DIVERGED);
        assertThat(page("cursor=" + cursorOfSearch)).contains("OFFSET_OUT_OF_RANGE", DIVERGED);
    }

    @Test
    void cursorThatHasLostNothingContinues() throws Exception {
        assertThat(page("cursor=" + cursorAtBackup)).contains("new 1", "new 2").doesNotContain("saved");
    }

    private static void send(String... values) {
        try (var producer = new Producer(CLUSTER.config(Map.of()))) {
            for (String value : values) {
                producer.send(ProducerRecord.of("events", null, value)).join();
            }
        }
    }

    private static TopicReader reader(Position start) {
        return new TopicReader(
                CLUSTER.config(Map.of()),
                ReadRequest.newBuilder().setTopic("events").setPosition(start).build());
    }

    private static List<String> poll(TopicReader reader, int count) {
        List<String> values = new ArrayList<>();
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        while (values.size() < count && System.nanoTime() < deadlineNanos) {
            reader.poll(POLL).forEach(record -> values.add(record.getValue().toStringUtf8()));
        }
        return values;
    }

    private static String cursor(String query) throws Exception {
        return new ObjectMapper().readTree(page(query)).get("cursor").asText();
    }

    private static String page(String query) throws Exception {
        var uri = URI.create("http://" + CLUSTER.layout().http(1) + "/v1/topics/events/records?" + query);
        try (var http = HttpClient.newHttpClient()) {
            return http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
                    .body();
        }
    }
}
