package io.flotilla.bench.runner;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/** The code and the machine that a result comes from. Both are empty in results from before version 0.4.0. */
public record Origin(String commit, String host) {
    /** Set by scripts/bench.sh. */
    private static final String COMMIT_PROPERTY = "flotilla.bench.commit";

    public static Origin of(JsonNode result) {
        return new Origin(result.path("commit").asText(), result.path("host").asText());
    }

    /** The fingerprint changes at each boot, because a virtual machine may then move to other hardware. */
    public static Origin current() throws IOException {
        String host = String.format(
                Locale.ROOT,
                "%08x (%s, %.0f GiB)",
                Files.readAllLines(Path.of("/proc/sys/kernel/random/boot_id")).hashCode(),
                field("cpuinfo", "model name").orElse(System.getProperty("os.arch")),
                Double.parseDouble(field("meminfo", "MemTotal").orElseThrow().replace("kB", "")) / (1 << 20));
        return new Origin(System.getProperty(COMMIT_PROPERTY, "unknown"), host);
    }

    private static Optional<String> field(String procFile, String name) throws IOException {
        return Files.readAllLines(Path.of("/proc", procFile)).stream()
                .filter(line -> line.startsWith(name))
                .map(line -> line.substring(line.indexOf(':') + 1).strip())
                .findFirst();
    }

    @Override
    public String toString() {
        return commit.isEmpty()
                ? "an unrecorded commit and host, before version 0.4.0"
                : "commit " + commit + " on host " + host;
    }
}
