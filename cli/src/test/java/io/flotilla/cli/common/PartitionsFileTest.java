package io.flotilla.cli.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicPartitionReplica;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reading and writing the JSON files of Kafka's tools. */
class PartitionsFileTest {
    @TempDir
    Path folder;

    @Test
    void writtenFileRoundTrips() throws Exception {
        Map<TopicPartition, List<Integer>> targets =
                Map.of(new TopicPartition("a", 0), List.of(1, 2), new TopicPartition("b", 3), List.of(3));

        assertThat(file(PartitionsFile.text(targets)).targets()).isEqualTo(targets);
    }

    @Test
    void kafkasOwnFilesAreRead() throws Exception {
        String plan = """
                {"version":1,"partitions":[
                  {"topic":"foo","partition":1,"replicas":[5,6],"log_dirs":["any","any"]}]}""";
        assertThat(file(plan).targets()).isEqualTo(Map.of(new TopicPartition("foo", 1), List.of(5, 6)));
        assertThat(file("{\"topics\":[{\"topic\":\"foo\"},{\"topic\":\"bar\"}]}")
                        .topics())
                .containsExactly("foo", "bar");
    }

    @Test
    void commentsAndTrailingCommasAreAllowed() throws Exception {
        assertThat(file("// moved\n{\"topics\":[{\"topic\":\"a\"},]}\n# end").topics())
                .containsExactly("a");
    }

    @Test
    void invalidReassignmentFileIsRejectedWithCause() {
        assertRejected("{}", "no list 'partitions'");
        assertRejected("{\"partitions\":[]}", "lists no partitions");
        assertRejected("{\"partitions\":[{\"topic\":\"a\"}]}", "does not specify a topic and partition");
        assertRejected("{\"partitions\":[{\"topic\":\"a\",\"partition\":0}]}", "a-0 has no replicas");
        assertRejected(
                "{\"partitions\":[{\"topic\":\"a\",\"partition\":0,\"replicas\":[\"x\"]}]}", "is not a broker id");
        String twice = "{\"topic\":\"a\",\"partition\":0,\"replicas\":[1]}";
        assertRejected("{\"partitions\":[" + twice + "," + twice + "]}", "a-0 is listed twice");
    }

    @Test
    void logDirsAreReadBesideTheReplicas() throws Exception {
        String plan = """
                {"version":1,"partitions":[
                  {"topic":"foo","partition":1,"replicas":[5,6],"log_dirs":["any","/data/2"]},
                  {"topic":"foo","partition":0,"replicas":[5,6]}]}""";
        assertThat(file(plan).logDirs())
                .isEqualTo(Map.of(new TopicPartitionReplica(new TopicPartition("foo", 1), 6), "/data/2"));
    }

    @Test
    void invalidLogDirsAreRejectedWithCause() {
        for (String dirs : List.of("[\"any\"]", "\"any\"", "[\"any\",\"any\",\"any\"]")) {
            assertLogDirsRejected(dirs, "foo-1 has 2 replicas");
        }
        assertLogDirsRejected("[\"any\",\"data/2\"]", "\"data/2\" of foo-1 is not a log directory");
    }

    private void assertLogDirsRejected(String dirs, String why) {
        String plan =
                "{\"partitions\":[{\"topic\":\"foo\",\"partition\":1,\"replicas\":[5,6],\"log_dirs\":" + dirs + "}]}";
        assertThatThrownBy(() -> file(plan).logDirs())
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining(why);
    }

    @Test
    void offsetsOfKafkasFileAreRead() throws Exception {
        String offsets = """
                {"partitions":[{"topic":"foo","partition":1,"offset":7},
                               {"topic":"foo","partition":0,"offset":-1}],"version":1}""";
        assertThat(file(offsets).offsets())
                .isEqualTo(Map.of(new TopicPartition("foo", 1), 7L, new TopicPartition("foo", 0), -1L));
    }

    @Test
    void invalidOffsetsAreRejectedWithCause() {
        String twice = "{\"topic\":\"a\",\"partition\":0,\"offset\":1}";
        assertOffsetsRejected("{\"partitions\":[" + twice + "," + twice + "]}", "a-0 is listed twice");
        assertOffsetsRejected("{\"partitions\":[" + twice + "],\"version\":2}", "version 2 is not supported");
        for (String offset : List.of("-2", "1.5", "\"1\"", "9223372036854775808", "null")) {
            assertOffsetsRejected(
                    "{\"partitions\":[{\"topic\":\"a\",\"partition\":0,\"offset\":" + offset + "}]}", "has no offset");
        }
        assertOffsetsRejected("{\"partitions\":[{\"topic\":\"a\",\"partition\":0}]}", "has no offset");
        assertOffsetsRejected(
                "{\"partitions\":[{\"partition\":0,\"offset\":1}]}", "does not specify a topic and partition");
        assertOffsetsRejected("{\"partitions\":[]}", "lists no partitions");
    }

    private void assertOffsetsRejected(String text, String why) {
        assertThatThrownBy(() -> file(text).offsets())
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining(why);
    }

    private void assertRejected(String text, String why) {
        assertThatThrownBy(() -> file(text).targets())
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining(why);
    }

    private PartitionsFile file(String text) throws IOException {
        return PartitionsFile.read(Files.writeString(folder.resolve("plan.json"), text));
    }
}
