package io.flotilla.fuzz;

import io.flotilla.gateway.publish.PublishFuzz;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Writes a target's seed corpus for Jazzer, which would not find a valid batch or log on its own. */
final class SeedFiles {
    private static final Map<String, List<byte[]>> SEEDS = Map.of(
            "avro",
            AvroFuzz.seeds(),
            "batch",
            BatchFuzz.seeds(),
            "fields",
            FieldsFuzz.seeds(),
            "filter",
            FilterFuzz.seeds(),
            "json",
            JsonFuzz.seeds(),
            "kafka",
            KafkaFuzz.seeds(),
            "log",
            LogFuzz.seeds(),
            "metadata",
            MetadataFuzz.seeds(),
            "protobuf",
            ProtobufFuzz.seeds(),
            "publish",
            PublishFuzz.seeds());

    private SeedFiles() {}

    /** @param args the target's name and an existing folder */
    public static void main(String[] args) throws IOException {
        List<byte[]> seeds = SEEDS.get(args[0]);
        for (int number = 0; number < seeds.size(); number++) {
            Files.write(Path.of(args[1], "seed-" + number), seeds.get(number));
        }
    }
}
