package io.flotilla.server.config;

import com.google.common.base.Splitter;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.internal.v1.ScramCredentialRecord;
import io.flotilla.quorum.raft.storage.StrictFiles;
import io.flotilla.server.input.InputFileException;
import io.flotilla.server.input.PropertiesFile;
import io.flotilla.server.input.ResolvedProperties;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The file that {@code flotilla storage format} leaves in each of a node's directories. It holds what Kafka's
 * {@code kafka-storage.sh} records outside server.properties: the cluster id, the initial controllers and the initial
 * users.
 */
public final class StorageBootstrap {
    /** A log directory that holds only this file still counts as empty; see DirectoryMetadata. */
    static final String FILE = "bootstrap.properties";

    /** Whether this controller is the only initial voter; false if it joins a quorum. */
    static final String STANDALONE = "controller.quorum.standalone";

    /** ScramCredentialRecords in base64, separated by commas. Not a config key, so that no command prints it. */
    private static final String CREDENTIALS = "scram.credentials";

    /** Keeps the file below the size limit of a properties file. */
    private static final int CREDENTIALS_MAX = 500;

    /**
     * What a format records besides the cluster id.
     *
     * @param standalone false for a node that joins a quorum; empty to let the config decide
     * @param controllers Kafka's {@code id@host:port:directory-id,...}, or empty
     * @param users recorded only on an initial voter
     */
    public record Format(Optional<Boolean> standalone, String controllers, List<ScramCredentialSet> users) {
        public static final Format NONE = new Format(Optional.empty(), "", List.of());

        /** The entries that it adds to the node's own. */
        Map<String, String> quorum(Map<String, String> own) throws IOException {
            boolean kraft = own.containsKey(KraftFile.CONTROLLER_LISTENER_NAMES);
            String voters = ServerKey.CONTROLLER_QUORUM_VOTERS.key();
            if ((!controllers.isEmpty() || standalone.orElse(false)) && (!kraft || own.containsKey(voters))) {
                throw new IOException("--standalone and --initial-controllers need a KRaft file without"
                        + " controller.quorum.voters; leave them out");
            }
            Map<String, String> entries = new LinkedHashMap<>();
            if (!controllers.isEmpty()) {
                entries.put(voters, controllers.replaceAll("(:\\d+):[\\w-]{22}", "$1"));
            }
            if (kraft) {
                standalone.ifPresent(value -> entries.put(STANDALONE, value.toString()));
            }
            return entries;
        }
    }

    private StorageBootstrap() {}

    /** An id in Kafka's form: 22 characters of base64. It never starts with a dash, which would read as an option. */
    public static String clusterId(UUID uuid) {
        ByteBuffer bytes = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(uuid.getMostSignificantBits() & Long.MAX_VALUE)
                .putLong(uuid.getLeastSignificantBits());
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
    }

    /** Adds the stored values that the entries do not set. */
    static void addTo(Map<String, String> entries) throws InputFileException {
        Path file = directories(entries)
                .filter(Files::isExecutable) // tools may run without access to it, which the node itself refuses
                .map(directory -> directory.resolve(FILE))
                .filter(StrictFiles::mayExist)
                .findFirst()
                .orElse(null);
        if (file != null) {
            PropertiesFile.read(file).values().forEach((key, value) -> {
                if (key.equals(ServerKey.CLUSTER_ID.key())
                        || (entries.containsKey(KraftFile.CONTROLLER_LISTENER_NAMES) && !key.equals(CREDENTIALS))) {
                    entries.putIfAbsent(key, value);
                }
            });
        }
    }

    /** The credentials that this controller creates if it is the first active one of its cluster. */
    public static List<ScramCredentialSet> initialUsers(NodeConfig node) throws IOException {
        List<ScramCredentialSet> users = new ArrayList<>();
        for (Path directory : directories(node)) {
            Path file = directory.resolve(FILE);
            if (StrictFiles.exists(file)) {
                String stored = PropertiesFile.read(file).values().getOrDefault(CREDENTIALS, "");
                try {
                    for (String text : Splitter.on(',').omitEmptyStrings().split(stored)) {
                        users.add(SecurityMessages.credential(ScramCredentialRecord.parseFrom(
                                Base64.getDecoder().decode(text))));
                    }
                } catch (IOException | IllegalArgumentException e) {
                    throw new IOException(
                            file + ": " + CREDENTIALS + " is corrupt; remove that line or, if the"
                                    + " cluster has never run, delete the file and format again",
                            e);
                }
                break;
            }
        }
        return users;
    }

    private static String encode(List<ScramCredentialSet> users) throws IOException {
        if (users.size() > CREDENTIALS_MAX) {
            throw new IOException(users.size() + " --add-scram options exceed the limit of " + CREDENTIALS_MAX
                    + "; create the other users with 'flotilla users' once the cluster runs");
        }
        return users.stream()
                .map(user -> SecurityMessages.toMessage(user).toByteArray())
                .map(Base64.getEncoder()::encodeToString)
                .collect(Collectors.joining(","));
    }

    private static List<Path> directories(NodeConfig node) {
        List<Path> logDirs = node.storage().logDirs();
        return logDirs.isEmpty() ? List.of(node.quorum().metadataDir()) : logDirs;
    }

    static Stream<Path> directories(Map<String, String> entries) {
        return Stream.of(ServerKey.LOG_DIRS, ServerKey.METADATA_LOG_DIR)
                .flatMap(key -> Stream.of(entries.getOrDefault(key.key(), "").split(",")))
                .map(String::trim)
                .filter(path ->
                        !path.isEmpty() && ValueCheck.path().defect(path).isEmpty())
                .map(Path::of);
    }

    /**
     * Checks the config, and durably records the cluster id and the initial quorum.
     *
     * @return the directories that did not have this cluster id yet
     */
    public static List<Path> format(Path config, Map<String, String> environment, String clusterId, Format format)
            throws ConfigException, IOException {
        Map<String, String> own =
                new ResolvedProperties(PropertiesFile.read(config).values(), environment).values();
        Map<String, String> stored = new LinkedHashMap<>(format.quorum(own));
        stored.put(ServerKey.CLUSTER_ID.key(), clusterId);
        NodeConfig node = NodeConfig.load(config, stored, environment);
        requireId(
                config,
                own.getOrDefault(ServerKey.CLUSTER_ID.key(), node.clusterId()).trim(),
                clusterId);
        return record(node, clusterId, stored, format.users());
    }

    /** Writes the file to each of the node's directories that has no cluster id yet, and returns those. */
    static List<Path> record(
            NodeConfig node, String clusterId, Map<String, String> quorum, List<ScramCredentialSet> users)
            throws IOException {
        Map<String, String> stored = new LinkedHashMap<>(quorum);
        stored.put(ServerKey.CLUSTER_ID.key(), clusterId);
        if (!users.isEmpty() && node.controller() && !node.joinsQuorum()) {
            stored.put(CREDENTIALS, encode(users));
        }
        List<Path> unformatted = new ArrayList<>();
        for (Path directory : directories(node)) {
            Path identity = Stream.of(FILE, "meta.properties")
                    .map(directory::resolve)
                    .filter(StrictFiles::mayExist)
                    .findFirst()
                    .orElse(null);
            if (identity == null) {
                unformatted.add(directory);
            } else {
                requireId(identity, PropertiesFile.read(identity).values().get(ServerKey.CLUSTER_ID.key()), clusterId);
            }
        }
        for (Path directory : unformatted) {
            write(directory, stored);
        }
        return unformatted;
    }

    private static void requireId(Path file, @Nullable String found, String wanted) throws IOException {
        if (!wanted.equals(found)) {
            throw new IOException(file + " has cluster.id=" + found + ", not " + wanted
                    + "; pass that id, or use another file and empty directories");
        }
    }

    private static void write(Path directory, Map<String, String> values) throws IOException {
        Path temporary = Files.createDirectories(directory).resolve(FILE + LogFileNames.TEMPORARY);
        if (values.containsKey(CREDENTIALS)) {
            Files.deleteIfExists(temporary);
            Files.createFile(
                    temporary, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        }
        Files.write(
                temporary,
                values.entrySet().stream()
                        .map(entry -> entry.getKey() + "=" + entry.getValue())
                        .toList());
        fsync(temporary);
        Files.move(temporary, directory.resolve(FILE), StandardCopyOption.ATOMIC_MOVE);
        fsync(directory);
    }

    private static void fsync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path)) {
            channel.force(true);
        }
    }
}
