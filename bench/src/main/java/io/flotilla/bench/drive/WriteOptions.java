package io.flotilla.bench.drive;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import picocli.CommandLine.Option;

/** The options of the load generators that write records. */
final class WriteOptions extends DriveOptions {
    /** Kept for the next command of a {@link ShellCommand}, because JSON events are slow to generate. */
    private static final Map<Integer, Payload> JSON_BY_SIZE = new ConcurrentHashMap<>();

    @Option(names = "--records", description = "without --duration, the number of records")
    long records;

    @Option(names = "--record-bytes", defaultValue = "1024")
    int recordBytes;

    @Option(names = "--compression", defaultValue = "none")
    String compression = "none";

    @Option(names = "--json", description = "JSON events instead of random bytes")
    private boolean json;

    Payload payload() {
        if (json) {
            return JSON_BY_SIZE.computeIfAbsent(recordBytes, Payload::json);
        }
        return compression.equals("none") ? new Payload(recordBytes) : Payload.compressible(recordBytes);
    }
}
