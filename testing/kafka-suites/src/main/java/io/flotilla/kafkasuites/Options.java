package io.flotilla.kafkasuites;

import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * What scripts/kafka-suites.sh passes as system properties. The paths are absolute.
 *
 * @param module testing/kafka-suites
 * @param lib Flotilla's jars
 * @param results has a line for each case that has run; those are not repeated
 * @param only selects cases by a part of their name
 */
record Options(Path module, Path lib, Path scratch, Path results, Pattern only, int workers, boolean againstKafka) {
    static Options ofSystemProperties() {
        return new Options(
                Path.of(System.getProperty("module")),
                Path.of(System.getProperty("lib")),
                Path.of(System.getProperty("scratch")),
                Path.of(System.getProperty("results")),
                Pattern.compile(System.getProperty("only")),
                Integer.parseInt(System.getProperty("workers")),
                Boolean.getBoolean("kafka"));
    }
}
