package io.flotilla.fuzz;

import io.flotilla.gateway.publish.PublishFuzz;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Runs every fuzz target on its seeds and on thousands of mutations. scripts/dev/fuzz.sh runs them under Jazzer. */
class FuzzTargetsTest {
    /** The number of mutated inputs per target. */
    private static final int INPUTS = Integer.getInteger("flotilla.fuzz.inputs", 3_000);

    private static final long SEED = Long.getLong("flotilla.fuzz.seed", 1);

    @Test
    void batchDecodersSurviveMutations() {
        fuzz(BatchFuzz::fuzzerTestOneInput, BatchFuzz.seeds());
    }

    @Test
    void kafkaBatchDecodersSurviveMutations() {
        fuzz(KafkaFuzz::fuzzerTestOneInput, KafkaFuzz.seeds());
    }

    @Test
    void publishAgreesWithGeneratedCodeOnMutations() {
        fuzz(PublishFuzz::fuzzerTestOneInput, PublishFuzz.seeds());
    }

    @Test
    void protobufSchemasAndRecordsSurviveMutations() {
        fuzz(ProtobufFuzz::fuzzerTestOneInput, ProtobufFuzz.seeds());
    }

    @Test
    void logRecoverySurvivesMutations() {
        fuzz(LogFuzz::fuzzerTestOneInput, LogFuzz.seeds());
    }

    @Test
    void controllerSurvivesMutatedCommandsAndSnapshots() {
        fuzz(MetadataFuzz::fuzzerTestOneInput, MetadataFuzz.seeds());
    }

    @Test
    void avroSchemasAndRecordsSurviveMutations() {
        fuzz(AvroFuzz::fuzzerTestOneInput, AvroFuzz.seeds());
    }

    @Test
    void jsonSchemasAndRecordsSurviveMutations() {
        fuzz(JsonFuzz::fuzzerTestOneInput, JsonFuzz.seeds());
    }

    @Test
    void filterParserSurvivesMutations() {
        fuzz(FilterFuzz::fuzzerTestOneInput, FilterFuzz.seeds());
    }

    @Test
    void filterFieldsAgreeWithJacksonOnMutations() {
        fuzz(FieldsFuzz::fuzzerTestOneInput, FieldsFuzz.seeds());
    }

    private static void fuzz(Consumer<byte[]> target, List<byte[]> seeds) {
        seeds.forEach(seed -> run(target, seed));
        Mutation mutation = new Mutation(SEED, seeds);
        for (int input = 0; input < INPUTS; input++) {
            run(target, mutation.next());
        }
    }

    private static void run(Consumer<byte[]> target, byte[] input) {
        try {
            target.accept(input.clone());
        } catch (RuntimeException | Error e) {
            throw new AssertionError(
                    "seed " + SEED + ", input " + HexFormat.of().formatHex(input) + ": " + e, e);
        }
    }
}
