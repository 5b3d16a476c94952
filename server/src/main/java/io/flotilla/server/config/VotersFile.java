package io.flotilla.server.config;

import io.flotilla.model.id.Endpoint;
import io.flotilla.quorum.raft.storage.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The voters that a broker has learned, in each of its log directories, as lines of {@code id@host:port}. The cluster
 * scripts read it too. It is omitted while the configuration says the same. It is only a hint, so no failure is fatal.
 * Thread-safe.
 */
public final class VotersFile {
    public static final String NAME = "voters";

    private static final Logger LOG = LoggerFactory.getLogger(VotersFile.class);

    private final NodeConfig.Quorum configured;
    private final List<Path> files;
    private final Map<Path, Map<Integer, Optional<Endpoint>>> written = new HashMap<>();
    private final Set<Path> failing = new HashSet<>();

    public VotersFile(NodeConfig config) {
        this.configured = config.quorum();
        this.files = config.storage().logDirs().stream()
                .map(directory -> directory.resolve(NAME))
                .toList();
    }

    /** The INTERNAL listeners by node id, from the newest readable copy; empty if there is none. */
    public Map<Integer, Optional<Endpoint>> read() {
        return files.stream()
                .filter(Files::exists)
                .sorted(Comparator.comparingLong(file -> -file.toFile().lastModified()))
                .map(VotersFile::parse)
                .filter(voters -> !voters.isEmpty())
                .findFirst()
                .orElse(Map.of());
    }

    private static Map<Integer, Optional<Endpoint>> parse(Path file) {
        Map<Integer, Optional<Endpoint>> voters = new TreeMap<>();
        try {
            for (String line : Files.readAllLines(file)) {
                if (line.endsWith("@")) {
                    voters.put(Integer.parseInt(line.substring(0, line.length() - 1)), Optional.empty());
                } else {
                    VoterList.parse(line).forEach((id, endpoint) -> voters.put(id, Optional.of(endpoint)));
                }
            }
            return voters;
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn("Ignoring {}, which is unreadable: {}", file, e.toString());
            return Map.of();
        }
    }

    /** Blocks only if the voters have changed, or a directory still lacks them. The directories must be locked. */
    public synchronized void write(Map<Integer, Optional<Endpoint>> voters) {
        for (Path file : files) {
            if (voters.isEmpty() || voters.equals(written.get(file))) {
                continue;
            }
            if (!Files.exists(file.resolveSibling("meta.properties"))) {
                continue; // not formatted, such as a disk that was mounted after the start
            }
            try {
                if (!isConfigured(voters) || Files.exists(file)) {
                    DurableFiles.replace(file, text(voters));
                }
                written.put(file, voters);
                failing.remove(file);
            } catch (IOException e) {
                if (failing.add(file)) {
                    LOG.warn("Cannot store the voters in {}; retrying: {}", file, e.toString());
                }
            }
        }
    }

    private boolean isConfigured(Map<Integer, Optional<Endpoint>> voters) {
        return voters.keySet().equals(configured.voters().keySet())
                && voters.values().stream().flatMap(Optional::stream).allMatch(configured.controllers()::contains);
    }

    private static String text(Map<Integer, Optional<Endpoint>> voters) {
        return voters.entrySet().stream()
                .map(voter -> voter.getKey() + "@"
                        + voter.getValue().map(Endpoint::toString).orElse("") + "\n")
                .collect(Collectors.joining());
    }
}
