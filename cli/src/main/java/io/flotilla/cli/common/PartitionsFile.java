package io.flotilla.cli.common;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicPartitionReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reads and writes the JSON files in which Kafka's tools list topics, partitions and replicas. */
public final class PartitionsFile {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path file;
    private final JsonNode root;

    private PartitionsFile(Path file, JsonNode root) {
        this.file = file;
        this.root = root;
    }

    public static PartitionsFile read(Path file) throws IOException {
        return new PartitionsFile(file, JsonFile.read(file));
    }

    /** One listed partition. The replicas are empty if the file gives none. */
    public record Entry(TopicPartition partition, List<Integer> replicas) {}

    /** The partitions of {@code {"partitions": [{"topic": ..., "partition": ..., "replicas": [...]}]}}. */
    public List<Entry> entries() throws CommandFailure {
        List<Entry> entries = new ArrayList<>();
        for (JsonNode node : array("partitions")) {
            TopicPartition partition = partition(node);
            List<Integer> replicas = new ArrayList<>();
            for (JsonNode replica : node.path("replicas")) {
                if (!replica.isInt()) {
                    throw new CommandFailure(file + ": " + replica + " of " + node + " is not a broker id");
                }
                replicas.add(replica.intValue());
            }
            entries.add(new Entry(partition, replicas));
        }
        return entries;
    }

    private TopicPartition partition(JsonNode node) throws CommandFailure {
        JsonNode topic = node.path("topic");
        JsonNode partition = node.path("partition");
        if (!topic.isTextual() || !partition.isInt() || partition.intValue() < 0) {
            throw new CommandFailure(file + ": " + node
                    + " does not specify a topic and partition; expected a string and an integer, as in"
                    + " {\"topic\": \"orders\", \"partition\": 0}");
        }
        return new TopicPartition(topic.textValue(), partition.intValue());
    }

    /** The target replicas of a reassignment file. Every partition must have some. */
    public Map<TopicPartition, List<Integer>> targets() throws CommandFailure {
        Map<TopicPartition, List<Integer>> targets = new TreeMap<>();
        for (Entry entry : entries()) {
            if (entry.replicas().isEmpty()) {
                throw new CommandFailure(file + ": " + entry.partition() + " has no replicas");
            }
            if (targets.put(entry.partition(), entry.replicas()) != null) {
                throw new CommandFailure(file + ": " + entry.partition() + " is listed twice");
            }
        }
        if (targets.isEmpty()) {
            throw new CommandFailure(file + " lists no partitions");
        }
        return targets;
    }

    /**
     * The target directories from {@code "log_dirs": ["any", "/data/2"]}, which has one entry per replica. Replicas
     * with "any" are omitted.
     */
    public Map<TopicPartitionReplica, String> logDirs() throws CommandFailure {
        Map<TopicPartitionReplica, String> paths = new TreeMap<>();
        for (JsonNode node : array("partitions")) {
            TopicPartition partition = partition(node);
            JsonNode replicas = node.path("replicas");
            JsonNode dirs = node.path("log_dirs");
            if (!dirs.isMissingNode() && (!dirs.isArray() || dirs.size() != replicas.size())) {
                throw new CommandFailure(file + ": " + partition + " has " + replicas.size()
                        + " replicas; log_dirs must be a list of as many paths, or \"any\"");
            }
            for (int i = 0; i < dirs.size(); i++) {
                String path = dirs.get(i).asText();
                if (!path.equals("any") && !path.startsWith("/")) {
                    throw new CommandFailure(file + ": " + dirs.get(i) + " of " + partition
                            + " is not a log directory; specify an absolute path from the"
                            + " broker's log.dirs, or \"any\"");
                }
                if (!path.equals("any")) {
                    paths.put(
                            new TopicPartitionReplica(partition, replicas.get(i).intValue()), path);
                }
            }
        }
        return paths;
    }

    /** The offsets of {@code {"partitions": [{"topic": ..., "partition": ..., "offset": ...}], "version": 1}}. */
    public Map<TopicPartition, Long> offsets() throws CommandFailure {
        JsonNode version = root.path("version");
        if (!version.isMissingNode() && version.asInt() != 1) {
            throw new CommandFailure(file + ": version " + version + " is not supported; use version 1");
        }
        Map<TopicPartition, Long> offsets = new TreeMap<>();
        for (JsonNode node : array("partitions")) {
            TopicPartition partition = partition(node);
            JsonNode offset = node.path("offset");
            if (!offset.isIntegralNumber() || !offset.canConvertToLong() || offset.longValue() < -1) {
                throw new CommandFailure(
                        file + ": " + node + " has no offset; specify 0 or greater, or -1 for all committed records");
            }
            if (offsets.put(partition, offset.longValue()) != null) {
                throw new CommandFailure(file + ": " + partition + " is listed twice");
            }
        }
        if (offsets.isEmpty()) {
            throw new CommandFailure(file + " lists no partitions");
        }
        return offsets;
    }

    /** The topics of {@code {"topics": [{"topic": ...}]}}. */
    public List<String> topics() throws CommandFailure {
        List<String> topics = new ArrayList<>();
        for (JsonNode node : array("topics")) {
            if (!node.path("topic").isTextual()) {
                throw new CommandFailure(
                        file + ": " + node + " does not specify a topic, as in {\"topic\": \"orders\"}");
            }
            topics.add(node.path("topic").textValue());
        }
        return topics;
    }

    private JsonNode array(String name) throws CommandFailure {
        JsonNode array = root.path(name);
        if (!array.isArray()) {
            throw new CommandFailure(file + " has no list '" + name + "'");
        }
        return array;
    }

    /** Formats a reassignment file for {@link #targets} or Kafka's tools. */
    public static String text(Map<TopicPartition, List<Integer>> targets) throws JsonProcessingException {
        List<Map<String, Object>> partitions = new ArrayList<>();
        new TreeMap<>(targets).forEach((partition, replicas) -> {
            Map<String, Object> entry = new LinkedHashMap<>();
            entry.put("topic", partition.topic());
            entry.put("partition", partition.partition());
            entry.put("replicas", replicas);
            partitions.add(entry);
        });
        Map<String, Object> file = new LinkedHashMap<>();
        file.put("version", 1);
        file.put("partitions", partitions);
        return JSON.writeValueAsString(file);
    }
}
