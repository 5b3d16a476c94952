package io.flotilla.bench.workload;

import java.util.ArrayList;
import java.util.List;

/** The records of a workload: JSON events or random bytes. */
record Records(int bytes, String compression, boolean json) {
    static final Records KIB = new Records(1024, "none", false);
    static final Records JSON = new Records(400, "zstd", true);
    static final Records PLAIN_JSON = new Records(400, "none", true);

    /** The load generator's arguments for these records, followed by {@code more}. */
    String[] arguments(String... more) {
        List<String> arguments =
                new ArrayList<>(List.of("--record-bytes=" + bytes, "--compression=" + compression, "--json=" + json));
        arguments.addAll(List.of(more));
        return arguments.toArray(String[]::new);
    }
}
