package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.Command;
import io.flotilla.testkit.internal.Await;
import java.util.List;
import java.util.Map;

/** Fills and restores the trash of a fixture. Releases have one since 1.1.0. */
final class ReleasedTrash {
    private static final String DELETED = "discarded";
    private static final String SHORTENED = "shortened";

    private ReleasedTrash() {}

    static void write(ReleasedData data) {
        for (String topic : List.of(DELETED, SHORTENED)) {
            data.createTopic(topic, Map.of());
            List.of("first", "second", "third").forEach(value -> data.send(topic, value));
        }
        data.admin().deleteTopics(List.of(DELETED)).get(0).orThrow();
        data.admin().deleteRecords(Map.of(new TopicPartition(SHORTENED, 0), 2L));
        for (String topic : List.of(DELETED, SHORTENED)) {
            Await.until(
                    "the trash has " + topic,
                    ReleasedData.TIMEOUT,
                    () -> !data.admin().trash().list(topic).entries().isEmpty());
        }
    }

    static void assertRestores(ReleasedData data) {
        assertThat(restore(data, DELETED)).containsExactly("0 first", "1 second", "2 third");
        assertThat(restore(data, SHORTENED)).containsExactly("0 first", "1 second");
    }

    /** Returns the offset and value of each restored record. */
    private static List<String> restore(ReleasedData data, String topic) {
        String copy = topic + "-back";
        String address = data.config(Map.of()).get("bootstrap.servers");
        var restore = Command.run("trash", "--bootstrap-server", address, "--restore", topic, "--as", copy);
        assertThat(restore.code()).as(restore.output()).isZero();
        return data.content().stream()
                .filter(line -> line.startsWith("record " + copy))
                .map(line -> line.replaceAll(".*@(\\d+) .* value=\"(.*)\" .*", "$1 $2"))
                .toList();
    }
}
