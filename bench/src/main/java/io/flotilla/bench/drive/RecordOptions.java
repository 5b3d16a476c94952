package io.flotilla.bench.drive;

import picocli.CommandLine.Option;

/** The records that a load generator produces. */
final class RecordOptions {
    @Option(names = "--record-bytes", defaultValue = "1024")
    int bytes;

    @Option(names = "--compression", defaultValue = "none")
    String compression = "none";

    @Option(names = "--json", description = "JSON events instead of random bytes")
    private boolean json;

    Payload payload() {
        if (json) {
            return Payload.json(bytes);
        }
        return compression.equals("none") ? new Payload(bytes) : Payload.compressible(bytes);
    }
}
